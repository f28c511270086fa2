//! Turns a seed into steps. Pure.
//!
//! Each seed leaves some actions out and favours others ("swarm testing"), so that rare ones meet, and no one defect stops all seeds.

mod answers;
mod rooms;

use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};

use crate::{
    model::Model,
    pools::{EXTRAS, Pools},
    steps::{
        Action, Action::*, Change, Chat, Extra, Lines, List, No, PEOPLE, Penalty, Step, Strangers, TEAMS, Time, Timer,
        User, Via, WhoAddsMe,
    },
};

const PHASES: usize = 3;
const STEPS_PER_PHASE: usize = 22;
/// Exports, erasures and merges take seconds each.
const JOBS_MAX: usize = 3;
/// Of the steps that must be refused, this share is taken.
const REFUSALS_TAKEN: f64 = 0.2;
/// With teams, this share of users' steps is tried by somebody of another team instead, however it must end.
const BY_OUTSIDERS: f64 = 0.15;

const USER: &[Via] = &[Via::Socket, Via::Socket, Via::Rest];
const ANYBODY: &[Via] = &[Via::Socket, Via::Socket, Via::Socket, Via::Rest, Via::Rest, Via::Backend];
const MOSTLY_BACKEND: &[Via] = &[Via::Socket, Via::Rest, Via::Backend, Via::Backend, Via::Backend];
/// The app itself.
const APP: &[Via] = &[];

/// The usual weight of an action, the ways to take it, and how to make one.
type Row = (f64, &'static [Via], fn(&mut Pools<'_>) -> Option<Action>);

/// Every seed has these.
const BASICS: [Row; 6] = [
    (1.0, ANYBODY, |p| p.people().map(Create)),
    (60.0, ANYBODY, |p| p.destination().map(|chat| Send(chat, p.extras(chat)))),
    (5.0, MOSTLY_BACKEND, |p| send(p, |_, _| Some(Extra::Locked))),
    (1.5, &[Via::Backend], |p| Some(LockBan(p.group()?, vec![p.person()?]))),
    (1.5, MOSTLY_BACKEND, |p| Some(CreateWith(p.people()?.split_off(1), Change::AppOwned))),
    (1.0, MOSTLY_BACKEND, |p| update(p, |_, _| Some(Change::AppOwned))),
];

