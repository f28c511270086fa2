//! Turns a client's input into commands. Ids that come without their texts are [blinded](Blinding).

use tertulia_shard_map::{Blinding, NamedTexts, with_missing_texts};
use tertulia_wire::client::{self, Command, CommandId, ErrorReply, Format};

use super::{Core, Effect, Now, Phase};

impl Core {
    /// Decodes a text or binary frame and handles its commands.
    pub fn frame(&mut self, frame: &[u8], now: Now, effects: &mut Vec<Effect>) {
        let mut named = NamedTexts::default();
        let (decoded, blinding) = named.scope(|| Blinding::read(|| client::decode_commands(self.format, frame)));
        match decoded {
            Ok(commands) => {
                let is_batch = commands.len() > 1;
                for decoded in commands {
                    if matches!(self.phase, Phase::Closed) {
                        return;
                    }
                    (self.trace, self.no_reply) = (decoded.trace, decoded.no_reply);
                    match decoded.command {
                        Ok(command) => {
                            self.named = if is_batch { named_in(&command, &named) } else { named.clone() };
                            self.command(decoded.id, unblinded(command, &blinding), now, effects);
                        }
                        Err(error) => self.send_error(decoded.id, error, effects),
                    }
                    (self.trace, self.no_reply, self.named) = (None, false, NamedTexts::default());
                }
            }
            Err(error) => self.send_error(None, error.to_reply(), effects),
        }
    }

    /// Decodes and handles one command of a transport that has its own framing.
    pub fn event(
        &mut self,
        id: CommandId,
        decode: impl FnOnce() -> Result<Command, ErrorReply>,
        now: Now,
        effects: &mut Vec<Effect>,
    ) {
        match self.named.scope(|| Blinding::read(decode)) {
            (Ok(command), blinding) => self.command(Some(id), unblinded(command, &blinding), now, effects),
            (Err(error), _) => self.send_error(Some(id), error, effects),
        }
        self.named = NamedTexts::default();
    }
}

/// One command's share of the texts that its frame has named. A pending command must not hold those of all others.
fn named_in(command: &Command, of_frame: &NamedTexts) -> NamedTexts {
    if of_frame.is_empty() {
        return NamedTexts::default();
    }
    of_frame.among(with_missing_texts(|| client::encode_commands(Format::Json, &[(0, command)])).1)
}

/// Restores the blinded ids of commands that must work for an erased user, whose id is known only as a stand-in. That
/// is safe because their replies repeat no unknown id.
fn unblinded(mut command: Command, blinding: &Blinding) -> Command {
    let users = match &mut command {
        Command::Profiles(it) => &mut it.user_ids[..],
        Command::Unban(it) | Command::RemoveMembers(it) => &mut it.user_ids,
        Command::Unblock(it) => std::slice::from_mut(&mut it.user_id),
        _ => &mut [],
    };
    users.iter_mut().for_each(|user| blinding.undo(user));
    command
}
