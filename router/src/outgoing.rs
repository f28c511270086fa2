//! Visits the parts of replies and pushes that the router changes as they leave. A new kind of reply or push does not compile
//! until it is listed here.

use tertulia_wire::client::{
    ConversationPreview, ConversationRow, ConversationSettings, Event, OpenGroup, Profile, Push, Reply, Schedule,
};

pub enum Part<'a> {
    Event(&'a mut Event),
    Settings(&'a mut ConversationSettings),
    Profile(&'a mut Profile),
    Preview(&'a mut ConversationPreview),
    OpenGroup(&'a mut OpenGroup),
    Schedule(&'a mut Schedule),
}

pub fn in_reply(reply: &mut Reply, mut visit: impl FnMut(Part<'_>)) {
    match reply {
        Reply::Welcome(it) => visit(Part::Profile(&mut it.user)),
        Reply::Profile(it) => visit(Part::Profile(it)),
        Reply::Profiles(list) => list.users.iter_mut().map(Part::Profile).for_each(visit),
        Reply::ProfileChanges(all) => all.changed.iter_mut().map(|it| Part::Profile(&mut it.profile)).for_each(visit),
        Reply::OpenGroups(page) => page.groups.iter_mut().map(Part::OpenGroup).for_each(visit),
        Reply::Conversation(it) => it.settings.iter_mut().for_each(|it| visit(Part::Settings(it))),
        Reply::Ack(it) => visit(Part::Event(&mut it.message)),
        Reply::HistoryPage(page) => page.events.iter_mut().map(Part::Event).for_each(visit),
        Reply::HistoryPages(all) => all.pages.iter_mut().flat_map(|it| &mut it.events).map(Part::Event).for_each(visit),
        Reply::ThreadPage(page) => page.messages.iter_mut().map(Part::Event).for_each(visit),
        Reply::Threads(list) => list.threads.iter_mut().map(|it| Part::Event(&mut it.message)).for_each(visit),
        Reply::SyncPage(page) => in_rows(&mut page.conversations, visit),
        Reply::PreviewPage(page) => in_rows(&mut page.conversations, visit),
        Reply::Schedule(all) => visit(Part::Schedule(all)),
        Reply::Pong
        | Reply::Ok
        | Reply::Marked(_)
        | Reply::MemberPage(_)
        | Reply::BanPage(_)
        | Reply::Presence(_)
        | Reply::Blocks(_)
        | Reply::Kept(_)
        | Reply::Badge(_)
        | Reply::ReactionPage(_)
        | Reply::Online(_)
        | Reply::SearchPage(_)
        | Reply::Sessions(_)
        | Reply::SignedOut(_)
        | Reply::Reported(_)
        | Reply::Renewed(_)
        | Reply::Streams(_)
        | Reply::Following(_)
        | Reply::Error(_) => {}
    }
}

pub fn in_push(push: &mut Push, mut visit: impl FnMut(Part<'_>)) {
    match push {
        Push::New(it) => visit(Part::Event(&mut it.message)),
        Push::Edited(it) | Push::Deleted(it) | Push::Reacted(it) | Push::ConversationChanged(it) => {
            visit(Part::Event(&mut it.event));
        }
        Push::ProfileChanged(it) => visit(Part::Profile(it)),
        Push::RoomPage(page) => {
            visit(Part::Settings(&mut page.settings));
            page.events.iter_mut().map(Part::Event).chain(page.users.iter_mut().map(Part::Profile)).for_each(visit);
        }
        Push::RoomUpdate(it) => {
            it.events.iter_mut().map(Part::Event).chain(it.users.iter_mut().map(Part::Profile)).for_each(visit);
        }
        Push::Receipt(_)
        | Push::Typing(_)
        | Push::Presence(_)
        | Push::KeysWaiting(_)
        | Push::BlockChanged(_)
        | Push::Kept(_)
        | Push::Signal(_)
        | Push::StreamDelta(_)
        | Push::Resync(_)
        | Push::GoAway(_)
        | Push::Upgraded(_)
        | Push::RoomEnded(_) => {}
    }
}

pub fn in_rows(rows: &mut [ConversationRow], mut visit: impl FnMut(Part<'_>)) {
    for preview in rows.iter_mut().filter_map(|row| row.preview.as_deref_mut()) {
        preview.last_message.iter_mut().for_each(|it| visit(Part::Event(it)));
        visit(Part::Preview(preview));
    }
}
