//! Turns a connection string as a provider's console shows it into libpq's syntax. Pure.

use crate::options::has_second_line;

/// Parameters that only configure other drivers. Whether there is a pooler is found out by trying.
const FOREIGN: [&str; 5] = ["pgbouncer", "connection_limit", "pool_timeout", "prepareThreshold", "supa"];

/// Removes `psql`, `NAME=`, quotes, comments, `jdbc:` and other drivers' parameters, and escapes a URL's password. A string
/// that is in libpq's syntax keeps its meaning.
pub fn normalise_dsn(text: &str) -> String {
    let lines = text.trim_start_matches('\u{feff}').split_inclusive('\n');
    let text = String::from_iter(lines.filter(|line| !line.trim_start().starts_with('#')));
    normalise_line(without_comment(text.trim_start()))
}

/// Cuts a comment off the end of a URL. In a password, ` #` is text.
fn without_comment(text: &str) -> &str {
    let is_end = |(before, comment): &(&str, &str)| {
        let Some((start, rest)) = before.trim_end().split_once("://") else { return false };
        // `password='postgres://a #b'` is no URL.
        let is_url = !start.split_once('=').is_some_and(|(name, _)| name.ends_with(|it: char| it.is_lowercase()));
        let port = rest.rsplit(['@', ']']).next().and_then(|host| Some(host.split_once(':')?.1));
        let is_in_login = !rest.contains('/') && port.is_some_and(|it| it.parse::<u16>().is_err());
        is_url && before.ends_with([' ', '\t']) && !is_in_login && !has_second_line(comment)
    };
    text.match_indices('#').map(|(at, _)| text.split_at(at)).find(is_end).map_or(text, |(before, _)| before)
}

fn normalise_line(text: &str) -> String {
    let text = unquoted(["psql ", "export "].iter().find_map(|word| text.strip_prefix(word)).unwrap_or(text));
    let is_variable = |name: &str| name.trim_end().bytes().all(|it| matches!(it, b'A'..=b'Z' | b'0'..=b'9' | b'_'));
    let assigned = || url(unquoted(text.split_once('=').filter(|(name, _)| is_variable(name))?.1));
    url(text).or_else(assigned).filter(|_| !has_second_line(text)).unwrap_or_else(|| text.to_owned())
}

fn unquoted(text: &str) -> &str {
    ['\'', '"'].iter().find_map(|quote| text.trim().strip_circumfix(*quote, *quote)).unwrap_or(text)
}

fn url(text: &str) -> Option<String> {
    let (scheme, rest) = text.trim().trim_start_matches("jdbc:").split_once("://")?;
    // SQLAlchemy appends the driver's name.
    let scheme = scheme.split('+').next().filter(|it| ["postgres", "postgresql"].contains(it))?;
    let (login, address) = match end_of_login(rest) {
        Some(at) => (rest[..at].replace('@', "%40").replace('/', "%2F").replace('?', "%3F") + "@", &rest[at + 1..]),
        None => (String::new(), rest),
    };
    let (place, query) = address.split_once('?').unwrap_or((address, ""));
    let translate = |pair: &str| match pair.split_once('=') {
        Some(("schema", "public")) => None,
        Some((key, _)) if FOREIGN.contains(&key) => None,
        Some(("ssl", "true")) => (!query.contains("sslmode=")).then(|| "sslmode=require".to_owned()),
        Some(("channelBinding", value)) => Some(format!("channel_binding={value}")),
        _ => (!pair.is_empty()).then(|| pair.replace('@', "%40")),
    };
    let query = query.split('&').filter_map(translate).collect::<Vec<_>>().join("&");
    Some(format!("{scheme}://{login}{place}{}{query}", if query.is_empty() { "" } else { "?" }))
}

/// Finds the `@` before the host. The password and the parameters may have others.
fn end_of_login(rest: &str) -> Option<usize> {
    let before = rest.split('@').next()?;
    if ["?user=", "&user=", "?password=", "&password="].iter().any(|key| before.contains(key)) {
        return None;
    }
    rest.match_indices('@').map(|(at, _)| at).find(|at| is_address(&rest[at + 1..])).or_else(|| rest.rfind('@'))
}

