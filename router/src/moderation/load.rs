//! Builds the rules from `[moderation]` and the files that it names, and again whenever those change.

use std::{
    cmp::Reverse,
    fs::File,
    io::{self, Read},
    path::Path,
    sync::Arc,
};

use tertulia_connect::RedisClient;
use tertulia_runtime::{
    config::{Config, ListAction, ModerationConfig, NewUsersConfig, Unusable},
    reload,
    tasks::Supervisor,
};

use super::{Inner, Screener, announcer::Announcer, hook::Hook, lists::List};

const FILE_BYTES_MAX: u64 = 1024 * 1024;

#[derive(Default)]
pub(super) struct Rules {
    /// The most severe first.
    pub lists: Vec<NamedList>,
    pub new_users: NewUsersConfig,
    pub hook: Option<Arc<Hook>>,
}

pub(super) struct NamedList {
    /// `list:` and its name.
    pub rule: String,
    pub action: ListAction,
    pub reason: Option<String>,
    pub list: List,
}

impl Rules {
    pub fn is_empty(&self) -> bool {
        self.lists.is_empty() && self.new_users.period_ms == 0 && self.hook.is_none()
    }

    /// `config` has its files' entries inline.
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
pub fn start(config: &Config, redis: RedisClient, supervisor: &Supervisor) -> Result<Screener, Unusable> {
    config.require_secrets("moderation")?;
    let moderation =
        Screener(Arc::new(Inner { announcer: Announcer::start(config, redis, supervisor), ..Inner::default() }));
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
        let config = with_files(config.clone())?;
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
        Ok(true)
    }
}

fn with_files(mut config: ModerationConfig) -> Result<ModerationConfig, Unusable> {
    for (name, list) in &mut config.lists {
        let both =
            [("words", &list.words_file, &mut list.words), ("patterns", &list.patterns_file, &mut list.patterns)];
        for (key, file, entries) in both {
            let Some(file) = file else { continue };
            let unusable = |error| Unusable::file(format!("moderation.lists.{name}.{key}_file"), file, error);
            entries.extend(lines(file).map_err(unusable)?);
        }
    }
    Ok(config)
}

/// Without blank lines and comments. An empty file is an error: it is usually one that is being written.
fn lines(file: &Path) -> io::Result<Vec<String>> {
    let mut text = String::new();
    match File::open(file)?.take(FILE_BYTES_MAX + 1).read_to_string(&mut text)? as u64 {
        0 => {
            return Err(io::Error::other(
                "the file is empty; add a comment line if the list is meant to have no entries",
            ));
        }
        1..=FILE_BYTES_MAX => {}
        _ => return Err(io::Error::other("the file is larger than 1 MiB")),
    }
    let entries = text.trim_start_matches('\u{feff}').lines().map(str::trim);
    Ok(entries.filter(|line| !line.is_empty() && !line.starts_with('#')).map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use tertulia_runtime::config::ListConfig;

    use super::{super::text::Folded, *};

    #[test]
    fn rules_follow_their_file_and_a_mistake_changes_nothing() {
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