const FEATURES: &[Row] = &[
    (12.0, ANYBODY, |p| p.own_message().map(|no| Edit(no, p.extras(p.model.messages[&no].chat)))),
    (5.0, ANYBODY, |p| p.message().map(Delete)),
    (6.0, ANYBODY, |p| p.message().map(React)),
    (4.0, ANYBODY, |p| p.message().and_then(|no| Some(Unreact(no, *p.any(p.model.messages[&no].reactions.keys())?)))),
    (2.0, ANYBODY, |p| p.own_message().map(Retry)),
    (5.0, APP, |p| p.any(&p.model.repeatable).copied().map(Repeat)),
    (6.0, ANYBODY, |p| p.message().map(Read)),
    (1.2, ANYBODY, |p| p.message().map(Delivered)),
    (0.4, &[Via::Socket, Via::Backend], |p| p.chat().map(Typing)),
    (1.0, USER, |p| p.chat().map(Draft)),
    (2.0, &[Via::Rest], |p| Some(Mute(p.chat()?, p.time().filter(|_| p.rng.random_bool(0.7))))),
    (6.0, USER, |p| p.destination().and_then(|chat| Some(Schedule(chat, p.extras(chat), p.time()?)))),
    (4.0, USER, |p| p.destination().map(|chat| Schedule(chat, p.extras(chat), Time::Soon))),
    (1.0, USER, |p| p.scheduled().map(Cancel)),
    (3.0, APP, |p| p.scheduled().map(Due)),
    (1.0, ANYBODY, |p| p.group().map(Rename)),
    (6.0, ANYBODY, |p| Some(Add(p.group()?, p.people()?))),
    (2.5, ANYBODY, |p| Some(Remove(p.group()?, p.people()?))),
    (3.0, ANYBODY, |p| Some(Ban(p.group()?, p.people()?))),
    (3.0, ANYBODY, |p| p.group().and_then(|chat| Some(Unban(chat, *p.any(p.model.chats[&chat].bans.keys())?)))),
    (2.0, ANYBODY, |p| Some(SetRole(p.group()?, p.person()?, p.role()?))),
    (6.0, USER, |p| {
        let chat = p.group()?;
        p.usually_by(PEOPLE.into_iter().filter(|user| p.model.member(chat, *user).is_none()));
        Some(Join(chat, p.invitation(chat)))
    }),
    (1.0, USER, |p| p.group().map(Leave)),
    (2.0, ANYBODY, |p| update(p, |p, _| p.any([Change::Description, Change::Custom, Change::Custom]))),
    (1.5, ANYBODY, |p| update(p, |p, _| p.any([true, false]).map(Change::Open))),
    (1.5, ANYBODY, |p| {
        update(p, |p, _| Some(p.any([Change::WhoWrites, Change::WhoAdds, Change::WhoChanges])?(p.role()?)))
    }),
    (1.5, ANYBODY, |p| update(p, |p, _| p.any([None, Some(Timer::Sending)]).map(Change::Timer))),
    (3.0, ANYBODY, |p| update(p, |_, _| Some(Change::Timer(Some(Timer::Reading))))),
    (2.0, ANYBODY, |p| update(p, |_, _| Some(Change::Timer(Some(Timer::HalfAnHour))))),
    (1.0, &[Via::Socket, Via::Backend, Via::Backend], |p| update(p, |p, _| p.any([0, 1, 3]).map(Change::KeepMessages))),
    (3.0, ANYBODY, |p| update(p, |p, chat| p.message_in(chat).map(Change::Pin))),
    (1.0, ANYBODY, |p| update(p, |p, chat| p.any(&p.model.chats[&chat].pins).copied().map(Change::Unpin))),
    (5.0, ANYBODY, |p| update(p, |p, _| p.time().map(Change::Invite))),
    (1.0, ANYBODY, |p| update(p, |p, chat| p.invitation(chat).map(Change::Withdraw))),
    (0.7, &[Via::Socket], |p| p.any([Lines::One, Lines::Two]).map(SignIn)),
    (1.0, USER, |p| p.any([WhoAddsMe::Everybody, WhoAddsMe::Nobody]).map(SetProfile)),
    (0.3, &[Via::Rest], |_| Some(RegisterDevice)),
    (0.4, &[Via::Socket], |p| Some(p.any([Watch, Unwatch])?(p.person()?))),
    (2.5, ANYBODY, |p| Some(p.any([Block, Unblock])?(p.person()?))),
    (2.0, USER, |p| p.message().map(Report)),
    (5.0, APP, |p| Some(p.any([Accept, Accept, Accept, Reject])?(p.report()?))),
    (1.5, APP, |p| sanction(p, Penalty::Shadow)),
    (1.5, APP, |p| p.any([Penalty::Write, Penalty::SignIn]).and_then(|penalty| sanction(p, penalty))),
    (5.0, APP, |p| p.any(PEOPLE).and_then(|user| Some(Lift(user, *p.any(p.model.accounts[&user].sanctions.keys())?)))),
    (1.5, APP, |p| Some(RemoveMessages(p.person()?, p.perhaps(Pools::chat), p.perhaps(Pools::time)))),
    (0.6, APP, |p| {
        p.person().map(|user| if p.model.accounts[&user].is_disabled { Enable(user) } else { Disable(user) })
    }),
    (1.5, APP, |p| p.person().map(Export)),
    (2.0, APP, |p| p.person().map(Erase)),
    (2.5, APP, |p| Some(Merge(p.person()?, p.any(PEOPLE)?))),
    (6.0, MOSTLY_BACKEND, |p| send(p, |_, _| Some(Extra::Silent))),
    (3.0, ANYBODY, |p| {
        send(p, |p, chat| {
            let newest = p.model.chats.get(&chat).map_or(0, |it| it.messages);
            p.any([newest, newest + 1, newest.saturating_sub(1)]).map(Extra::IfLastMessageNo)
        })
    }),
    (1.0, MOSTLY_BACKEND, |p| Some(Send(p.chat()?, vec![Extra::Streamed]))),
    (3.0, USER, |p| {
        let chat = p.chat()?;
        let newest = p.model.chats.get(&chat).map_or(0, |it| it.messages);
        Some(Schedule(chat, vec![Extra::IfLastMessageNo(newest)], Time::Tomorrow))
    }),
    (3.0, &[Via::Backend], |p| p.message().map(|no| Edit(no, Vec::new()))),
    (1.5, MOSTLY_BACKEND, |p| p.chat().map(Stream)),
    (2.5, ANYBODY, |p| Some(Signal(p.chat()?, p.perhaps(Pools::person)))),
    (4.0, ANYBODY, |p| p.message().map(Clear)),
    (1.0, ANYBODY, |p| Some(CreateWith(p.people()?, p.perhaps(Pools::setting).unwrap_or(Change::SharesHistory(true))))),
    (4.0, APP, |p| Some(OpenDirect(p.direct()?, p.perhaps(Pools::setting)))),
    (2.0, APP, |p| p.destination().map(DeleteChat)),
    (1.0, MOSTLY_BACKEND, |p| update(p, |_, _| Some(Change::Type))),
    (2.5, MOSTLY_BACKEND, |p| {
        update(p, |p, chat| Some(Change::Closed(p.model.chats[&chat].settings.closed.is_none())))
    }),
    (2.0, ANYBODY, |p| update(p, |p, _| p.any([true, false]).map(Change::SlowMode))),
    (5.0, ANYBODY, |p| update(p, |p, _| p.any([true, true, false]).map(Change::SharesHistory))),
    (6.0, APP, |p| p.message().map(SetAppData)),
    (5.0, MOSTLY_BACKEND, |p| send(p, |_, _| Some(Extra::AppData))),
    (1.0, MOSTLY_BACKEND, |p| p.own_message().map(|no| Edit(no, vec![Extra::AppData]))),
    (3.0, ANYBODY, |p| send(p, |_, _| Some(Extra::Link))),
    (1.5, MOSTLY_BACKEND, |p| p.own_message().map(|no| Edit(no, vec![Extra::Locked]))),
    (2.0, ANYBODY, |p| Some(Unban(p.group()?, p.person()?))),
    (1.0, USER, |p| p.any([List::Mask, List::Hold, List::Refuse]).map(TakeListedName)),
    (0.7, APP, |p| p.person().map(SetUserData)),
];

