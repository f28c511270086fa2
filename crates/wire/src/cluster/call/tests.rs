use tertulia_shard_map::{MapVersion, Slot, UserId};

use super::*;
use crate::cluster::{ListAnswer, ListCall, PersonalAnswer, Refusal};

const ANA: UserId = UserId::from_u128(1);

#[test]
fn a_request_becomes_its_variant() {
    assert_eq!(Status.into_call(), Call::Status);
    assert_eq!(Heads(vec![]).into_call(), Call::Heads(vec![]));
    assert_eq!(Devices { user: ANA }.into_call(), Call::Devices { user: ANA });
    assert_eq!(list::Unread { user: ANA }.into_call(), Call::List(Box::new(ListCall::Unread { user: ANA })));
}

#[test]
fn an_answer_is_packed_into_its_variant_and_unpacked_from_it() {
    let unread = Answer::List(Box::new(ListAnswer::Unread { spans: vec![], further: 3 }));
    assert_eq!(notify::Unread::answer((vec![], 3)), unread);
    assert_eq!(notify::Unread::read_answer(unread), Ok((vec![], 3)));
    let version = MapVersion::ZERO;
    assert_eq!(tertulia_shard_map::Change::read_answer(Answer::Propose { version }), Ok(version));
}

#[test]
fn the_answer_to_another_call_is_an_error() {
    let due = Answer::Personal(PersonalAnswer::Due(vec![Slot::new(1)]));
    assert_eq!(personal::Due::read_answer(due.clone()), Ok(vec![Slot::new(1)]));
    assert_eq!(personal::Erased::read_answer(due.clone()), Err(UnexpectedAnswer));
    assert_eq!(Detach::read_answer(due), Err(UnexpectedAnswer));
    assert_eq!(Heads::read_answer(Answer::Interest(vec![])), Err(UnexpectedAnswer));
    assert_eq!(Ping::read_answer(Answer::Refused(Refusal::Internal)), Err(UnexpectedAnswer));
}
