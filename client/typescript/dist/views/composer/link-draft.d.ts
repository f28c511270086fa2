/** @template {{ title?: string }} Card */
export class LinkDraft<Card extends {
    title?: string;
}> {
    /** @param {() => void} changed is called when `link` has changed */
    constructor(changed: () => void);
    /** @type {(Card & { url: string }) | undefined} */
    link: (Card & {
        url: string;
    }) | undefined;
    /**
     * Call it with each new text of the draft, and with an empty text when the draft ends.
     * @param {string} text
     * @param {{ linkPreview?: (url: string) => Card | null | undefined | Promise<Card | null | undefined>, markup?: boolean,
     *   isEncrypted?: boolean, encryptedLinkPreviews?: boolean }} [options] where the chat `isEncrypted`, `linkPreview` is asked only
     *   with `encryptedLinkPreviews`
     */
    update(text: string, { linkPreview, markup, isEncrypted, encryptedLinkPreviews }?: {
        linkPreview?: (url: string) => Card | null | undefined | Promise<Card | null | undefined>;
        markup?: boolean;
        isEncrypted?: boolean;
        encryptedLinkPreviews?: boolean;
    }): void;
    /** Removes the card. It stays removed until the text's first link changes. */
    remove(): void;
    #private;
}
