//! Decides on one write of one user by sanctions, lists and the rules for new users. Pure, apart from [`Objection::ask_hook`].

use std::sync::LazyLock;

use regex::Regex;
use tertulia_cluster_client::Routes;
use tertulia_runtime::config::{ListAction, NewUserRule, NewUsersConfig};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    MessageBody, ReactionChange, Trace,
    client::{ErrorCode, ErrorReply, Moderation, ModerationKind},
    cluster::{Action, Append, Authority, LiveAction, LiveCall},
    decode_message,
    sanctions::Writing,
};

use super::{
    HookInput, HookVerdict, Names, Restrictions, Screener,
    load::{NamedList, Rules},
    text::Folded,
};
use crate::attachments::files_of_others;

const NEW_USER: &str = "new_user";

/// In folded text: a scheme, `www.`, a domain with a path, or one with an ending that is common in spam.
static LINK: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"[a-z]://[^ ]|(?-u:\b)www\.[^ ]|[a-z0-9]\.([a-z]{2,}/|(com|net|org|info|io|gg|ly|xyz|app|ru|cn)(?-u:\b))",
    )
    .expect("a test compiles it")
});

/// Moderation, for one user at one time.
#[derive(Clone, Copy)]
pub struct Screen<'a> {
    pub moderation: &'a Screener,
    pub(super) restrictions: &'a Restrictions,
    pub(super) now_ms: i64,
}

/// Why a write cannot simply be committed.
#[derive(Debug, Clone, PartialEq)]
pub struct Objection {
    pub moderation: Screener,
    pub stop: Option<Stop>,
    pub masked: Option<Masked>,
    pub is_shadowed: bool,
    pub is_new_user: bool,
    pub asks_hook: bool,
    /// The owner lets the sender change these users' messages too.
    pub former_ids: Vec<UserId>,
}

/// How moderation stops a write. `rule` names the deciding rule, for moderators.
#[derive(Debug, Clone, PartialEq)]
pub enum Stop {
    /// The sender may not write, whatever the content.
    Barred(ErrorReply),
    /// The operator does not let users write this.
    Forbidden(ErrorReply),
    Refuse {
        rule: String,
        for_sender: Moderation,
    },
    Hold {
        rule: String,
        reason: Option<String>,
    },
}

#[derive(Debug, Clone, PartialEq)]
pub struct Masked {
    pub rule: String,
    pub body: MessageBody,
}

