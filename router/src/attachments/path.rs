//! Object keys: `uploads/{user}/{id}/{name}` until a file is completed, and `attachments/…` afterwards.
//!
//! No character of a key needs escaping in a URL or a header.

use tertulia_shard_map::{AttachmentId, UserId};
use tertulia_wire::{
    client::{ErrorReply, FileAttachment},
    limits::{ATTACHMENT_KEY_BYTES, ATTACHMENT_NAME_BYTES},
};

use super::media::refused;

pub const UPLOADS: &str = "uploads/";
pub const ATTACHMENTS: &str = "attachments/";
const KEY_NAME_BYTES: usize = 96;
const ULID_BYTES: usize = 26;

const _: () = assert!(
    ATTACHMENTS.len() + 2 * (ULID_BYTES + 1) + KEY_NAME_BYTES <= ATTACHMENT_KEY_BYTES,
    "a message must be able to name every file"
);

/// A file's display name, and its sanitised form for object keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileName {
    display: String,
    safe: String,
}

impl FileName {
    /// Parses any text that is valid as an attachment's `name`.
    pub fn read(text: &str) -> Result<Self, ErrorReply> {
        if text.is_empty() || text.len() > ATTACHMENT_NAME_BYTES || text.chars().any(char::is_control) {
            let expected = format!("expected 1 to {ATTACHMENT_NAME_BYTES} bytes without control characters");
            return Err(refused(format!("`filename`: {expected}")));
        }
        let last = text.rsplit(['/', '\\']).next().unwrap_or_default();
        let safe = safe(last);
        let display = last.chars().filter(|it| !is_deceptive(*it)).collect::<String>();
        let display = match display.trim() {
            "" | "." | ".." => safe.clone(),
            name => name.to_owned(),
        };
        Ok(Self { display, safe })
    }

    /// The name for display, without folders or direction marks, which can disguise an extension.
    pub fn display(&self) -> &str {
        &self.display
    }

    /// The name for object keys: only letters, digits, `-`, `_` and `.`, and not starting with `.`.
    pub fn safe(&self) -> &str {
        &self.safe
    }
}

/// Sanitises a name for an object key. Truncation keeps the extension.
fn safe(name: &str) -> String {
    let plain: String = name
        .chars()
        .map(|it| if it.is_ascii_alphanumeric() || matches!(it, '-' | '_' | '.') { it } else { '_' })
        .collect();
    let plain = plain.trim_start_matches('.');
    let cut = match plain.rsplit_once('.') {
        Some((stem, ending)) if plain.len() > KEY_NAME_BYTES && ending.len() < KEY_NAME_BYTES / 2 => {
            // The name is ASCII by now, so slicing by bytes is safe.
            format!("{}.{ending}", &stem[..KEY_NAME_BYTES - 1 - ending.len()])
        }
        _ => plain[..plain.len().min(KEY_NAME_BYTES)].to_owned(),
    };
    if cut.is_empty() { "file".to_owned() } else { cut }
}

pub const fn is_deceptive(it: char) -> bool {
    matches!(it, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// The parts of a file's object key.
#[derive(Debug, Clone)]
pub struct FilePath<'a> {
    pub user: UserId,
    pub id: AttachmentId,
    pub name: &'a FileName,
}

impl FilePath<'_> {
    pub fn upload_key(&self) -> String {
        self.below(UPLOADS)
    }

    /// The key of the completed file, by which messages refer to it.
    pub fn key(&self) -> String {
        self.below(ATTACHMENTS)
    }

    fn below(&self, prefix: &str) -> String {
        format!("{prefix}{}/{}/{}", self.user, self.id, self.name.safe)
    }
}

/// Whether the key has the form of this user's completed files. Only routers can write objects with such keys.
fn is_of(user: UserId, key: &str) -> bool {
    let rest = key.strip_prefix(ATTACHMENTS).and_then(|rest| rest.strip_prefix(&user.to_string()));
    let Some((id, name)) = rest.and_then(|rest| rest.strip_prefix('/')).and_then(|rest| rest.split_once('/')) else {
        return false;
    };
    id.parse::<AttachmentId>().is_ok_and(|parsed| parsed.to_string() == id) && safe(name) == name
}

/// The uploader named in a completed file's key.
pub fn uploader(key: &str) -> Option<UserId> {
    let (user, _) = key.strip_prefix(ATTACHMENTS)?.split_once('/')?;
    user.parse().ok().filter(|user| is_of(*user, key))
}

/// The uploader of a file in an event, if it is the sender or was verified when the file was forwarded or edited in.
pub fn proven_uploader(sender: UserId, file: &FileAttachment) -> Option<UserId> {
    uploader(&file.key).filter(|user| *user == sender || file.receipt.is_some())
}

/// When the file of an upload's key was announced, in milliseconds since 1970. `None` for a key that no router has
/// made.
pub fn announced_at_ms(key: &str) -> Option<i64> {
    time_in(key.strip_prefix(UPLOADS)?)
}

