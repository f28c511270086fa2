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
     * Call it with each new text, and with an empty one at the end.
     * @param {string} text
     * @param {{ linkPreview?: (url: string) => Card | null | undefined | Promise<Card | null | undefined>, markup?: boolean }} [options]
     */
    update(text: string, { linkPreview, markup }?: {
        linkPreview?: (url: string) => Card | null | undefined | Promise<Card | null | undefined>;
        markup?: boolean;
    }): void;
    /** The card stays away until the text has another first link. */
    remove(): void;
    #private;
}