impl Screen<'_> {
    pub fn lets_type(&self, conversation: ConversationId) -> bool {
        self.restrictions.writing(conversation, self.now_ms) == Writing::Free
    }

    /// Refuses a sanctioned user something that cannot be hidden from others.
    pub fn require_unsanctioned(&self, conversation: ConversationId) -> Result<(), ErrorReply> {
        match self.restrictions.writing(conversation, self.now_ms) {
            Writing::Free => Ok(()),
            Writing::Barred(sanction) => Err(sanction.error()),
            Writing::Shadowed => Err(ErrorReply::new(ErrorCode::Forbidden, "`as_user` has a `shadow` sanction")),
        }
    }

    /// Whether only its sender may see a signal or a delta. A stream that is never committed cannot be reported, so only a
    /// bot's is shown. Rules judge whole messages, so that is hidden too if any rule applies to its message.
    pub fn hides(&self, live: &LiveCall) -> Result<bool, ErrorReply> {
        match (&live.action, self.restrictions.writing(live.conversation, self.now_ms)) {
            (LiveAction::List, _) => Ok(false),
            (_, Writing::Barred(sanction)) => Err(sanction.error()),
            (LiveAction::Append(_), Writing::Free) if live.authority == Authority::Member => {
                let rules = self.moderation.0.rules.get();
                let is_new = self.restrictions.new_until_ms(rules.new_users.period_ms, self.now_ms).is_some();
                Ok(!self.restrictions.is_bot() || is_new || rules.hook.is_some() || !rules.lists.is_empty())
            }
            (_, writing) => Ok(writing != Writing::Free),
        }
    }

    /// Whether the write names users who must be checked for being strangers.
    fn may_name_strangers(&self, append: &Append) -> bool {
        let config = self.moderation.conversations();
        match append.action {
            Action::Create { .. } | Action::Add { .. } => config.keeps_users_apart(),
            Action::Ban { .. } | Action::Unban { .. } => config.keeps_users_apart() || !config.users_are_public,
            _ => false,
        }
    }

    /// Whether the write has files that the sender may be unable to read, or that may be gone.
    fn must_check_files(&self, append: &Append) -> bool {
        !files_of_others(append).is_empty()
            || self.moderation.gone_files().is_some_and(|it| !it.candidates(append, self.now_ms).is_empty())
    }

    /// The user's team, which may be empty. `None` in a cluster without teams.
    pub fn team(&self) -> Option<&str> {
        self.moderation.conversations().teams.are_on().then(|| self.restrictions.team())
    }

    /// Checks a write. Returns `None` if moderation has nothing to do.
    #[inline]
    pub fn examine(&self, append: &Append) -> Option<Box<Objection>> {
        let is_special = self.moderation.has_rules()
            || self.restrictions.has_sanctions()
            || matches!(append.action, Action::Create { .. } | Action::Update(_))
            || self.may_name_strangers(append)
            || self.must_check_files(append)
            || !self.restrictions.former_ids(&append.action).is_empty();
        if is_special { self.examine_closely(append) } else { None }
    }

    fn examine_closely(&self, append: &Append) -> Option<Box<Objection>> {
        let (moderation, rules) = (self.moderation.clone(), self.moderation.0.rules.get());
        let former_ids = self.restrictions.former_ids(&append.action).to_vec();
        let mut objection = Objection {
            moderation,
            stop: None,
            masked: None,
            is_shadowed: false,
            is_new_user: false,
            asks_hook: false,
            former_ids,
        };
        let new_until_ms = self.restrictions.new_until_ms(rules.new_users.period_ms, self.now_ms);
        let writing = self.restrictions.writing(append.conversation, self.now_ms);
        objection.is_shadowed = writing == Writing::Shadowed;
        let is_about_others = append.facts.get().is_some_and(|facts| facts.reaction_of.is_some());
        match (&append.action, writing) {
            // Even a sanctioned user may join, leave, and delete their own messages and reactions.
            (Action::Join { .. }, _) if !objection.former_ids.is_empty() => objection.is_shadowed = false,
            (Action::Leave | Action::Join { .. }, _) => return None,
            (Action::Delete { .. }, Writing::Free) => {}
            // The owner does not hide a shadowed deletion. The flag only restricts an admin to deleting their own
            // messages.
            (Action::Delete { .. }, _) => objection.is_shadowed = true,
            (Action::React { change: ReactionChange::Remove, .. }, _) if !is_about_others => {}
            (_, Writing::Barred(sanction)) => objection.stop = Some(Stop::Barred(sanction.error())),
            (Action::Message { body } | Action::Edit { body, .. }, _) => {
                objection.is_new_user = new_until_ms.is_some();
                // Decoding cannot fail, because the router has just encoded the body.
                objection.read(&rules, decode_message(body).unwrap_or_default(), new_until_ms);
            }
            (Action::React { change: ReactionChange::Remove, .. }, _) => {}
            (Action::React { emoji, .. }, _) => objection.stop = refuse_any(&rules, [emoji]),
            // A change of a group is the same for all members, so it cannot be hidden.
            (_, Writing::Shadowed) => objection.stop = Some(shadowed()),
            (Action::Create { .. } | Action::Add { .. }, _) if new_until_ms.is_some() && !rules.new_users.groups => {
                objection.stop = Some(refuse_new_user(new_until_ms));
            }
            (Action::Create { .. } | Action::Rename { .. } | Action::Update(_), _) => {
                let names = Names::of_conversation(append);
                objection.stop = self.examine_names(&names);
                objection.asks_hook =
                    objection.stop.is_none() && !names.is_empty() && self.moderation.hook_wants_names();
            }
            (
                Action::Add { .. }
                | Action::Remove { .. }
                | Action::Ban { .. }
                | Action::Unban { .. }
                | Action::SetRole { .. }
                | Action::HandOver(_)
                | Action::OpenDirect(_)
                | Action::SetAppData { .. }
                | Action::Respond { .. }
                | Action::DeleteConversation,
                _,
            ) => {}
        }
        let Objection { stop, masked, is_shadowed, is_new_user, asks_hook, former_ids, .. } = &objection;
        (stop.is_some()
            || masked.is_some()
            || *is_shadowed
            || *is_new_user
            || *asks_hook
            || !former_ids.is_empty()
            || self.may_name_strangers(append)
            || self.must_check_files(append))
        .then(|| Box::new(objection))
    }
}

