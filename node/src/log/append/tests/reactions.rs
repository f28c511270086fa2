//! Reactions, and the votes of polls.

use std::assert_matches;

use ReactionChange::{Add, Remove};
use serde_json::{Value, json};
use tertulia_wire::{
    MessageBody, Open, ReactionChange, ReactionCount, Role,
    cluster::{AppendFacts, Treatment, Withdrawal},
    decode_reaction, encode_message,
    poll::{CLOSING, PollState, TYPE, Tally},
};

use super::*;
use crate::{log::append::in_name_of_its_user, store::StoredReactions};

const MESSAGE: EventId = EventId::from_u128(500);
const LUNCH: &str = "Lunch?\n1. Pizza\n2. Salad";
const PIZZA: &str = "1. Pizza";
const SALAD: &str = "2. Salad";

fn poll(text: &str, multiple: bool) -> Bytes {
    let custom = Some(json!({ "type": TYPE, "multiple": multiple }).to_string().parse().unwrap());
    encode_message(&MessageBody { content: Some(text.to_owned()), custom, ..MessageBody::default() })
}

/// Ana's group with Bea and Eve, and a message of Bea's.
struct Group {
    lane: Lane,
    commands: u32,
}

/// What a command has put into the log: each event's sender, emoji and change.
type Written = Vec<(UserId, String, ReactionChange)>;

impl Group {
    fn new(poll_body: Option<Bytes>, counts: &[String]) -> Self {
        let mut lane = Lane::new();
        lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: vec![BEA, EVE] }));
        lane.made(append(GROUP, BEA, "message", message("")));
        for user in [ANA, BEA, EVE] {
            let counts =
                counts.iter().map(|emoji| ReactionCount { emoji: emoji.clone(), count: 1, mine: false }).collect();
            let reactions = StoredReactions { counts, ..StoredReactions::default() };
            let stored =
                StoredTarget { poll_body: poll_body.clone(), reactions, ..StoredTarget::new(Seq::new(2), BEA) };
            lane.details.add_target(TargetKey { slot: SLOT, conversation: GROUP, message: MESSAGE, user }, stored);
        }
        Self { lane, commands: 0 }
    }

    fn with_poll(multiple: bool) -> Self {
        Self::new(Some(poll(LUNCH, multiple)), &[])
    }

    fn command(&mut self, sender: UserId, action: Action, facts: AppendFacts) -> Result<Draft, Refusal> {
        self.commands += 1;
        let mut append =
            Append { facts: Open::new(facts), ..append(GROUP, sender, &self.commands.to_string(), action) };
        in_name_of_its_user(&mut append);
        match self.lane.append(append) {
            (Decision::Commit(_), draft) => Ok(draft),
            (Decision::Refuse(refusal) | Decision::Reject(refusal), _) => Err(refusal),
            (other, _) => panic!("{other:?}"),
        }
    }

    fn set(&mut self, settings: Value) {
        let change = serde_json::from_value(json!({ "settings": settings })).unwrap();
        self.command(ANA, Action::Update(Open::new(change)), AppendFacts::default()).unwrap();
    }

    fn react_with(
        &mut self,
        user: UserId,
        emoji: &str,
        change: ReactionChange,
        facts: AppendFacts,
    ) -> Result<Draft, Refusal> {
        self.command(user, Action::React { message: MESSAGE, emoji: emoji.into(), change }, facts)
    }

    fn react(&mut self, user: UserId, emoji: &str, change: ReactionChange) -> Result<Draft, Refusal> {
        self.react_with(user, emoji, change, AppendFacts::default())
    }

    fn add(&mut self, user: UserId, emoji: &str) -> Draft {
        self.react(user, emoji, Add).unwrap()
    }
}

fn written(draft: &Draft) -> Written {
    let reactions = draft.batch.events.iter().map(|it| (it.record.sender, decode_reaction(&it.record.body).unwrap()));
    reactions.map(|(sender, body)| (sender, body.emoji, body.change)).collect()
}

/// The count and the voters after the last event.
fn tally(draft: &Draft) -> Option<(u32, u32)> {
    Tally::of(&draft.batch.events.last()?.record.body).map(|it| (it.count, it.poll.voters))
}

