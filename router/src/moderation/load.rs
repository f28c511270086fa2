//! Builds the rules from `[moderation]` and the files that it names, and again whenever those change.

use std::{cmp::Reverse, io, path::Path, sync::Arc};

use tertulia_connect::RedisClient;
use tertulia_queue::{BestEffort, WebhookQueues};
use tertulia_runtime::{
    config::{Config, ListAction, ModerationConfig, NewUsersConfig, Unusable},
    reload,
    tasks::Supervisor,
};

use super::{
    Inner, Screener,
    hook::Hook,
    list_file,
    lists::{List, pattern_warning, word_warning},
};
use crate::attachments::GoneFiles;

/// The most warnings logged per reload of the rules.
const WARNINGS_MAX: usize = 20;

#[derive(Default)]
pub(super) struct Rules {
    /// The most severe first.
    pub lists: Vec<NamedList>,
    pub new_users: NewUsersConfig,
    pub hook: Option<Arc<Hook>>,
}

pub(super) struct NamedList {
    /// The rule's name: `list:` followed by the list's name.
    pub rule: String,
    pub action: ListAction,
    pub reason: Option<String>,
    pub list: List,
}

impl Rules {
    pub fn is_empty(&self) -> bool {
        self.lists.is_empty() && self.new_users.period_ms == 0 && self.hook.is_none()
    }

    /// Compiles the rules. The entries of list files must already be added to `config`.
    pub fn new(config: &ModerationConfig, hook: Option<Arc<Hook>>) -> Result<Self, Unusable> {
        let mut lists = Vec::new();
        for (name, it) in &config.lists {
            let list = List::new(&it.words, &it.patterns);
            let list = list.map_err(|error| Unusable::value(format!("moderation.lists.{name}"), error))?;
            lists.push(NamedList { rule: format!("list:{name}"), action: it.action, reason: it.reason.clone(), list });
        }
        lists.sort_by_key(|it| Reverse(it.action));
        Ok(Self { lists, new_users: config.new_users, hook })
    }
}

/// Fails if the rules cannot be used. A later mistake leaves the old rules in force.
pub fn start(
    config: &Config,
    redis: RedisClient,
    gone_files: Option<GoneFiles>,
    supervisor: &Supervisor,
) -> Result<Screener, Unusable> {
    config.require_secrets("moderation")?;
    let webhooks = BestEffort::start(WebhookQueues::new(config, &redis), supervisor);
    let moderation = Screener(Arc::new(Inner {
        webhooks,
        gone_files,
        conversations: config.conversation_rules(),
        profiles: config.profiles.clone(),
        pictures: super::Pictures::new(config),
        ..Inner::default()
    }));
    let mut loader = Loader { moderation: moderation.clone(), loaded: ModerationConfig::default() };
    loader.load(&config.moderation)?;
    reload::follow(config, "moderation", supervisor, move |config| loader.load(&config.moderation));
    Ok(moderation)
}

struct Loader {
    moderation: Screener,
    loaded: ModerationConfig,
}

impl Loader {
    /// Returns whether anything changed.
    fn load(&mut self, config: &ModerationConfig) -> Result<bool, Unusable> {
        let mut config = config.clone();
        let warnings = add_files(&mut config)?;
        if config == self.loaded {
            return Ok(false);
        }
        // The same hook keeps its connections, and its count of calls in flight.
        let hook = match config.hook == self.loaded.hook {
            true => self.moderation.0.rules.get().hook.clone(),
            false => Hook::new(&config.hook)?.map(Arc::new),
        };
        self.moderation.set(Rules::new(&config, hook)?);
        self.loaded = config;
        for warning in warnings.iter().take(WARNINGS_MAX) {
            tracing::warn!(entry = %warning, total = warnings.len(), "an entry of a list may not match what was meant");
        }
        Ok(true)
    }
}

