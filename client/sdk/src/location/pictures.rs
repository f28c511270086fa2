//! Where pictures keep their location. Other metadata stays, because a picture needs its orientation and its colours.

use memchr::memmem;

use super::{
    Damage,
    boxes::boxes_in,
    clipped, contains_any,
    exif::{erase_embedded, erase_in_exif},
    number, part, run_of, starts_with_any, videos, zero,
};

const PNG: &[u8] = b"\x89PNG";
const JPEG_XL: &[u8] = b"\0\0\0\x0cJXL ";
/// BigTIFF, Olympus and Panasonic have an Exif header of their own.
const OWN_HEADERS: [&[u8]; 4] = [b"II+\0", b"MM\0+", b"IIRO", b"IIU\0"];
/// The first bytes of PNG, JPEG XL, JPEG, GIF, TIFF, Fujifilm's and Minolta's raw formats, Photoshop and JPEG 2000.
const SIGNATURES: [&[u8]; 10] =
    [PNG, JPEG_XL, b"\xff\xd8\xff", b"GIF8", b"II*\0", b"MM\0*", b"FUJIFILM", b"\0MRM", b"8BPS", b"\0\0\0\x0cjP"];
/// HEIC, AVIF and Canon's raw format begin like a video.
const BRANDS: [&[u8]; 7] = [b"mif1", b"msf1", b"heic", b"heix", b"avif", b"avis", b"crx "];
/// A motion photo contains a short video.
const VIDEO_BRANDS: [&[u8]; 3] = [b"mp4", b"iso", b"qt"];
/// A chunk's length, type and checksum.
const CHUNK_FRAME_BYTES: usize = 12;

pub fn is_picture(file: &[u8]) -> bool {
    if part(file, 4, 4) == b"ftyp" {
        return part(file, 8, usize::from(file[3]).saturating_sub(8)).chunks(4).any(|brand| BRANDS.contains(&brand));
    }
    let is_webp = file.starts_with(b"RIFF") && part(file, 8, 4) == b"WEBP";
    is_webp || starts_with_any(file, &SIGNATURES) || starts_with_any(file, &OWN_HEADERS)
}

pub fn erase(file: &mut [u8]) -> Result<(), Damage> {
    if starts_with_any(file, &OWN_HEADERS) {
        erase_in_exif(file, 0);
    }
    erase_embedded(file, 0..file.len());
    let is_video =
        |start: &usize| file[*start..].starts_with(&[0; 3]) && starts_with_any(&file[start + 8..], &VIDEO_BRANDS);
    let starts = Vec::from_iter(memmem::find_iter(file, b"ftyp").filter_map(|at| at.checked_sub(4)).filter(is_video));
    for start in starts {
        videos::erase(file, start)?;
    }
    if file.starts_with(PNG) {
        erase_in_png_chunks(file);
    }
    if file.starts_with(JPEG_XL) {
        // Compressed Exif or XMP.
        boxes_in(file, 0..file.len()).iter().filter(|it| it.is(b"brob")).for_each(|it| it.erase(file));
    }
    Ok(())
}

/// Erases the texts that could not be searched, and renews the checksums of all metadata.
fn erase_in_png_chunks(file: &mut [u8]) {
    let mut start: usize = 8;
    while start.saturating_add(CHUNK_FRAME_BYTES) <= file.len() && part(file, start + 4, 4) != b"IEND" {
        let length = number(part(file, start, 4));
        let (kind, head) = part(file, start + 4, 4 + length.min(100)).split_at(4);
        let is_searched = starts_with_any(kind, &[b"eXIf", b"exIf", b"iTXt", b"tEXt"]);
        let is_opaque = is_opaque(kind, head);
        if is_opaque {
            // Decoders skip a private chunk that they do not know.
            file[start + 4..start + 8].copy_from_slice(b"frEe");
            zero(file, start + 8, length);
        }
        if is_opaque || is_searched {
            let checksum = crc32fast::hash(part(file, start + 4, length.saturating_add(4))).to_be_bytes();
            let place = clipped(file, (start + 8).saturating_add(length), checksum.len());
            file[place.clone()].copy_from_slice(&checksum[..place.len()]);
        }
        start = (start + CHUNK_FRAME_BYTES).saturating_add(length);
    }
}

/// Whether a chunk is a profile in hexadecimal, compressed Exif or XMP, or a copy of a coordinate.
fn is_opaque(kind: &[u8], head: &[u8]) -> bool {
    let (keyword, rest) = head.split_at(run_of(head, usize::MAX, |it| it != 0));
    let is_profile =
        keyword.strip_prefix(b"Raw profile type ").is_some_and(|it| !starts_with_any(it, &[b"icc", b"icm"]));
    let is_compressed = kind == b"zTXt" || kind == b"iTXt" && rest.get(1).is_some_and(|flag| *flag != 0);
    match kind {
        b"tEXt" | b"zTXt" | b"iTXt" => {
            is_profile
                || contains_any(keyword, &[b"GPS", b"itude", b"Coordinates", b"WKT"])
                || is_compressed && keyword.starts_with(b"XML:")
        }
        _ => kind == b"zxIf",
    }
}
