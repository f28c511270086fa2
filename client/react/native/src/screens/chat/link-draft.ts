import { useEffect, useReducer, useState } from "react";
import { LinkDraft } from "tertulia-client/views";

import { useBehavior, type LinkPreview } from "../behavior";
import { useTexts } from "../words/context";

export function useLinkDraft(text: string, { isEncrypted }: { isEncrypted?: boolean }) {
  const [{ linkPreview, encryptedLinkPreviews }, { markup }] = [useBehavior(), useTexts().content];
  const [, changed] = useReducer((count: number) => count + 1, 0);
  const [draft] = useState(() => new LinkDraft<LinkPreview>(changed));
  useEffect(() => () => draft.update(""), [draft]);
  useEffect(
    () => draft.update(text, { linkPreview, markup, isEncrypted, encryptedLinkPreviews }),
    [draft, text, linkPreview, markup, isEncrypted, encryptedLinkPreviews],
  );
  return { link: draft.link, removeLink: () => draft.remove() };
}
