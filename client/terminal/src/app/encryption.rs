//! Encryption notices, and the user's actions on them.

use std::collections::BTreeSet;

use ratatui::crossterm::event::KeyCode;
use tertulia_client::{KeyDeviceId, KnownDevice, UserId, Verification};

use super::{App, Effect, Overlay, RequestResult, Thread};

/// A user's safety number, verification state and devices.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    pub user: UserId,
    /// The safety number: 60 digits in groups of five. `None` for the local user, and for one without a trusted device.
    pub number: Option<String>,
    pub verification: Verification,
    /// The user's devices; for the local user, those other than this one.
    pub devices: Vec<KnownDevice>,
    /// The verified ones among `devices`.
    pub verified: Vec<KeyDeviceId>,
}

/// The steps of creating a key backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Backup {
    /// Waiting for the user to confirm.
    Confirming { replaces: bool },
    /// Waiting for the server.
    Creating,
    /// The backup exists. Its recovery key is shown until the user has confirmed it.
    Created { recovery_key: String },
}

impl App {
    // --- commands ---

    pub(super) fn encrypt(&mut self, encrypts: bool, effects: &mut Vec<Effect>) {
        let Some(thread) = &self.thread else { return self.show_error("open a conversation first") };
        if thread.summary.as_ref().is_some_and(|summary| !summary.is_member) {
            return self.show_error("you are not in this group any more");
        }
        let (conversation, peer) = (thread.id, thread.peer);
        effects.push(Effect::Encrypt { conversation, peer, encrypts });
    }

    pub(super) fn identify(&mut self, name: Option<String>, effects: &mut Vec<Effect>) {
        match (name, self.thread.as_ref().and_then(|thread| thread.peer)) {
            (Some(name), _) => effects.push(Effect::IdentifyNamed(name)),
            (None, Some(user)) => effects.push(Effect::Identify(user)),
            (None, None) => self.show_error("usage: /verify NAME"),
        }
    }

    // --- overlays ---

    pub(super) fn pressed_in_identity(&mut self, key: KeyCode, effects: &mut Vec<Effect>) {
        let Some(Overlay::Identity { identity, scroll }) = &mut self.overlay else { return };
        match (key, &identity.number) {
            (KeyCode::Char('v' | 'V'), Some(number)) if identity.verification != Verification::Verified => {
                effects.push(Effect::Verify { user: identity.user, number: number.clone() });
            }
            (KeyCode::Char('w' | 'W'), _) if identity.verification != Verification::Unverified => {
                effects.push(Effect::Unverify(identity.user));
            }
            (KeyCode::Up | KeyCode::Char('k'), _) => *scroll = scroll.saturating_sub(1),
            (KeyCode::Down | KeyCode::Char('j' | ' '), _) => *scroll += 1,
            (KeyCode::PageUp, _) => *scroll = scroll.saturating_sub(10),
            (KeyCode::PageDown, _) => *scroll += 10,
            (KeyCode::Enter | KeyCode::Char('q'), _) => self.overlay = None,
            _ => {}
        }
    }

    /// Handles a key press in the backup overlay. A stray key press must not dismiss the recovery key.
    pub(super) fn pressed_in_backup(&mut self, key: KeyCode, effects: &mut Vec<Effect>) {
        let Some(Overlay::Backup(backup)) = &mut self.overlay else { return };
        match (key, &backup) {
            (KeyCode::Char('y' | 'Y'), Backup::Confirming { .. }) => {
                *backup = Backup::Creating;
                effects.push(Effect::BackUp);
            }
            (KeyCode::Char('n' | 'N' | 'q'), Backup::Confirming { .. }) => self.overlay = None,
            _ => {}
        }
    }

    pub(super) const fn shows_backup(&self) -> bool {
        matches!(self.overlay, Some(Overlay::Backup(_)))
    }

    // --- results ---

