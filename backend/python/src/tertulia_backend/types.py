"""The JSON objects in responses. They are plain dicts, so fields of later servers pass through."""

from typing import Any, Literal, TypedDict

Role = Literal["member", "admin", "owner"]


class _Attachment(TypedDict):
    key: str
    name: str
    content_type: str
    size_bytes: int


class Attachment(_Attachment, total=False):
    width: int
    height: int
    duration_ms: int
    receipt: str


class _Link(TypedDict):
    url: str


class AttachmentLink(_Link, total=False):
    expires_at_ms: int


class _Event(TypedDict):
    id: str
    conversation_id: str
    seq: int
    message_no: int
    kind: str
    sender_id: str
    created_at_ms: int
    temp_id: str


class Event(_Event, total=False):
    """A message if `kind` is `message`. Other kinds record changes to messages, members and settings."""

    content: str
    ciphertext: str
    nonce: str
    tag: str
    key_version: str
    algorithm: str
    attachments: list[Attachment]
    placeholders: list[str | None]
    mentions: list[str]
    mentions_all: bool
    reply_to: str
    thread: str
    thread_seq: int
    replies: dict[str, Any]
    forwarded_from: dict[str, Any]
    custom: dict[str, Any]
    edited_at_ms: int
    deleted_at_ms: int
    timer: dict[str, Any]
    reactions: list[dict[str, Any]]
    message_id: str
    message_seq: int
    emoji: str
    change: str
    name: str
    members: list[dict[str, Any]]
    became_large: bool
    on_behalf: bool
    silent: bool
    first_seq: int
    deleted: bool
    settings: dict[str, Any]
    changed: list[str]


class HistoryPage(TypedDict):
    conversation_id: str
    events: list[Event]
    has_more: bool
    last_seq: int


class _Conversation(TypedDict):
    conversation_id: str
    kind: str
    created_by: str
    created_at_ms: int
    members: int
    role: Role
    last_seq: int


class Conversation(_Conversation, total=False):
    name: str
    peer_id: str
    settings: dict[str, Any]


class _ConversationRow(TypedDict):
    conversation_id: str
    kind: str
    last_seq: int
    last_at_ms: int
    unread: int


class ConversationRow(_ConversationRow, total=False):
    """A conversation in a user's list. `left_seq` is there if the user has left it."""

    name: str
    peer_id: str
    left_seq: int
    deleted_seq: int
    preview: dict[str, Any]


class UserReactions(TypedDict):
    user_id: str
    emojis: list[str]


class _Device(TypedDict):
    device_id: str
    platform: str
    app_version: str
    registered_at: int


class Device(_Device, total=False):
    provider: str
    app: str
    sandbox: bool
    language: str
    events: bool
    withdraw: bool


class _Profile(TypedDict):
    user_id: str


class Profile(_Profile, total=False):
    name: str
    avatar_url: str
    custom: dict[str, Any]


class Member(TypedDict):
    user_id: str
    role: Role
    joined_seq: int
    delivered_seq: int
    read_seq: int


class _Job(TypedDict):
    state: Literal["running", "done", "failed", "expired"]
    percent: int
    started_at_ms: int


class _JobEnd(_Job, total=False):
    ended_at_ms: int
    expires_at_ms: int
    problem: str


class ExportPart(TypedDict):
    name: str
    size_bytes: int
    url: str


class UserExport(_JobEnd):
    parts: list[ExportPart]


class Erasure(_JobEnd):
    pseudonym: str
    removed: dict[str, int]
    survives_restore: bool


class UserMerge(_JobEnd):
    into: str
    committed: bool
    moved: dict[str, int]


class _User(TypedDict):
    user_id: str
    shares_presence: bool
    disabled: bool


class User(_User, total=False):
    name: str
    avatar_url: str
    who_adds_me: str
    custom: dict[str, Any]
    merged_into: str
    former_ids: list[str]


class AuditPage(TypedDict, total=False):
    """The fields of an entry are in the OpenAPI document."""

    entries: list[dict[str, Any]]
    next_before_seq: int


class _Session(TypedDict):
    sign_in_id: str
    since_ms: int
    connected: bool


class Session(_Session, total=False):
    platform: str
    version: str