impl Objection {
    /// Applies the lists to a message's text, file names and link preview. A preview whose URL is masked is removed.
    fn read(&mut self, rules: &Rules, mut body: MessageBody, new_until_ms: Option<i64>) {
        let (mut worst, mut masked_by, mut has_link) = (None::<&NamedList>, None, body.link.is_some());
        let looks_for_links = new_until_ms.is_some() && rules.new_users.links != NewUserRule::Allow;
        let (has_content, has_files) = (body.content.is_some(), !body.attachments.is_empty());
        let url = body.link.as_ref().map(|link| link.url.clone());
        let card = body
            .link
            .iter_mut()
            .flat_map(|link| [&mut link.url, &mut link.title].into_iter().chain(&mut link.description));
        let texts = body.content.iter_mut().chain(body.attachments.iter_mut().map(|file| &mut file.name)).chain(card);
        for (place, text) in texts.enumerate().filter(|_| looks_for_links || !rules.lists.is_empty()) {
            let (folded, mut found) = (Folded::new(text), Vec::new());
            has_link |= looks_for_links && has_content && place == 0 && LINK.is_match(&folded.text);
            for it in rules.lists.iter().filter(|it| it.list.is_in(&folded)) {
                if it.action == ListAction::Mask {
                    found.extend(it.list.find(&folded));
                    masked_by = masked_by.or(Some(it));
                } else if worst.is_none_or(|worst| worst.action < it.action) {
                    worst = Some(it);
                }
            }
            if !found.is_empty() {
                *text = folded.masked(found);
            }
        }
        body.link.take_if(|link| Some(&link.url) != url.as_ref());
        let NewUsersConfig { links, attachments, .. } = rules.new_users;
        let broken = [has_link.then_some(links), has_files.then_some(attachments)];
        let of_new_user = new_until_ms.and(broken.into_iter().flatten().max());
        self.stop = match (worst, of_new_user) {
            (Some(list), _) if list.action == ListAction::Refuse => Some(refuse(list)),
            (_, Some(NewUserRule::Refuse)) => Some(refuse_new_user(new_until_ms)),
            (Some(list), _) => Some(Stop::Hold { rule: list.rule.clone(), reason: list.reason.clone() }),
            (None, Some(NewUserRule::Hold)) => Some(Stop::Hold { rule: NEW_USER.to_owned(), reason: None }),
            (None, Some(NewUserRule::Allow) | None) => None,
        };
        self.masked = masked_by.map(|list| Masked { rule: list.rule.clone(), body });
        self.asks_hook = self.stop.is_none() && rules.hook.is_some();
    }

    pub async fn ask_hook(&self, routes: &Routes, input: &HookInput<'_>, trace: Option<Trace>) -> HookVerdict {
        let hook = self.moderation.0.rules.get().hook.clone();
        match hook {
            Some(hook) => hook.ask(routes, ("message.check", input.key), &input.data(), Some(input.body), trace).await,
            None => HookVerdict::Allow,
        }
    }
}

/// Refuses if any list matches, because names and reactions can be neither masked nor held.
pub(super) fn refuse_any<'a>(rules: &Rules, texts: impl IntoIterator<Item = &'a String>) -> Option<Stop> {
    let texts: Vec<String> = texts.into_iter().flat_map(|text| [text.clone(), as_displayed(text)]).collect();
    let texts: Vec<Folded<'_>> = texts.iter().map(|text| Folded::new(text)).collect();
    rules.lists.iter().find(|it| texts.iter().any(|text| it.list.is_in(text))).map(refuse)
}

/// Reverses what a right-to-left override makes a screen show backwards.
fn as_displayed(text: &str) -> String {
    let parts = text.split('\u{202c}').map(|part| part.split_once('\u{202e}').unwrap_or((part, "")));
    parts.flat_map(|(before, overridden)| before.chars().chain(overridden.chars().rev())).collect()
}

/// The refusal for a shadow-banned user's action that cannot be hidden from others.
pub(super) fn shadowed() -> Stop {
    Stop::Barred(ErrorReply::new(ErrorCode::Forbidden, "this action is currently not allowed"))
}

fn refuse(list: &NamedList) -> Stop {
    Stop::Refuse { rule: list.rule.clone(), for_sender: Moderation::new(ModerationKind::Refused, list.reason.clone()) }
}

fn refuse_new_user(until_ms: Option<i64>) -> Stop {
    let for_sender = Moderation { until_ms, ..Moderation::new(ModerationKind::NewUser, None) };
    Stop::Refuse { rule: NEW_USER.to_owned(), for_sender }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn link_detection_matches_urls_but_not_ordinary_punctuation() {
        let is_link = |text| LINK.is_match(&Folded::new(text).text);
        for link in ["see HTTPS://x", "ｗｗｗ.example", "t.me/offer", "at example.com!", "exam\u{200b}ple.c\u{ad}om"]
        {
            assert!(is_link(link), "{link}");
        }
        for text in ["Done.Coming soon", "3.14/2", "and/or", "awww. nice", "e.g. this"] {
            assert!(!is_link(text), "{text}");
        }
    }
}
