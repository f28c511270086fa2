//! Which files may be uploaded.

use tertulia_runtime::config::MediaRange;
use tertulia_wire::{
    ENCRYPTED_FILE_TYPE,
    client::{ErrorCode, ErrorReply},
    limits::{ATTACHMENT_NAME_BYTES, CONTENT_TYPE_BYTES},
};

use super::path::is_deceptive;

const UNKNOWN: &str = "application/octet-stream";
const UNKNOWN_EXTENSION: &str = "bin";
/// Media types that platforms report for files they do not recognise. Windows reports the last one for CSV files.
const VAGUE: [&str; 4] = [UNKNOWN, "binary/octet-stream", "application/ogg", "application/vnd.ms-excel"];

/// Common types, each with its extensions and its unofficial names. None of them can run scripts in a page.
const KNOWN: &[(&str, &[&str])] = &[
    ("image/jpeg", &["jpg", "jpeg", "jfif", "image/jpg", "image/pjpeg"]),
    ("image/png", &["png", "image/x-png"]),
    ("image/gif", &["gif"]),
    ("image/webp", &["webp"]),
    ("image/avif", &["avif"]),
    ("image/heic", &["heic"]),
    ("image/heif", &["heif", "hif"]),
    ("image/jxl", &["jxl"]),
    ("image/bmp", &["bmp", "image/x-bmp", "image/x-ms-bmp"]),
    ("image/tiff", &["tif", "tiff"]),
    ("image/x-adobe-dng", &["dng"]),
    ("video/mp4", &["mp4", "m4v", "video/x-m4v"]),
    ("video/quicktime", &["mov"]),
    ("video/webm", &["webm"]),
    ("video/x-matroska", &["mkv"]),
    ("video/3gpp", &["3gp"]),
    ("video/ogg", &["ogv"]),
    ("audio/mpeg", &["mp3", "audio/mp3"]),
    ("audio/mp4", &["m4a", "audio/m4a", "audio/x-m4a"]),
    ("audio/aac", &["aac", "audio/x-aac"]),
    ("audio/ogg", &["ogg", "oga", "opus"]),
    ("audio/wav", &["wav", "audio/wave", "audio/x-wav"]),
    ("audio/flac", &["flac", "audio/x-flac"]),
    ("audio/amr", &["amr"]),
    ("audio/x-caf", &["caf"]),
    ("application/pdf", &["pdf", "application/x-pdf"]),
    ("application/zip", &["zip", "application/x-zip-compressed"]),
    ("application/json", &["json"]),
    ("text/plain", &["txt", "log"]),
    ("text/csv", &["csv", "application/csv", "text/comma-separated-values", "text/x-csv"]),
    ("text/tab-separated-values", &["tsv"]),
    ("text/markdown", &["md", "markdown", "text/x-markdown"]),
    ("text/calendar", &["ics"]),
    ("text/vcard", &["vcf", "text/x-vcard"]),
    ("application/vnd.openxmlformats-officedocument.wordprocessingml.document", &["docx"]),
    ("application/vnd.openxmlformats-officedocument.spreadsheetml.sheet", &["xlsx"]),
    ("application/vnd.openxmlformats-officedocument.presentationml.presentation", &["pptx"]),
    ("application/vnd.oasis.opendocument.text", &["odt"]),
    ("application/vnd.oasis.opendocument.spreadsheet", &["ods"]),
    ("application/vnd.oasis.opendocument.presentation", &["odp"]),
];

/// The extensions of rarer pictures, videos and sounds.
const RARE_MEDIA: &str = "3g2 3ga 3gpp aif aifc aiff ape apng arw asf au avi cr2 cr3 emf eps exr flv hdr heics ico j2k jp2 jpe m2ts m4b m4r \
    mid midi mka mp2 mpeg mpg mts mxf nef orf pbm pef pgm ppm psd qt raf raw rw2 spx srw svg tga ts vob weba wma wmf wmv wv xcf";
/// The extensions of programs, scripts, shortcuts, disk images and documents with macros.
const PROGRAMS: &str = "apk app appx bat chm cmd com command cpl deb dll dmg docm dotm exe hta img iso jar js jse lnk msc msi msix pif pkg \
    potm ppam ppsm pptm ps1 reg rpm scr sh url vbe vbs vhd wsf wsh xlam xll xlsb xlsm xltm";

#[derive(Default)]
pub struct Allowed {
    pub types: Vec<MediaRange>,
    pub max_bytes: u64,
}

/// A media type without parameters, in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MediaType(String);

impl MediaType {
    pub fn read(text: &str) -> Option<Self> {
        let is_token = |part: &str| {
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$&^_.+-".contains(&byte);
            !part.is_empty() && part.bytes().all(is_plain)
        };
        let (kind, of) = text.split_once('/')?;
        let valid = text.len() <= CONTENT_TYPE_BYTES && is_token(kind) && is_token(of);
        valid.then(|| Self(text.to_ascii_lowercase()))
    }

