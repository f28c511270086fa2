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
    /// One emoji, or any text if the cluster has `conversations.text_reactions`.
    #[default]
    Unset,
    /// Any text.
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
            Self::Unset | Self::Emoji => is_emoji(emoji),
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
        && is_short_sequence(text)
}

/// Whether a sequence stays within what real emoji use: at most four joined pictures, no joined boxed letters, and tags
/// only in subdivision flags. Without these limits a sequence could spell any text.
fn is_short_sequence(text: &str) -> bool {
    let pictures = Vec::from_iter(text.split('\u{200d}'));
    let is_letter = |it: char| matches!(it, '\u{2122}' | '\u{2139}' | '\u{24c2}' | '\u{1f170}'..='\u{1f251}');
    let tags = text.chars().filter(|it| ('\u{e0020}'..='\u{e007f}').contains(it)).count();
    let is_joined_well = pictures.len() <= 4 && pictures.iter().all(|it| !it.is_empty() && !it.contains(is_letter));
    (pictures.len() == 1 || is_joined_well) && (tags == 0 || tags <= 6 && text.starts_with('🏴'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_emoji_accepts_any_single_emoji_and_rejects_text_or_several_emoji() {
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
            "🅰\u{fe0f}",
            "👩🏽\u{200d}❤\u{fe0f}\u{200d}💋\u{200d}👨🏻",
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
            "👍\u{200d}",
            "🅱\u{200d}🅰\u{200d}🅾",
            &["👍"; 5].join("\u{200d}"),
            &format!("🏴{}\u{e007f}", "\u{e0061}".repeat(7)),
        ] {
            assert!(!is_emoji(text), "{text}");
        }
    }

    #[test]
    fn the_list_of_allowed_reactions_ignores_the_emoji_variation_selector() {
        let list = ["❤\u{fe0f}".to_owned(), "+1".to_owned()];
        assert_eq!(["❤", "+1", "👍"].map(|it| AllowedReactions::Listed.include(it, &list)), [true, true, false]);
    }
}