/// Appends the files' entries to their lists. Returns the place of each doubtful entry and the reason, but not its text.
fn add_files(config: &mut ModerationConfig) -> Result<Vec<String>, Unusable> {
    let mut warnings = Vec::new();
    for (name, list) in &mut config.lists {
        let mut add = |key: &str, entries: &mut Vec<String>, file: Option<&Path>, read: Reader, warning: Check| {
            let key = format!("moderation.lists.{name}.{key}");
            for (number, entry) in (1..).zip(entries.iter()) {
                warnings.extend(warning(entry).map(|why| format!("{key}, entry {number}: {why}")));
            }
            let Some(file) = file else { return Ok(()) };
            for line in read(file).map_err(|error| Unusable::file(format!("{key}_file"), file, error))? {
                warnings.extend(warning(&line.text).map(|why| format!("{key}_file, line {}: {why}", line.number)));
                entries.push(line.text);
            }
            Ok::<_, Unusable>(())
        };
        add("words", &mut list.words, list.words_file.as_deref(), list_file::words, word_warning)?;
        add("patterns", &mut list.patterns, list.patterns_file.as_deref(), list_file::lines, pattern_warning)?;
    }
    Ok(warnings)
}

type Reader = fn(&Path) -> io::Result<Vec<list_file::Line>>;
type Check = fn(&str) -> Option<&'static str>;

#[cfg(test)]
mod tests {
    use std::fs;

    use tertulia_runtime::config::ListConfig;

    use super::{super::text::Folded, *};

    #[test]
    fn list_comments_are_stripped_and_suspicious_entries_get_a_warning_with_their_line() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, "# rude\rdarn # mild, really\rdarn, heck\rf***\rc#\r*scam*\r\"drat\"\rgosh #mild").unwrap();
        let (action, words, patterns) = (ListAction::Mask, vec!["a;b".into()], vec!["a+ # many".into()]);
        let words_file = Some(file.path().to_owned());
        let list = ListConfig { action, words, words_file, patterns, patterns_file: None, reason: None };
        let mut config = ModerationConfig { lists: [("l".to_owned(), list)].into(), ..ModerationConfig::default() };
        let warnings = add_files(&mut config).unwrap();
        assert_eq!(config.lists["l"].words[1..6], ["darn", "darn, heck", "f***", "c#", "*scam*"]);
        let places: Vec<&str> =
            warnings.iter().filter_map(|it| it.strip_prefix("moderation.lists.l.")?.split(':').next()).collect();
        assert_eq!(
            places,
            [
                "words, entry 1",
                "words_file, line 3",
                "words_file, line 4",
                "words_file, line 7",
                "words_file, line 8",
                "patterns, entry 1"
            ]
        );
    }

    #[test]
    fn rules_reload_from_their_file_and_an_invalid_file_keeps_the_old_rules() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("patterns.txt");
        let (action, patterns_file) = (ListAction::Refuse, Some(file.clone()));
        let list =
            ListConfig { action, words: vec![], words_file: None, patterns: vec![], patterns_file, reason: None };
        let config = ModerationConfig { lists: [("l".to_owned(), list)].into(), ..ModerationConfig::default() };
        let moderation = Screener::default();
        let mut loader = Loader { moderation: moderation.clone(), loaded: ModerationConfig::default() };
        let finds = |text| moderation.0.rules.get().lists[0].list.is_in(&Folded::new(text));

        fs::write(&file, "\u{feff}# one\r\n\r\n two \r\n").unwrap();
        assert_eq!([loader.load(&config).unwrap(), loader.load(&config).unwrap()], [true, false]);
        assert!(moderation.has_rules() && finds("two") && !finds("# one"));
        for wrong in ["(".to_owned(), String::new(), "a\n".repeat(600_000)] {
            fs::write(&file, wrong).unwrap();
            assert!(loader.load(&config).is_err() && finds("two"));
        }
        assert!(loader.load(&ModerationConfig::default()).unwrap() && !moderation.has_rules());
    }
}
