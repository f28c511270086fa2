//! The boxes that MP4, QuickTime, HEIF and JPEG XL files are made of (ISO/IEC 14496-12).

use std::ops::Range;

use super::{number, part};

pub const HEADER_BYTES: usize = 8;
const LONG_HEADER_BYTES: usize = 16;

#[derive(Debug, Clone)]
pub struct MediaBox {
    kind: [u8; 4],
    /// The offset of its header.
    start: usize,
    pub body: Range<usize>,
}

impl MediaBox {
    pub fn is(&self, kind: &[u8; 4]) -> bool {
        self.kind == *kind
    }

    /// Turns the box into padding.
    pub fn erase(&self, file: &mut [u8]) {
        file[self.start + 4..self.start + HEADER_BYTES].copy_from_slice(b"free");
        file[self.body.clone()].fill(0);
    }
}

/// The boxes in a range of the file, up to the first that has no valid size. One that is cut off ends with the range.
pub fn boxes_in(file: &[u8], Range { mut start, end }: Range<usize>) -> Vec<MediaBox> {
    let mut boxes = Vec::new();
    while let Some(&[a, b, c, d, ref kind @ ..]) = file[start..end].first_chunk::<HEADER_BYTES>() {
        let (header_bytes, size) = match number(&[a, b, c, d]) {
            1 if start + LONG_HEADER_BYTES <= end => (LONG_HEADER_BYTES, number(part(file, start + HEADER_BYTES, 8))),
            0 => (HEADER_BYTES, end - start),
            size => (HEADER_BYTES, size),
        };
        if size < header_bytes {
            break;
        }
        let next = start.saturating_add(size).min(end);
        boxes.push(MediaBox { kind: *kind, start, body: start + header_bytes..next });
        start = next;
    }
    boxes
}

/// The body of the first box of this kind.
pub fn body_of(boxes: &[MediaBox], kind: &[u8; 4]) -> Option<Range<usize>> {
    boxes.iter().find(|it| it.is(kind)).map(|it| it.body.clone())
}
