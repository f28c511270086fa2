export { fold, matches } from "tertulia-client/text";

export function utf8Bytes(text: string): number {
  let bytes = 0;
  for (const point of text) bytes += point.length > 1 ? 4 : point < "\u0080" ? 1 : point < "\u0800" ? 2 : 3;
  return bytes;
}
