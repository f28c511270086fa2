//! `tertulia send`.

use std::{
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use tertulia_client::{
    ClientError, ClientEvent, Connection, DecryptState, Message, MessageId, MessageNo, MessageStatus, SendMessage,
    Stage,
};

use super::{KEPT, Misuse, POLL_INTERVAL, ScriptSession, files, next, print_json, print_line, words};
use crate::{
    account::explain,
    arguments::{AccountArgs, SendArgs},
    json::EventLine,
};

pub fn send(account: &AccountArgs, arguments: &SendArgs) -> anyhow::Result<ExitCode> {
    let text = words(&arguments.text)?;
    let files = arguments.file.iter().map(|path| files::read(path, arguments)).collect::<Result<Vec<_>, _>>()?;
    if text.is_empty() && files.is_empty() {
        return Err(Misuse("the message is empty".into()).into());
    }
    let mut session = ScriptSession::open(account)?;
    let client = session.client().clone();
    let changes = client.changes();
    let (conversation, peer) = match (&arguments.to, &arguments.in_conversation) {
        (Some(to), _) => {
            let user = session.account.people.user(to).map_err(Misuse)?;
            (client.direct(user), Some(user))
        }
        (None, Some(name)) => session.conversation(name, arguments.wait)?,
        (None, None) => return Err(Misuse("no recipient: pass --to USER or --in CONVERSATION".into()).into()),
    };
    match peer {
        _ if !arguments.encrypt => {}
        Some(user) => drop(client.set_encrypted_with(user, true)?),
        None => client.set_encrypted(conversation, true)?,
    }
    let message = SendMessage {
        content: Some(text).filter(|text| !text.is_empty()),
        if_last_message_no: arguments.if_last_message_no.map(MessageNo::new),
        ..SendMessage::default()
    };
    let id = if files.is_empty() {
        client.send_message(conversation, message)
    } else {
        client.queue_files(peer.map_or(conversation, |user| client.direct(user)), message, files)
    };
    let id = match id {
        Ok(id) => id,
        Err(ClientError::Refused(error)) => anyhow::bail!("refused: {}", error.message),
        Err(error) => return Err(error.into()),
    };
    client.set_stage(Stage::Foreground);
    let timeout = Duration::from_secs(arguments.wait.timeout);
    let mut message = wait(&session, id, changes, timeout)?;
    // This device may not have known yet that the conversation requires encryption.
    if (message.status, message.decrypt_state) == (MessageStatus::Failed, DecryptState::NotEncrypted)
        && session.flush(arguments.wait)
        && client.conversation(conversation)?.is_some_and(|it| it.encrypts)
        && let Some(order) = client.order_of(id)?
    {
        let changes = client.changes();
        client.retry(order)?;
        client.set_stage(Stage::Foreground);
        message = wait(&session, id, changes, timeout)?;
    }
    // The setting `encryption_on` follows the first message of a direct conversation.
    if message.status != MessageStatus::Pending && message.decrypt_state != DecryptState::NotEncrypted {
        session.flush(arguments.wait);
    }
    let is_json = arguments.output.json;
    if is_json {
        print_json(&EventLine::of(&message, client.user(), session.names.of(message.sender)))?;
    }
    let code = match (message.status, message.seq, message.event_id) {
        (MessageStatus::Failed, ..) => {
            // Discard the failed message. The calling script gets the error, and decides whether to send it again.
            if let Some(order) = client.order_of(id)? {
                client.withdraw(order)?;
            }
            eprintln!("tertulia: refused: {}", message.error.as_deref().unwrap_or("the server gave no reason"));
            ExitCode::FAILURE
        }
        (_, Some(seq), Some(event)) => {
            if !is_json {
                print_line(&format!("{} {event}", seq.get()))?;
            }
            ExitCode::SUCCESS
        }
        _ => {
            let problem =
                session.problem().or(message.error).map(|problem| format!(" ({problem})")).unwrap_or_default();
            eprintln!("tertulia: saved, but not sent yet{problem}: it will be sent on the next connection");
            ExitCode::from(KEPT)
        }
    };
    client.close();
    Ok(code)
}

/// Waits until the server has the message or has refused it. The timeout starts again whenever an upload advances.
fn wait(
    session: &ScriptSession,
    id: MessageId,
    mut changes: tertulia_client::Changes,
    timeout: Duration,
) -> anyhow::Result<Message> {
    let (mut limit, mut most_bytes) = (Instant::now() + timeout, 0);
    loop {
        let sent_bytes: u64 = session.client().uploads(id)?.iter().map(|it| it.sent_bytes).sum();
        if sent_bytes > most_bytes {
            (limit, most_bytes) = (Instant::now() + timeout, sent_bytes);
        }
        let message = session.client().message(id).map_err(|error| anyhow::anyhow!(explain(&error)))?;
        let message = message.context("the message is gone: its conversation was cleared or deleted")?;
        if message.status != MessageStatus::Pending || Instant::now() >= limit {
            return Ok(message);
        }
        let until = limit.min(Instant::now() + POLL_INTERVAL);
        if let Some(ClientEvent::Connection(Connection::Stopped(_))) = next(&mut changes, until) {
            return Ok(message);
        }
    }
}
