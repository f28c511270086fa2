//! Slash commands.
//!
//! A new one needs a line in [`COMMANDS`], a variant in [`Command`], and arms in [`Command::of`] and `submit.rs`.

/// A command as the help shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Entry {
    pub name: &'static str,
    pub arguments: &'static str,
    pub what: &'static str,
}

const fn entry(name: &'static str, arguments: &'static str, what: &'static str) -> Entry {
    Entry { name, arguments, what }
}

pub const COMMANDS: &[Entry] = &[
    entry("dm", "NAME", "chat with somebody"),
    entry("group", "NAME a,b,c", "create a group with a, b and c"),
    entry("add", "a,b,c", "add members to this group"),
    entry("remove", "a,b,c", "remove members from this group"),
    entry("rename", "NAME", "rename this group"),
    entry("leave", "", "leave this group"),
    entry("members", "", "list this group's members"),
    entry("online", "", "list the members who are online"),
    entry("edit", "[TEXT]", "edit your selected or last message"),
    entry("delete", "", "delete it, for everybody"),
    entry("react", "EMOJI", "react to the selected or last message; again to undo"),
    entry("who", "", "list who reacted to that message"),
    entry("thread", "[TEXT]", "read the thread of that message, or reply in it"),
    entry("threads", "", "list your threads here, with unread counts"),
    entry("forward", "NAME", "forward that message to a group or to somebody"),
    entry("pin", "", "pin that message for all members; again to unpin it"),
    entry("all", "TEXT", "send a message that mentions all members"),
    entry("later", "[WHEN TEXT]", "send at 18:30, or in 2h; alone, list scheduled"),
    entry("cancel", "ID", "cancel a message that /later lists"),
    entry("info", "", "description, pins, rights and invitations"),
    entry("option", "NAME [VALUE]", "change a setting that /info lists"),
    entry("invite", "[HOURS]", "create a group invitation; default: one week"),
    entry("void", "ID", "withdraw an invitation"),
    entry("join", "GROUP[/CODE]", "join an open group, or by an invitation"),
    entry("keep", "HOW", "pinned, archived, hidden, unread, muted; again to undo"),
    entry("clear", "history", "remove all messages here, for you alone and for good"),
    entry("privacy", "WHO", "who adds you to groups: everybody, contacts, nobody"),
    entry("again", "", "send that message again, for who cannot read it"),
    entry("retry", "", "resend what was refused"),
    entry("withdraw", "", "discard what was refused"),
    entry("block", "[NAME]", "block a user; default: the one in this chat"),
    entry("unblock", "[NAME]", "unblock a user"),
    entry("blocked", "", "list blocked users"),
    entry("report", "[user|chat] WHY", "report that message, its sender or this chat"),
    entry("encrypt", "[on|off]", "turn encryption on or off in this conversation"),
    entry("verify", "[NAME]", "compare keys with a user; default: the one in this chat"),
    entry("backup", "", "back up your keys and show the recovery key"),
    entry("restore", "KEY", "restore keys from the backup, on a new device"),
    entry("search", "[WORDS]", "find messages on this device"),
    entry("find", "WORDS", "find unencrypted messages on the server"),
    entry("people", "NAME", "find people by the beginning of a name"),
    entry("help", "", "keys and commands"),
    entry("quit", "", "quit; pending messages are sent next time"),
];

/// The commands that match a partly typed one.
pub fn matching(typed: &str) -> Vec<&'static Entry> {
    let Some(typed) = typed.strip_prefix('/') else { return Vec::new() };
    match typed.split_once(' ') {
        Some((name, _)) => COMMANDS.iter().filter(|entry| entry.name == name).collect(),
        None => COMMANDS.iter().filter(|entry| entry.name.starts_with(typed)).collect(),
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    Direct(String),
    Group { name: String, members: Vec<String> },
    Add(Vec<String>),
    Remove(Vec<String>),
    Rename(String),
    Leave,
    Members,
    Edit(Option<String>),
    Delete,
    React(String),
    Retry,
    Withdraw,
    Block(Option<String>),
    Unblock(Option<String>),
    Blocked,
    Encrypt { encrypts: bool },
    Verify(Option<String>),
    Backup,
    Restore(String),
    Search(String),
    ConversationCommand(ConversationCommand),
    Join(String),
    Privacy(String),
    Lookup(Lookup),
    Help,
    Quit,
}

