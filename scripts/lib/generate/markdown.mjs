// Writes Markdown tables.

/** @param {string[]} cells */
const line = (cells) => `|${cells.map((it) => (it ? ` ${it.replaceAll("|", "\\|")} ` : " ")).join("|")}|\n`;

/** @param {string[]} head @param {string[][]} rows */
export const table = (head, rows) => `${line(head)}|${"---|".repeat(head.length)}\n${rows.map(line).join("")}`;
