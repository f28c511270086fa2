//! Every command, reply and push of version 1, each with the `type` that names it in an envelope.
//!
//! The three lists below define the protocol's names, decoding and encoding. A test compares `docs/reference/commands.md` with
//! them.

use serde::{Serialize, de::DeserializeOwned};

use super::{relayed::relayed, *};

/// Reads the payload that an envelope's `type` asks for.
pub(super) trait ReadPayload {
    type Error;

    /// Handles a `type` that has no payload.
    fn bare(&mut self) -> Result<(), Self::Error>;
    fn payload<T: DeserializeOwned>(&mut self) -> Result<T, Self::Error>;
}

/// Writes an envelope of a type.
pub(super) trait WritePayload {
    /// Handles a `type` that has no payload.
    fn bare(&mut self, kind: &'static str);
    fn payload<T: Serialize>(&mut self, kind: &'static str, payload: &T);
}

/// Visits each `type` with the Rust type of its `data`.
#[cfg(feature = "openapi")]
pub trait PayloadVisitor {
    fn bare(&mut self, kind: &'static str);
    fn payload<T: utoipa::ToSchema>(&mut self, kind: &'static str);
}

/// Defines an enum of payloads.
macro_rules! kinds {
    (
        $(#[$enum_doc:meta])*
        $enum:ident
        bare { $( $(#[$bare_doc:meta])* $bare:ident = $bare_name:literal, )* }
        data { $( $(#[$doc:meta])* $variant:ident($payload:ty) = $name:literal, )* }
        $( nested $nested:ident { $( $inner:ident = $inner_name:literal, )* } )?
    ) => {
        $(#[$enum_doc])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(clippy::large_enum_variant, reason = "the largest are the most frequent: a box would only cost an allocation")]
        pub enum $enum {
            $( $(#[$bare_doc])* $bare, )*
            $( $(#[$doc])* $variant($payload), )*
            $( $nested($nested), )?
        }

        impl $enum {
            /// The `type` of every variant, in declaration order.
            pub const TYPES: &'static [&'static str] = &[
                $( $bare_name, )*
                $( $name, )*
                $($( $inner_name, )*)?
            ];

            /// The envelope's `type`.
            pub const fn type_name(&self) -> &'static str {
                match self {
                    $( Self::$bare => $bare_name, )*
                    $( Self::$variant(_) => $name, )*
                    $($( Self::$nested($nested::$inner(_)) => $inner_name, )*)?
                }
            }

            /// Reads the payload of the type `kind`. Returns `None` for an unknown type.
            pub(super) fn read<R: ReadPayload>(kind: &str, reader: &mut R) -> Option<Result<Self, R::Error>> {
                Some(match kind {
                    $( $bare_name => reader.bare().map(|()| Self::$bare), )*
                    $( $name => reader.payload().map(Self::$variant), )*
                    $($( $inner_name => reader.payload().map($nested::$inner).map(Self::$nested), )*)?
                    _ => return None,
                })
            }

            pub(super) fn write(&self, writer: &mut impl WritePayload) {
                match self {
                    $( Self::$bare => writer.bare($bare_name), )*
                    $( Self::$variant(payload) => writer.payload($name, payload), )*
                    $($( Self::$nested($nested::$inner(payload)) => writer.payload($inner_name, payload), )*)?
                }
            }

            #[cfg(feature = "openapi")]
            pub fn visit_payloads(visitor: &mut impl PayloadVisitor) {
                $( visitor.bare($bare_name); )*
                $( visitor.payload::<$payload>($name); )*
                $($( visitor.payload::<$inner>($inner_name); )*)?
            }
        }
    };
}

/// [`kinds!`] for commands. A command that creates an event names its idempotency field (`once by`). A command that
/// targets a message names the field with the message's id (`about`).
macro_rules! commands {
    (
        $(#[$enum_doc:meta])*
        $enum:ident
        bare $bare:tt
        data { $(
            $(#[$doc:meta])*
            $variant:ident($payload:ty) = $name:literal $(once by $once:ident)? $(about $about:ident)?,
        )* }
        relayed { $( $relayed:ident = $relayed_name:literal -> $reply:ty { $($description:tt)* } )* }
    ) => {
        kinds! {
            $(#[$enum_doc])* $enum bare $bare
            data { $( $(#[$doc])* $variant($payload) = $name, )* }
            nested Relayed { $( $relayed = $relayed_name, )* }
        }
        relayed! { $( $relayed = $relayed_name -> $reply { $($description)* } )* }

        impl $enum {
            /// Sets the `temp_id` of a command that creates an event, and validates it as a router would. Returns
            /// `None` for other commands.
            pub fn name_event(&mut self, temp_id: &str) -> Option<Result<(), ErrorReply>> {
                $($(
                    if let Self::$variant(it) = self {
                        temp_id.clone_into(&mut it.$once);
                        return Some(it.clone().validate().map(drop));
                    }
                )?)*
                None
            }

            /// The message that this command changes, if any.
            pub const fn target(&self) -> Option<tertulia_shard_map::EventId> {
                $($(
                    if let Self::$variant(it) = self {
                        return Some(it.$about);
                    }
                )?)*
                None
            }
        }
    };
}

/// The `data` of one kind of reply.
pub trait ReplyData: Sized {
    const TYPE: &str;

    /// Returns `None` for a reply of another kind.
    fn of(reply: Reply) -> Option<Self>;
}

/// [`kinds!`] for replies.
macro_rules! replies {
    (
        $(#[$enum_doc:meta])* $enum:ident bare $bare:tt
        data { $( $(#[$doc:meta])* $variant:ident($payload:ty) = $name:literal, )* }
    ) => {
        kinds! { $(#[$enum_doc])* $enum bare $bare data { $( $(#[$doc])* $variant($payload) = $name, )* } }

        $( impl ReplyData for $payload {
            const TYPE: &str = $name;

            fn of(reply: Reply) -> Option<Self> {
                if let Reply::$variant(payload) = reply { Some(payload) } else { None }
            }
        })*
    };
}

commands! {
    /// A request from a client.
    Command
    bare {
        /// Answered with `pong`; for clients that cannot see WebSocket pings.
        Ping = "ping",
    }
    data {
        /// Must be the first command of a session. → `welcome`
        Hello(Hello) = "hello",
        /// → `dm:ack`
        Send(SendMessage) = "dm:send" once by temp_id,
        /// → `dm:ack`
        Edit(EditMessage) = "dm:edit" once by temp_id about message_id,
        /// → `dm:ack`
        Delete(DeleteMessage) = "dm:delete" once by temp_id about message_id,
        /// → `dm:ack`
        React(ReactToMessage) = "dm:react" once by temp_id about message_id,
        /// Marks events as delivered to the user's devices. → `dm:marked`
        Delivered(Mark) = "dm:delivered",
        /// Marks events as read. → `dm:marked`
        Read(Mark) = "dm:read",
        /// → `ok`
        Typing(SetTyping) = "dm:typing",
        /// → `dm:ack`
        Create(CreateConversation) = "conversation:create" once by temp_id,
        /// → `dm:ack`
        Rename(RenameConversation) = "conversation:rename" once by temp_id,
        /// → `dm:ack`
        AddMembers(MembersChange) = "conversation:add" once by temp_id,
        /// → `dm:ack`
        RemoveMembers(MembersChange) = "conversation:remove" once by temp_id,
        /// → `dm:ack`
        Ban(MembersChange) = "conversation:ban" once by temp_id,
        /// → `dm:ack`
        Unban(MembersChange) = "conversation:unban" once by temp_id,
        /// → `ban:page`
        Bans(MembersQuery) = "conversation:bans",
        /// → `dm:ack`
        SetRole(RoleChange) = "conversation:role" once by temp_id,
        /// → `dm:ack`
        Leave(LeaveConversation) = "conversation:leave" once by temp_id,
        /// → `conversation`
        Conversation(ConversationQuery) = "conversation:get",
        /// → `member:page`
        Members(MembersQuery) = "conversation:members",
        /// → `sync:page`
        Sync(SyncQuery) = "sync",
        /// → `preview:page`
        Previews(PreviewQuery) = "conversation:previews",
        /// → `history:page`
        History(HistoryQuery) = "history",
        /// → `history:pages`
        HistoryBatch(HistoryBatch) = "history:batch",
        /// → `profile:list`
        Profiles(ProfileQuery) = "profile:get",
        /// → `profile:changes`
        SyncProfiles(SyncProfiles) = "profile:sync",
        /// → `profile`
        SetProfile(ProfileChange) = "profile:set",
        /// → `presence:list`
        SubscribePresence(PresenceQuery) = "presence:subscribe",
        /// → `ok`
        UnsubscribePresence(PresenceQuery) = "presence:unsubscribe",
        /// → `ok`
        Block(BlockQuery) = "block",
        /// → `ok`
        Unblock(BlockQuery) = "unblock",
        /// → `block:page`
        Blocks(ListBlocks) = "block:list",
        /// → `dm:ack`
        Update(UpdateConversation) = "conversation:update" once by temp_id,
        /// → `dm:ack`
        Join(JoinConversation) = "conversation:join" once by temp_id,
        /// → `kept`
        Keep(KeepConversation) = "conversation:keep",
        /// → `thread:page`
        Thread(ThreadQuery) = "thread:get",
        /// → `threads`
        Threads(ConversationQuery) = "thread:list",
        /// → `ok`
        SetSchedule(SetSchedule) = "schedule:set",
        /// → `ok`
        CancelSchedule(CancelSchedule) = "schedule:cancel",
        /// → `schedule`
        Schedule(ListSchedule) = "schedule:list",
        /// → `badge`
        Badge(BadgeQuery) = "badge:get",
        /// → `reaction:page`
        Reactions(ReactionsQuery) = "reaction:list",
        /// → `online`
        Online(ConversationQuery) = "conversation:online",
        /// → `renewed`
        Renew(RenewSession) = "session:renew",
        /// → `ok`
        Idle(SetIdle) = "session:idle",
        /// → `ok`
        Receipts(SetReceipts) = "session:receipts",
        /// → `ok`
        Signal(SendSignal) = "signal:send",
        /// → `ok`
        AppendStream(AppendStream) = "stream:append",
        /// → `ok`
        CancelStream(CancelStream) = "stream:cancel",
        /// → `streams`
        Streams(ConversationQuery) = "stream:list",
        /// → `ok`
        WatchRoom(RoomQuery) = "room:watch",
        /// → `ok`
        UnwatchRoom(ConversationQuery) = "room:unwatch",
        /// → `ok`
        Heart(ConversationQuery) = "room:heart",
        /// → `ok`
        StopAnswer(StopAnswer) = "answer:stop",
        /// → `dm:ack`
        Decide(DecideApproval) = "answer:decide" once by temp_id about message_id,
        /// → `dm:ack`
        RetryAnswer(RetryAnswer) = "answer:retry" once by temp_id about message_id,
    }
    relayed {
        SearchMessages = "search:messages" -> SearchPage {
            summary: "Search messages", tag: "Messages", rate: RateClass::Search,
        }
        SearchPeople = "search:people" -> ProfileList {
            summary: "Search people", tag: "Users", rate: RateClass::Read,
        }
        ListSessions = "session:list" -> SessionList {
            summary: "List sessions", tag: "Users", rate: RateClass::Read,
        }
        SignOut = "session:sign_out" -> SignedOut {
            summary: "Sign out", tag: "Users", rate: RateClass::Account,
        }
        CreateReport = "report:create" -> Reported {
            summary: "Report a message, a user or a conversation", tag: "Reports", rate: RateClass::Report,
        }
        BrowseGroups = "group:browse" -> OpenGroupPage {
            summary: "List the team's open groups", tag: "Conversations", rate: RateClass::Search,
        }
        FollowRoom = "room:follow" -> RoomFollowing {
            summary: "Follow a room", tag: "Conversations", rate: RateClass::Account,
        }
        UnfollowRoom = "room:unfollow" -> RoomFollowing {
            summary: "Stop following a room", tag: "Conversations", rate: RateClass::Account,
        }
    }
}

replies! {
    /// The single reply to a command.
    Reply
    bare {
        /// The reply to `ping`.
        Pong = "pong",
        /// Success, without data.
        Ok = "ok",
    }
    data {
        /// The reply to `hello`.
        Welcome(Welcome) = "welcome",
        /// The reply to every command that creates an event. The event is durably committed.
        Ack(Ack) = "dm:ack",
        /// The reply to `dm:delivered` and `dm:read`: the user's watermarks, durably committed.
        Marked(Marked) = "dm:marked",
        Conversation(ConversationInfo) = "conversation",
        MemberPage(MemberPage) = "member:page",
        BanPage(BanPage) = "ban:page",
        SyncPage(SyncPage) = "sync:page",
        PreviewPage(PreviewPage) = "preview:page",
        HistoryPage(HistoryPage) = "history:page",
        HistoryPages(HistoryPages) = "history:pages",
        Profiles(ProfileList) = "profile:list",
        ProfileChanges(ProfileChanges) = "profile:changes",
        Profile(Profile) = "profile",
        Presence(PresenceList) = "presence:list",
        Blocks(BlockList) = "block:page",
        Kept(KeptConversation) = "kept",
        ThreadPage(ThreadPage) = "thread:page",
        Threads(ThreadList) = "threads",
        Schedule(Schedule) = "schedule",
        Badge(Badge) = "badge",
        ReactionPage(ReactionPage) = "reaction:page",
        Online(OnlineMembers) = "online",
        SearchPage(SearchPage) = "search:page",
        Sessions(SessionList) = "sessions",
        SignedOut(SignedOut) = "signed_out",
        Reported(Reported) = "reported",
        Renewed(Renewed) = "renewed",
        Streams(StreamList) = "streams",
        OpenGroups(OpenGroupPage) = "group:page",
        Following(RoomFollowing) = "room:following",
        /// The reply to any command that failed.
        Error(ErrorReply) = "error",
    }
}

kinds! {
    /// A message that the server sends without a request.
    Push
    bare {}
    data {
        /// A new message from another user, or from another session of this user.
        New(NewMessage) = "dm:new",
        /// A message was edited.
        Edited(EventPush) = "dm:edited",
        /// A message was deleted.
        Deleted(EventPush) = "dm:deleted",
        /// A reaction was added or removed.
        Reacted(EventPush) = "dm:reacted",
        /// A group was created, or its name or members changed; or a conversation's settings changed.
        ConversationChanged(EventPush) = "conversation:changed",
        /// Another member's watermarks, or this user's own from another session.
        Receipt(Receipt) = "dm:receipt",
        /// A member started or stopped typing. Ephemeral.
        Typing(TypingState) = "dm:typing",
        /// The presence of a user that this session subscribes to. Ephemeral.
        Presence(PresenceState) = "presence",
        /// A message is queued for one of this user's devices. Ephemeral.
        KeysWaiting(KeysWaiting) = "keys:waiting",
        /// This user's profile was changed by another session or by the app's back end.
        ProfileChanged(Profile) = "profile:changed",
        /// Another session of this user blocked or unblocked someone.
        BlockChanged(BlockChanged) = "block:changed",
        /// Another session of this user changed the user's own state of a conversation.
        Kept(KeptConversation) = "conversation:kept",
        /// An event of the app's own. Ephemeral.
        Signal(Signal) = "signal",
        /// More of a message that is being written. Ephemeral.
        StreamDelta(StreamDelta) = "stream:delta",
        /// Pushes for this session may have been dropped. Call `sync` from the last `rev`.
        Resync(Resync) = "resync",
        /// The router is about to stop. Reconnect after a random wait of up to `retry_after_ms`.
        GoAway(GoAway) = "goaway",
        /// The cluster's level has risen since the `welcome`.
        Upgraded(Upgraded) = "upgraded",
        /// The newest messages of a watched room: at first, and after the session has missed events.
        RoomPage(RoomPage) = "room:page",
        RoomUpdate(RoomUpdate) = "room:update",
        RoomEnded(RoomEnded) = "room:ended",
    }
}
