/** Without case and accents. */
export const fold = (text: string) =>
  text
    .normalize("NFD")
    .replace(/[\u0300-\u036f]/g, "")
    .toLowerCase();

/** Whether the name has a word at which the typed text begins. */
export const matches = (name: string, typed: string) => ` ${fold(name)}`.includes(` ${fold(typed)}`);

export function utf8Bytes(text: string): number {
  let bytes = 0;
  for (const point of text) bytes += point.length > 1 ? 4 : point < "\u0080" ? 1 : point < "\u0800" ? 2 : 3;
  return bytes;
}
