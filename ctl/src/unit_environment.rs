//! Reads the variables that systemd gives an installed service, so that `tertuliactl` has the service's configuration.

use std::{collections::BTreeMap, fs, io, path::Path};

use anyhow::Context as _;
use tertulia_runtime::{
    cli::{ConfigArgs, INSTALLED_CONFIG, environment},
    config::Config,
};

const SHARED_FILE: &str = "tertulia.env";
/// A unit reads only the file of its role. The first of these that exists is taken, because nodes need the most.
const ROLE_FILES: [&str; 4] = ["server.env", "node.env", "router.env", "worker.env"];
const TLS_DIR: &str = "TERTULIA__TLS__DIR";

/// Loads the configuration. The caller's own variables override those of the files.
pub fn load(args: &ConfigArgs) -> anyhow::Result<Config> {
    let installed = Path::new(INSTALLED_CONFIG);
    let is_installed = fs::canonicalize(installed).is_ok_and(|it| fs::canonicalize(args.file()).ok() == Some(it));
    let Some(folder) = installed.parent().filter(|_| is_installed) else { return Ok(args.load()?) };
    match variables_in(folder) {
        Ok(mut variables) => {
            variables.extend(environment());
            Ok(args.load_in(&Vec::from_iter(variables))?)
        }
        // Many commands need none of those variables.
        Err(error) => args.load().with_context(|| format!("cannot read {}/*.env ({error})", folder.display())),
    }
}

fn variables_in(folder: &Path) -> io::Result<BTreeMap<String, String>> {
    let existing = |name: &str| Some(folder.join(name)).filter(|path| path.exists());
    let mut variables = BTreeMap::new();
    for path in existing(SHARED_FILE).into_iter().chain(ROLE_FILES.into_iter().find_map(existing)) {
        variables.extend(parse(&fs::read_to_string(path)?));
    }
    // A service may have a folder with only its own keys, or none. The operator's are then where `cluster.toml` says.
    variables.retain(|name, value| name != TLS_DIR || Path::new(value).join("operator.pem").exists());
    Ok(variables)
}

/// The syntax of `EnvironmentFile=` in systemd.exec(5). Unlike in a shell, `$` and a `#` after a value are text.
fn parse(mut text: &str) -> Vec<(String, String)> {
    let mut variables = Vec::new();
    loop {
        text = text.trim_start();
        let line = text.split(['\n', '\r']).next().unwrap_or_default();
        match line.split_once('=').filter(|_| !line.starts_with(['#', ';'])) {
            _ if line.is_empty() => return variables,
            Some((name, _)) => {
                let mut rest = text[name.len() + 1..].chars();
                variables.push((name.trim_end().to_owned(), take_value(&mut rest)));
                text = rest.as_str();
            }
            None => text = &text[line.len()..],
        }
    }
}

/// Consumes a value and the end of its last line.
fn take_value(rest: &mut impl Iterator<Item = char>) -> String {
    let (mut value, mut quote, mut is_bare) = (String::new(), None, false);
    // The length without trailing space that is neither quoted nor escaped.
    let mut length = 0;
    while let Some(next) = rest.next() {
        match (quote, next) {
            (None, '\n' | '\r') => break,
            (None, ' ' | '\t') => {
                value.extend(is_bare.then_some(next));
                continue;
            }
            (None, '"' | '\'') if !is_bare => quote = Some(next),
            (Some(open), _) if open == next => quote = None,
            (None | Some('"'), '\\') => match rest.next() {
                None | Some('\n') => {}
                Some(escaped) if quote.is_none() || "\"\\`$".contains(escaped) => value.push(escaped),
                Some(other) => value.extend(['\\', other]),
            },
            _ => value.push(next),
        }
        is_bare |= quote.is_none() && !matches!(next, '"' | '\'');
        length = value.len();
    }
    value.truncate(length);
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_as_systemd_reads_them() {
        for (text, value) in [
            ("A=host=db user=me", "host=db user=me"),
            ("# A=1\n; A=2\nnonsense\n\n  A = b c \r\n", "b c"),
            ("A=p$x # y", "p$x # y"),
            ("A=it's", "it's"),
            (r#"A="a \"b\" \n " "#, r#"a "b" \n "#),
            ("A='a\\\nb'", "a\\\nb"),
            ("A=a\\\nb\\\\", "ab\\"),
            ("A=", ""),
        ] {
            assert_eq!(parse(text), [("A".to_owned(), value.to_owned())], "{text}");
        }
    }

    #[test]
    fn the_node_env_file_overrides_the_shared_one_and_the_router_file_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in [("tertulia.env", "A=all\nB=all"), ("node.env", "B=node"), ("router.env", "C=router")] {
            fs::write(folder.path().join(name), text).unwrap();
        }
        let found = variables_in(folder.path()).unwrap();
        assert_eq!(Vec::from_iter(found.values()), ["all", "node"]);
    }

    #[test]
    fn a_services_key_folder_is_used_only_if_it_has_the_operators_certificate() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("router.env"), format!("{TLS_DIR}={}", folder.path().display())).unwrap();
        assert!(variables_in(folder.path()).unwrap().is_empty());
        fs::write(folder.path().join("operator.pem"), "").unwrap();
        assert!(variables_in(folder.path()).unwrap().contains_key(TLS_DIR));
    }
}
