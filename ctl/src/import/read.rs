//! Reads the files on a thread of its own, and hands them over a chunk at a time.

use std::{
    fs::File,
    io::{self, Read},
    mem,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use anyhow::Context as _;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::cluster::{ImportEntry, ImportProfile};
use tokio::sync::mpsc;

use super::translate::{Translated, Translator};
use crate::lines::{Id, Line, VERSION, text::TextLines};

/// Large enough to give each of 256 slots an efficient batch. At most three chunks are in memory: one being read, one
/// queued and one being sent.
const CHUNK_LINES: u64 = 64 * 1024;
const CHUNK_BYTES: usize = 32 * 1024 * 1024;
const REASON_BYTES_MAX: usize = 500;

/// Where a line is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LinePosition {
    /// The file's index among the arguments.
    pub file: usize,
    pub line: u64,
}

/// Consecutive lines.
#[derive(Default)]
pub struct Chunk {
    pub lines: u64,
    /// The approximate input bytes read up to the end of this chunk.
    pub read_bytes: u64,
    pub texts: Vec<(UserId, String)>,
    pub profiles: Vec<(LinePosition, ImportProfile)>,
    pub entries: Vec<(LinePosition, ImportEntry)>,
    pub declared: Vec<(Id, ConversationId)>,
    pub refused: Vec<(LinePosition, String)>,
    bytes: usize,
}

struct Reader {
    translator: Translator,
    chunk: Chunk,
    last: LinePosition,
    read_bytes: Arc<AtomicU64>,
    chunks: mpsc::Sender<anyhow::Result<Chunk>>,
}

/// `-` is standard input. After an error nothing more comes.
pub fn start(files: Vec<PathBuf>, translator: Translator) -> io::Result<Reading> {
    let (chunks, received) = mpsc::channel(1);
    let mut reader = Reader {
        translator,
        chunk: Chunk::default(),
        last: LinePosition { file: 0, line: 1 },
        read_bytes: Arc::default(),
        chunks,
    };
    let thread = std::thread::Builder::new().name("reader".to_owned()).spawn(move || {
        let read = files.iter().enumerate().try_for_each(|(file, path)| {
            reader.file(file, path).with_context(|| format!("cannot read {}", path.display()))
        });
        if read.is_ok() {
            let deletions = mem::take(&mut reader.translator.undeleted).into_values();
            reader.chunk.entries.extend(deletions.map(|entry| (reader.last, entry)));
        }
        if let (Ok(()), Err(error)) = (reader.hand_over(), read) {
            drop(reader.chunks.blocking_send(Err(error)));
        }
    })?;
    Ok(Reading { chunks: received, thread: Some(thread) })
}

/// The reader thread's output. After it is dropped, the thread exits when it tries to send its next chunk.
pub struct Reading {
    chunks: mpsc::Receiver<anyhow::Result<Chunk>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Reading {
    pub async fn next(&mut self) -> anyhow::Result<Option<Chunk>> {
        let next = self.chunks.recv().await;
        if next.is_none() && self.thread.take().is_some_and(|thread| thread.join().is_err()) {
            anyhow::bail!("reading stopped before the end of the input");
        }
        next.transpose()
    }
}

impl Reader {
    fn file(&mut self, file: usize, path: &Path) -> io::Result<()> {
        let source: Box<dyn Read> =
            if path.as_os_str() == "-" { Box::new(io::stdin()) } else { Box::new(File::open(path)?) };
        let mut lines = match TextLines::open(Counted { source, bytes: self.read_bytes.clone() })? {
            Ok(lines) => lines,
            Err(what) => {
                self.add(LinePosition { file, line: 1 }, Err(format!("the file is {what}")));
                return Ok(());
            }
        };
        let mut is_empty = true;
        while let Some(line) = lines.next_line()? {
            is_empty = false;
            let position = LinePosition { file, line: line.number };
            self.chunk.bytes += line.text.as_ref().map_or(0, |text| text.len());
            let line = line.text.and_then(Line::parse);
            if let Ok(Line::Format { version }) = line
                && version != VERSION
            {
                let why =
                    format!("unsupported format version {version} (expected {VERSION}): skipping the rest of the file");
                self.add(position, Err(why));
                break;
            }
            let translated = line.and_then(|line| self.translator.line(line));
            self.add(position, translated);
            if self.chunk.lines >= CHUNK_LINES || self.chunk.bytes >= CHUNK_BYTES {
                self.hand_over()?;
            }
        }
        if is_empty {
            self.add(
                LinePosition { file, line: 1 },
                Err("the file is empty: did the command that wrote it fail?".to_owned()),
            );
        }
        Ok(())
    }

    fn add(&mut self, position: LinePosition, line: Result<Translated, String>) {
        self.last = position;
        let chunk = &mut self.chunk;
        chunk.lines += 1;
        match line {
            Ok(Translated { profile, entries, declared }) => {
                chunk.profiles.extend(profile.map(|profile| (position, profile)));
                chunk.entries.extend(entries.into_iter().map(|entry| (position, entry)));
                chunk.declared.extend(declared);
            }
            // Truncate the reason, which may quote a very long line.
            Err(why) => chunk.refused.push((position, why[..why.floor_char_boundary(REASON_BYTES_MAX)].to_owned())),
        }
    }

    fn hand_over(&mut self) -> io::Result<()> {
        let (texts, read_bytes) = (mem::take(&mut self.translator.texts), self.read_bytes.load(Ordering::Relaxed));
        let chunk = Chunk { texts, read_bytes, ..mem::take(&mut self.chunk) };
        self.chunks.blocking_send(Ok(chunk)).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

struct Counted {
    source: Box<dyn Read>,
    bytes: Arc<AtomicU64>,
}

impl Read for Counted {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let bytes = self.source.read(out)?;
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        Ok(bytes)
    }
}
