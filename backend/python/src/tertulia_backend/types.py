"""The JSON objects in responses. They are plain dicts, so fields of later servers pass through."""

from typing import TypedDict

from . import _generated as schemas

Attachment = schemas.FileAttachment
AttachmentLink = schemas.AttachmentLink
AuditPage = schemas.AuditList
Ban = schemas.Ban
Conversation = schemas.ConversationInfo
ConversationRow = schemas.ConversationRow
ConversationSummary = schemas.ConversationSummary
Device = schemas.Device
Event = schemas.Event
ExportPart = schemas.UserExportPart
HistoryPage = schemas.HistoryPage
Member = schemas.Member
Profile = schemas.Profile
Role = schemas.RoleName
Session = schemas.ListedSession
Settings = schemas.ConversationSettings
User = schemas.AppUser
UserExport = schemas.UserExport
UserReactions = schemas.UserReactions


# The server never sends this key for an erasure or a merge. It stays so that existing programs pass their type checks.
class _Expiry(TypedDict, total=False):
    expires_at_ms: int


class Erasure(schemas.Erasure, _Expiry):
    pass


class UserMerge(schemas.UserMerge, _Expiry):
    pass
