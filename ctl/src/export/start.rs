//! The lines that begin a conversation. If its first events have expired, or a thread has lost its first message, the start is
//! *rebuilt*: lines with the [`START_ID_PREFIX`] give the members, roles and settings that the remaining events build on.
//!
//! Events that were imported from such lines count as expired and are rebuilt too. So the lines are the same before and after
//! retention has removed them.

use std::collections::{BTreeSet, HashMap};

use anyhow::Context as _;
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::{
    EventKind, GroupMember, Open, Role,
    client::{ConversationSettings, SettingsChange, Timer, TimerStart},
    cluster::{ImportKey, OPENED, START_ID_PREFIX},
    decode_group,
    limits::GROUP_CHANGE_USERS_MAX,
};
use tokio_postgres::Row;
use uuid::Uuid;

use super::{members, names::Names, of_slot, pictures::Pictures, settings::difference};
use crate::{
    import::APP,
    lines::{
        ConversationKind, ConversationLine, DeleteLine, Id, Line, MarkLine, MemberChange, MemberLine, MergeLine,
        MessageLine, UpdateLine, time::Time,
    },
    verify::store::{Snapshot, conversation, event, seq, user, uuid},
};

/// Uses the primary key. `seq` is the last event that the start lines replace: one that has expired, created the
/// conversation, was imported from a start line, or reopened a deleted direct conversation.
const CONVERSATIONS: &str = "SELECT c.id, array_remove(ARRAY[c.direct_lo, c.direct_hi], NULL), c.name, c.created_by, c.created_at_ms, \
        c.settings, c.floor_seq, coalesce( \
            (SELECT e.seq - 1 FROM event_s{slot} e WHERE e.conversation_id = c.id AND e.seq > c.floor_seq \
                AND e.kind <> @created AND NOT (c.kind = @direct AND e.kind IN (@joined, @left)) AND NOT {is_of_start} ORDER BY e.seq LIMIT 1), \
            (SELECT max(e.seq) FROM event_s{slot} e WHERE e.conversation_id = c.id)) \
     FROM {conversation} c WHERE c.slot = {slot} AND c.id = ANY ($1)";
/// The first reply of each thread whose first message gets no line, by the index on (conversation_id, target_seq).
const THREADS: &str = "SELECT r.conversation_id, r.target_id, r.id, r.temp_id FROM ( \
        SELECT DISTINCT ON (e.conversation_id, e.target_seq) e.conversation_id, e.target_id, e.id, e.temp_id FROM event_s{slot} e \
        WHERE e.conversation_id = ANY ($1) AND e.target_seq IS NOT NULL AND {is_exported} ORDER BY e.conversation_id, e.target_seq, e.seq) r \
     WHERE NOT EXISTS (SELECT 1 FROM event_s{slot} e WHERE e.id = r.target_id AND {is_exported} OFFSET 0)";
/// Uses the primary key.
const MEMBERS: &str = "SELECT user_id, role, left_seq IS NULL FROM {member without followers} t WHERE slot = {slot} AND conversation_id = $1 ORDER BY user_id";
/// The changes of members and settings, by the index on (conversation_id, seq).
const CHANGES: &str = "SELECT kind, body FROM event_s{slot} WHERE conversation_id = $1 AND seq > $2 AND kind BETWEEN @joined AND @updated ORDER BY seq";

/// The start of each conversation in a page of events.
#[derive(Default)]
pub struct Starts(HashMap<ConversationId, Start>);

pub struct Start {
    pub id: ConversationId,
    /// The export replaces the events up to this `seq` with synthetic lines that recreate the members and settings.
    /// Zero if no event is replaced.
    pub seq: Seq,
    /// The two users of a direct conversation; empty for a group.
    pub pair: Vec<UserId>,
    pub name: Option<String>,
    pub settings_now: ConversationSettings,
    pub has_hidden_picture: bool,
    /// The settings that no later event changes.
    pub settings: SettingsChange,
    creator: UserId,
    /// Whether the app opened the conversation with an event that is not exported.
    lacks_opening: bool,
    at: Time,
    members: Vec<GroupMember>,
    /// Users whom the synthetic lines add and must remove again: a merged user of a direct conversation, or the creator
    /// of a group that was empty.
    gone: Vec<UserId>,
    /// For each thread whose first message is not exported, the id of the placeholder that replaces that message.
    threads: HashMap<EventId, String>,
}

