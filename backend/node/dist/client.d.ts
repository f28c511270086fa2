/** A cluster, as the app's back end sees it. Every change to a conversation returns its event. */
export class Tertulia extends ConversationCalls {
    /** @param {ClientOptions} options */
    constructor(options: ClientOptions);
    /**
     * Answers a question with a model's UI message stream. `respond` runs only if an answer is due and nobody else is
     * writing it. Resolves with the answer's last message, or `null`. If `respond` throws, the answer is stored as failed.
     * @param {import("./types.js").Event} event the `data` of a `message.created` or `message.edited` webhook
     * @param {import("./answers/answer.js").Respond} respond
     * @param {import("./answers/answer.js").AnswerOptions} [options]
     * @returns {Promise<import("./types.js").Event | null>}
     */
    answer(event: import("./types.js").Event, respond: import("./answers/answer.js").Respond, options?: import("./answers/answer.js").AnswerOptions): Promise<import("./types.js").Event | null>;
    /**
     * Stops the answers to a question that are being written, in any process.
     * @param {string} conversationId
     * @param {string} questionId
     */
    stopAnswer(conversationId: string, questionId: string): Promise<void>;
    /**
     * Approves or denies a tool call for one of its approvers. Throws `ConflictError` if somebody has decided first.
     * @param {string} conversationId
     * @param {string} messageId
     * @param {{ approval_id: string, approved: boolean, as_user: UserId, temp_id?: string }} decision
     */
    decide(conversationId: string, messageId: string, { as_user, temp_id, ...decision }: {
        approval_id: string;
        approved: boolean;
        as_user: UserId;
        temp_id?: string;
    }): Promise<void>;
    /**
     * @param {UserId} user
     * @returns {Promise<User>}
     */
    getUser(user: UserId): Promise<User>;
    /**
     * The names and pictures of those of up to 100 users who are known, in any order.
     * @param {readonly UserId[]} users
     * @returns {Promise<Pick<User, "user_id" | "name" | "avatar_url" | "custom" | "app_data">[]>}
     */
    getUsers(users: readonly UserId[]): Promise<Pick<User, "user_id" | "name" | "avatar_url" | "custom" | "app_data">[]>;
    /**
     * All users, or those of one team, in no useful order. Pages are fetched as you iterate.
     * @param {{ team?: TeamId, page_size?: number }} [options]
     * @returns {AsyncGenerator<User, void>}
     */
    allUsers(options?: {
        team?: TeamId;
        page_size?: number;
    }): AsyncGenerator<User, void>;
    /**
     * Sets whether a token can bring a new account into the team.
     * @param {TeamId} team
     * @param {{ admits_new_users: boolean }} settings
     */
    updateTeam(team: TeamId, settings: {
        admits_new_users: boolean;
    }): Promise<void>;
    /**
     * The team's users, then each conversation with its members, bans, events and files. Pages are fetched as you iterate.
     * @param {TeamId} team
     * @param {{ patienceMs?: number }} [options] how long each request is retried
     * @returns {AsyncGenerator<TeamRecord, void>}
     */
    exportTeam(team: TeamId, { patienceMs }?: {
        patienceMs?: number;
    }): AsyncGenerator<TeamRecord, void>;
    /**
     * Refuses the team's tokens, deletes its conversations and erases its users. This cannot be undone. Returns when
     * the team's lists are empty and this call's erasures are done, and is safe to repeat.
     * @param {TeamId} team
     * @param {{ patienceMs?: number }} [options] the time for each request, and for each user's erasure
     * @returns {Promise<TeamErasure>}
     */
    eraseTeam(team: TeamId, { patienceMs }?: {
        patienceMs?: number;
    }): Promise<TeamErasure>;
    /**
     * Makes `user` block `other`.
     * @param {UserId} user
     * @param {UserId} other
     */
    block(user: UserId, other: UserId): Promise<void>;
    /**
     * @param {UserId} user
     * @param {UserId} other
     */
    unblock(user: UserId, other: UserId): Promise<void>;
    /**
     * Those whom the user blocks. Pages are fetched as you iterate.
     * @param {UserId} user
     * @returns {AsyncGenerator<string, void>}
     */
    blocks(user: UserId): AsyncGenerator<string, void>;
    /**
     * The user's unread messages, without those that are muted, deleted or expired.
     * @param {UserId} user
     * @returns {Promise<number>}
     */
    badge(user: UserId): Promise<number>;
    /**
     * The user's devices that receive push notifications.
     * @param {UserId} user
     * @returns {Promise<import("./types.js").Device[]>}
     */
    devices(user: UserId): Promise<import("./types.js").Device[]>;
    /**
     * The user's conversations, newest first. Pages are fetched as you iterate.
     * @param {UserId} user
     * @param {{ page_size?: number, previews?: boolean }} [options]
     * @returns {AsyncGenerator<import("./types.js").ConversationRow, void>}
     */
    conversations(user: UserId, { page_size, previews }?: {
        page_size?: number;
        previews?: boolean;
    }): AsyncGenerator<import("./types.js").ConversationRow, void>;
    /**
     * Changes the fields that are given. The user need not have signed in before.
     * @param {UserId} user
     * @param {Partial<Omit<User, "user_id" | "team">> & { team?: TeamId }} change
     * @returns {Promise<User>}
     */
    updateUser(user: UserId, change: Partial<Omit<User, "user_id" | "team">> & {
        team?: TeamId;
    }): Promise<User>;
    /**
     * The user's sign-ins that are connected or receive push notifications.
     * @param {UserId} user
     * @returns {Promise<Session[]>}
     */
    sessions(user: UserId): Promise<Session[]>;
    /**
     * Ends one of the user's sessions, or else all. To keep the user out, also stop signing new tokens.
     * @param {UserId} user
     * @param {{ sign_in_id?: string }} [which]
     */
    signOut(user: UserId, which?: {
        sign_in_id?: string;
    }): Promise<void>;
    /**
     * A page of the audit log, the newest entries first. `next_before_seq` is the `before_seq` of the next page.
     * @param {{ actor?: string, action?: string, user?: UserId, conversation_id?: string, before_seq?: number, limit?: number }} [filter]
     * @returns {Promise<import("./types.js").AuditPage>}
     */
    auditLog({ user, ...filter }?: {
        actor?: string;
        action?: string;
        user?: UserId;
        conversation_id?: string;
        before_seq?: number;
        limit?: number;
    }): Promise<import("./types.js").AuditPage>;
    /**
     * Starts to export all of the user's data in the background. It replaces the previous export.
     * @param {UserId} user
     * @returns {Promise<import("./types.js").UserExport>}
     */
    exportUser(user: UserId): Promise<import("./types.js").UserExport>;
    /**
     * The progress of the user's latest export. Once it is `done`, it has URLs that last five minutes.
     * @param {UserId} user
     * @returns {Promise<import("./types.js").UserExport>}
     */
    getExport(user: UserId): Promise<import("./types.js").UserExport>;
    /**
     * Starts to erase the user in the background. This cannot be undone.
     * @param {UserId} user
     * @returns {Promise<import("./types.js").Erasure>}
     */
    eraseUser(user: UserId): Promise<import("./types.js").Erasure>;
    /**
     * The progress of the user's erasure, or its report.
     * @param {UserId} user
     * @returns {Promise<import("./types.js").Erasure>}
     */
    getErasure(user: UserId): Promise<import("./types.js").Erasure>;
    /**
     * Starts to merge the user into another in the background. This cannot be undone.
     * @param {UserId} user
     * @param {{ into: UserId }} options
     * @returns {Promise<import("./types.js").UserMerge>}
     */
    mergeUser(user: UserId, { into }: {
        into: UserId;
    }): Promise<import("./types.js").UserMerge>;
    /**
     * The progress or the result of the user's merge into another.
     * @param {UserId} user
     * @returns {Promise<import("./types.js").UserMerge>}
     */
    getMerge(user: UserId): Promise<import("./types.js").UserMerge>;
    /**
     * Reports and held messages without their text, the oldest first. `user` is the reported user.
     * @param {{ state?: "open" | "resolved", user?: UserId, order?: "oldest" | "newest" }} [filter]
     * @returns {AsyncGenerator<ReportSummary, void>}
     */
    reports({ state, user, order }?: {
        state?: "open" | "resolved";
        user?: UserId;
        order?: "oldest" | "newest";
    }): AsyncGenerator<ReportSummary, void>;
    /**
     * A report with its evidence.
     * @param {string} reportId
     * @returns {Promise<ReportDetails>}
     */
    getReport(reportId: string): Promise<ReportDetails>;
    /**
     * Where to download a file of the reported or held message.
     * @param {string} reportId
     * @returns {Promise<{ url: string, expires_at_ms?: number }>}
     */
    reportAttachmentLink(reportId: string, index?: number): Promise<{
        url: string;
        expires_at_ms?: number;
    }>;
    /**
     * Closes a report, or releases or discards a held message. The first resolution stands.
     * @param {string} reportId
     * @param {ReportOutcome} outcome
     * @param {{ note?: string }} [options]
     * @returns {Promise<ReportSummary>}
     */
    resolveReport(reportId: string, outcome: ReportOutcome, options?: {
        note?: string;
    }): Promise<ReportSummary>;
    /**
     * Begins to delete the user's messages: by default all, in every conversation.
     * @param {UserId} user
     * @param {{ conversation_id?: string, since_ms?: number, temp_id?: string }} [which]
     * @returns {Promise<Removal>}
     */
    removeMessages(user: UserId, { temp_id, ...which }?: {
        conversation_id?: string;
        since_ms?: number;
        temp_id?: string;
    }): Promise<Removal>;
    /**
     * The user's newest removals, with their progress.
     * @param {UserId} user
     * @returns {Promise<Removal[]>}
     */
    removals(user: UserId): Promise<Removal[]>;
    /**
     * The user's sanctions in force and the latest that have ended, newest first.
     * @param {UserId} user
     * @returns {Promise<ListedSanction[]>}
     */
    sanctions(user: UserId): Promise<ListedSanction[]>;
    /**
     * Calls with the same `temp_id` impose one sanction.
     * @param {UserId} user
     * @param {NewSanction} sanction
     * @returns {Promise<ListedSanction>}
     */
    imposeSanction(user: UserId, { temp_id, ...sanction }: NewSanction): Promise<ListedSanction>;
    /**
     * @param {UserId} user
     * @param {string} sanctionId
     * @returns {Promise<ListedSanction>}
     */
    liftSanction(user: UserId, sanctionId: string): Promise<ListedSanction>;
    /**
     * Stores a file. The result goes into the `attachments` of a message from the same sender.
     * @param {Uint8Array} data
     * @param {{ filename: string, content_type: string, as_user?: UserId }} file
     * @returns {Promise<Attachment>}
     */
    upload(data: Uint8Array, { filename, content_type, as_user }: {
        filename: string;
        content_type: string;
        as_user?: UserId;
    }): Promise<Attachment>;
    /**
     * Where to download a file of the message with this `seq`.
     * @param {string} conversationId
     * @param {number} seq
     * @returns {Promise<{ url: string, expires_at_ms?: number }>}
     */
    attachmentLink(conversationId: string, seq: number, index?: number): Promise<{
        url: string;
        expires_at_ms?: number;
    }>;
    #private;
}
import { ConversationCalls } from "./conversations.js";
import type { UserId } from "./types.js";
import type { User } from "./types.js";
import type { TeamId } from "./types.js";
import type { TeamRecord } from "./types.js";
import type { TeamErasure } from "./types.js";
import type { Session } from "./types.js";
import type { ReportSummary } from "./types.js";
import type { ReportDetails } from "./types.js";
import type { ReportOutcome } from "./types.js";
import type { Removal } from "./types.js";
import type { ListedSanction } from "./types.js";
import type { NewSanction } from "./types.js";
import type { Attachment } from "./types.js";
import type { ClientOptions } from "./types.js";
