//! `tertulia sync`.

use std::process::ExitCode;

use super::{KEPT, ScriptSession, print_json, print_line};
use crate::{
    account::all_conversations,
    arguments::{AccountArgs, SyncArgs},
    json::{ConversationLine, SyncLine},
};

pub fn sync(account: &AccountArgs, arguments: &SyncArgs) -> anyhow::Result<ExitCode> {
    let session = ScriptSession::open(account)?;
    let settled = session.flush(arguments.wait);
    let client = session.client();
    let problem = (!settled).then(|| session.problem()).flatten();
    if settled && matches!(client.backup_replacement(), Ok(Some(_))) {
        eprintln!("tertulia: your key backup was replaced, and this device backs up nothing: use `keys restore`");
    }
    let all = all_conversations(client)?;
    let (unread_total, waiting) = (client.unread()?, client.waiting()?);
    if arguments.output.json {
        let name_of = |user| session.account.people.name(user);
        let conversations = all.iter().map(|item| ConversationLine::of(item, client.user(), name_of)).collect();
        print_json(&SyncLine { settled, unread_total, badge: client.badge()?, waiting, problem, conversations })?;
    } else {
        print_line(&format!("{} conversations, {unread_total} unread, {waiting} waiting to be sent", all.len()))?;
        if !settled {
            let problem = problem.map(|problem| format!(": {problem}")).unwrap_or_default();
            eprintln!("tertulia: not everything was sent and fetched{problem}");
        }
    }
    client.close();
    Ok(if settled { ExitCode::SUCCESS } else { ExitCode::from(KEPT) })
}
