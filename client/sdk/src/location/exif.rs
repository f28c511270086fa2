//! Erases coordinates in Exif and XMP. Pictures, previews and cover art each embed these differently, so they are found
//! by searching the bytes.

use std::ops::Range;

use memchr::{memchr_iter, memmem};

use super::{number, part, run_of, zero, zero_digits};

/// The header of Exif is that of a TIFF file.
const HEADERS: [&[u8]; 2] = [b"II*\0", b"MM\0*"];
/// How the names of coordinates end, in any vocabulary of XMP.
const COORDINATES: [&str; 10] = [
    "Latitude",
    "latitude",
    "Longitude",
    "longitude",
    "Longtitude",
    "longtitude",
    "GPSAltitude",
    "Coordinates",
    "FootprintWKT",
    "footprintWKT",
];
const NAME_BYTES_MAX: usize = 32;
const TEXT_BYTES_MAX: usize = 2_000;

const GPS_TAG: usize = 0x8825;
/// The most entries in a real Exif directory. Cameras write a few dozen, while pixel data that only looks like a header
/// usually yields more.
const ENTRIES_MAX: usize = 255;
/// The size of one value, by its TIFF type.
const VALUE_BYTES: [usize; 19] = [0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4, 0, 0, 8, 8, 8];

pub fn erase_embedded(file: &mut [u8], range: Range<usize>) {
    let searched = &file[range.clone()];
    let headers = Vec::from_iter(HEADERS.iter().flat_map(|header| memmem::find_iter(searched, header)));
    let texts = Vec::from_iter(memchr_iter(b':', searched).filter_map(|colon| coordinate_at(searched, colon + 1)));
    for text in texts {
        zero_digits(&mut file[range.clone()][text]);
    }
    for header in headers {
        erase_in_exif(file, range.start + header);
    }
}

/// The value of the XMP element or attribute whose name begins here, if it is a coordinate.
fn coordinate_at(text: &[u8], start: usize) -> Option<Range<usize>> {
    let (name, rest) = text[start..].split_at(run_of(&text[start..], NAME_BYTES_MAX, |it| it.is_ascii_alphabetic()));
    COORDINATES.iter().find(|ending| name.ends_with(ending.as_bytes()))?;
    let (closing, value) = match rest.strip_prefix(b">") {
        Some(value) => (b'<', value),
        None => match rest.trim_ascii_start().strip_prefix(b"=")?.trim_ascii_start() {
            [quote @ (b'"' | b'\''), value @ ..] => (*quote, value),
            _ => return None,
        },
    };
    let start = text.len() - value.len();
    Some(start..start + run_of(value, TEXT_BYTES_MAX, |it| it != closing && it != b'<'))
}

/// The layout of the numbers after a TIFF header, from whose `start` all offsets count.
struct Tiff {
    start: usize,
    is_little_endian: bool,
    word_bytes: usize,
    count_bytes: usize,
}

struct Entry {
    tag: usize,
    size: usize,
    /// The offset of the value, or the value itself if it fits into a word.
    value: usize,
}

impl Tiff {
    fn number(&self, bytes: &[u8]) -> usize {
        if self.is_little_endian { number(bytes.iter().rev()) } else { number(bytes) }
    }

    const fn entry_bytes(&self) -> usize {
        4 + 2 * self.word_bytes
    }

    fn entries(&self, file: &[u8], directory: usize) -> Vec<Entry> {
        let bytes = part(file, self.start.saturating_add(directory), usize::MAX);
        let Some((count, entries)) = bytes.split_at_checked(self.count_bytes) else { return Vec::new() };
        let count = Some(self.number(count)).filter(|it| *it <= ENTRIES_MAX).unwrap_or(0);
        let read = |entry: &[u8]| {
            let (values, field) = entry[4..].split_at(self.word_bytes);
            let value_bytes = VALUE_BYTES.get(self.number(&entry[2..4])).copied().unwrap_or(0);
            let size = value_bytes.saturating_mul(self.number(values));
            // A value that is shorter than its field begins at the field's start.
            let value = self.number(if size == 4 { &field[..4] } else { field });
            Entry { tag: self.number(&entry[..2]), size, value }
        };
        entries.chunks_exact(self.entry_bytes()).take(count).map(read).collect()
    }
}

/// Erases the GPS directory and the values that it points to. Data that is not Exif stays.
pub fn erase_in_exif(file: &mut [u8], start: usize) {
    let header = part(file, start, 4);
    // BigTIFF has wider numbers.
    let (word_bytes, count_bytes) = if header.contains(&b'+') { (8, 8) } else { (4, 2) };
    let tiff = Tiff { start, is_little_endian: header.starts_with(b"I"), word_bytes, count_bytes };
    let first = tiff.number(part(file, start + word_bytes, word_bytes));
    let is_pointer = |it: &Entry| it.tag == GPS_TAG && it.size <= word_bytes;
    // Canon's raw format has the GPS directory in a box of its own.
    let directory = match file[..start].ends_with(b"CMT4") {
        true => Some(first),
        false => tiff.entries(file, first).into_iter().find(is_pointer).map(|it| it.value),
    };
    let Some(directory) = directory.filter(|it| *it > 0) else { return };
    let entries = tiff.entries(file, directory);
    for Entry { size, value, .. } in entries.iter().filter(|it| it.size > word_bytes && it.size < 1 << 16) {
        zero(file, start.saturating_add(*value), *size);
    }
    if !entries.is_empty() {
        zero(file, start + directory, count_bytes + entries.len() * tiff.entry_bytes());
    }
}