fn numbers(count: u32) -> Vec<String> {
    (0..count).map(|number| number.to_string()).collect()
}

#[test]
fn a_users_reactions_to_a_message_are_unique_and_limited_in_number() {
    let mut group = Group::new(None, &[]);
    group.add(BEA, "+");
    assert!(matches!(group.react(BEA, "+", Add), Err(Refusal::NoChange(_))));
    group.add(ANA, "+");
    group.react(BEA, "+", Remove).unwrap();
    assert!(matches!(group.react(BEA, "+", Remove), Err(Refusal::NoChange(_))));
    for emoji in numbers(16) {
        group.add(BEA, &emoji);
    }
    assert!(matches!(group.react(BEA, "x", Add), Err(Refusal::LimitReached(_))));
}

#[test]
fn an_emoji_is_the_same_reaction_with_or_without_a_variation_selector() {
    let mut group = Group::new(None, &[]);
    group.add(ANA, "❤");
    assert_eq!(group.add(BEA, "❤\u{fe0f}").batch.reactions[0].emoji, "❤", "one of two, not two of one");
    assert!(matches!(group.react(BEA, "❤", Add), Err(Refusal::NoChange(_))));
    group.react(ANA, "❤\u{fe0f}", Remove).unwrap();
}

#[test]
fn a_message_has_a_bounded_number_of_different_reactions_and_votes_are_not_among_them() {
    let mut group = Group::new(Some(poll(LUNCH, false)), &numbers(64));
    for emoji in numbers(16) {
        group.add(EVE, &emoji);
    }
    assert!(matches!(group.react(ANA, "64", Add), Err(Refusal::LimitReached(_))));
    assert_eq!(tally(&group.add(EVE, PIZZA)), Some((1, 1)));
    group.add(BEA, CLOSING);
}

#[test]
fn a_conversation_can_restrict_reactions_without_blocking_poll_votes() {
    let mut group = Group::with_poll(false);
    group.add(EVE, "spam");
    group.set(json!({ "reactions": "emoji" }));
    assert!(matches!(group.react(BEA, "spam", Add), Err(Refusal::NotAllowed(_))));
    group.add(BEA, "🎉");
    group.set(json!({ "reactions": "listed", "reaction_list": ["+1"] }));
    assert!(matches!(group.react(EVE, "🎉", Add), Err(Refusal::NotAllowed(_))));
    assert!(matches!(group.react(EVE, "3. spam", Add), Err(Refusal::NotAllowed(_))));
    group.add(EVE, "+1");
    group.add(EVE, PIZZA);
    group.react(EVE, "spam", Remove).unwrap();
}

#[test]
fn an_admins_removal_of_a_reaction_is_recorded_under_the_user_who_reacted() {
    let mut group = Group::new(None, &[]);
    group.add(EVE, "spam");
    let of_eve = || AppendFacts { reaction_of: Some(EVE), ..AppendFacts::default() };
    assert!(matches!(group.react_with(BEA, "spam", Remove, of_eve()), Err(Refusal::NotAllowed(_))));
    assert_eq!(written(&group.react_with(ANA, "spam", Remove, of_eve()).unwrap()), [(EVE, "spam".into(), Remove)]);
    assert!(matches!(group.react_with(ANA, "spam", Remove, of_eve()), Err(Refusal::NoChange(_))));
}

#[test]
fn a_second_vote_replaces_the_first_unless_the_poll_takes_several() {
    let mut single = Group::with_poll(false);
    single.add(EVE, PIZZA);
    assert_eq!(tally(&single.add(ANA, PIZZA)), Some((2, 2)));
    let changed = single.add(EVE, SALAD);
    assert_eq!(written(&changed), [(EVE, PIZZA.into(), Remove), (EVE, SALAD.into(), Add)]);
    assert_eq!(tally(&changed), Some((1, 2)));

    let mut multiple = Group::with_poll(true);
    multiple.add(EVE, PIZZA);
    let second = multiple.add(EVE, SALAD);
    assert_eq!((written(&second).len(), tally(&second)), (1, Some((1, 1))));
}

