//! Where MP4, QuickTime and M4A files keep their location.

use super::{
    Damage,
    boxes::{HEADER_BYTES, MediaBox, body_of, boxes_in},
    contains_any,
    exif::erase_embedded,
    number, part, starts_with_any, zero,
};

/// Old QuickTime files have no `ftyp`.
const FIRST_BOXES: [&[u8]; 7] = [b"ftyp", b"moov", b"mdat", b"wide", b"free", b"skip", b"pnot"];
const LOCATION_TAGS: [&[u8]; 4] = [b"\xa9xyz", b"loci", b"ISO6709", b"location"];
/// The sample formats of GPS tracks: GoPro's, Google's, DJI's and Sony's.
const GPS_TRACKS: [&[u8]; 4] = [b"gpmd", b"camm", b"djmd", b"rtmd"];
/// Frames of these formats can be photos, each with its Exif.
const PHOTO_TRACKS: [&[u8]; 4] = [b"jpeg", b"mjpa", b"mjpb", b"mp4v"];

pub fn is_mp4(file: &[u8]) -> bool {
    // Check the size too, which distinguishes a box from a text such as "The free lunch".
    starts_with_any(part(file, 4, 4), &FIRST_BOXES) && number(part(file, 0, 4)) <= file.len()
}

/// `start` is where the video begins in the file.
pub fn erase(file: &mut [u8], start: usize) -> Result<(), Damage> {
    let mut boxes = boxes_in(file, start..file.len());
    let movies = Vec::from_iter(boxes.extract_if(.., |it| it.is(b"moov")));
    if movies.is_empty() {
        return Err(Damage::NoMovie);
    }
    for movie in &movies {
        boxes.extend(children_of(file, movie)?);
    }
    let mut has_video = false;
    for track in Vec::from_iter(boxes.extract_if(.., |it| it.is(b"trak"))) {
        let children = children_of(file, &track)?;
        has_video |= erase_in_track(file, &children, start)?;
        // Playback needs a track's `uuid`.
        boxes.extend(children.into_iter().filter(|it| !it.is(b"uuid")));
    }
    for metadata in boxes.iter().filter(|it| it.is(b"meta") || it.is(b"udta") || it.is(b"uuid")) {
        // Music keeps its title and its cover.
        if has_video || contains_any(&file[metadata.body.clone()], &LOCATION_TAGS) {
            metadata.erase(file);
        } else {
            erase_embedded(file, metadata.body.clone());
        }
    }
    Ok(())
}

/// Fails if there are other bytes, which could hide metadata. QuickTime may end a list with four zeros.
fn children_of(file: &[u8], parent: &MediaBox) -> Result<Vec<MediaBox>, Damage> {
    let boxes = boxes_in(file, parent.body.clone());
    let rest = parent.body.end - boxes.last().map_or(parent.body.start, |it| it.body.end);
    if rest < HEADER_BYTES { Ok(boxes) } else { Err(Damage::UnreadableBox) }
}

/// Erases the coordinates in a track's samples. Returns whether it is a video, as which one of an unknown kind counts.
fn erase_in_track(file: &mut [u8], children: &[MediaBox], start: usize) -> Result<bool, Damage> {
    let inside = |boxes: &[MediaBox], kind| boxes_in(file, body_of(boxes, kind).unwrap_or_default());
    let information = inside(&inside(children, b"mdia"), b"minf");
    let tables = inside(&information, b"stbl");
    let format = body_of(&tables, b"stsd").map_or(&[][..], |body| part(file, body.start + 12, 4));
    if GPS_TRACKS.contains(&format) {
        erase_samples(file, &tables, start)?;
    } else if PHOTO_TRACKS.contains(&format) {
        erase_embedded(file, start..file.len());
    }
    Ok(body_of(&information, b"smhd").is_none())
}

/// The offsets of the chunks count from `start`.
fn erase_samples(file: &mut [u8], tables: &[MediaBox], start: usize) -> Result<(), Damage> {
    let numbers = |kind, header_bytes, number_bytes| {
        let table = file[body_of(tables, kind).unwrap_or_default()].get(header_bytes..).unwrap_or_default();
        Vec::from_iter(table.chunks_exact(number_bytes).map(number))
    };
    let same_size = numbers(b"stsz", 4, 4).first().copied().unwrap_or(0);
    let mut sizes = numbers(b"stsz", 12, 4).into_iter();
    let offsets = [numbers(b"stco", 8, 4), numbers(b"co64", 8, 8)].concat();
    // A run is three numbers: its first chunk, counted from 1, the samples in each chunk, and their description.
    let runs = numbers(b"stsc", 8, 4);
    let mut runs = runs.as_chunks::<3>().0.iter().peekable();
    let Some(&[_, mut count, _]) = runs.next().filter(|_| !offsets.is_empty()) else { return Err(Damage::NoSamples) };
    for (chunk, offset) in (1..).zip(offsets) {
        count = runs.next_if(|run| run[0] == chunk).map_or(count, |run| run[1]);
        let bytes = match same_size {
            0 => sizes.by_ref().take(count).fold(0, usize::saturating_add),
            size => size.saturating_mul(count),
        };
        zero(file, start.saturating_add(offset), bytes);
    }
    Ok(())
}
