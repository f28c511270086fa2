//! `tertulia list` and `tertulia search`: read the local database without contacting the server.

use std::process::ExitCode;

use super::{ScriptSession, print_json, print_line, zone};
use crate::{
    account::all_conversations,
    app::short,
    arguments::{AccountArgs, ListArgs, SearchArgs},
    json::{ConversationLine, EventLine},
    view::{text, time},
};

pub fn list(account: &AccountArgs, arguments: &ListArgs) -> anyhow::Result<ExitCode> {
    let session = ScriptSession::open(account)?;
    let (client, zone) = (session.client(), zone());
    for item in all_conversations(client)? {
        if arguments.output.json {
            print_json(&ConversationLine::of(&item, client.user(), |user| session.account.people.name(user)))?;
            continue;
        }
        let title = item.title.clone().or_else(|| item.peer.map(short)).unwrap_or_else(|| "a conversation".into());
        let unread = if item.unread > 0 { item.unread.to_string() } else { String::new() };
        let when = if item.last_at_ms > 0 { time::full(item.last_at_ms, &zone) } else { String::new() };
        print_line(&format!("{}  {unread:>4}  {when:16}  {}", item.id, text::one_line(&title)))?;
    }
    Ok(ExitCode::SUCCESS)
}

pub fn search(account: &AccountArgs, arguments: &SearchArgs) -> anyhow::Result<ExitCode> {
    let mut session = ScriptSession::open(account)?;
    let (user, zone) = (session.client().user(), zone());
    let hits = session.client().search(&arguments.words.join(" "), arguments.lines)?;
    for hit in &hits {
        let message = &hit.message;
        if arguments.output.json {
            let mut line = EventLine::of(message, user, session.names.of(message.sender));
            line.excerpt = Some(&hit.excerpt);
            print_json(&line)?;
        } else {
            let who = session.names.shown(message.sender);
            let when = time::full(message.created_at_ms, &zone);
            print_line(&format!("{when}  {}: {}", text::one_line(&who), text::one_line(&hit.excerpt)))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