impl Starts {
    pub fn of(&self, id: ConversationId) -> anyhow::Result<&Start> {
        self.0.get(&id).with_context(|| format!("conversation {id} has no row"))
    }

    pub async fn look_up(
        &mut self,
        snapshot: &Snapshot<'_>,
        events: &[Row],
        names: &Names,
        pictures: &Pictures,
    ) -> anyhow::Result<()> {
        let mut wanted = events.iter().map(|row| conversation(row, 0)).collect::<anyhow::Result<BTreeSet<_>>>()?;
        self.0.retain(|id, _| wanted.remove(id));
        let ids: Vec<Uuid> = wanted.iter().map(|id| uuid(id.to_bytes())).collect();
        let mut threads: HashMap<ConversationId, HashMap<EventId, String>> = HashMap::new();
        for row in snapshot.client.query(&of_slot(THREADS, snapshot.slot), &[&ids]).await? {
            let (first, reply) = event(&row, 1)?.zip(event(&row, 2)?).context("an event has no id")?;
            let name = ImportKey::digest(names.event(reply, row.try_get(3)?).0.as_bytes());
            threads.entry(conversation(&row, 0)?).or_default().insert(first, name);
        }
        for row in snapshot.client.query(&of_slot(CONVERSATIONS, snapshot.slot), &[&ids]).await? {
            let (id, floor, last) = (conversation(&row, 0)?, seq(&row, 6)?, seq(&row, 7)?);
            let mut settings_now = Open::<ConversationSettings>::from_bytes(row.try_get(5)?)?.value();
            let has_hidden_picture = pictures.hide_in(&mut settings_now);
            let mut start = Start {
                id,
                seq: Seq::ZERO,
                pair: row
                    .try_get::<_, Vec<Uuid>>(1)?
                    .iter()
                    .map(|user| UserId::from_bytes(user.into_bytes()))
                    .collect(),
                name: row.try_get(2)?,
                settings_now,
                has_hidden_picture,
                settings: SettingsChange::default(),
                creator: user(&row, 3)?,
                at: Time::of_ms(row.try_get(4)?),
                members: Vec::new(),
                gone: Vec::new(),
                lacks_opening: false,
                threads: threads.remove(&id).unwrap_or_default(),
            };
            if floor > Seq::ZERO || last.get() > u64::from(!id.is_direct()) || !start.threads.is_empty() {
                start.rebuild(snapshot, last).await.with_context(|| format!("conversation {id}"))?;
            }
            self.0.insert(id, start);
        }
        Ok(())
    }
}

impl Start {
    async fn rebuild(&mut self, snapshot: &Snapshot<'_>, seq: Seq) -> anyhow::Result<()> {
        let (id, after) = (uuid(self.id.to_bytes()), i64::try_from(seq.get())?);
        let (mut now, mut former, mut changes) = (Vec::new(), Vec::new(), Vec::new());
        for row in snapshot.client.query(&of_slot(MEMBERS, snapshot.slot), &[&id]).await? {
            let member =
                GroupMember { user: user(&row, 0)?, role: Role::try_from(u8::try_from(row.try_get::<_, i16>(1)?)?)? };
            if row.try_get(2)? { now.push(member) } else { former.push(member) }
        }
        for row in snapshot.client.query(&of_slot(CHANGES, snapshot.slot), &[&id, &after]).await? {
            changes.push((EventKind::from(u8::try_from(row.try_get::<_, i16>(0)?)?), decode_group(row.try_get(1)?)?));
        }
        let stays = |field: &str| changes.iter().all(|(_, body)| body.changed.iter().all(|it| it != field));
        self.settings = difference(&ConversationSettings::default(), &self.settings_now, stays)?;
        (self.seq, self.members) = (seq, members::at(seq, &now, &changes));
        if self.id.is_direct() {
            self.lacks_opening = self.creator == APP && !self.pair.contains(&APP) && stays(OPENED);
            let is_merged_later =
                |user: UserId| changes.iter().any(|(_, body)| body.replacement.is_some_and(|it| it.from == user));
            self.gone = former
                .iter()
                .map(|it| it.user)
                .filter(|user| self.pair.contains(user) && !is_merged_later(*user))
                .collect();
        } else if self.members.is_empty() {
            // All former members may have become followers, whom the log must not name.
            let stand_in = (!self.settings_now.app_owned).then(|| UserId::from_u128(self.id.to_u128()));
            self.gone.extend(now.iter().chain(&former).map(|it| it.user).min().or(stand_in));
        }
        Ok(())
    }

