"""The JSON objects in responses. They are plain dicts, so fields of later servers pass through."""

from . import _generated as schemas

Attachment = schemas.FileAttachment
AttachmentLink = schemas.AttachmentLink
AuditPage = schemas.AuditList
Ban = schemas.Ban
Conversation = schemas.ConversationInfo
ConversationRow = schemas.ConversationRow
ConversationSummary = schemas.ConversationSummary
Device = schemas.Device
Erasure = schemas.Erasure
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
UserMerge = schemas.UserMerge
UserReactions = schemas.UserReactions
