// What Expo's libraries lack in a web export.

import { rgbaToThumbHash } from "thumbhash";

export async function thumbHashInBrowser(uri: string, { width, height }: { width: number; height: number }) {
  const image = Object.assign(document.createElement("img"), { src: uri });
  await image.decode();
  const context = Object.assign(document.createElement("canvas"), { width, height }).getContext("2d");
  if (!context) return undefined;
  context.drawImage(image, 0, 0, width, height);
  return btoa(String.fromCharCode(...rgbaToThumbHash(width, height, context.getImageData(0, 0, width, height).data)));
}

/** Downloads instead of opening: an HTML or SVG file at a `blob:` URL would run with the app's origin. */
export async function saveInBrowser({ uri, name = "" }: { uri: string; name?: string }) {
  if (!/^(blob|https?):/i.test(uri)) throw new TypeError("only a blob: or http(s): URL can be saved");
  Object.assign(document.createElement("a"), {
    href: uri,
    download: name,
    target: "_blank",
    rel: "noreferrer",
  }).click();
}