    /// Drops the parameters unread: browsers write `codecs=vp8,opus`, which is not valid without quotes.
    fn announced(text: &str) -> Option<Self> {
        let essence = if text.is_empty() { UNKNOWN } else { text.split(';').next()?.trim_matches(' ') };
        Self::read(essence).filter(|_| text.len() <= CONTENT_TYPE_BYTES)
    }

    /// The usual name of this type, or for a vague one the type of the file's extension.
    fn usual(&self, filename: &str) -> Option<Self> {
        let name = if VAGUE.contains(&self.as_str()) { filename.rsplit_once('.')?.1 } else { self.as_str() };
        Self::known_as(name)
    }

    /// The type that has this extension or unofficial name.
    fn known_as(name: &str) -> Option<Self> {
        let (usual, _) = KNOWN.iter().find(|(_, names)| names.iter().any(|it| it.eq_ignore_ascii_case(name)))?;
        Self::read(usual)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether a browser may display it inline. Other types are only downloaded, because they could hold scripts that
    /// would run with the bucket's origin.
    pub fn is_shown(&self) -> bool {
        self.is_media() && !self.0.ends_with("+xml")
    }

    fn is_media(&self) -> bool {
        ["image/", "video/", "audio/"].into_iter().any(|kind| self.0.starts_with(kind))
    }
}

impl Allowed {
    /// Returns the type that the file is uploaded with: the announced one whenever that is allowed.
    pub fn check(&self, filename: &str, content_type: &str, size_bytes: u64) -> Result<MediaType, ErrorReply> {
        let Some(announced) = MediaType::announced(content_type) else {
            return Err(refused("`content_type`: expected a media type, such as image/jpeg"));
        };
        let usual = announced.usual(filename);
        let Some(media_type) = std::iter::once(announced).chain(usual).find(|it| self.contains(it)) else {
            return Err(refused("`content_type`: this file type is not allowed"));
        };
        if size_bytes == 0 || size_bytes > self.max_bytes {
            return Err(refused(format!("`size_bytes`: expected 1 to {}, got {size_bytes}", self.max_bytes)));
        }
        Ok(media_type)
    }

    /// The media type to store for an upload. An alias is replaced by its standard name, so clients need not know aliases.
    pub fn stored_as(&self, uploaded: MediaType) -> MediaType {
        MediaType::known_as(uploaded.as_str()).filter(|usual| self.contains(usual)).unwrap_or(uploaded)
    }

    /// The name, with the type's own extension appended if its extension is not that of an allowed type. Systems open a
    /// download by its extension.
    pub fn fitting_name(&self, name: &str, content_type: &str) -> String {
        // Windows drops dots and spaces at the end of a name.
        let visible = name.trim_end_matches(|it: char| it == '.' || it.is_whitespace() || is_deceptive(it));
        let (Some((_, extension)), Some(media_type)) = (visible.rsplit_once('.'), MediaType::read(content_type)) else {
            return name.to_owned();
        };
        let is_in = |list: &str| list.split(' ').any(|it| it.eq_ignore_ascii_case(extension));
        let own = KNOWN.iter().find(|(usual, _)| *usual == media_type.as_str()).map(|(_, names)| names[0]);
        let fits = match own {
            _ if self.types.iter().any(|range| range.contains(UNKNOWN)) => true,
            _ if MediaType::known_as(extension).is_some_and(|it| self.contains(&it)) => !extension.contains('/'),
            None if extension == UNKNOWN_EXTENSION => true,
            _ if media_type.is_media() => is_in(RARE_MEDIA),
            // The operator has allowed a type whose extensions are unknown here.
            None => media_type.as_str() != ENCRYPTED_FILE_TYPE && !is_in(PROGRAMS),
            Some(_) => false,
        };
        if fits {
            return name.to_owned();
        }
        let own = own.unwrap_or(UNKNOWN_EXTENSION);
        format!("{}.{own}", &name[..name.floor_char_boundary(ATTACHMENT_NAME_BYTES - 1 - own.len())])
    }

    fn contains(&self, media_type: &MediaType) -> bool {
        self.types.iter().any(|range| range.contains(media_type.as_str()))
    }
}

pub fn refused(message: impl Into<String>) -> ErrorReply {
    ErrorReply::new(ErrorCode::BadRequest, message)
}

#[cfg(test)]
mod tests {
    use tertulia_runtime::config::AttachmentsConfig;

    use super::*;

    #[test]
    fn a_file_with_a_disallowed_type_or_size_is_rejected() {
        let types = ["image/*", "application/pdf"].map(|text| MediaRange::try_from(text.to_owned()).unwrap());
        let allowed = Allowed { types: types.to_vec(), max_bytes: 10 };
        assert_eq!(allowed.check("a.png", "Image/PNG", 10).unwrap().as_str(), "image/png");
        assert!(allowed.check("a.pdf", "application/pdf", 1).is_ok());
        for (content_type, size) in [
            ("image/png", 0),
            ("image/png", 11),
            ("text/html", 1),
            ("image/*", 1),
            ("image/", 1),
            ("image", 1),
            ("text/html; x=image/png", 1),
            ("image/png\r\nx: y", 1),
            ("image/ñ", 1),
        ] {
            let error = allowed.check("a.png", content_type, size).unwrap_err();
            assert_eq!(error.code, ErrorCode::BadRequest, "{content_type} {size}");
        }
        assert!(allowed.check("a.png", &format!("image/{}", "x".repeat(CONTENT_TYPE_BYTES)), 1).is_err());
    }

