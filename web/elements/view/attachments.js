// The files of a message: pictures in place, players for video and sound, and a button for anything else. And its link card.

import { hostOf } from "../tertulia-client/text/index.js";
import { attempt } from "../ui/announce.js";
import { openDialog } from "../ui/dialog.js";
import { button, h } from "../ui/dom.js";
import * as icons from "../ui/icons.js";
import { withoutControls } from "../words/names.js";
import { sizeText } from "../words/summaries.js";

/** What every browser can show. */
const PICTURE = /^image\/(avif|gif|jpeg|png|svg\+xml|webp)$/;
const [RATIO_MIN, RATIO_MAX] = [0.6, 2.5];

/** @typedef {(() => Promise<string>) | null} Link `null` until the message is sent */
/** @typedef {Omit<MessageFile, "isEncrypted"> & { isEncrypted?: boolean }} ShownFile */

/**
 * A video's thumbnail and a card's picture are attachments too, and are left out.
 * @param {App} app
 * @param {MessageItem} item
 */
export function attachmentsView({ files, encryption }, item) {
  const { event: message, link: card } = item;
  /** @type {ShownFile[]} */
  const all = item.isEncrypted ? (item.files ?? []) : item.attachments.map((it, index) => ({ ...it, index }));
  const views = all.flatMap((given) => {
    if (given.thumbnail_of !== undefined || given.index === card?.picture) return [];
    const shown = { ...given, name: withoutControls(given.name) };
    const link =
      message && (() => (given.isEncrypted && encryption?.link(message, given)) || files.link(message, given.index));
    return PICTURE.test(shown.content_type) ? picture(shown, link) : file(shown, link);
  });
  return [...views, card && linkCard(card)];
}

/** The sender chose the title, so the real host is shown with it. */
function linkCard(/** @type {{ url: string, title: string }} */ { url, title }) {
  const host = /^https?:/i.test(url) && hostOf(url);
  const words = host && h("span", { class: "titles" }, h("strong", {}, withoutControls(title)), h("small", {}, host));
  return (
    words && h("a", { class: "file", testid: "card", href: url, target: "_blank", rel: "noopener noreferrer" }, words)
  );
}

/**
 * It has its size from the start, and is fetched when it comes into view.
 * @param {ShownFile} attachment
 * @param {Link} link
 */
function picture(attachment, link) {
  const { name, width, height } = attachment;
  const image = h("img", { alt: "", testid: "picture", onerror: () => element.replaceWith(file(attachment, link)) });
  const element = button(
    { class: "picture", "aria-label": `Picture: ${name}`, onclick: () => link && attempt(view(name, link)) },
    image,
  );
  element.style.aspectRatio = String(
    width && height ? Math.min(RATIO_MAX, Math.max(RATIO_MIN, width / height)) : 4 / 3,
  );
  const observer = new IntersectionObserver((entries) => {
    if (!link || !entries.some((entry) => entry.isIntersecting)) return;
    observer.disconnect();
    link().then(
      (url) => (image.src = url),
      () => element.replaceWith(file(attachment, link)),
    );
  });
  observer.observe(element);
  return element;
}

/**
 * @param {string} name
 * @param {NonNullable<Link>} link
 */
async function view(name, link) {
  const url = await link();
  const original = h("a", { href: url, target: "_blank", rel: "noopener noreferrer" }, "Open the original");
  openDialog({ title: name, testid: "viewer", className: "viewer" }, h("img", { src: url, alt: name }), original);
}

/**
 * @param {ShownFile} attachment
 * @param {Link} link
 */
function file({ name, content_type: type, size_bytes: bytes, isEncrypted }, link) {
  const player = /** @type {"video" | "audio" | undefined} */ (/^(video|audio)\//.exec(type)?.[1]);
  const activate = async () => {
    if (!link) return;
    if (!player || !h(player).canPlayType(type))
      return isEncrypted ? h("a", { href: await link(), download: name }).click() : openTab(link);
    // Its link expires. The button gets a new one.
    const onerror = () => media.replaceWith(element);
    const media = h(player, { src: await link(), controls: true, autoplay: true, "aria-label": name, onerror });
    element.replaceWith(media);
    media.focus();
  };
  const words = h(
    "span",
    { class: "titles" },
    h("strong", {}, name),
    h("small", {}, `${player ? "Play" : "Open"} · ${sizeText(bytes)}`),
  );
  const element = button({ class: "file", testid: "file", onclick: () => attempt(activate()) }, icons.file(), words);
  return element;
}

/** The tab opens before the link is known: Safari allows that only during the click. */
async function openTab(/** @type {NonNullable<Link>} */ link) {
  const tab = open();
  if (!tab) throw new Error("The browser does not allow this page to open a tab.");
  tab.opener = null;
  try {
    tab.location.replace(await link());
  } catch (error) {
    tab.close();
    throw error;
  }
}
