// A place inside its bubble.

import { mapsLinkOf } from "../tertulia-client/views/index.js";
import { h } from "../ui/dom.js";
import * as moreIcons from "../ui/media-icons.js";
import { t } from "../words/texts.js";

/** An iPad calls itself a Macintosh. */
const platform = () =>
  /Android/.test(navigator.userAgent) ? "android" : /iPhone|Macintosh/.test(navigator.userAgent) ? "ios" : "other";

/**
 * @param {import("../tertulia-client/views/index.js").Place} place
 * @param {App["options"]} options
 */
export function placeView(place, { placePicture }) {
  const src = place.position && placePicture?.(place.position);
  const picture = src && h("img", { src, alt: "", loading: "lazy", onerror: () => picture && picture.remove() });
  return h(
    "a",
    { class: "place", testid: "place", href: mapsLinkOf(place, platform()), target: "_blank", rel: "noreferrer" },
    picture,
    moreIcons.place(),
    h("span", { class: "titles" }, h("strong", {}, place.name || t.place), h("small", {}, t.openMaps)),
  );
}
