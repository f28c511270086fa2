//! Runs look-ups, and puts what they find into the lane's cache and its details.

use std::collections::{HashMap, HashSet};

use bytes::Bytes;
use futures_util::try_join;
use tertulia_shard_map::{ConversationId, MessageNo, UserId};

use super::{Details, Log, details::Lookup};
use crate::store::{
    ConversationKey, Departure, DuplicateKey, MemberSeniority, Sequel, Store, StoreError, StoredConversation,
    StoredMember, StoredTarget,
};

/// The result of one [`Lookup`], if the store has anything.
enum Fact {
    Conversation(Box<StoredConversation>),
    Member(StoredMember),
    Ban { is_locked: bool },
    Departure(Departure),
    Target(Box<StoredTarget>),
    Body(Bytes),
    Position(MessageNo),
    Answer,
    Sequel(Sequel),
    LastMessages(HashMap<UserId, i64>),
    Seniority(Vec<MemberSeniority>),
    Users(Vec<UserId>),
    Listeners(HashMap<UserId, bool>),
}

pub(super) struct Found(Vec<(Lookup, Option<Fact>)>);

impl Found {
    pub async fn look_up(store: &Store, mut lookups: Vec<Lookup>) -> Result<Self, StoreError> {
        let mut seen = HashSet::new();
        lookups.retain(|lookup| seen.insert(lookup.clone()));
        // Reads the look-ups of one kind together.
        macro_rules! all {
            ($kind:pat => $key:expr, $load:expr, $fact:expr) => {
                async {
                    let keyed =
                        lookups.iter().filter_map(|it| if let $kind = it { Some((it.clone(), $key)) } else { None });
                    let (lookups, keys): (Vec<_>, Vec<_>) = keyed.unzip();
                    let facts = $load(store, &keys).await?.into_iter().map(|found| found.map($fact));
                    Ok::<_, StoreError>(Vec::from_iter(lookups.into_iter().zip(facts)))
                }
            };
        }
        let (conversations, members, bans, departures, targets, bodies, positions, answers) = try_join!(
            all!(Lookup::Conversation(key) | Lookup::Pair(key, _) => *key, conversations, |it| Fact::Conversation(Box::new(it))),
            all!(Lookup::Member(key) => *key, Store::load_members, Fact::Member),
            all!(Lookup::Ban(key) => *key, Store::load_bans, |is_locked| Fact::Ban { is_locked }),
            all!(Lookup::Departure(key) => *key, Store::load_departures, Fact::Departure),
            all!(Lookup::Target(key) => *key, Store::load_targets, |it| Fact::Target(Box::new(it))),
            all!(Lookup::Body(key) => *key, Store::load_bodies, Fact::Body),
            all!(Lookup::Position(key) => *key, Store::load_positions, Fact::Position),
            all!(
                Lookup::Answer(key, temp_id) => DuplicateKey { slot: key.slot, conversation: key.conversation, sender: key.user, temp_id },
                Store::find_duplicates,
                |_| Fact::Answer
            ),
        )?;
        let by_key = [conversations, members, bans, departures, targets, bodies, positions, answers];
        let mut found = Vec::from_iter(by_key.into_iter().flatten());
        for lookup in lookups {
            let list = match lookup {
                Lookup::Sequel(key) => {
                    found.push((lookup, store.load_sequel(key).await?.map(Fact::Sequel)));
                    continue;
                }
                Lookup::LastMessages(key) => Fact::LastMessages(store.load_last_messages(key.slot, key.id).await?),
                Lookup::Seniority(key) => Fact::Seniority(store.load_seniority(key.slot, key.id).await?),
                Lookup::Everybody(key) => Fact::Users(store.load_everybody(key.slot, key.id).await?),
                Lookup::MembersEver(key) => Fact::Users(store.load_members_ever(key.slot, key.id).await?),
                Lookup::Listeners(key) => Fact::Listeners(store.load_may_listen(key.slot, key.id).await?),
                _ => continue,
            };
            found.push((lookup, Some(list)));
        }
        Ok(Self(found))
    }

    /// What the log caches is not noted in `details`, so it is looked up again if it is evicted.
    pub fn apply(self, log: &mut Log, details: &mut Details, is_valid: impl Fn(ConversationId) -> bool) {
        for (lookup, fact) in self.0.into_iter().filter(|(lookup, _)| is_valid(lookup.conversation())) {
            match (&lookup, fact) {
                (Lookup::Conversation(key) | Lookup::Pair(key, _), Some(Fact::Conversation(stored))) => {
                    if !log.has(key.id) {
                        log.load(key.slot, *stored);
                    }
                }
                (Lookup::Pair(key, pair), _) => log.learn_empty_pair(key.slot, *pair),
                (Lookup::Member(key), Some(Fact::Member(member))) => log.learn(key, Some(member)),
                (Lookup::Member(key), _) => log.learn(key, None),
                (Lookup::LastMessages(key), Some(Fact::LastMessages(times))) => log.learn_last_messages(key.id, times),
                (Lookup::Listeners(key), Some(Fact::Listeners(all))) => log.learn_listeners(key.id, all),
                (_, fact) => note(details, lookup, fact),
            }
        }
    }
}

fn note(details: &mut Details, lookup: Lookup, fact: Option<Fact>) {
    let id = lookup.conversation();
    match (&lookup, fact) {
        (Lookup::Ban(key), Some(Fact::Ban { is_locked })) => drop(details.of(id).bans.insert(key.user, is_locked)),
        (Lookup::Departure(key), Some(Fact::Departure(it))) => drop(details.of(id).departures.insert(key.user, it)),
        (Lookup::Target(key), Some(Fact::Target(target))) => details.add_target(*key, *target),
        (Lookup::Body(key), Some(Fact::Body(body))) => details.set_body(id, key.message, body),
        (Lookup::Position(key), Some(Fact::Position(message_no))) => details.add_position(*key, message_no),
        (Lookup::Answer(key, temp_id), Some(_)) => {
            details.of(id).stored_answers.insert((key.user, temp_id.clone()));
        }
        (Lookup::Sequel(key), Some(Fact::Sequel(sequel))) => drop(details.of(id).sequels.insert(*key, sequel)),
        (Lookup::Seniority(_), Some(Fact::Seniority(members))) => details.add_seniority(id, members),
        (Lookup::Everybody(_), Some(Fact::Users(users))) => details.of(id).everybody = Some(users),
        (Lookup::MembersEver(_), Some(Fact::Users(users))) => details.of(id).members_ever = Some(users),
        _ => {}
    }
    details.done(lookup);
}

/// For each key, in order.
async fn conversations(store: &Store, keys: &[ConversationKey]) -> Result<Vec<Option<StoredConversation>>, StoreError> {
    let stored = if keys.is_empty() { Vec::new() } else { store.load_conversations(keys).await? };
    let mut stored = stored.into_iter().peekable();
    Ok(keys.iter().map(|key| stored.next_if(|it| it.id == key.id)).collect())
}