/// Like [`announced_at_ms`], for the key of a completed file.
pub fn uploaded_at_ms(key: &str) -> Option<i64> {
    time_in(key.strip_prefix(ATTACHMENTS)?)
}

fn time_in(path: &str) -> Option<i64> {
    let mut parts = path.splitn(3, '/');
    let (user, id, name) = (parts.next()?, parts.next()?, parts.next()?);
    user.parse::<UserId>().ok()?;
    let id: AttachmentId = id.parse().ok()?;
    (safe(name) == name).then(|| (id.to_u128() >> RANDOM_BITS) as i64)
}

/// The random bits of a ULID, which follow its 48 bits of time.
const RANDOM_BITS: u32 = 80;

/// The id of a file that is announced now.
pub fn new_id(now_ms: i64, random: u128) -> AttachmentId {
    AttachmentId::from_u128(((now_ms.max(0) as u128) << RANDOM_BITS) | (random & ((1 << RANDOM_BITS) - 1)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn safe_name(text: &str) -> String {
        FileName::read(text).unwrap().safe
    }

    #[test]
    fn file_names_are_sanitized_or_rejected() {
        let cases = [
            ("photo.jpg", "photo.jpg", "photo.jpg"),
            ("../../etc/passwd", "passwd", "passwd"),
            ("..", "file", "file"),
            ("a/..", "file", "file"),
            (".bashrc", "bashrc", ".bashrc"),
            ("C:\\docs\\plan v2.pdf", "plan_v2.pdf", "plan v2.pdf"),
            ("el café 🐈.png", "el_caf___.png", "el café 🐈.png"),
            ("a?b#c%2f.png", "a_b_c_2f.png", "a?b#c%2f.png"),
            ("/", "file", "file"),
            ("日本", "__", "日本"),
            ("exe.\u{202e}gnp", "exe._gnp", "exe.gnp"),
        ];
        for (text, safe, display) in cases {
            let name = FileName::read(text).unwrap();
            assert_eq!((name.safe(), name.display()), (safe, display), "{text}");
        }
        for text in ["", "a\0b", "a\nb", "a\u{85}b", &"x".repeat(256)] {
            assert!(FileName::read(text).is_err(), "{text:?}");
        }
    }

    #[test]
    fn a_long_file_name_is_truncated_and_keeps_its_extension() {
        let name = safe_name(&format!("{}.jpeg", "x".repeat(200)));
        assert_eq!(name, format!("{}.jpeg", "x".repeat(91)));
        assert_eq!(safe_name(&format!("a.{}", "x".repeat(200))).len(), KEY_NAME_BYTES);
    }

    #[test]
    fn an_object_key_encodes_its_uploader_and_upload_time() {
        let (user, other) = (UserId::from_u128(7), UserId::from_u128(8));
        let name = FileName::read("a b.png").unwrap();
        let path = FilePath { user, id: new_id(1_800_000_000_000, u128::MAX), name: &name };
        assert_eq!(announced_at_ms(&path.upload_key()), Some(1_800_000_000_000));
        assert!(is_of(user, &path.key()));
        assert!(!is_of(other, &path.key()));
        assert!(!is_of(user, &path.upload_key()));
        assert_eq!(announced_at_ms(&path.key()), None);
        let (key, id) = (path.key(), path.id);
        for key in [
            key.replace("a_b.png", "../x.png"),
            key.replace("a_b.png", ""),
            key.replace("a_b.png", "x/y"),
            key.to_lowercase(),
            key.replace('/', "//"),
            format!("/{key}"),
            format!("attachments/{user}/x/a.png"),
            format!("attachments/{user}/{id}"),
        ] {
            assert!(!is_of(user, &key), "{key}");
        }
    }

    proptest! {
        #[test]
        fn any_file_name_yields_a_safe_object_key_owned_by_the_uploader(text in "\\PC{1,60}", user: u128, now_ms in 0..(1i64 << 48), random: u128) {
            let name = FileName::read(&text).unwrap();
            let path = FilePath { user: UserId::from_u128(user), id: new_id(now_ms, random), name: &name };
            let key = path.key();
            prop_assert!(is_of(path.user, &key));
            prop_assert!(key.len() <= ATTACHMENT_KEY_BYTES, "{}", key);
            prop_assert!(key.split('/').all(|part| !matches!(part, "" | "." | "..")), "{}", key);
            prop_assert!(key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_./".contains(&byte)));
            prop_assert_eq!(announced_at_ms(&path.upload_key()), Some(now_ms));
            prop_assert_eq!(safe(name.safe()), name.safe());
            let again = FileName::read(name.safe()).unwrap();
            prop_assert_eq!(again.safe(), name.safe());
            prop_assert!(FileName::read(name.display()).is_ok_and(|again| again.display() == name.display()));
        }
    }
}
