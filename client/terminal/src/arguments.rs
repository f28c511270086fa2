//! The command-line arguments.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use tertulia_client::KeyDeviceId;

const ABOUT: &str = "Chat with a Tertulia cluster, in a terminal and from scripts";
const AFTER: &str = "Without a command, opens the interactive chat. Messages are stored on this device and are \
 available offline.\n\nExit codes: 0 success; 1 rejected or failed; 2 invalid arguments; 3 saved on \
 this device, but not sent or fetched within --timeout.";

#[derive(Debug, Parser)]
#[command(name = "tertulia", version, about = ABOUT, after_help = AFTER)]
pub struct Arguments {
    #[command(flatten)]
    pub account: AccountArgs,
    #[command(subcommand)]
    pub command: Option<Command>,
}

#[derive(Debug, Args)]
pub struct AccountArgs {
    /// A router of the cluster; can be repeated, and any one is used
    #[arg(long, global = true, value_name = "URL", default_value = "ws://127.0.0.1:8001/v1/ws")]
    pub router: Vec<String>,
    /// Sign in as this development user, if the cluster has the development sign-in
    #[arg(long = "as", global = true, value_name = "NAME", conflicts_with = "token_command")]
    pub development: Option<String>,
    /// Sign in with the token (a JWT) that this command prints; it is run again for each new token
    #[arg(long, global = true, value_name = "COMMAND")]
    pub token_command: Option<String>,
    /// The token's claim with the user id, as in the issuer's user_claim [default: sub]
    #[arg(long, global = true, value_name = "CLAIM")]
    pub user_claim: Option<String>,
    /// For wss://: trust the authorities in this PEM file instead of those that browsers trust
    #[arg(long, global = true, value_name = "FILE")]
    pub ca: Option<PathBuf>,
    /// The folder for local data; by default one per cluster in this user's data folder
    #[arg(long, global = true, value_name = "DIR")]
    pub data: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Send a message: exit code 0 once the server has stored it, 3 if it is saved locally to be sent later
    Send(SendArgs),
    /// Show the newest messages, and with --follow new ones as they arrive
    Tail(TailArgs),
    /// Send pending messages and fetch new ones
    Sync(SyncArgs),
    /// List the conversations on this device
    List(ListArgs),
    /// Find messages on this device that contain all of these words
    Search(SearchArgs),
    /// Write a file of a message to standard output, decrypted if it is encrypted
    Download(DownloadArgs),
    /// End-to-end encryption: compare safety numbers, manage devices and back up keys
    #[command(subcommand)]
    Keys(KeysCommand),
}

#[derive(Debug, Args)]
pub struct SendArgs {
    /// Send to a user: a name or an id
    #[arg(long, value_name = "USER", required_unless_present = "in_conversation")]
    pub to: Option<String>,
    /// Send in a conversation: an id or a group's name
    #[arg(long = "in", value_name = "CONVERSATION", conflicts_with = "to")]
    pub in_conversation: Option<String>,
    /// Turn encryption on in the conversation first; this and later messages are encrypted
    #[arg(long)]
    pub encrypt: bool,
    /// Attach a file, encrypted if the conversation is; can be repeated, and waits in the outbox while offline
    #[arg(long, value_name = "PATH")]
    pub file: Vec<PathBuf>,
    /// Send the coordinates in photos, videos and sound, which are erased otherwise
    #[arg(long, requires = "file")]
    pub keep_location: bool,
    /// Send only if this is still the conversation's newest message_no
    #[arg(long, value_name = "NUMBER")]
    pub if_last_message_no: Option<u64>,
    /// The text, or - for standard input
    #[arg(required_unless_present = "file")]
    pub text: Vec<String>,
    #[command(flatten)]
    pub wait: WaitArgs,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct DownloadArgs {
    /// An id, a group's name or a user
    pub conversation: String,
    /// The message's position in the conversation
    pub seq: u64,
    /// Which of its files, counted from 0
    #[arg(long, default_value_t = 0)]
    pub index: usize,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Debug, Args)]
pub struct TailArgs {
    /// Only this conversation: an id, a group's name or a user
    #[arg(long, value_name = "CONVERSATION")]
    pub conversation: Option<String>,
    /// How many messages to show at first
    #[arg(short = 'n', long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(..=10_000))]
    pub lines: u32,
    /// Keep running and show new messages
    #[arg(short, long)]
    pub follow: bool,
    #[command(flatten)]
    pub wait: WaitArgs,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct SyncArgs {
    #[command(flatten)]
    pub wait: WaitArgs,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct ListArgs {
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct SearchArgs {
    #[arg(required = true)]
    pub words: Vec<String>,
    /// The maximum number of results
    #[arg(short = 'n', long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(..=500))]
    pub lines: u32,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Subcommand)]
pub enum KeysCommand {
    /// Show the safety number with a user, whether it is verified, and the user's devices
    Show(KeysShowArgs),
    /// Mark a user as verified with this safety number; exit code 1 if it does not match
    Verify(KeysVerifyArgs),
    /// Clear a user's verification
    Unverify(KeysUnverifyArgs),
    /// Show the number that this device shares with another of your devices, or sign that device if given the number
    Approve(KeysApproveArgs),
    /// Remove another of your devices permanently
    Remove(KeysRemoveArgs),
    /// Show or set whether this device encrypts for verified devices only
    VerifiedOnly(KeysVerifiedOnlyArgs),
    /// Create a backup of this device's keys, and print the recovery key that opens it
    Backup(KeysBackupArgs),
    /// Restore keys from the backup
    Restore(KeysRestoreArgs),
}

#[derive(Debug, Args)]
pub struct KeysShowArgs {
    /// A name, or an id
    pub user: String,
    #[command(flatten)]
    pub wait: WaitArgs,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct KeysVerifyArgs {
    /// A name, or an id
    pub user: String,
    /// The 60 digits; spaces are ignored
    #[arg(required = true)]
    pub number: Vec<String>,
}

#[derive(Debug, Args)]
pub struct KeysUnverifyArgs {
    /// A name, or an id
    pub user: String,
}

#[derive(Debug, Args)]
pub struct KeysApproveArgs {
    /// The other device's id, as `keys show` lists it
    pub device: KeyDeviceId,
    /// The 60 digits that the other device shows; spaces are ignored
    pub number: Vec<String>,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Debug, Args)]
pub struct KeysRemoveArgs {
    /// The device's id, as `keys show` lists it
    pub device: KeyDeviceId,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Debug, Args)]
pub struct KeysVerifiedOnlyArgs {
    #[arg(value_parser = ["on", "off"])]
    pub setting: Option<String>,
}

#[derive(Debug, Args)]
pub struct KeysBackupArgs {
    /// Replace the existing backup; keys that exist only there are lost
    #[arg(long)]
    pub replace: bool,
    #[command(flatten)]
    pub wait: WaitArgs,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct KeysRestoreArgs {
    /// The recovery key, or - for standard input, which keeps it out of the process list
    #[arg(required = true)]
    pub recovery_key: Vec<String>,
    #[command(flatten)]
    pub wait: WaitArgs,
    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Clone, Copy, Args)]
pub struct WaitArgs {
    /// How long to wait for the server, in seconds
    #[arg(long, default_value_t = 10, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(..=86_400))]
    pub timeout: u64,
}

#[derive(Debug, Clone, Copy, Args)]
pub struct OutputArgs {
    /// Print one JSON object per line, with the field names of docs/reference/terminal.md
    #[arg(long)]
    pub json: bool,
}
