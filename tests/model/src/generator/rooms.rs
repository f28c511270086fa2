//! The actions that every seed with rooms has, beside the usual ones.

use rand::RngExt;

use super::{ANYBODY, APP, MOSTLY_BACKEND, Row, USER};
use crate::{
    pools::Pools,
    steps::{Action::*, Audience, Change, Chat, Extra, PEOPLE, Penalty, Right, Room, Term, Time, User},
};

/// It has one member, so that it is small until the third follower.
pub const CREATE: Row = (1.0, APP, |p| Some(CreateWith(vec![p.any(PEOPLE)?], Change::Room(settings(p)?))));

pub const ROWS: &[Row] = &[
    CREATE,
    (8.0, MOSTLY_BACKEND, |p| Some(Update(p.group()?, Change::Room(settings(p)?)))),
    (6.0, MOSTLY_BACKEND, |p| {
        let audience = p.any([Audience::Nobody, Audience::Granted, Audience::Team, Audience::Users])?;
        Some(Update(p.group()?, Change::Audience(audience)))
    }),
    (5.0, APP, |p| Some(Grant(p.group()?, p.person()?, p.any([Term::Over, Term::HalfAnHour, Term::Day])?))),
    (30.0, APP, |p| {
        let (chat, user) = (room(p)?, p.any(PEOPLE)?);
        let lacks_access = !p.model.is_viewer(chat, user) && p.model.member(chat, user).is_none();
        lacks_access.then_some(Grant(
            chat,
            user,
            p.any([Term::HalfAnHour, Term::HalfAnHour, Term::HalfAnHour, Term::Day])?,
        ))
    }),
    (7.0, APP, |p| room(p).and_then(|chat| Some(Revoke(chat, *p.any(p.model.chats[&chat].grants.keys())?)))),
    (12.0, USER, |p| p.group().map(Follow)),
    (4.0, USER, |p| p.group().map(Unfollow)),
    (14.0, APP, |p| Some(AddFollowers(p.group()?, p.people()?))),
    (2.0, APP, |p| follower(p).map(|(chat, user)| RemoveFollower(chat, user))),
    (25.0, USER, |p| room(p).map(|chat| Send(chat, p.extras(chat)))),
    (12.0, ANYBODY, |p| Some(Send(room(p)?, vec![Extra::Mention(p.any(PEOPLE)?)]))),
    (20.0, USER, |p| {
        let chat = room(p)?;
        let no = p.recent(p.model.select(|it| it.chat == chat && it.actor.user == p.by))?;
        p.any([Edit(no, Vec::new()), Delete(no)])
    }),
    (16.0, USER, |p| {
        let no = room(p).and_then(|chat| p.message_in(chat))?;
        p.any([React(no), React(no), Read(no), Clear(no), Report(no)])
    }),
    (15.0, APP, |p| {
        room(p).and_then(|chat| Some(AddFollowers(chat, vec![*p.any(p.model.chats[&chat].grants.keys())?])))
    }),
    (3.0, USER, |p| Some(Schedule(room(p)?, vec![Extra::Mention(p.any(PEOPLE)?)], Time::Soon))),
    (2.0, APP, |p| room(p).and_then(|chat| p.any([Signal(chat, None), Stream(chat)]))),
    (2.0, APP, |p| follower(p).map(|(chat, user)| Ban(chat, vec![user]))),
    (2.0, APP, |p| follower(p).map(|(_, user)| Erase(user))),
    (8.0, APP, |p| {
        let (one, other) = (follower(p)?.1, p.any(PEOPLE)?);
        p.any([Merge(one, other), Merge(one, other), Merge(other, one)])
    }),
    (2.0, APP, |p| {
        let chat = room(p)?;
        Some(Sanction(p.by, p.any([Penalty::Shadow, Penalty::Write])?, Some(chat), None))
    }),
];

/// One of its viewers usually acts.
fn room(p: &mut Pools<'_>) -> Option<Chat> {
    let chat = p.any(p.model.chats.keys().copied().filter(|chat| p.model.is_room(*chat)))?;
    p.usually_by(PEOPLE.into_iter().filter(|user| p.model.is_viewer(chat, *user)));
    Some(chat)
}

fn follower(p: &mut Pools<'_>) -> Option<(Chat, User)> {
    room(p).and_then(|chat| Some((chat, *p.any(p.model.chats[&chat].followers.keys())?)))
}

fn settings(p: &mut Pools<'_>) -> Option<Room> {
    let widest = if p.model.has_teams() { Audience::Team } else { Audience::Users };
    Some(Room {
        audience: p.any([widest, widest, Audience::Granted])?,
        audience_may: if p.rng.random_bool(0.8) { Right::Write } else { p.any([Right::Read, Right::React])? },
        visitors: p.rng.random(),
        writers_follow: p.rng.random_bool(0.3),
        mentioned_follow: p.rng.random(),
    })
}
