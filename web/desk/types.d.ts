// Types that all modules of the desk use.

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

type AuditEntry = import("./schemas.generated.js").AuditEntry;
type ConversationRow = import("./schemas.generated.js").ConversationRow;
type Device = import("./schemas.generated.js").Device;
type DisclosedFile = import("./schemas.generated.js").EncryptedFile;
type Disclosure = import("./schemas.generated.js").Disclosure;
type Evidence = import("./schemas.generated.js").ReportEvidence;
type Removal = import("./schemas.generated.js").Removal;
type ReportDetails = import("./schemas.generated.js").ReportDetails;
type ReportSummary = import("./schemas.generated.js").ReportSummary;
type Sanction = import("./schemas.generated.js").ListedSanction;
type UserSession = import("./schemas.generated.js").ListedSession;
