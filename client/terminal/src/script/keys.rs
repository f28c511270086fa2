//! `tertulia keys`: safety numbers, devices and the key backup.

use std::{
    process::ExitCode,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use tertulia_client::{Client, ClientError, DeviceRemoval, DeviceState, UserId};

use super::{KEPT, Misuse, POLL_INTERVAL, ScriptSession, next, print_json, print_line, words, zone};
use crate::{
    arguments::{
        AccountArgs, KeysApproveArgs, KeysBackupArgs, KeysCommand, KeysRemoveArgs, KeysRestoreArgs, KeysShowArgs,
        KeysUnverifyArgs, KeysVerifiedOnlyArgs, KeysVerifyArgs, WaitArgs,
    },
    json::{BackupLine, IdentityLine, RestoredLine, device_state, verification},
    view::{text, time},
};

pub fn keys(account: &AccountArgs, command: &KeysCommand) -> anyhow::Result<ExitCode> {
    let session = ScriptSession::open(account)?;
    let code = match command {
        KeysCommand::Show(arguments) => show(&session, arguments),
        KeysCommand::Verify(arguments) => verify(&session, arguments),
        KeysCommand::Unverify(arguments) => unverify(&session, arguments),
        KeysCommand::Approve(arguments) => approve(&session, arguments),
        KeysCommand::Remove(arguments) => remove(&session, arguments),
        KeysCommand::VerifiedOnly(arguments) => verified_only(&session, arguments),
        KeysCommand::Backup(arguments) => back_up(&session, arguments),
        KeysCommand::Restore(arguments) => restore(&session, arguments),
    };
    session.client().close();
    code
}

fn user(session: &ScriptSession, name: &str) -> anyhow::Result<UserId> {
    Ok(session.account.people.user(name).map_err(Misuse)?)
}

fn show(session: &ScriptSession, arguments: &KeysShowArgs) -> anyhow::Result<ExitCode> {
    let user = user(session, &arguments.user)?;
    let is_online = session.connect(arguments.wait);
    let client = session.client();
    let number = match client.safety_number(user) {
        _ if user == client.user() => None,
        Ok(number) => Some(number.to_string()),
        Err(ClientError::NotHere(_)) => None,
        Err(error) => return Err(error.into()),
    };
    let (devices, state) = (client.devices(user)?, client.verification(user)?);
    let verified = client.verified_devices(user)?;
    if arguments.output.json {
        let name = session.account.people.name(user);
        print_json(&IdentityLine::of(user, name, number.as_deref(), state, &devices, &verified))?;
    } else {
        match &number {
            Some(number) => print_line(&format!("{number}  {}", verification(state)))?,
            None if user == client.user() => {}
            None => print_line(&format!("no device with keys  {}", verification(state)))?,
        }
        for device in &devices {
            let since = if device.state == DeviceState::Known {
                format!("since {}", time::full(device.seen_at_ms, &zone()))
            } else {
                device_state(device.state).to_owned()
            };
            let name = text::one_line(device.name.as_deref().unwrap_or_default());
            let mark = if verified.contains(&device.address.device) { "  (verified)" } else { "" };
            print_line(&format!("{}{mark}  {since}  {name}", device.address.device))?;
        }
    }
    if !is_online {
        eprintln!("tertulia: not connected{}: showing local data", why(session));
        return Ok(ExitCode::from(KEPT));
    }
    Ok(ExitCode::SUCCESS)
}

fn why(session: &ScriptSession) -> String {
    session.problem().map(|problem| format!(" ({problem})")).unwrap_or_default()
}

fn verify(session: &ScriptSession, arguments: &KeysVerifyArgs) -> anyhow::Result<ExitCode> {
    let user = user(session, &arguments.user)?;
    session.client().verify(user, &arguments.number.concat())?;
    Ok(ExitCode::SUCCESS)
}

fn unverify(session: &ScriptSession, arguments: &KeysUnverifyArgs) -> anyhow::Result<ExitCode> {
    session.client().unverify(user(session, &arguments.user)?)?;
    Ok(ExitCode::SUCCESS)
}

fn approve(session: &ScriptSession, arguments: &KeysApproveArgs) -> anyhow::Result<ExitCode> {
    anyhow::ensure!(session.connect(arguments.wait), "not connected{}", why(session));
    let number = session.client().device_number(arguments.device)?;
    if arguments.number.is_empty() {
        print_line(&number.to_string())?;
        return Ok(ExitCode::SUCCESS);
    }
    session.client().approve_device(arguments.device, &arguments.number.concat())?;
    Ok(flush_statements(session, arguments.wait))
}

fn remove(session: &ScriptSession, arguments: &KeysRemoveArgs) -> anyhow::Result<ExitCode> {
    anyhow::ensure!(session.connect(arguments.wait), "not connected{}", why(session));
    let client = session.client();
    let is_own = client.devices(client.user())?.iter().any(|it| it.address.device == arguments.device);
    anyhow::ensure!(is_own, "you have no other device with this id");
    if client.remove_device(arguments.device)? != DeviceRemoval::SignedOut {
        eprintln!("tertulia: its keys are removed, but it may still be able to sign in as a new device");
    }
    if client.is_backup_paused()? {
        eprintln!("tertulia: new messages are not backed up until you run `keys backup --replace`");
    }
    Ok(flush_statements(session, arguments.wait))
}

/// Waits until the server has the messages that tell other devices of an approval or a removal.
fn flush_statements(session: &ScriptSession, wait: WaitArgs) -> ExitCode {
    if session.flush(wait) {
        return ExitCode::SUCCESS;
    }
    eprintln!("tertulia: signed; other devices will be notified on the next connection");
    ExitCode::from(KEPT)
}

fn verified_only(session: &ScriptSession, arguments: &KeysVerifiedOnlyArgs) -> anyhow::Result<ExitCode> {
    match &arguments.setting {
        Some(setting) => session.client().set_verified_only(setting == "on")?,
        None => print_line(if session.client().is_verified_only()? { "on" } else { "off" })?,
    }
    Ok(ExitCode::SUCCESS)
}

fn back_up(session: &ScriptSession, arguments: &KeysBackupArgs) -> anyhow::Result<ExitCode> {
    anyhow::ensure!(session.connect(arguments.wait), "not connected{}", why(session));
    let client = session.client();
    let keeps_backup = !arguments.replace && client.has_backup()?;
    let key = if keeps_backup {
        // An earlier run may have ended before it printed its key.
        let unprinted = client.unconfirmed_recovery_key()?;
        unprinted.context("a backup already exists: restore it first, then create another with --replace")?
    } else {
        client.create_recovery_key()?
    };
    let recovery_key = key.to_string();
    if arguments.output.json {
        print_json(&BackupLine { recovery_key: &recovery_key })?;
    } else {
        print_line(&recovery_key)?;
    }
    client.confirm_recovery_key(&key)?;
    if is_in_backup(client, Duration::from_secs(arguments.wait.timeout))? {
        return Ok(ExitCode::SUCCESS);
    }
    eprintln!("tertulia: the backup is incomplete: the remaining keys will be uploaded on the next connection");
    Ok(ExitCode::from(KEPT))
}

/// Waits until all keys are backed up. Returns false on timeout.
fn is_in_backup(client: &Client, limit: Duration) -> Result<bool, ClientError> {
    let mut changes = client.changes();
    let until = Instant::now() + limit;
    loop {
        if client.not_in_backup()? == Some(0) {
            return Ok(true);
        }
        if Instant::now() >= until {
            return Ok(false);
        }
        let look = until.min(Instant::now() + POLL_INTERVAL);
        while next(&mut changes, look).is_some() {}
    }
}

fn restore(session: &ScriptSession, arguments: &KeysRestoreArgs) -> anyhow::Result<ExitCode> {
    let recovery_key = words(&arguments.recovery_key)?;
    anyhow::ensure!(session.connect(arguments.wait), "not connected{}", why(session));
    let keys = session.client().restore_backup(&recovery_key)?;
    if arguments.output.json {
        print_json(&RestoredLine { keys })?;
    } else {
        print_line(&format!("{keys} keys"))?;
    }
    Ok(ExitCode::SUCCESS)
}
