//! Chooses among the languages that have texts, by Unicode's rules for aliases and likely scripts (UTS 35). Pure.

use icu_locale::{LanguageIdentifier, Locale, LocaleCanonicalizer, LocaleExpander};

/// A canonical language tag with its likely script. `has_region` is true only if the original tag named a region.
struct Parsed {
    whole: LanguageIdentifier,
    has_region: bool,
}

impl Parsed {
    fn of(tag: &str) -> Option<Self> {
        let mut locale: Locale = tag.parse().ok()?;
        LocaleCanonicalizer::new_common().canonicalize(&mut locale);
        let (has_region, mut whole) = (locale.id.region.is_some(), locale.id);
        LocaleExpander::new_common().maximize(&mut whole);
        Some(Self { whole, has_region })
    }
}

pub(super) struct Languages(Vec<(String, Option<Parsed>)>);

impl Languages {
    pub fn new<'a>(tags: impl Iterator<Item = &'a str>) -> Self {
        Self(tags.map(|tag| (tag.to_owned(), Parsed::of(tag))).collect())
    }

    /// The available languages that a reader of `tag` can use, the best first.
    pub fn matching(&self, tag: &str) -> Vec<&str> {
        let wanted = Parsed::of(tag);
        let rank = |(offered, parsed): &(String, Option<Parsed>)| {
            if offered == tag {
                return Some(0);
            }
            let (wanted, Parsed { whole, has_region }) = (wanted.as_ref()?, parsed.as_ref()?);
            let is_same_region = wanted.has_region && whole.region == wanted.whole.region;
            (whole.language == wanted.whole.language).then_some(
                match (whole.script == wanted.whole.script, has_region) {
                    (true, true) if is_same_region => 1,
                    (true, false) => 2,
                    (true, true) => 3,
                    (false, false) => 4,
                    (false, true) => 5,
                },
            )
        };
        let mut ranked = Vec::from_iter(self.0.iter().filter_map(|it| Some((rank(it)?, it.0.as_str()))));
        ranked.sort_unstable();
        ranked.into_iter().map(|(_, tag)| tag).collect()
    }
}

#[cfg(test)]
mod tests {
    use tertulia_wire::cluster::language_tag;

    use super::*;

    #[test]
    fn a_language_is_found_under_any_of_its_tags() {
        let languages =
            Languages::new(["zh", "zh-tw", "he", "sr", "sr-latn", "pt", "pt-br", "nb-no", "en"].into_iter());
        for (registered, best) in [
            ("zh-Hant-TW", "zh-tw"),
            ("zh-HK", "zh-tw"),
            ("zh_CN_#Hans", "zh"),
            ("iw-IL", "he"),
            ("sr_RS_#Latn", "sr-latn"),
            ("sr-RS", "sr"),
            ("pt-BR", "pt-br"),
            ("pt-PT", "pt"),
            ("pt", "pt"),
            ("nb", "nb-no"),
        ] {
            assert_eq!(languages.matching(&language_tag(registered).unwrap())[0], best, "{registered}");
        }
        assert_eq!(languages.matching("de"), [""; 0]);
    }
}
