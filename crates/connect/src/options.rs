//! Splits a libpq connection string into its TLS options and the rest, which `tokio-postgres` parses.

use std::path::PathBuf;

use percent_encoding::percent_decode_str;

/// `sslmode`, as libpq has it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum SslMode {
    /// No `sslmode` is given: whatever the server accepts. See [`SslMode::at`] for public addresses.
    #[default]
    Unset,
    Disable,
    /// Uses TLS if the server offers it. `allow` is treated the same way.
    Prefer,
    Require,
    VerifyCa,
    VerifyFull,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TlsOptions {
    pub mode: SslMode,
    pub roots: Roots,
    /// The client's certificate and its key.
    pub identity: Option<(PathBuf, PathBuf)>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum Roots {
    #[default]
    None,
    /// The operating system's CA certificates.
    System,
    File(PathBuf),
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidOption {
    #[error("sslmode: expected one of disable, allow, prefer, require, verify-ca, verify-full")]
    Mode,
    #[error("sslmode={0} requires sslrootcert=FILE or sslrootcert=system")]
    NoRoots(&'static str),
    #[error("sslrootcert=system requires sslmode=verify-full")]
    WeakMode,
    #[error("sslcert and sslkey must be set together")]
    HalfIdentity,
    #[error("{0}: not supported")]
    Unsupported(String),
    #[error("expected keyword=value pairs or a postgresql:// URL")]
    Form,
}

/// Splits the string into its non-TLS part, in the same syntax, and its TLS options.
pub fn part(text: &str) -> Result<(String, TlsOptions), InvalidOption> {
    let (rest, about_tls) = if is_url(text) { split_url(text)? } else { split_keywords(text)? };
    Ok((rest, read(about_tls)?))
}

pub fn is_url(text: &str) -> bool {
    ["postgres://", "postgresql://"].iter().any(|scheme| text.starts_with(scheme))
}

/// What must precede a parameter that is appended to this string.
pub fn next_separator(text: &str) -> char {
    match (is_url(text), text.contains('?')) {
        (false, _) => ' ',
        (true, false) => '?',
        (true, true) => '&',
    }
}

/// Whether several lines of an environment file were pasted.
pub fn has_second_line(text: &str) -> bool {
    text.lines().skip(1).any(|line| !line.trim().is_empty())
}

fn is_about_tls(key: &str) -> bool {
    matches!(key, "sslmode" | "sslrootcert" | "sslcert" | "sslkey" | "sslsni" | "gssencmode")
}

type Pairs = Vec<(String, String)>;

fn split_url(text: &str) -> Result<(String, Pairs), InvalidOption> {
    if has_second_line(text) {
        return Err(InvalidOption::Form);
    }
    // A password may contain a question mark.
    let has_login = text.split('/').nth(2).is_some_and(|authority| authority.contains('@'));
    let (login, address) = text.split_at(text.find('@').filter(|_| has_login).unwrap_or(0));
    let Some((start, query)) = address.split_once('?') else { return Ok((text.to_owned(), Vec::new())) };
    let (mut rest, mut about_tls) = (Vec::new(), Vec::new());
    for pair in query.split('&') {
        match pair.split_once('=') {
            Some((key, value)) if is_about_tls(key) => {
                let value = percent_decode_str(value).decode_utf8().map_err(|_| InvalidOption::Form)?;
                about_tls.push((key.to_owned(), value.into_owned()));
            }
            _ => rest.push(pair),
        }
    }
    let query = if rest.is_empty() { String::new() } else { format!("?{}", rest.join("&")) };
    Ok((format!("{login}{start}{query}"), about_tls))
}

/// Splits the `key = value` form. Spaces around `=` are optional, and values with spaces are quoted.
fn split_keywords(text: &str) -> Result<(String, Pairs), InvalidOption> {
    let (mut left, mut rest, mut about_tls) = (text.trim_start(), Vec::new(), Vec::new());
    while !left.is_empty() {
        let (key, after) = left.split_once('=').ok_or(InvalidOption::Form)?;
        let (key, after) = (key.trim_end(), after.trim_start());
        // The driver's error would quote the key, which in another syntax may include the password.
        if !key.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_') {
            return Err(InvalidOption::Form);
        }
        let length = value_length(after);
        let (value, after) = after.split_at(length);
        if is_about_tls(key) {
            about_tls.push((key.to_owned(), plain(value)));
        } else {
            rest.push(format!("{key}={value}"));
        }
        left = after.trim_start();
    }
    Ok((rest.join(" "), about_tls))
}

/// The length in bytes of the value at the start of `text`, including quotes and escapes.
fn value_length(text: &str) -> usize {
    let (is_quoted, mut is_escaped) = (text.starts_with('\''), false);
    for (at, character) in text.char_indices().skip(usize::from(is_quoted)) {
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            '\'' if is_quoted => return at + 1,
            _ if !is_quoted && character.is_whitespace() => return at,
            _ => {}
        }
    }
    text.len()
}

fn plain(value: &str) -> String {
    let value = value.strip_prefix('\'').map_or(value, |value| value.trim_suffix('\''));
    let (mut text, mut is_escaped) = (String::new(), false);
    for character in value.chars() {
        if character == '\\' && !is_escaped {
            is_escaped = true;
        } else {
            text.push(character);
            is_escaped = false;
        }
    }
    text
}

fn read(pairs: Pairs) -> Result<TlsOptions, InvalidOption> {
    let (mut mode, mut roots, mut certificate, mut key_file) = (SslMode::default(), Roots::None, None, None);
    for (key, value) in pairs {
        match (key.as_str(), value.as_str()) {
            ("sslmode", "disable") => mode = SslMode::Disable,
            ("sslmode", "allow" | "prefer") => mode = SslMode::Prefer,
            ("sslmode", "require") => mode = SslMode::Require,
            ("sslmode", "verify-ca") => mode = SslMode::VerifyCa,
            ("sslmode", "verify-full") => mode = SslMode::VerifyFull,
            ("sslmode", _) => return Err(InvalidOption::Mode),
            ("sslrootcert", "system") => roots = Roots::System,
            ("sslrootcert", file) => roots = Roots::File(file.into()),
            ("sslcert", file) => certificate = Some(PathBuf::from(file)),
            ("sslkey", file) => key_file = Some(PathBuf::from(file)),
            // These values match the built-in behaviour, so they are accepted and ignored.
            ("sslsni", "1") | ("gssencmode", "disable" | "prefer") => {}
            (key, value) => return Err(InvalidOption::Unsupported(format!("{key}={value}"))),
        }
    }
    match (mode, &roots) {
        // Anybody can get a certificate from a public CA, so only its name proves anything.
        (SslMode::Unset | SslMode::VerifyFull, Roots::System) => mode = SslMode::VerifyFull,
        (_, Roots::System) => return Err(InvalidOption::WeakMode),
        (SslMode::Unset, _) if roots != Roots::None || certificate.is_some() => mode = SslMode::Prefer,
        // As in libpq, `require` with a CA file verifies the certificate.
        (SslMode::Require, Roots::File(_)) => mode = SslMode::VerifyCa,
        (SslMode::VerifyCa, Roots::None) => return Err(InvalidOption::NoRoots("verify-ca")),
        (SslMode::VerifyFull, Roots::None) => return Err(InvalidOption::NoRoots("verify-full")),
        _ => {}
    }
    let identity = match (certificate, key_file) {
        (Some(certificate), Some(key)) => Some((certificate, key)),
        (None, None) => None,
        _ => return Err(InvalidOption::HalfIdentity),
    };
    Ok(TlsOptions { mode, roots, identity })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tls_options_are_extracted_from_keyword_and_url_dsns() {
        let tls = TlsOptions {
            mode: SslMode::VerifyFull,
            roots: Roots::File("/etc/my ca.pem".into()),
            identity: Some(("c.pem".into(), "k'.pem".into())),
        };
        let words = r"host=db port = 5432 sslmode=verify-full password='it\'s s\\ecret' sslrootcert='/etc/my ca.pem' sslcert=c.pem sslkey=k\'.pem dbname=chat";
        let rest = r"host=db port=5432 password='it\'s s\\ecret' dbname=chat".to_owned();
        assert_eq!(part(words), Ok((rest, tls.clone())));
        let url = "postgresql://me:p%3F@db:5432/chat?sslmode=verify-full&connect_timeout=3&sslrootcert=/etc/my%20ca.pem&sslcert=c.pem&sslkey=k%27.pem";
        assert_eq!(part(url), Ok(("postgresql://me:p%3F@db:5432/chat?connect_timeout=3".into(), tls)));
        let plain = "postgres://db/chat?sslmode=disable&gssencmode=disable";
        let none = TlsOptions { mode: SslMode::Disable, ..TlsOptions::default() };
        assert_eq!(part(plain), Ok(("postgres://db/chat".into(), none)));
        assert_eq!(part(" host=db "), Ok(("host=db".into(), TlsOptions::default())));
        assert_eq!(part(""), Ok((String::new(), TlsOptions::default())));
    }

    #[test]
    fn sslrootcert_upgrades_sslmode_require_to_verify_ca() {
        let (_, options) = part("sslmode=require sslrootcert=ca.pem").unwrap();
        assert_eq!(options.mode, SslMode::VerifyCa);
    }

    #[test]
    fn a_client_certificate_implies_prefer() {
        let mode = |text| part(text).unwrap().1.mode;
        assert_eq!(mode("host=db"), SslMode::Unset);
        assert_eq!(mode("host=db sslcert=c.pem sslkey=k.pem"), SslMode::Prefer);
    }

    #[test]
    fn sslrootcert_system_implies_verify_full_and_rejects_weaker_modes() {
        for text in ["postgres://db/chat?sslrootcert=system", "sslrootcert=system sslmode=verify-full"] {
            assert_eq!(part(text).unwrap().1.mode, SslMode::VerifyFull);
        }
        for mode in ["disable", "allow", "prefer", "require", "verify-ca"] {
            assert_eq!(part(&format!("sslrootcert=system sslmode={mode}")), Err(InvalidOption::WeakMode));
        }
    }

    #[test]
    fn a_question_mark_in_a_password_does_not_hide_sslmode() {
        let (rest, options) = part("postgres://me:wh?t@db/chat?sslmode=require").unwrap();
        assert_eq!((rest.as_str(), options.mode), ("postgres://me:wh?t@db/chat", SslMode::Require));
    }

    #[test]
    fn invalid_or_unsupported_options_are_rejected_with_a_specific_error() {
        for (text, why) in [
            ("sslmode=verify_full", "sslmode: expected one of disable, allow, prefer, require, verify-ca, verify-full"),
            ("sslmode=verify-full", "sslmode=verify-full requires sslrootcert=FILE or sslrootcert=system"),
            ("sslcert=a.pem", "sslcert and sslkey must be set together"),
            ("gssencmode=require", "gssencmode=require: not supported"),
            ("host", "expected keyword=value pairs or a postgresql:// URL"),
        ] {
            assert_eq!(part(text).unwrap_err().to_string(), why);
        }
    }
}
