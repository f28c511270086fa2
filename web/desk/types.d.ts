// Types that all modules of the desk use. docs/reference/rest.md and /docs describe those that come from the server.

type StaffRole = "support" | "moderator" | "admin";

interface Ways {
  provider: boolean;
  development: boolean;
}

interface SignedIn {
  token: string;
  staff: { id: string; name: string; role: StaffRole; expires_at_ms: number };
}

/** What the screens share. The roles here only hide what the server would refuse. */
interface Desk {
  api: import("./model/api.js").Api;
  names: import("./model/names.js").Names;
  staff: SignedIn["staff"];
  moderates: boolean;
  isAdmin: boolean;
  isDevelopment: boolean;
}

interface ReportSummary {
  report_id: string;
  kind: "message" | "user" | "conversation" | "held";
  reporter_id: string | null;
  user_id: string | null;
  conversation_id: string | null;
  reason: string | null;
  rule: string | null;
  verified: boolean;
  created_at_ms: number;
  resolution: { outcome: string; resolved_by: string; resolved_at_ms: number; failed: string | null } | null;
}

interface ReportDetails extends ReportSummary {
  comment: string | null;
  note: string | null;
  evidence: Evidence | null;
}

interface Evidence {
  message: ChatEvent | null;
  context: ChatEvent[];
  disclosure: Disclosure | null;
  franking: "verified" | "uncommitted" | "mismatch" | null;
  user_name: string | null;
  group_name: string | null;
  group_description: string | null;
}

interface Disclosure {
  content: string;
  files: DisclosedFile[];
}

interface DisclosedFile {
  attachment_key: string;
  secret: string;
  name: string;
  file: { content_type: string; size_bytes: number; sha256: string };
  thumbnail: { size_bytes: number } | null;
}

interface Sanction {
  sanction_id: string;
  kind: string;
  reason: string;
  active: boolean;
  conversation_id?: string;
  until_ms?: number;
  lifted_at_ms?: number;
}

interface Removal {
  conversation_id: string | null;
  created_at_ms: number;
  finished_at_ms: number | null;
  removed: number;
}

interface ConversationRow {
  conversation_id: string;
  last_at_ms: number;
  peer_id?: string;
  name?: string;
  left_seq?: number;
}

interface UserSession {
  sign_in_id: string;
  since_ms: number;
  connected: boolean;
  platform?: string;
  version?: string;
}

interface Device {
  platform: string;
  app_version: string;
  registered_at: number;
}

interface AuditEntry {
  seq: number;
  at_ms: number;
  actor: string;
  action: string;
  outcome: string;
  from: string | null;
  on_behalf_of: string | null;
  user_id: string | null;
  conversation_id: string | null;
  detail: string | null;
  reason: string | null;
}