    pub fn is_rebuilt(&self) -> bool {
        self.seq > Seq::ZERO || !self.threads.is_empty()
    }

    pub fn thread(&self, first: EventId) -> Option<Id> {
        self.threads.get(&first).map(line_id)
    }

    /// The synthetic lines that replace the conversation's expired first events, if any. For a direct conversation they
    /// follow the lines of [`open_direct`](Self::open_direct).
    pub fn lines(&self, names: &mut Names) -> Vec<Line> {
        if !self.is_rebuilt() {
            return Vec::new();
        }
        let (members, app) = (names.users(self.members.iter().map(|it| it.user)), names.user(APP));
        let (mut lines, readers) = match self.id.is_direct() {
            true => {
                (Vec::from_iter(self.lacks_opening.then(|| self.opening())), names.users(self.pair.iter().copied()))
            }
            false => (self.group(&members, names), members),
        };
        let app_owned = self.settings.app_owned.filter(|_| !self.is_ownerless());
        let settings = SettingsChange { app_owned, ..self.settings.clone() };
        if !settings.is_empty() {
            let (conversation, at, id) = (self.conversation(), self.at.clone(), Some(line_id("settings")));
            lines.push(Line::Update(UpdateLine {
                conversation,
                at,
                id,
                settings: Some(settings),
                ..UpdateLine::default()
            }));
        }
        let threads = Vec::from_iter(BTreeSet::from_iter(self.threads.values()).into_iter().map(line_id));
        lines.extend(self.placeholders(&threads, &app, &readers));
        // Each merged user of the pair was replaced by another member, unless both ended up as the same user.
        let mut merge_targets = Vec::from_iter(self.members.iter().map(|it| it.user).filter(|_| self.id.is_direct()));
        merge_targets.sort_by_key(|user| self.pair.contains(user));
        for (place, (from, into)) in self.gone.iter().zip(merge_targets.iter().cycle()).enumerate() {
            let (conversation, at, id) = (self.conversation(), self.at.clone(), Some(line_id(format!("merge{place}"))));
            lines.push(Line::Merge(MergeLine {
                conversation,
                at,
                from: names.user(*from),
                into: names.user(*into),
                id,
            }));
        }
        lines
    }

    pub fn team(&self) -> Option<Id> {
        Some(Id(self.settings_now.team.clone())).filter(|it| !it.0.is_empty())
    }

    pub fn teamless(&self) -> Option<bool> {
        self.settings_now.teamless.then_some(true)
    }

    fn is_ownerless(&self) -> bool {
        self.settings.app_owned == Some(true) && self.members.iter().all(|it| it.role != Role::Owner)
    }

