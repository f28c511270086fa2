// Loads the emoji picker and its list when it is first opened.

import { toast } from "../ui/announce.js";

/**
 * @param {App} app
 * @param {Element} anchor
 * @param {(emoji: string) => void} picked
 */
export async function openEmojiPicker(app, anchor, picked) {
  const picker = await import("./emoji-picker.js").catch(() => null);
  if (!picker) return toast("The emoji could not be loaded. Check the connection.");
  picker.showEmojiPicker(app, anchor, picked);
}
