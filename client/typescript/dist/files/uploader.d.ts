export class Uploader {
    /**
     * @param {Core} core
     * @param {Required<import("./types.js").FilesOptions>} options
     */
    constructor(core: Core, options: Required<import("./types.js").FilesOptions>);
    /** Aborts the uploads that were cancelled or may no longer run. */
    review(): void;
    /** Resolves with the command's data. Rejects with `lost` if the upload should resume on the next connection. */
    upload(item: Outgoing): Promise<{
        files?: {
            attachment_key: string;
        }[];
        encrypts?: true;
        attachments: import("../protocol.js").Attachment[];
        link?: import("../schemas.generated.js").Link | undefined;
        mentions?: string[] | undefined;
        content?: string | undefined;
        ciphertext?: string | undefined;
        nonce?: string | undefined;
        tag?: string | undefined;
        key_version?: string | undefined;
        algorithm?: string | undefined;
        reply_to?: string | undefined;
        placeholders?: (string | null)[] | undefined;
        mentions_all?: boolean | undefined;
        forwarded_from?: import("../schemas.generated.js").ForwardedFrom | undefined;
        custom?: import("../schemas.generated.js").Custom | undefined;
        app_data?: import("../schemas.generated.js").Custom | undefined;
        media?: (import("../schemas.generated.js").Media | null)[] | undefined;
        locked?: boolean | undefined;
        markdown?: boolean | undefined;
        parts?: string | undefined;
        answer?: import("../schemas.generated.js").AnswerInfo | undefined;
        thread?: string | undefined;
        payload?: import("../protocol.js").Custom;
        temp_id: string;
        to?: string;
        conversation_id?: string;
        message_id?: string;
        emoji?: string;
        change?: "add" | "remove" | import("../protocol.js").ConversationChange;
        name?: string;
        code?: string;
        user_ids?: string[];
        user_id?: string;
        role?: import("../protocol.js").Role;
        if_last_message_no?: number;
    }>;
    #private;
}
export type Core = import("../client/core.js").Core;
export type Outgoing = import("../client/outbox.js").Outgoing;
export type Upload = import("./types.js").Upload;
/**
 * the upload of one file
 */
export type Job = {
    item: Outgoing;
    upload: Upload;
    signal: import("./transfer.js").Cancellation;
    failures: number;
    /**
     * the upload URL, which is reused because
     * announcements have a daily limit
     */
    target?: {
        url: string;
        headers: Record<string, string>;
    } | undefined;
};
