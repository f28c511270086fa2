// What `tertulia-client/views` leaves to this kit's sentences.

import type { Event } from "tertulia-client";
import { errorText as textOfError, senderOf, summaryOf } from "tertulia-client/views";
import { useClientValue } from "tertulia-react";

import { useTexts, type Words } from "./context";

/** Joins what is not empty or `false`. */
export const joined = (parts: unknown[], separator = ", ") => parts.filter(Boolean).join(separator);

export function useSender(id: string) {
  const t = useTexts();
  return useClientValue((client) => senderOf(client, t, id));
}

/** The summary of an event that has just arrived. */
export function summaryOfEvent(t: Words, { content, attachments, media, custom, app_data, ciphertext }: Event) {
  return summaryOf(t, {
    text: content,
    attachments: attachments?.map((file, index) => ({ ...file, ...media?.[index] })),
    custom,
    appData: app_data,
    isEncrypted: !!ciphertext,
  });
}

/** An error's own message is for developers, and never shown. */
export const errorText = (t: Words, error: unknown) => textOfError(t, error);