/// Every seed with teams has these too.
const WITH_TEAMS: [Row; 8] = [
    (6.0, USER, |_| Some(SetProfile(WhoAddsMe::Everybody))),
    (6.0, ANYBODY, |p| Some(CreateWith(p.people()?, Change::Open(true)))),
    (8.0, USER, |p| p.group().map(|chat| Join(chat, p.invitation(chat)))),
    (8.0, MOSTLY_BACKEND, |p| Some(Add(p.group()?, vec![p.any(PEOPLE)?]))),
    (8.0, ANYBODY, |p| Some(Send(Chat::between(p.by, p.any(PEOPLE)?), Vec::new()))),
    (2.0, APP, |p| Some(OpenDirect(p.direct()?, None))),
    (4.0, APP, |p| Some(Merge(p.person()?, p.any(PEOPLE)?))),
    (1.0, APP, |p| Some(Admit(p.any(TEAMS)?, p.any([true, false])?))),
];

/// Half of the seeds with teams have these too.
const WITH_GUESTS: [Row; 5] = [
    (14.0, APP, |p| Some(AddGuest(p.group()?, p.any(PEOPLE)?))),
    (5.0, USER, |p| p.group().map(Leave)),
    (5.0, ANYBODY, |p| Some(SetRole(p.group()?, p.any(PEOPLE)?, crate::steps::Role::Admin))),
    (5.0, APP, |p| Some(Remove(p.group()?, vec![p.any(PEOPLE)?]))),
    (10.0, USER, |p| {
        let with_file = p.recent(p.model.select(|it| it.body.file.is_some()))?;
        Some(Send(p.destination()?, vec![Extra::Forward(with_file)]))
    }),
];

fn send(p: &mut Pools<'_>, extra: fn(&mut Pools<'_>, Chat) -> Option<Extra>) -> Option<Action> {
    let chat = p.destination()?;
    Some(Send(chat, [p.extras(chat), vec![extra(p, chat)?]].concat()))
}

fn update(p: &mut Pools<'_>, change: fn(&mut Pools<'_>, Chat) -> Option<Change>) -> Option<Action> {
    let chat = p.chat()?;
    Some(Update(chat, change(p, chat)?))
}

fn sanction(p: &mut Pools<'_>, penalty: Penalty) -> Option<Action> {
    Some(Sanction(p.person()?, penalty, p.perhaps(Pools::chat), p.perhaps(Pools::time)))
}

pub const fn has_rooms(seed: u64) -> bool {
    seed % 3 == 2
}

