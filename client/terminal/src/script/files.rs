//! Reads the files of `tertulia send`, and implements `tertulia download`.

use std::{
    fs::File,
    io::{self, Read as _, Write as _},
    path::Path,
    process::ExitCode,
    time::Instant,
};

use anyhow::Context as _;
use tertulia_client::{DecryptState, FILE_BYTES_MAX, FilePart, NewFile, Seq};

use super::{POLL_INTERVAL, ScriptSession, next};
use crate::arguments::{AccountArgs, DownloadArgs, SendArgs};

/// Media types by extension. A cluster refuses most others unless they are encrypted.
const TYPES: [(&str, &str); 10] = [
    ("gif", "image/gif"),
    ("jpeg", "image/jpeg"),
    ("jpg", "image/jpeg"),
    ("mp3", "audio/mpeg"),
    ("mp4", "video/mp4"),
    ("ogg", "audio/ogg"),
    ("pdf", "application/pdf"),
    ("png", "image/png"),
    ("txt", "text/plain"),
    ("webp", "image/webp"),
];

pub fn read(path: &Path, arguments: &SendArgs) -> anyhow::Result<NewFile> {
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .with_context(|| format!("cannot read {}", path.display()))?;
    let known = TYPES.iter().find(|(end, _)| path.extension().is_some_and(|it| it.eq_ignore_ascii_case(end)));
    let content_type = known.map_or("application/octet-stream", |(_, media_type)| media_type).to_owned();
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    Ok(NewFile { name, content_type, bytes, keep_location: arguments.keep_location, ..NewFile::default() })
}

pub fn download(account: &AccountArgs, arguments: &DownloadArgs) -> anyhow::Result<ExitCode> {
    let session = ScriptSession::open(account)?;
    let client = session.client();
    let (conversation, _) = session.conversation(&arguments.conversation, arguments.wait)?;
    let mut changes = client.changes();
    anyhow::ensure!(session.connect(arguments.wait), "not connected");
    client.show(conversation);
    let seq = Seq::new(arguments.seq);
    let until = Instant::now() + std::time::Duration::from_secs(arguments.wait.timeout);
    let message = loop {
        let found = client.messages(conversation, Some(Seq::new(arguments.seq.saturating_add(1))), 1)?;
        match found.into_iter().find(|it| it.seq == Some(seq)) {
            Some(it) if !matches!(it.decrypt_state, DecryptState::Waiting | DecryptState::KeyMissing) => break it,
            Some(_) => {}
            None => client.load_older(conversation),
        }
        anyhow::ensure!(Instant::now() < until, "the message is not on this device, or its key has not arrived");
        next(&mut changes, until.min(Instant::now() + POLL_INTERVAL));
    };
    let bytes = client.download(message.id, arguments.index, FilePart::File)?;
    client.close();
    let mut output = io::stdout().lock();
    output.write_all(&bytes).and_then(|()| output.flush())?;
    Ok(ExitCode::SUCCESS)
}
