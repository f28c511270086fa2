//! Formats that keep text tags before or after their frames: Matroska and WebM, AVI and WAV, MP3, FLAC and Ogg.

use std::ops::Range;

use super::{clipped, contains_any, exif::erase_embedded, part, run_of, starts_with_any, zero_digits};

const OGG: &[u8] = b"OggS\0";
const TAGS_BYTES: usize = 1024 * 1024;
/// The most bytes between the name of a location tag and its value.
const GAP_BYTES_MAX: usize = 40;
const NUMBERS_BYTES_MAX: usize = 64;
const OGG_HEADER_BYTES: usize = 27;
const OGG_CHECKSUM: Range<usize> = 22..26;
const OGG_POLYNOMIAL: u32 = 0x04c1_1db7;

pub fn has_tags(file: &[u8]) -> bool {
    match file {
        [_, b'E', 0xdf, 0xa3, ..] => true,
        [b'I', b'D', b'3', version, ..] => !(b' '..=b'~').contains(version),
        [b'R', b'I', b'F', b'F', ..] => starts_with_any(part(file, 8, 4), &[b"WAVE", b"AVI "]),
        _ => starts_with_any(file, &[b"fLaC", OGG]),
    }
}

pub fn erase(file: &mut [u8]) {
    let (head, is_ogg) = (clipped(file, 0, TAGS_BYTES), file.starts_with(OGG));
    let tail = file.len().checked_sub(TAGS_BYTES).filter(|_| !is_ogg).map(|start| start..file.len());
    let before = file[head.clone()].to_vec();
    for range in [head].into_iter().chain(tail) {
        let tags = &mut file[range.clone()];
        for start in 0..tags.len() {
            if let Some(numbers) = location_at(tags, start) {
                zero_digits(&mut tags[numbers]);
            }
        }
        erase_embedded(file, range);
    }
    if contains_any(part(file, 0, 8192), &[b"MJPG", b"MJPEG"]) {
        erase_embedded(file, 0..file.len());
    }
    if is_ogg && !file.starts_with(&before) {
        renew_ogg_checksums(file);
    }
}

/// The numbers of the tag whose name begins here: ISO 6709, as converters copy it from an MP4 file, or GUANO, which
/// wildlife recorders write.
fn location_at(tags: &[u8], start: usize) -> Option<Range<usize>> {
    let after = |name: &[u8]| part(tags, start, name.len()).eq_ignore_ascii_case(name).then_some(start + name.len());
    let numbers = |at: usize, signs: &[u8]| {
        at..at + run_of(&tags[at..], NUMBERS_BYTES_MAX, |it| it.is_ascii_digit() || signs.contains(&it))
    };
    if let Some(at) = after(b"Loc Position:") {
        return Some(numbers(at, b" .+-"));
    }
    // Begin at the sign: a length byte before the value may look like a digit.
    let gap = clipped(tags, after(b"location")?, GAP_BYTES_MAX + 1);
    gap.map(|at| numbers(at, b".+-")).find(|it| is_position(&tags[it.clone()]))
}

/// Whether the text begins with two signed numbers.
fn is_position(text: &[u8]) -> bool {
    let mut numbers = text.split(|it| matches!(it, b'+' | b'-'));
    numbers.next().is_some_and(<[u8]>::is_empty)
        && numbers.take(2).filter(|it| matches!(it, [b'0'..=b'9', _, ..])).count() == 2
}

fn renew_ogg_checksums(file: &mut [u8]) {
    let mut start = 0;
    while start < TAGS_BYTES && start + OGG_HEADER_BYTES <= file.len() && file[start..].starts_with(b"OggS") {
        let segments = part(file, start + OGG_HEADER_BYTES, file[start + OGG_HEADER_BYTES - 1].into());
        let length = OGG_HEADER_BYTES + segments.iter().map(|it| 1 + usize::from(*it)).sum::<usize>();
        let range = clipped(file, start, length);
        let page = &mut file[range];
        page[OGG_CHECKSUM].fill(0);
        let shift = |sum: u32, _| (sum << 1) ^ ((sum >> 31) * OGG_POLYNOMIAL);
        let checksum = page.iter().fold(0, |sum, byte| (0..8).fold(sum ^ (u32::from(*byte) << 24), shift));
        page[OGG_CHECKSUM].copy_from_slice(&checksum.to_le_bytes());
        start += length;
    }
}
