use tertulia_shard_map::{MapVersion, Slot, UserId};

use super::*;
use crate::cluster::{ListReply, NotifyCall, PersonalReply, Refusal, UnreadSpans};

const ANA: UserId = UserId::from_u128(1);

#[test]
fn a_typed_request_converts_to_the_matching_call_variant() {
    assert_eq!(Status.into_call(), Call::Status);
    assert_eq!(Heads(vec![]).into_call(), Call::Heads(vec![]));
    assert_eq!(Devices { user: ANA }.into_call(), Call::Devices { user: ANA });
    assert_eq!(notify::Unread { user: ANA }.into_call(), Call::Notify(Box::new(NotifyCall::Unread { user: ANA })));
}

#[test]
fn an_answer_is_packed_into_its_variant_and_unpacked_from_it() {
    let spans = UnreadSpans { further: 3, ..UnreadSpans::default() };
    let unread = CallReply::List(Box::new(ListReply::Unread(spans.clone())));
    assert_eq!(notify::Unread::answer(spans.clone()), unread);
    assert_eq!(notify::Unread::read_answer(unread), Ok(spans));
    let version = MapVersion::ZERO;
    assert_eq!(tertulia_shard_map::Change::read_answer(CallReply::Propose { version }), Ok(version));
}

#[test]
fn the_answer_to_another_call_is_an_error() {
    let due = CallReply::Personal(PersonalReply::Due(vec![Slot::new(1)]));
    assert_eq!(personal::Due::read_answer(due.clone()), Ok(vec![Slot::new(1)]));
    assert_eq!(personal::Erased::read_answer(due.clone()), Err(UnexpectedReply));
    assert_eq!(Detach::read_answer(due), Err(UnexpectedReply));
    assert_eq!(Heads::read_answer(CallReply::Interest(vec![])), Err(UnexpectedReply));
    assert_eq!(Detach::read_answer(CallReply::Refused(Refusal::Internal)), Err(UnexpectedReply));
}
