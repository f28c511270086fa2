import { useEffect, useState } from "react";
import { linksOf, parse } from "tertulia-client/text";

import { useBehavior, type LinkPreview } from "../behavior";
import { webHostOf } from "../message/LinkCard";
import { useStable } from "../ui/stable";
import { useTexts } from "../words/context";

/** An address that is still being typed is not looked up. */
const DELAY_MS = 500;

/** The card that the app supplies for the first link of a draft. Sending does not wait for it. */
export function useLinkDraft(text: string) {
  const [{ linkPreview }, { content }] = [useBehavior(), useTexts()];
  const url = linkPreview && linksOf(parse(text, content)).find(webHostOf);
  const [found, setFound] = useState<{ url: string; card?: LinkPreview | null }>();
  const lookUp = useStable(async (url: string) => linkPreview?.(url));
  useEffect(() => {
    if (!url) return;
    let isWanted = true;
    const ask = () => void lookUp(url).then((card) => isWanted && setFound({ url, card }), console.warn);
    const timer = setTimeout(ask, DELAY_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [url, lookUp]);
  const link = url && found?.url === url && found.card?.title ? { ...found.card, url } : undefined;
  return { link, removeLink: () => setFound(undefined) };
}