/// A command about the open conversation that changes nothing on screen by itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConversationCommand {
    Thread(Option<String>),
    Threads,
    Forward(String),
    Pin,
    All(String),
    Later(Option<String>),
    Cancel(String),
    Info,
    Option(String),
    Invite(Option<String>),
    Void(String),
    Keep(String),
    Report(String),
    Online,
    WhoReacted,
    SendAgain,
    Clear(String),
}

/// A search on the server, which needs no open conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lookup {
    Messages(String),
    People(String),
}

/// A parsed line of input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Line {
    Message(String),
    Command(Command),
    /// An invalid command, with the reason.
    Wrong(String),
}

impl Line {
    /// Parses the input. Text with several lines is a message even if it starts with a slash, and `//` escapes a slash.
    /// `/restore` is always a command, so that a recovery key pasted on several lines is never sent to anyone.
    pub fn of(text: &str) -> Self {
        let trimmed = text.trim();
        match trimmed.strip_prefix('/') {
            Some(rest) if rest.starts_with('/') => Self::Message(rest.to_owned()),
            Some(rest) if !trimmed.contains('\n') || is_restore(rest) => match Command::of(rest) {
                Ok(command) => Self::Command(command),
                Err(reason) => Self::Wrong(reason),
            },
            _ => Self::Message(text.trim_end().trim_start_matches('\n').to_owned()),
        }
    }
}