    fn group(&self, members: &[Id], names: &mut Names) -> Vec<Line> {
        let gone = names.users(self.gone.iter().copied());
        let mut parts = members.chunks(GROUP_CHANGE_USERS_MAX);
        let founders = parts.next().unwrap_or(&gone).to_vec();
        let creator = Some(names.user(self.creator)).filter(|creator| founders.first() == Some(creator));
        let (id, kind, name, at) =
            (self.conversation(), ConversationKind::Group, self.name.clone(), Some(self.at.clone()));
        let (team, app_owned) = (self.team(), self.is_ownerless().then_some(true));
        let creation = Line::Conversation(ConversationLine {
            id,
            kind,
            key: None,
            members: founders,
            name,
            creator,
            at,
            team,
            app_owned,
            teamless: self.teamless(),
        });
        let joins = parts.map(|users| (MemberChange::Join, users.to_vec(), None));
        let roles = self
            .members
            .iter()
            .zip(members)
            .skip(usize::from(app_owned.is_none()))
            .filter(|(it, _)| it.role != Role::Member);
        let roles = roles.map(|(it, user)| (MemberChange::Role, vec![user.clone()], Some(it.role.into())));
        let leaves = gone.iter().map(|user| (MemberChange::Leave, vec![user.clone()], None));
        let changes = joins.chain(roles).chain(leaves).enumerate().map(|(place, (change, users, role))| {
            let (conversation, at, id) = (self.conversation(), self.at.clone(), Some(line_id(place)));
            Line::Member(MemberLine {
                conversation,
                at,
                id,
                change: Some(change),
                users: Some(users),
                role,
                ..MemberLine::default()
            })
        });
        [creation].into_iter().chain(changes).collect()
    }

    /// The lines to put before `first`, because an imported direct conversation must begin with its opening or a
    /// message of one of its users.
    pub fn open_direct(&self, pair: &[Id], first: &Line) -> Vec<Line> {
        let (at, opening) = match first {
            Line::Update(update) if update.opens.is_some() => (update.at.clone(), Vec::new()),
            _ if self.settings_now.key.is_some() => (self.at.clone(), vec![self.opening()]),
            Line::Message(message) if pair.contains(&message.sender) => (message.at.clone(), Vec::new()),
            _ => (self.at.clone(), self.placeholders(&[line_id("first")], &pair[0], pair)),
        };
        let line = ConversationLine {
            id: self.conversation(),
            members: pair.to_vec(),
            key: self.settings_now.key.clone(),
            at: Some(at),
            team: self.team(),
            teamless: self.teamless(),
            ..ConversationLine::default()
        };
        [vec![Line::Conversation(line)], opening].concat()
    }

    fn opening(&self) -> Line {
        let (conversation, at, id) = (self.conversation(), self.at.clone(), Some(line_id("open")));
        Line::Update(UpdateLine { conversation, at, id, opens: Some(true), ..UpdateLine::default() })
    }

    /// Lines for placeholder messages, which have already disappeared and are marked as read by everybody.
    fn placeholders(&self, ids: &[Id], sender: &Id, readers: &[Id]) -> Vec<Line> {
        let mut lines = Vec::new();
        for id in ids {
            let (conversation, at, sender) = (self.conversation(), self.at.clone(), sender.clone());
            let deletion = DeleteLine {
                conversation,
                at,
                sender,
                message: id.clone(),
                id: Some(id.clone()),
                ..DeleteLine::default()
            };
            let DeleteLine { conversation, at, sender, id, .. } = deletion.clone();
            let timer = Some(Timer { after_s: 1, from: TimerStart::Sending });
            let message =
                MessageLine { conversation, at, sender, id, erased: Some(true), timer, ..MessageLine::default() };
            lines.extend([Line::Message(message), Line::Delete(deletion)]);
        }
        let mark = |user: &Id| MarkLine {
            conversation: self.conversation(),
            user: user.clone(),
            read: ids.last().cloned(),
            delivered: None,
            cleared: None,
        };
        lines.extend(readers.iter().filter(|_| !ids.is_empty()).map(mark).map(Line::Mark));
        lines
    }

    fn conversation(&self) -> Id {
        Id(self.id.to_string())
    }
}

fn line_id(name: impl std::fmt::Display) -> Id {
    Id(format!("{START_ID_PREFIX}{name}"))
}
