//! Keeps users' pictures on other hosts than the operator's away from users, because a host learns each viewer's address.
//!
//! New ones are refused. Stored ones are hidden as they leave the router, so a change of the list rewrites nothing. The back
//! end's pictures always pass.

use std::sync::Arc;

use tertulia_runtime::config::{Config, Domain};
use tertulia_wire::client::{ConversationRow, ConversationSettings, ErrorCode, ErrorReply, Push, Reply};

use crate::outgoing::{self, Part};

/// The allowed hosts. Cheap to clone.
#[derive(Clone, Default)]
pub struct Pictures(Arc<[Domain]>);

impl Pictures {
    pub fn new(config: &Config) -> Self {
        Self(config.profiles.picture_hosts().into())
    }

    fn allows(&self, url: &str) -> bool {
        url.is_empty() || self.0.iter().any(|it| it.serves(url))
    }

    pub fn check(&self, url: Option<&String>) -> Result<(), ErrorReply> {
        if url.is_some_and(|url| !self.allows(url)) {
            return Err(ErrorReply::new(ErrorCode::Forbidden, "the picture's host is not in `profiles.picture_hosts`"));
        }
        Ok(())
    }

    pub fn hide_in_reply(&self, reply: &mut Reply) {
        outgoing::in_reply(reply, |part| self.hide_in(part));
    }

    pub fn hide_in_push(&self, push: &mut Push) {
        outgoing::in_push(push, |part| self.hide_in(part));
    }

    pub fn hide_in_rows(&self, rows: &mut [ConversationRow]) {
        outgoing::in_rows(rows, |part| self.hide_in(part));
    }

    fn hide_in(&self, part: Part<'_>) {
        let hide =
            |url: &mut Option<String>, is_from_app: bool| drop(url.take_if(|url| !is_from_app && !self.allows(url)));
        match part {
            Part::Event(event) => event.settings.iter_mut().for_each(|it| self.hide_in_settings(it)),
            Part::Settings(it) => self.hide_in_settings(it),
            Part::Profile(it) => hide(&mut it.avatar_url, it.avatar_from_app),
            Part::Preview(it) => hide(&mut it.picture_url, it.picture_from_app),
            Part::OpenGroup(it) => hide(&mut it.picture_url, it.picture_from_app),
            Part::Schedule(_) => {}
        }
    }

    fn hide_in_settings(&self, settings: &mut ConversationSettings) {
        if !settings.picture_from_app && !self.allows(&settings.picture_url) {
            settings.picture_url.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn picture_urls_with_lookalike_or_ambiguous_hosts_are_rejected() {
        let pictures = Pictures([Domain::try_from("cdn.test".to_owned()).unwrap()].into());
        for url in ["", "https://cdn.test", "http://A.CDN.test:8080/a@b.png?c=://d"] {
            assert!(pictures.allows(url), "{url}");
        }
        for host in
            ["mycdn.test", "cdn.test.else.test", "cdn.test:1@else.test", r"else.test\.cdn.test", "else.test#.cdn.test"]
        {
            assert!(!pictures.allows(&format!("https://{host}/a.png")), "{host}");
        }
    }
}