impl Command {
    fn of(line: &str) -> Result<Self, String> {
        let (name, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let rest = rest.trim();
        let text = || if rest.is_empty() { Err(usage(name)) } else { Ok(rest.to_owned()) };
        let optional = || (!rest.is_empty()).then(|| rest.to_owned());
        let names = |list: &str| {
            let names: Vec<String> =
                list.split([',', ' ']).filter(|name| !name.is_empty()).map(|name| bare(name).to_owned()).collect();
            if names.is_empty() { Err(usage(name)) } else { Ok(names) }
        };
        Ok(match name {
            "dm" => Self::Direct(bare(&text()?).to_owned()),
            "group" => {
                // The name may have spaces; the members follow after the last one.
                let rest = rest.replace(", ", ",");
                let (group, members) = rest.rsplit_once(' ').ok_or_else(|| usage(name))?;
                Self::Group { name: group.trim().to_owned(), members: names(members)? }
            }
            "add" => Self::Add(names(rest)?),
            "remove" => Self::Remove(names(rest)?),
            "rename" => Self::Rename(text()?),
            "leave" => Self::Leave,
            "members" => Self::Members,
            "edit" => Self::Edit(optional()),
            "delete" => Self::Delete,
            "react" => Self::React(text()?),
            "thread" => Self::ConversationCommand(ConversationCommand::Thread(optional())),
            "threads" => Self::ConversationCommand(ConversationCommand::Threads),
            "forward" => Self::ConversationCommand(ConversationCommand::Forward(bare(&text()?).to_owned())),
            "pin" => Self::ConversationCommand(ConversationCommand::Pin),
            "all" => Self::ConversationCommand(ConversationCommand::All(text()?)),
            "later" => Self::ConversationCommand(ConversationCommand::Later(optional())),
            "cancel" => Self::ConversationCommand(ConversationCommand::Cancel(text()?)),
            "info" => Self::ConversationCommand(ConversationCommand::Info),
            "option" => Self::ConversationCommand(ConversationCommand::Option(text()?)),
            "invite" => Self::ConversationCommand(ConversationCommand::Invite(optional())),
            "void" => Self::ConversationCommand(ConversationCommand::Void(text()?)),
            "keep" => Self::ConversationCommand(ConversationCommand::Keep(text()?)),
            "report" => Self::ConversationCommand(ConversationCommand::Report(text()?)),
            "again" => Self::ConversationCommand(ConversationCommand::SendAgain),
            "online" => Self::ConversationCommand(ConversationCommand::Online),
            "who" => Self::ConversationCommand(ConversationCommand::WhoReacted),
            "clear" => Self::ConversationCommand(ConversationCommand::Clear(text()?)),
            "join" => Self::Join(text()?),
            "privacy" => Self::Privacy(text()?),
            "find" => Self::Lookup(Lookup::Messages(text()?)),
            "people" => Self::Lookup(Lookup::People(text()?)),
            "retry" => Self::Retry,
            "withdraw" => Self::Withdraw,
            "block" => Self::Block(optional().map(|name| bare(&name).to_owned())),
            "unblock" => Self::Unblock(optional().map(|name| bare(&name).to_owned())),
            "blocked" => Self::Blocked,
            "encrypt" => match rest {
                "" | "on" => Self::Encrypt { encrypts: true },
                "off" => Self::Encrypt { encrypts: false },
                _ => return Err(usage(name)),
            },
            "verify" => Self::Verify(optional().map(|name| bare(&name).to_owned())),
            "backup" => Self::Backup,
            "restore" => Self::Restore(text()?),
            "search" => Self::Search(rest.to_owned()),
            "help" => Self::Help,
            "quit" => Self::Quit,
            _ => return Err(format!("unknown command /{name}; see /help")),
        })
    }
}

fn is_restore(line: &str) -> bool {
    line.split_whitespace().next() == Some("restore")
}

/// Strips the `@` from a name such as `@bruno`.
fn bare(name: &str) -> &str {
    name.trim().trim_start_matches('@')
}

fn usage(name: &str) -> String {
    let entry = COMMANDS.iter().find(|entry| entry.name == name);
    entry.map_or_else(String::new, |entry| format!("/{} {}: {}", entry.name, entry.arguments, entry.what))
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn command(text: &str) -> Command {
        match Line::of(text) {
            Line::Command(command) => command,
            other => panic!("{text} is {other:?}"),
        }
    }

    #[test]
    fn slash_commands_are_parsed_into_names_and_arguments() {
        assert_eq!(command("/dm @bruno"), Command::Direct("bruno".into()));
        let members = vec!["bruno".to_owned(), "carla".to_owned()];
        assert_eq!(
            command("/group The team bruno, @carla"),
            Command::Group { name: "The team".into(), members: members.clone() }
        );
        assert_eq!(command("/add bruno, carla"), Command::Add(members));
        assert_eq!(command("/edit"), Command::Edit(None));
        assert_eq!(command("/edit new  text "), Command::Edit(Some("new  text".into())));
        assert_eq!(command("/search"), Command::Search(String::new()));
        assert_eq!(command("/encrypt"), Command::Encrypt { encrypts: true });
        assert_eq!(command("/encrypt off"), Command::Encrypt { encrypts: false });
        assert_eq!(command("/verify @bruno"), Command::Verify(Some("bruno".into())));
    }

    #[test]
    fn an_invalid_command_shows_its_usage() {
        assert_matches!(Line::of("/dm"), Line::Wrong(reason) if reason.starts_with("/dm NAME"));
        assert_matches!(Line::of("/group team"), Line::Wrong(reason) if reason.contains("a,b,c"));
        assert_matches!(Line::of("/nonsense"), Line::Wrong(reason) if reason.contains("/help"));
    }

    #[test]
    fn a_message_can_begin_with_a_slash() {
        assert_eq!(Line::of("//dm"), Line::Message("/dm".into()));
        assert_eq!(Line::of("/etc\n/var"), Line::Message("/etc\n/var".into()));
        assert_eq!(Line::of("\n  a\n b \n"), Line::Message("  a\n b".into()));
    }

    #[test]
    fn a_recovery_key_of_several_lines_is_never_sent() {
        assert_eq!(command("/restore ABCD-EFGH\n  JKMN-PQRS\n"), Command::Restore("ABCD-EFGH\n  JKMN-PQRS".into()));
        assert_eq!(command("/restore\nABCD"), Command::Restore("ABCD".into()));
        assert_matches!(Line::of("/restore"), Line::Wrong(_));
    }

    #[test]
    fn every_listed_command_parses_and_has_a_unique_name() {
        for entry in COMMANDS {
            let arguments = if entry.arguments == "[on|off]" { "off" } else { "a b,c" };
            let line = format!("/{} {arguments}", entry.name);
            assert!(matches!(Line::of(&line), Line::Command(_)), "{line}");
            assert_eq!(matching(&format!("/{}", entry.name)).iter().filter(|it| it.name == entry.name).count(), 1);
        }
    }
}
