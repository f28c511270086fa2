//! Turns `cluster.toml` into Markdown. It reads lines, because a TOML parser skips keys that are commented out.
//!
//! The comment above a section or key describes it. `#key = value` shows a default. The value of any other key is an
//! example, and its description may start with `Required.` or end with `Default: ….`

use std::mem;

const INTRODUCTION: &str = "# Configuration

<!-- Written by a test from cluster.toml: UPDATE_DOCS=1 scripts/test reference_is_current -->

All processes of a cluster share one file, such as [the repository's `cluster.toml`](../../cluster.toml). They read the file that
`--config` names, or else `cluster.toml` in the current folder, or else `/etc/tertulia/cluster.toml`. Each layer overrides the one before:

| layer | example |
|---|---|
| file | `pool_size = 8` in `[node]` |
| environment | `TERTULIA__NODE__POOL_SIZE=8`, with two underscores between the parts |
| flag, repeatable | `--set node.pool_size=8` |

- **Overrides.** In a variable or flag, commas separate the items of a list, and an empty value unsets an optional key.
- **Errors.** A process refuses to start with an unknown key, a wrong type or a value out of range. The error names the key, where it
  was set, and the allowed values.
- **Paths** are relative to the folder of the configuration file.
- **Secrets** are listed with two names, such as `dsn` and `dsn_file`. Set one of them. The file holds only the secret, in at most
  64 KiB; line breaks at its end are dropped. A process needs access only to the files of the secrets that it uses.
- **Reloading.** Processes reload secrets, `[auth]` and `[moderation]` every two seconds, and the certificates in `tls.dir` every minute.
  If a new value is invalid, they keep the old ones and log `cannot reload`. Other changes need a restart, unless stated below.
";

/// A longer default goes after the description, to keep its column narrow.
const DEFAULT_COLUMN_BYTES: usize = 40;

pub struct Section<'a> {
    pub name: &'a str,
    description: String,
    pub keys: Vec<Key<'a>>,
}

pub struct Key<'a> {
    pub name: &'a str,
    /// If the key is a secret: its name without `_file`.
    pub secret: Option<&'a str>,
    value: String,
    is_default: bool,
    description: String,
}

/// `secrets` are dotted keys in which `*` matches any id or name.
pub fn parse<'a>(file: &'a str, secrets: &[&str]) -> Vec<Section<'a>> {
    let is_name = |text: &str| text.chars().all(|it| it.is_ascii_alphanumeric() || "_.".contains(it));
    let (mut sections, mut comment, mut lines) = (Vec::<Section>::new(), Vec::<&str>::new(), file.lines());
    while let Some(line) = lines.next() {
        let text = line.trim_start_matches(['#', ' ']);
        if let Some(name) = text.strip_circumfix('[', ']').filter(|it| is_name(it)) {
            sections.push(Section { name, description: mem::take(&mut comment).join(" "), keys: Vec::new() });
        } else if let Some((name, value)) = text.split_once(" = ").filter(|(name, _)| is_name(name)) {
            let mut value = value.to_owned();
            if value == "[" {
                let items = lines.by_ref().map(|it| it.trim_start_matches(['#', ' ']));
                let items: Vec<&str> = items.take_while(|it| *it != "]").collect();
                value = format!("[{}]", items.join(" ").trim_end_matches(','));
            }
            let section = sections.last_mut().expect("every key is in a section");
            let stem = name.trim_end_matches("_file");
            let secret = secrets.iter().any(|it| matches(it, &format!("{}.{stem}", section.name))).then_some(stem);
            let description = mem::take(&mut comment).join(" ");
            section.keys.push(Key {
                name,
                secret,
                value,
                is_default: line.strip_prefix('#') == Some(text),
                description,
            });
        } else if line.is_empty() {
            comment.clear();
        } else {
            comment.push(text);
        }
    }
    // `[nodes.1]` describes all nodes, and likewise for the other sections with ids.
    sections.retain(|it| !it.name.split('.').any(|part| part.parse::<u32>().is_ok_and(|id| id > 1)));
    sections
}

/// Each default that the file shows, as a section's name and a line of TOML.
pub fn defaults<'a>(sections: &'a [Section<'_>]) -> impl Iterator<Item = (&'a str, String)> {
    sections.iter().flat_map(|section| {
        let keys = section.keys.iter().filter(|key| key.is_default);
        keys.map(|key| (section.name, format!("{} = {}", key.name, key.value)))
    })
}

fn matches(pattern: &str, key: &str) -> bool {
    pattern.split('.').count() == key.split('.').count()
        && pattern.split('.').zip(key.split('.')).all(|(wanted, part)| wanted == "*" || wanted == part)
}

pub fn render(sections: &[Section<'_>]) -> String {
    let mut page = INTRODUCTION.to_owned();
    for Section { name, description, keys } in sections {
        assert!(!description.is_empty(), "[{name}] has no comment in cluster.toml");
        page += &format!("\n## `[{}]`\n\n{}\n\n", name.replace(".1", ".ID"), with_links(description));
        page += "| key | default | meaning |\n|---|---|---|\n";
        page.extend(keys.iter().map(row));
    }
    page
}

fn row(Key { name, secret, value, is_default, description }: &Key<'_>) -> String {
    assert!(!description.is_empty(), "{name} has no comment in cluster.toml");
    let example = format!("Example: `{name} = {value}`");
    let (default, meaning) = if let Some(meaning) = description.strip_prefix("Required. ") {
        ("required".to_owned(), format!("{meaning} {example}"))
    } else if let Some((meaning, default)) = description.split_once(" Default: ") {
        let meaning = if default.contains(value) { meaning.to_owned() } else { format!("{meaning} {example}") };
        (default.trim_end_matches('.').to_owned(), meaning)
    } else if !is_default {
        ("none".to_owned(), format!("{description} {example}"))
    } else if value.len() > DEFAULT_COLUMN_BYTES {
        ("as listed".to_owned(), format!("{description} Default: `{value}`"))
    } else {
        (format!("`{value}`"), description.clone())
    };
    let names = secret.map_or_else(|| format!("`{name}`"), |stem| format!("`{stem}`, `{stem}_file`"));
    format!("| {names} | {default} | {} |\n", with_links(&meaning).replace('|', "\\|"))
}

/// Turns each `docs/FOLDER/PAGE.md` into a link.
fn with_links(text: &str) -> String {
    let link = |word: &str| {
        let (before, rest) = word.split_once("docs/")?;
        let (page, after) = rest.split_once(".md")?;
        Some(format!("{before}[{page}](../{page}.md){after}"))
    };
    text.split(' ').map(|word| link(word).unwrap_or_else(|| word.to_owned())).collect::<Vec<_>>().join(" ")
}
