//! Performs the app's requests about keys.

use tertulia_client::{Authorship, ClientError, ClientEventKind, DecryptState, Message, MessageId, UserId};

use super::effect_runner::{Done, EffectWorker, Failure};
use crate::app::{Effect, Identity, RequestResult};

impl EffectWorker {
    pub(super) fn about_keys(&self, effect: Effect) -> Done {
        let client = &self.client;
        Ok(Some(match effect {
            Effect::Encrypt { conversation, peer, encrypts } => {
                match self.addressee(conversation, peer)? {
                    Some(peer) => drop(client.set_encrypted_with(peer, encrypts)?),
                    None => client.set_encrypted(conversation, encrypts)?,
                }
                if !encrypts && client.conversation(conversation)?.is_some_and(|it| it.encrypts) {
                    return Err(Failure("encryption is on for all members here, and stays on".into()));
                }
                RequestResult::Encrypts { conversation, encrypts }
            }
            Effect::ReadVerifications(users) => return self.verifications(users),
            Effect::Identify(user) => return self.identity(user),
            Effect::IdentifyNamed(name) => return self.identity(self.people.user(&name)?),
            Effect::Verify { user, number } => {
                client.verify(user, &number).map_err(|error| match error {
                    ClientError::NotTheSame(_) => Failure("the safety number has changed: compare it again".into()),
                    error => error.into(),
                })?;
                return self.verifications(vec![user]);
            }
            Effect::Unverify(user) => {
                client.unverify(user)?;
                return self.verifications(vec![user]);
            }
            Effect::LookForBackup => RequestResult::BackupFound { is_there: client.has_backup()? },
            Effect::BackUp => RequestResult::BackedUp { recovery_key: client.create_recovery_key()?.to_string() },
            Effect::ReadUnconfirmedKey => {
                let key = client.unconfirmed_recovery_key()?;
                return Ok(key.map(|key| RequestResult::BackedUp { recovery_key: key.to_string() }));
            }
            Effect::ConfirmKey(key) => {
                client.confirm_recovery_key(&key.parse().map_err(ClientError::from)?)?;
                return Ok(None);
            }
            Effect::Restore(recovery_key) => RequestResult::Restored(client.restore_backup(&recovery_key)?),
            _ => return Ok(None),
        }))
    }

    fn verifications(&self, users: Vec<UserId>) -> Done {
        let verifications = users.into_iter().map(|user| Ok((user, self.client.verification(user)?)));
        Ok(Some(RequestResult::Verifications(verifications.collect::<Result<_, ClientError>>()?)))
    }

    fn identity(&self, user: UserId) -> Done {
        let client = &self.client;
        let number = match client.safety_number(user) {
            _ if user == client.user() => None,
            Ok(number) => Some(number.to_string()),
            Err(ClientError::NotHere(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let (devices, verification) = (client.devices(user)?, client.verification(user)?);
        let verified = client.verified_devices(user)?;
        Ok(Some(RequestResult::Identity(Box::new(Identity { user, number, verification, devices, verified }))))
    }

    /// Gives encrypted files their real names and sizes, and marks the plain files of encrypted messages.
    pub(super) fn name_files(&self, messages: &mut [Message]) -> Result<(), ClientError> {
        let has_files =
            |it: &&mut Message| it.decrypt_state == DecryptState::Decrypted && !it.content.attachments.is_empty();
        for message in messages.iter_mut().filter(has_files) {
            for file in self.client.files(message.id)? {
                let Some(shown) = message.content.attachments.get_mut(file.index) else { continue };
                shown.name = if file.is_encrypted { file.name } else { format!("(not encrypted) {}", file.name) };
                shown.size_bytes = file.size_bytes;
            }
        }
        Ok(())
    }

    /// Finds the user's messages that cannot be read, each with a user who cannot read it.
    pub(super) fn unreadable(&self, messages: &[Message]) -> Result<Vec<(MessageId, UserId)>, ClientError> {
        let mut unreadable = Vec::new();
        for message in
            messages.iter().filter(|it| it.sender == self.client.user() && it.kind == ClientEventKind::Message)
        {
            unreadable.extend(self.client.unreadable_by(message.id)?.into_iter().map(|user| (message.id, user)));
        }
        Ok(unreadable)
    }

    /// The devices that have confirmed the additions of members among these events.
    pub(super) fn confirmations(&self, messages: &[Message]) -> Result<Vec<(MessageId, Authorship)>, ClientError> {
        let additions =
            messages.iter().filter(|it| matches!(it.kind, ClientEventKind::Created | ClientEventKind::Joined));
        additions.filter_map(|it| self.client.authorship(it.id).map(|by| Some((it.id, by?))).transpose()).collect()
    }
}