#[test]
fn a_poll_is_closed_by_its_author_or_an_admin_and_then_changes_only_by_erasure() {
    let mut group = Group::with_poll(false);
    group.add(EVE, PIZZA);
    assert!(matches!(group.react(EVE, CLOSING, Add), Err(Refusal::NotAllowed(_))));
    group.command(ANA, Action::SetRole { user: EVE, role: Role::Admin }, AppendFacts::default()).unwrap();
    assert_eq!(written(&group.add(EVE, CLOSING)), [(BEA, CLOSING.into(), Add), (EVE, CLOSING.into(), Add)]);
    for (user, emoji, change) in [(ANA, PIZZA, Add), (EVE, SALAD, Add), (EVE, PIZZA, Remove), (BEA, CLOSING, Remove)] {
        assert!(group.react(user, emoji, change).is_err(), "{emoji} {change:?}");
    }
    let erasure = AppendFacts { withdrawal: Some(Withdrawal::Erasure), ..AppendFacts::default() };
    assert_eq!(tally(&group.react_with(EVE, PIZZA, Remove, erasure).unwrap()), Some((0, 0)));
}

#[test]
fn an_edit_voids_the_votes() {
    let mut group = Group::with_poll(false);
    group.add(EVE, PIZZA);
    group.add(ANA, SALAD);
    group.lane.details.set_body(GROUP, MESSAGE, poll(LUNCH, false));
    let body = poll("Dinner?\n1. Pizza\n2. Soup", false);
    group.command(BEA, Action::Edit { message: MESSAGE, body }, AppendFacts::default()).unwrap();
    assert!(matches!(group.react(EVE, SALAD, Add), Err(Refusal::NotAllowed(_))));
    let again = group.add(EVE, PIZZA);
    assert_eq!(
        Tally::of(&again.batch.events[0].record.body),
        Some(Tally { count: 1, poll: PollState::new(1, false, true) })
    );
}

#[test]
fn a_change_of_app_data_does_not_void_votes_and_earlier_reactions_do_not_become_votes() {
    let mut group = Group::with_poll(false);
    group.add(EVE, PIZZA);
    group.lane.details.set_body(GROUP, MESSAGE, poll(LUNCH, false));
    let app_data = json!({ "right": 1 }).to_string().parse().unwrap();
    let change = append(GROUP, BEA, "data", Action::SetAppData { message: MESSAGE, app_data });
    let (decision, _) = group.lane.append(Append { authority: Authority::App, ..change });
    assert_matches!(decision, Decision::Refuse(Refusal::NotAllowed(why)) if why.contains("votes"));

    for (reaction, is_refused) in [(PIZZA, true), (CLOSING, true), ("👍", false)] {
        let mut group = Group::new(None, &[reaction.to_owned()]);
        group.lane.details.set_body(GROUP, MESSAGE, encode_message(&MessageBody::default()));
        let edit =
            group.command(BEA, Action::Edit { message: MESSAGE, body: poll(LUNCH, false) }, AppendFacts::default());
        assert_eq!(edit.is_err(), is_refused, "{reaction}");
    }
}

#[test]
fn a_shadow_banned_users_vote_looks_counted_to_them_but_is_not_counted() {
    let mut group = Group::with_poll(false);
    let facts = AppendFacts { treatment: Some(Treatment::Shadowed), ..AppendFacts::default() };
    let shadowed = group.react_with(EVE, PIZZA, Add, facts).unwrap();
    assert_eq!((tally(&shadowed), shadowed.batch.reactions.len()), (Some((1, 1)), 0));
    assert_eq!(tally(&group.add(ANA, PIZZA)), Some((1, 1)));
}

#[test]
fn a_poll_whose_votes_were_stored_as_plain_reactions_replaces_votes_but_has_no_tally() {
    let mut group = Group::new(Some(poll(LUNCH, false)), &[PIZZA.into()]);
    group.add(EVE, PIZZA);
    let changed = group.add(EVE, SALAD);
    assert_eq!((written(&changed).len(), tally(&changed)), (2, None));
}
