use std::{fs, path::Path};

use tertulia_client_store::NewThumbnail;

use super::*;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../vectors/located");

fn read(name: &str) -> Option<Vec<u8>> {
    fs::read(Path::new(FOLDER).join(name)).ok()
}

fn names() -> Vec<String> {
    let names = fs::read_dir(FOLDER).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    names.filter(|name| name != "erased").collect()
}

#[test]
fn each_shared_file_loses_its_coordinates_or_is_refused() {
    assert!(names().len() > 10);
    for name in names() {
        let mut file = read(&name).unwrap();
        assert_eq!(erase(&mut file).ok().map(|()| file), read(&format!("erased/{name}")), "{name}");
    }
}

#[test]
fn a_file_that_is_cut_off_or_damaged_anywhere_causes_no_panic() {
    for file in names().iter().filter_map(|name| read(name)) {
        for at in 0..file.len() {
            let _erased_or_refused = erase(&mut file[..at].to_vec());
            for byte in [0, 1, 0xff] {
                let mut damaged = file.clone();
                damaged[at] = byte;
                let _erased_or_refused = erase(&mut damaged);
            }
        }
    }
}

#[test]
fn tags_at_the_end_of_a_large_video_are_erased() {
    let large = |name| [b"\x1aE\xdf\xa3".to_vec(), vec![0; 3 * 1024 * 1024], read(name).unwrap()].concat();
    let mut file = large("converted.webm");
    assert_eq!(erase(&mut file), Ok(()));
    assert!(file == large("erased/converted.webm"));
}

#[test]
fn a_file_and_its_thumbnail_keep_their_coordinates_only_with_keep_location() {
    let photo = |name, keep_location| {
        let bytes = read(name).unwrap();
        let thumbnail = Some(NewThumbnail { bytes: bytes.clone(), ..NewThumbnail::default() });
        NewFile { bytes, thumbnail, keep_location, ..NewFile::default() }
    };
    let mut files = [photo("photo.jpg", false), photo("photo.jpg", true)];
    assert_eq!(erase_locations(&mut files), Ok(()));
    assert_eq!(files, [photo("erased/photo.jpg", false), photo("photo.jpg", true)]);
}
