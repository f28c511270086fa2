//! The export's lines for a slot's users, their read marks and their blocks.

use tertulia_wire::{
    Open,
    client::{ProfileFields, WhoAddsMe},
    sanctions::Sanction,
};
use tokio_postgres::Row;

use super::{ExportState, names::Names, pictures::HIDDEN};
use crate::{
    lines::{BlockLine, Id, Line, MarkLine, UserLine, UserSanction, time::Time},
    verify::store::{self, conversation, event},
};

pub const USERS: &str =
    "SELECT user_id, name, own_name, avatar_url, shares_presence, disabled, fields FROM {profile} t ORDER BY user_id";
/// Finds the last message that each watermark covers, by the index on (conversation_id, seq).
pub const MARKS: &str = "SELECT m.conversation_id, m.user_id, \
        (SELECT e.id FROM event_s{slot} e WHERE e.conversation_id = m.conversation_id AND e.seq <= mark.read_seq \
            AND {is_exported} ORDER BY e.seq DESC LIMIT 1), \
        (SELECT e.id FROM event_s{slot} e WHERE e.conversation_id = m.conversation_id AND e.seq <= mark.delivered_seq \
            AND {is_exported} ORDER BY e.seq DESC LIMIT 1), \
        (SELECT e.id FROM event_s{slot} e WHERE e.conversation_id = m.conversation_id \
            AND e.seq <= m.cleared_seq AND {is_exported} ORDER BY e.seq DESC LIMIT 1) \
     FROM {member without followers} m {marks of m} WHERE m.left_seq IS NULL AND mark.delivered_seq > 0 \
     ORDER BY m.conversation_id, m.user_id";
pub const BLOCKS: &str = "SELECT m.user_id, CASE m.user_id WHEN c.direct_lo THEN c.direct_hi ELSE c.direct_lo END \
     FROM {member} m JOIN {conversation} c ON c.id = m.conversation_id \
     WHERE m.blocks_peer ORDER BY m.conversation_id, m.user_id";

/// A user's line. Fields with default values are omitted.
pub(super) fn user(row: &Row, names: &mut Names, so_far: &mut ExportState) -> anyhow::Result<Line> {
    let ExportState { left_out, pictures, .. } = so_far;
    let fields = Open::<ProfileFields>::from_bytes(row.try_get(6)?)?.value();
    let who_adds_me = Some(fields.who_adds_me).filter(|who| fields.chose_who_adds || *who != WhoAddsMe::Everybody);
    let ProfileFields {
        who_adds_me: _,
        chose_who_adds: _,
        chose_name: _,
        avatar_from_app,
        custom,
        sign_outs,
        sanctions,
        first_seen_ms: _,
        merged_into,
        former_ids,
        grants,
        app_data,
        team,
        teamless,
        bot,
    } = fields;
    left_out.add("users' lists of signed-out tokens", u64::from(!sign_outs.is_empty()));
    left_out.add("grants for rooms", grants.all().len() as u64);
    let mut avatar_url: Option<String> = row.try_get(3)?;
    left_out.add(HIDDEN, avatar_url.take_if(|url| pictures.hides(url, avatar_from_app)).is_some().into());
    let (name, is_own): (Option<String>, bool) = (row.try_get(1)?, row.try_get(2)?);
    Ok(Line::User(UserLine {
        id: names.user(store::user(row, 0)?),
        name_from_token: (name.is_some() && !is_own).then_some(true),
        name,
        avatar_url,
        shares_presence: Some(row.try_get(4)?).filter(|shares: &bool| !shares),
        who_adds_me,
        disabled: row.try_get::<_, bool>(5)?.then_some(true),
        custom: Some(custom).filter(|custom| !custom.is_empty()),
        sanctions: (!sanctions.is_empty()).then(|| sanctions.all().iter().map(sanction).collect()),
        merged_into: merged_into.map(|user| names.user(user)),
        former_ids: Some(names.users(former_ids)).filter(|users| !users.is_empty()),
        app_data: Some(app_data).filter(|data| !data.is_empty()),
        team: (!team.is_empty()).then_some(Id(team)),
        teamless: teamless.then_some(true),
        bot: bot.then_some(true),
    }))
}

fn sanction(sanction: &Sanction) -> UserSanction {
    let Sanction { sanction_id, kind, conversation_id, reason, imposed_at_ms, until_ms, lifted_at_ms } =
        sanction.clone();
    UserSanction {
        id: sanction_id,
        kind,
        reason,
        at: Time::of_ms(imposed_at_ms),
        conversation: conversation_id.map(|id| Id(id.to_string())),
        until: until_ms.map(Time::of_ms),
        lifted_at: lifted_at_ms.map(Time::of_ms),
    }
}

/// The line of a member's watermarks, or `None` if they cover no message.
pub fn mark(row: &Row, names: &mut Names) -> anyhow::Result<Option<Line>> {
    let (id, read, delivered) = (conversation(row, 0)?, event(row, 2)?, event(row, 3)?);
    let line = MarkLine {
        conversation: Id(id.to_string()),
        user: names.user(store::user(row, 1)?),
        read: names.message(id, read),
        delivered: names.message(id, delivered.filter(|_| delivered != read)),
        cleared: names.message(id, event(row, 4)?),
    };
    Ok(delivered.map(|_| Line::Mark(line)))
}

pub fn block(row: &Row, names: &mut Names) -> anyhow::Result<Line> {
    Ok(Line::Block(BlockLine { user: names.user(store::user(row, 0)?), blocked: names.user(store::user(row, 1)?) }))
}
