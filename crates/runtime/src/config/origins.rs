//! The web origins whose pages may use a router.

use serde::Deserialize;

/// An origin (`https://app.example.org`), the subdomains of one (`https://*.example.org`), or `*`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct OriginPattern(Pattern);

/// The texts are written as browsers write `Origin`: in lower case, without a default port.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Pattern {
    Any,
    Exact(String),
    /// What stands before and after the `*`.
    Subdomains {
        before: String,
        after: String,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not an origin: {cause}")]
pub struct InvalidOrigin {
    text: String,
    cause: &'static str,
}

impl OriginPattern {
    pub fn is_any(&self) -> bool {
        self.0 == Pattern::Any
    }

    /// Whether this includes the value of an `Origin` header.
    pub fn contains(&self, origin: &str) -> bool {
        match &self.0 {
            Pattern::Any => true,
            Pattern::Exact(exact) => exact.eq_ignore_ascii_case(origin),
            Pattern::Subdomains { before, after } => {
                let origin = origin.to_ascii_lowercase();
                origin
                    .strip_prefix(before.as_str())
                    .and_then(|rest| rest.strip_suffix(after.as_str()))
                    .is_some_and(is_name)
            }
        }
    }
}

impl TryFrom<String> for OriginPattern {
    type Error = InvalidOrigin;

    fn try_from(text: String) -> Result<Self, InvalidOrigin> {
        parse(&text.trim().to_ascii_lowercase()).map(Self).map_err(|cause| InvalidOrigin { text, cause })
    }
}

fn parse(text: &str) -> Result<Pattern, &'static str> {
    match text {
        "*" => return Ok(Pattern::Any),
        "null" => return Err("any site can make its pages send null; to allow all sites, write \"*\""),
        _ if !text.is_ascii() => return Err("write the host as browsers send it, in Punycode (xn--)"),
        _ if text.contains([',', ' ']) => return Err("expected one origin in each entry of the list"),
        _ => {}
    }
    let is_scheme = |scheme: &str| {
        !scheme.is_empty() && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
    };
    let (scheme, rest) = text
        .split_once("://")
        .filter(|(scheme, _)| is_scheme(scheme))
        .ok_or("expected a scheme before the host, as in https://app.example.org")?;
    if matches!(scheme, "ws" | "wss") {
        return Err("expected the address of the page that connects, with http:// or https://");
    }
    let authority = rest.trim_end_matches('/');
    if authority.contains(['/', '?', '#', '@']) {
        return Err("expected only scheme, host and port, without a path, query or user");
    }
    let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
        Some((host, port)) => {
            (host, Some(port.parse::<u16>().ok().filter(|port| *port > 0).ok_or("expected a port from 1 to 65535")?))
        }
        None => (authority, None),
    };
    let port = match (scheme, port) {
        (_, None) | ("http", Some(80)) | ("https", Some(443)) => String::new(),
        (_, Some(port)) => format!(":{port}"),
    };
    let ipv6 = host.strip_circumfix('[', ']').and_then(|host| host.parse::<std::net::Ipv6Addr>().ok());
    match (host.strip_prefix("*."), ipv6) {
        (Some(domain), _) if is_name(domain) => {
            Ok(Pattern::Subdomains { before: format!("{scheme}://"), after: format!(".{domain}{port}") })
        }
        (_, Some(address)) => Ok(Pattern::Exact(format!("{scheme}://[{address}]{port}"))),
        _ if is_name(host) => Ok(Pattern::Exact(format!("{scheme}://{host}{port}"))),
        _ if host.contains('*') => Err("* can only be the first label of the host, as in https://*.example.org"),
        _ => Err("expected a host name or an IP address after the scheme"),
    }
}

fn is_name(host: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    host.split('.').all(|label| !label.is_empty() && label.bytes().all(is_plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pattern(text: &str) -> Result<OriginPattern, InvalidOrigin> {
        OriginPattern::try_from(text.to_owned())
    }

    #[test]
    fn configured_origins_are_normalized_for_case_default_port_and_trailing_slash() {
        for (typed, sent) in [
            (" HTTPS://App.Example.org/ ", "https://app.example.org"),
            ("https://app.example.org:443", "https://app.example.org"),
            ("http://localhost:3000/", "http://localhost:3000"),
            ("http://[0:0::1]:3000", "http://[::1]:3000"),
            ("capacitor://localhost", "capacitor://localhost"),
            ("https://*.Example.org/", "https://a.b.example.org"),
            ("*", "null"),
        ] {
            assert!(pattern(typed).unwrap().contains(sent), "{typed}");
        }
    }

    #[test]
    fn an_origin_pattern_matches_no_lookalike_host_scheme_or_port() {
        let patterns = ["https://*.example.org", "https://app.example.com"].map(|text| pattern(text).unwrap());
        for other in [
            "https://example.org",
            "https://badexample.org",
            "http://a.example.org",
            "https://a.example.org:8443",
            "https://a.example.org.other.test",
            "https://other.test/.example.org",
            "https://app.example.com.other.test",
            "null",
        ] {
            assert!(!patterns.iter().any(|pattern| pattern.contains(other)), "{other}");
        }
    }

    #[test]
    fn an_invalid_origin_is_rejected_with_its_cause() {
        for (typed, cause) in [
            ("app.example.org", "expected a scheme"),
            ("", "expected a scheme"),
            ("https://app.example.org/chat", "without a path"),
            ("wss://app.example.org", "the page that connects"),
            ("https://app-*.example.org", "first label"),
            ("http://localhost:*", "expected a port"),
            ("https://mañana.example", "Punycode"),
            ("https://a.example, https://b.example", "one origin"),
            ("https://", "expected a host"),
            ("null", "any site"),
        ] {
            let error = pattern(typed).unwrap_err().to_string();
            assert!(error.contains(cause), "{error}");
        }
    }
}