pub fn plan(seed: u64) -> Vec<Step> {
    let rng = &mut StdRng::seed_from_u64(seed);
    let mut favour = || [0.0, 0.0, 1.0, 1.0, 4.0][rng.random_range(0..5)];
    let chances = EXTRAS.map(|(chance, _)| chance * favour());
    let mut rows: Vec<Row> = FEATURES.iter().map(|row| (row.0 * favour(), row.1, row.2)).chain(BASICS).collect();
    let mut plan = Plan { model: Model::new(), steps: Vec::new() };
    if seed % 8 == 5 {
        plan.as_app(Hide(Strangers::Everybody));
    } else if seed % 8 == 1 {
        plan.as_app(Hide(Strangers::Outsiders));
        rows.extend(WITH_TEAMS);
        rows.extend(WITH_GUESTS.into_iter().filter(|_| seed % 16 == 9));
    } else if seed % 8 == 3 {
        rows.extend(answers::ROWS);
    }
    if has_rooms(seed) {
        rows.extend(rooms::ROWS);
    }
    for phase in 1..=PHASES {
        while plan.steps.len() < phase * STEPS_PER_PHASE {
            let lacks_room = has_rooms(seed) && !plan.model.chats.keys().any(|chat| plan.model.is_room(*chat));
            let row = if lacks_room && (plan.model.chats.is_empty() || rng.random_bool(0.1)) {
                &rooms::CREATE
            } else if plan.model.chats.values().all(|it| it.is_deleted)
                && (plan.steps.is_empty() || rng.random_bool(0.3))
            {
                &BASICS[0]
            } else {
                rows.choose_weighted(rng, |row| row.0).expect("a weight")
            };
            plan.try_row(rng, row, &chances);
        }
        if phase == PHASES {
            // Whatever still waits meets all that has happened since.
            let due = plan.model.scheduled.keys().copied().map(Due);
            let waiting: Vec<Action> = due.chain(plan.model.reports.keys().copied().map(Accept)).collect();
            waiting.into_iter().for_each(|action| plan.as_app(action));
        }
        plan.as_app(Check);
        if phase == PHASES - 1 {
            plan.as_app(Wait);
        }
    }
    plan.steps
}

struct Plan {
    model: Model,
    steps: Vec<Step>,
}

impl Plan {
    fn try_row(&mut self, rng: &mut StdRng, (_, ways, make): &Row, chances: &[f64]) -> Option<()> {
        let by = *PEOPLE.choose(rng)?;
        let mut pools = Pools { rng, model: &self.model, past: &self.steps, chances, by };
        let (action, by) = (make(&mut pools)?, pools.by);
        let is_job = |action: &Action| matches!(action, Export(_) | Erase(_) | Merge(..));
        let jobs = self.steps.iter().filter(|it| is_job(&it.action)).count();
        // A job waits until there is something for it to do.
        if is_job(&action) && (jobs == JOBS_MAX || self.steps.len() < STEPS_PER_PHASE) {
            return None;
        }
        let via = ways.choose(rng).copied().unwrap_or(Via::Backend);
        let by = if ways.is_empty() || via == Via::Backend && rng.random_bool(0.4) { User::App } else { by };
        let crosses = self.model.has_teams() && via != Via::Backend && rng.random_bool(BY_OUTSIDERS);
        let by = if crosses { *PEOPLE.choose(rng).filter(|it| self.model.are_apart(by, **it))? } else { by };
        let mut step = Step { no: self.next(), by, via, action, seen: None };
        step.seen = self.seen(&step);
        let (model, objections) = self.model.after(&step)?;
        if objections.is_empty() || objections.contains("held") || crosses || rng.random_bool(REFUSALS_TAKEN) {
            self.push(step, model);
        }
        Some(())
    }

    /// Every third write says that its sender has seen one of the last three messages.
    fn seen(&self, step: &Step) -> Option<No> {
        let chat = self.model.chat_written(&step.action).filter(|_| step.no.is_multiple_of(3))?;
        let seen = self.model.select(|it| it.chat == chat).into_iter().rev().nth(self.model.turn() % 3);
        self.model.after(&Step { seen, ..step.clone() }).and(seen)
    }

    fn as_app(&mut self, action: Action) {
        let step = Step { no: self.next(), by: User::App, via: Via::Backend, action, seen: None };
        if let Some((model, _)) = self.model.after(&step) {
            self.push(step, model);
        }
    }

    fn push(&mut self, step: Step, model: Model) {
        self.model = model;
        self.model.expire();
        self.steps.push(step);
    }

    fn next(&self) -> No {
        self.steps.last().map_or(1, |step| step.no + 1)
    }
}
