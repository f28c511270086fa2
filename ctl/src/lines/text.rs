//! The lines of a file as people save it: UTF-8 or UTF-16, with or without a byte-order mark, with any line ends.

use std::io::{self, BufRead, BufReader, Cursor, Read};

/// Enough for a group with the most members and the longest ids. The rest of a longer line is skipped, not held.
pub const LINE_BYTES_MAX: usize = 16 * 1024 * 1024;
const BUFFER_BYTES: usize = 256 * 1024;
/// Replaces invalid UTF-16. The byte is invalid in UTF-8 too, so its line is refused.
const INVALID: u8 = 0xff;

/// A line that is not empty, or the reason why it cannot be read.
pub struct TextLine<'a> {
    /// From 1, as an editor counts.
    pub number: u64,
    pub text: Result<&'a str, String>,
}

pub struct TextLines {
    reader: BufReader<Box<dyn Read>>,
    line: Vec<u8>,
    number: u64,
    /// The last line ended with CR, so an LF that follows is part of that end.
    after_return: bool,
}

impl TextLines {
    /// If the file is not text, the inner error names its format.
    pub fn open(mut source: impl Read + 'static) -> io::Result<Result<Self, &'static str>> {
        let mut start = Vec::new();
        source.by_ref().take(4).read_to_end(&mut start)?;
        let unit: Option<fn([u8; 2]) -> u16> = match start[..] {
            [0xff, 0xfe, 0, 0] | [_, 0, 0, 0] | [0, 0, ..] => return Ok(Err("UTF-32 or binary: save it as UTF-8")),
            [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd] | [0xfd, b'7', b'z', b'X'] | [b'P', b'K', 3, 4] => {
                return Ok(Err(
                    "a compressed file: unpack it, or pipe it in, as in `zcat FILE | tertuliactl import -`",
                ));
            }
            [0xff, 0xfe, ..] | [_, 0, ..] => Some(u16::from_le_bytes),
            [0xfe, 0xff, ..] | [0, ..] => Some(u16::from_be_bytes),
            _ => None,
        };
        let whole = Cursor::new(start).chain(source);
        let utf8: Box<dyn Read> = match unit {
            Some(unit) => Box::new(Utf16 { source: whole, unit, raw: Vec::new(), ready: Cursor::default() }),
            None => Box::new(whole),
        };
        let reader = BufReader::with_capacity(BUFFER_BYTES, utf8);
        Ok(Ok(Self { reader, line: Vec::new(), number: 0, after_return: false }))
    }

    pub fn next_line(&mut self) -> io::Result<Option<TextLine<'_>>> {
        loop {
            if !self.fill()? {
                return Ok(None);
            }
            self.number += 1;
            if self.line.len() > LINE_BYTES_MAX || !trimmed(&self.line).is_empty() {
                break;
            }
        }
        let text = if self.line.len() > LINE_BYTES_MAX {
            Err(format!("the line has more than {} MiB", LINE_BYTES_MAX >> 20))
        } else {
            str::from_utf8(trimmed(&self.line)).map_err(|error| {
                format!("byte {} is neither UTF-8 nor UTF-16: convert the file, as with iconv", error.valid_up_to() + 1)
            })
        };
        Ok(Some(TextLine { number: self.number, text }))
    }

    /// Reads up to the next LF, CRLF or CR. False at the end of the file.
    fn fill(&mut self) -> io::Result<bool> {
        self.line.clear();
        loop {
            let buffer = self.reader.fill_buf()?;
            let Some(&first) = buffer.first() else { return Ok(!self.line.is_empty()) };
            if std::mem::take(&mut self.after_return) && first == b'\n' {
                self.reader.consume(1);
                continue;
            }
            let end = buffer.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            let length = end.unwrap_or(buffer.len());
            self.line.extend_from_slice(&buffer[..length.min(LINE_BYTES_MAX + 1 - self.line.len())]);
            self.after_return = buffer.get(length) == Some(&b'\r');
            self.reader.consume(length + usize::from(end.is_some()));
            if end.is_some() {
                return Ok(true);
            }
        }
    }
}

/// Any line may begin with a byte-order mark: files get joined with `cat`.
fn trimmed(line: &[u8]) -> &[u8] {
    line.trim_prefix("\u{feff}".as_bytes()).trim_ascii()
}

/// Converts a UTF-16 stream to UTF-8.
struct Utf16<R> {
    source: R,
    unit: fn([u8; 2]) -> u16,
    /// The beginning of a character whose end is not read yet.
    raw: Vec<u8>,
    ready: Cursor<Vec<u8>>,
}

impl<R: Read> Read for Utf16<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.ready.fill_buf()?.is_empty() {
            let has_ended = self.source.by_ref().take(BUFFER_BYTES as u64).read_to_end(&mut self.raw)? < BUFFER_BYTES;
            let mut units: Vec<u16> = self.raw.as_chunks().0.iter().copied().map(self.unit).collect();
            units.pop_if(|last| !has_ended && (0xd800..0xdc00).contains(last));
            self.raw.drain(..2 * units.len());
            let mut utf8 = Vec::with_capacity(units.len());
            for letter in char::decode_utf16(units) {
                match letter {
                    Ok(letter) => utf8.extend_from_slice(letter.encode_utf8(&mut [0; 4]).as_bytes()),
                    Err(_) => utf8.push(INVALID),
                }
            }
            if has_ended && self.raw.pop().is_some() {
                utf8.push(INVALID);
            }
            self.ready = Cursor::new(utf8);
        }
        self.ready.read(out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: Vec<u8>) -> Vec<(u64, Result<String, String>)> {
        let mut lines = TextLines::open(Cursor::new(bytes)).unwrap().unwrap();
        std::iter::from_fn(|| lines.next_line().unwrap().map(|line| (line.number, line.text.map(str::to_owned))))
            .collect()
    }

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn every_encoding_and_line_end_gives_the_same_lines() {
        // Long enough for a pair of surrogates to lie across the end of a buffer, with or without the mark.
        let long = format!("{0}x{0}", "🐕".repeat(BUFFER_BYTES / 2));
        for (mark, end) in [("", "\n"), ("\u{feff}", "\r\n"), ("", "\r")] {
            let text = format!("{mark}{{ñ}}{end}{end} \t{end}{long}{end}{mark}last");
            for bytes in [text.clone().into_bytes(), utf16(&text, u16::to_le_bytes), utf16(&text, u16::to_be_bytes)] {
                assert!(read(bytes) == [(1, Ok("{ñ}".into())), (4, Ok(long.clone())), (5, Ok("last".into()))]);
            }
        }
        assert_eq!(read(Vec::new()), []);
    }

    #[test]
    fn a_line_that_cannot_be_read_does_not_hide_the_next() {
        let huge = [vec![b'x'; LINE_BYTES_MAX + 1], b"\nok".to_vec()].concat();
        let lone_surrogate = [b"{\0\x00\xd8".to_vec(), utf16("\nok", u16::to_le_bytes)].concat();
        for (bytes, cause) in [(b"{\xf1}\nok".to_vec(), "byte 2 is"), (lone_surrogate, "byte 2 is"), (huge, "16 MiB")] {
            let lines = read(bytes);
            assert!(lines[0].1.as_ref().unwrap_err().contains(cause), "{cause}");
            assert_eq!(lines[1..], [(2, Ok("ok".into()))]);
        }
        assert!(TextLines::open(&b"\x1f\x8b\x08\0"[..]).unwrap().is_err_and(|why| why.contains("compressed")));
    }
}
