//! Erases the coordinates that cameras store in photos, videos and sound. Pure.
//!
//! A file's bytes decide what it is, because its name and its type can be missing or wrong. Nothing is re-encoded, and no
//! offset in the file changes. This is a port of `client/typescript/src/location`, and both pass `client/vectors/located`.

mod boxes;
mod exif;
mod pictures;
mod tags;
#[cfg(test)]
mod tests;
mod videos;

use std::ops::Range;

use tertulia_client_store::NewFile;

/// A video is too damaged to find its metadata, so it may still have its coordinates.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the location in {name} could not be erased, because {cause}")]
pub struct LocationNotErased {
    /// The file's name.
    pub name: String,
    cause: Damage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
enum Damage {
    #[error("the video has no `moov` box")]
    NoMovie,
    #[error("a box of the video cannot be read")]
    UnreadableBox,
    #[error("the samples of its GPS track cannot be found")]
    NoSamples,
}

/// Erases the coordinates in the files and their thumbnails, except in those with `keep_location`.
pub fn erase_locations(files: &mut [NewFile]) -> Result<(), LocationNotErased> {
    for NewFile { name, bytes, thumbnail, .. } in files.iter_mut().filter(|file| !file.keep_location) {
        let erased = erase(bytes).and_then(|()| thumbnail.as_mut().map_or(Ok(()), |it| erase(&mut it.bytes)));
        erased.map_err(|cause| LocationNotErased { name: name.clone(), cause })?;
    }
    Ok(())
}

fn erase(file: &mut [u8]) -> Result<(), Damage> {
    if pictures::is_picture(file) {
        return pictures::erase(file);
    }
    if videos::is_mp4(file) {
        return videos::erase(file, 0);
    }
    if tags::has_tags(file) {
        tags::erase(file);
    }
    Ok(())
}

/// The part of the range that lies in the file.
fn clipped(file: &[u8], start: usize, length: usize) -> Range<usize> {
    start.min(file.len())..start.saturating_add(length).min(file.len())
}

/// Has fewer bytes than requested at the end of the file.
fn part(file: &[u8], start: usize, length: usize) -> &[u8] {
    &file[clipped(file, start, length)]
}

fn zero(file: &mut [u8], start: usize, length: usize) {
    let range = clipped(file, start, length);
    file[range].fill(0);
}

fn zero_digits(text: &mut [u8]) {
    text.iter_mut().filter(|byte| byte.is_ascii_digit()).for_each(|digit| *digit = b'0');
}

/// A number from its bytes, the highest first. One that is too large lies beyond every file.
fn number<'a>(bytes: impl IntoIterator<Item = &'a u8>) -> usize {
    bytes.into_iter().fold(0, |sum: usize, byte| sum.saturating_mul(256).saturating_add(usize::from(*byte)))
}

/// How many bytes at the start pass the test, up to `max`.
fn run_of(text: &[u8], max: usize, passes: impl Fn(u8) -> bool) -> usize {
    text.iter().take(max).take_while(|byte| passes(**byte)).count()
}

fn contains_any(text: &[u8], words: &[&[u8]]) -> bool {
    words.iter().any(|word| memchr::memmem::find(text, word).is_some())
}

fn starts_with_any(text: &[u8], words: &[&[u8]]) -> bool {
    words.iter().any(|word| text.starts_with(word))
}