fn is_address(text: &str) -> bool {
    let (place, query) = text.split_once('?').unwrap_or((text, ""));
    let (hosts, database) = place.split_once('/').unwrap_or((place, ""));
    let first_key = query.split('=').next().unwrap_or_default();
    hosts.chars().all(|it| it.is_alphanumeric() || ".-_:,[]%".contains(it))
        && database.split_once('@').is_none_or(|(_, after)| !after.contains(['/', ':']))
        && first_key.chars().all(|it| it.is_ascii_alphabetic() || it == '_')
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Dsn;

    #[test]
    fn a_pasted_dsn_is_stripped_of_shell_and_framework_syntax() {
        let url = "postgresql://me:p@db:5432/chat?sslmode=require";
        for pasted in [
            format!("psql '{url}'\n"),
            format!("\u{feff} {url}\r\n"),
            format!("DATABASE_URL=\"{url}&pgbouncer=true&connection_limit=1&schema=public\""),
            format!("export POSTGRES_URL={url}"),
            url.replace("postgresql", "postgresql+psycopg"),
            format!("DATABASE_URL={url} # production"),
            format!("# The old one:\n#URL=postgres://old/chat\nURL=\"{url}\"\t# ask ops@example.org\n  # really\n"),
            "host=db port=5432 user=me password=p dbname=chat sslmode=require\n# production".to_owned(),
            "jdbc:postgresql://db/chat?user=me&password=p&ssl=true&channelBinding=prefer".to_owned(),
            "psql \"host=db port=5432 user=me password=p dbname=chat sslmode=require\"".to_owned(),
        ] {
            assert_eq!(Dsn::inspect(&pasted).unwrap(), Dsn::inspect(url).unwrap(), "{pasted}");
        }
    }

    #[test]
    fn a_password_need_not_be_escaped() {
        for password in
            ["p@ss", "a/b?c#d:e", "@@", "p@ss/word", "p@ss?word", "12/x", "100%", "[a b]&c=d", "a #b", "ñ'\""]
        {
            let once = normalise_dsn(&format!("postgres://me@corp:{password}@db/chat?sslmode=require"));
            let mut expected = Dsn::inspect("host=db port=5432 user=me@corp dbname=chat sslmode=require").unwrap();
            assert_eq!(&Dsn::inspect(&once).unwrap(), expected.password(password), "{password}");
        }
        let jdbc = Dsn::inspect("jdbc:postgresql://db/chat?user=me&password=p@ss").unwrap();
        assert_eq!(jdbc.get_password(), Some(&b"p@ss"[..]));
    }

    #[test]
    fn normalising_a_valid_dsn_does_not_change_how_it_parses() {
        for text in [
            "postgres://me:p%40@[::1]:1,b:2/a@b?application_name=x@y/z",
            "postgres://me@db?password=a@b",
            "postgresql://me@/chat?host=/run/postgresql",
            "password=postgres://x host='db'",
            r"host=db password=a\ ",
            "host=db password='postgres://a/b #c'",
        ] {
            assert_eq!(normalise_dsn(text).parse::<tokio_postgres::Config>().unwrap(), text.parse().unwrap(), "{text}");
        }
    }

    #[test]
    fn an_unsupported_dsn_format_is_rejected_without_echoing_its_password() {
        for text in [
            "Server=db;User Id=me;Password=hunter2;",
            "PGPASSWORD=hunter2 psql -h db",
            "psql -h db -U me",
            "postgres://me:hunter2@db/chat\nPOOL=5",
            "A=postgres://me:hunter2@db/chat # production\nPOOL=5",
            "host=db password=hunter2 # production",
            "mysql://me:hunter2@db/chat?x=1",
            "A=postgres://me:p@db/chat\nB=postgres://me:hunter2@db/chat",
        ] {
            let refusal = Dsn::inspect(text).unwrap_err().to_string();
            assert_eq!(refusal, "expected keyword=value pairs or a postgresql:// URL", "{text}");
        }
    }
}