    #[test]
    fn media_types_sent_by_browsers_and_phones_are_normalized() {
        for (range, filename, announced, stored) in [
            ("audio/*", "blob", "audio/webm;codecs=opus", Some("audio/webm")),
            ("audio/*", "blob", "audio/mp4; codecs=\"mp4a.40.2\"", Some("audio/mp4")),
            ("video/*", "blob", "video/x-matroska;codecs=avc1,opus", Some("video/x-matroska")),
            ("image/*", "IMG_0001.HEIC", UNKNOWN, Some("image/heic")),
            ("image/*", "a.b.heic", "", Some("image/heic")),
            ("audio/*", "voice.opus", "application/ogg", Some("audio/ogg")),
            ("image/jpeg", "a", "image/jpg", Some("image/jpeg")),
            ("image/*", "a.jpg", "image/jpg", Some("image/jpeg")),
            ("image/jpg", "a.jpg", "image/jpg", Some("image/jpg")),
            ("application/*", "a.pdf", UNKNOWN, Some(UNKNOWN)),
            ("image/*", "a.png.exe", UNKNOWN, None),
            ("image/*", "a.svg", UNKNOWN, None),
            ("image/*", "a.mov", UNKNOWN, None),
            ("image/*", "png", UNKNOWN, None),
        ] {
            let allowed = Allowed { types: vec![MediaRange::try_from(range.to_owned()).unwrap()], max_bytes: 1 };
            let checked = allowed.check(filename, announced, 1).ok().map(|it| allowed.stored_as(it));
            assert_eq!(checked.as_ref().map(MediaType::as_str), stored, "{filename} as {announced}");
        }
    }

    #[test]
    fn documents_without_macros_are_allowed_by_default_as_downloads() {
        let allowed = Allowed { types: AttachmentsConfig::default().content_types, max_bytes: 1 };
        for extension in ["docx", "xlsx", "pptx", "odt", "ods", "odp", "csv", "tsv", "md", "ics", "vcf", "zip", "json"]
        {
            assert!(!allowed.check(&format!("a.{extension}"), "", 1).unwrap().is_shown(), "{extension}");
        }
        assert_eq!(allowed.check("a.csv", "application/vnd.ms-excel", 1).unwrap().as_str(), "text/csv");
        for (filename, announced) in [
            ("a.xls", "application/vnd.ms-excel"),
            ("a.docm", "application/vnd.ms-word.document.macroEnabled.12"),
            ("a.xlsm", ""),
        ] {
            assert!(allowed.check(filename, announced, 1).is_err(), "{filename}");
        }
    }

    #[test]
    fn a_name_whose_extension_is_not_allowed_gets_that_of_its_type() {
        let mut allowed = Allowed { types: AttachmentsConfig::default().content_types, max_bytes: 1 };
        allowed.types.push(MediaRange::try_from("application/msword".to_owned()).unwrap());
        for (name, content_type, appended) in [
            ("invoice.exe", "application/pdf", ".pdf"),
            ("invoice.EXE. ", "application/pdf", ".pdf"),
            ("invoice.exe\u{200e}", "image/png", ".png"),
            ("sums.xlsm", "application/zip", ".zip"),
            ("invoice.exe", "image/exe", ".bin"),
            ("invoice.exe", ENCRYPTED_FILE_TYPE, ".bin"),
            ("letter.docm", "application/msword", ".bin"),
            ("Screenshot 10.30", "image/png", ".png"),
            ("letter.doc", "application/msword", ""),
            ("photo.PNG", "image/jpeg", ""),
            ("photo.cr3", "image/x-canon-cr3", ""),
            ("voice.webm", "audio/webm", ""),
            ("blob", "audio/mp4", ""),
            ("encrypted", ENCRYPTED_FILE_TYPE, ""),
        ] {
            let fitting = allowed.fitting_name(name, content_type);
            assert_eq!(fitting, format!("{name}{appended}"));
            assert_eq!(allowed.fitting_name(&fitting, content_type), fitting, "a forward or an edit keeps it");
        }
        let long = allowed.fitting_name(&format!("{}.exe", "ñ".repeat(125)), "image/webp");
        assert_eq!(long, format!("{}.webp", "ñ".repeat(125)));
        allowed.types.push(MediaRange::try_from(UNKNOWN.to_owned()).unwrap());
        assert_eq!(allowed.fitting_name("setup.exe", UNKNOWN), "setup.exe");
    }

    #[test]
    fn media_types_that_can_contain_scripts_are_not_shown_inline() {
        let shown = |text| MediaType::read(text).unwrap().is_shown();
        assert!(shown("image/png") && shown("video/mp4") && shown("audio/ogg"));
        assert!(!shown("image/svg+xml") && !shown("text/html") && !shown("application/pdf"));
    }
}