    /// Reads what depends on a user's keys again, after those have changed.
    pub(super) fn keys_changed(&self, user: UserId, effects: &mut Vec<Effect>) {
        // The local user's devices are part of every safety number.
        let users = if user == self.me { self.people.tracked_users() } else { vec![user] };
        if !users.is_empty() {
            effects.push(Effect::ReadVerifications(users));
        }
        if user == self.me && self.overlay.is_none() {
            // The client may have finished a new backup that was interrupted.
            effects.push(Effect::ReadUnconfirmedKey);
        }
        if let Some(Overlay::Identity { identity, .. }) = &self.overlay
            && (identity.user == user || user == self.me)
        {
            effects.push(Effect::Identify(identity.user));
        }
    }

    /// Requests the verification state of the senders here, unless it is known.
    pub(super) fn read_verifications(&mut self, effects: &mut Vec<Effect>) {
        let Some(thread) = &self.thread else { return };
        let users = people_of(thread).into_iter().filter(|user| *user != self.me);
        let unknown = self.people.unknown_verifications(users);
        if !unknown.is_empty() {
            effects.push(Effect::ReadVerifications(unknown));
        }
    }

    pub(super) fn answered_about_keys(&mut self, answer: RequestResult, effects: &mut Vec<Effect>) {
        match answer {
            RequestResult::Encrypts { conversation, encrypts } => {
                self.show_notice(if encrypts {
                    "messages here are encrypted from now on; /verify compares keys"
                } else {
                    "your messages here are not encrypted any more"
                });
                if let Some(thread) = self.thread.as_ref().filter(|thread| thread.id == conversation) {
                    effects.push(thread.read());
                }
            }
            RequestResult::Verifications(verifications) => {
                if let Some(Overlay::Identity { identity, .. }) = &mut self.overlay
                    && let Some((_, verification)) = verifications.iter().find(|(user, _)| *user == identity.user)
                {
                    identity.verification = *verification;
                }
                self.people.set_verifications(verifications);
            }
            RequestResult::Identity(identity) => self.show_identity(*identity),
            RequestResult::BackupFound { is_there } => {
                self.overlay = Some(Overlay::Backup(Backup::Confirming { replaces: is_there }));
            }
            RequestResult::BackedUp { recovery_key } => {
                self.overlay = Some(Overlay::Backup(Backup::Created { recovery_key }));
            }
            RequestResult::Restored(0) => self.show_notice("no keys to restore; new keys will be backed up"),
            RequestResult::Restored(1) => self.show_notice("restored one key; new keys will be backed up"),
            RequestResult::Restored(count) => {
                self.show_notice(format!("restored {count} keys; new keys will be backed up"));
            }
            _ => {}
        }
    }

    fn show_identity(&mut self, identity: Identity) {
        self.people.set_verifications([(identity.user, identity.verification)]);
        let before = match &self.overlay {
            // Never replace an overlay that may show a recovery key.
            Some(Overlay::Backup(_)) => return,
            Some(Overlay::Identity { identity: before, scroll }) if before.user == identity.user => *scroll,
            _ => 0,
        };
        self.overlay = Some(Overlay::Identity { identity, scroll: before });
    }

    /// The warning about changed safety numbers in the open conversation, if there are any.
    pub fn warning(&self) -> Option<String> {
        let thread = self.thread.as_ref().filter(|_| self.people.has_changed())?;
        let changed = |user: &UserId| self.people.verification(*user) == Verification::Changed;
        let changed: Vec<UserId> = people_of(thread).into_iter().filter(changed).collect();
        let (first, rest) = changed.split_first()?;
        let name = self.people.name(*first);
        Some(match rest.len() {
            0 if !thread.is_group() => "! the safety number has changed: /verify".into(),
            0 => format!("! the safety number with {name} has changed: /verify {name}"),
            others => format!("! the safety numbers with {name} and {others} more have changed: /verify {name}"),
        })
    }
}

/// The other user of a direct conversation, or the senders of a group's loaded messages.
fn people_of(thread: &Thread) -> BTreeSet<UserId> {
    if !thread.is_group() {
        return thread.peer.into_iter().collect();
    }
    let members = thread.messages.iter().flat_map(|message| message.members.iter().map(|member| member.user_id));
    thread.messages.iter().map(|message| message.sender).chain(members).filter(|user| user.to_u128() != 0).collect()
}
