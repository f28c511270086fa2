//! Which reactions a conversation allows.

use icu_properties::{
    CodePointSetData,
    props::{EmojiComponent, ExtendedPictographic, RegionalIndicator},
};
use serde::{Deserialize, Serialize};
use unicode_segmentation::UnicodeSegmentation as _;

/// The reactions that users may add. Votes in polls are always allowed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AllowedReactions {
    /// Any text.
    #[default]
    Any,
    /// One emoji.
    Emoji,
    /// Those in `reaction_list`.
    Listed,
}

impl AllowedReactions {
    pub fn include(self, emoji: &str, list: &[String]) -> bool {
        match self {
            Self::Any => true,
            Self::Emoji => is_emoji(emoji),
            Self::Listed => list.iter().any(|it| shape(it).eq(shape(emoji))),
        }
    }
}

/// Reactions that differ only in the variation selector U+FE0F count as one.
pub fn shape(emoji: &str) -> impl Iterator<Item = char> + '_ {
    emoji.chars().filter(|letter| *letter != '\u{fe0f}')
}

/// Whether the text is one picture, flag or keycap, with only the marks that emoji have. Unicode reserves the pictures of its
/// later versions, so those pass too.
fn is_emoji(text: &str) -> bool {
    let (pictures, parts) =
        (CodePointSetData::new::<ExtendedPictographic>(), CodePointSetData::new::<EmojiComponent>());
    let is_flag = text.chars().filter(|it| CodePointSetData::new::<RegionalIndicator>().contains(*it)).count() == 2;
    (text.starts_with(|it| pictures.contains(it))
        || is_flag
        || text.ends_with('\u{20e3}') && text.starts_with(|it: char| it.is_ascii()))
        && text.chars().all(|it| pictures.contains(it) || parts.contains(it))
        && text.graphemes(true).count() == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_emoji_passes_in_each_of_its_forms_and_no_text_does() {
        let scotland = "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}";
        for emoji in [
            "👍",
            "👍🏽",
            "❤",
            "❤\u{fe0f}",
            "👩\u{200d}👩\u{200d}👧",
            "🇪🇸",
            "1\u{fe0f}\u{20e3}",
            "#\u{20e3}",
            scotland,
            "🫩",
        ] {
            assert!(is_emoji(emoji), "{emoji}");
        }
        for text in [
            "",
            "a",
            "1",
            "+1",
            "👍👍",
            "👍 ",
            "👍a",
            "🇪",
            "🇪🇸🇪🇸",
            "a\u{20e3}",
            "\u{20e3}",
            "👍\u{301}",
            "\u{200d}",
            "🏽",
        ] {
            assert!(!is_emoji(text), "{text}");
        }
    }

    #[test]
    fn a_list_ignores_the_variation_selector() {
        let list = ["❤\u{fe0f}".to_owned(), "+1".to_owned()];
        assert_eq!(["❤", "+1", "👍"].map(|it| AllowedReactions::Listed.include(it, &list)), [true, true, false]);
    }
}
