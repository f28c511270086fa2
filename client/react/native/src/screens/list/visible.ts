import { useCallback, useState } from "react";
import { useRowsOnScreen, type ConversationRow } from "tertulia-react";

/** The rows that count as on screen until the list has measured itself. */
const FIRST_ROWS = 15;
/** The rows beyond each edge that count too, so that they are ready when the user scrolls. */
const MARGIN_ROWS = 4;

/** Reports a list's visible rows to the client. Returns the list's `onViewableItemsChanged`. */
export function useVisibleRows(rows: readonly ConversationRow[]) {
  const [[start, end], setRange] = useState([0, FIRST_ROWS]);
  useRowsOnScreen(rows.slice(start, end));
  return useCallback(({ viewableItems }: { viewableItems: { index: number | null }[] }) => {
    const indexes = viewableItems.flatMap((it) => it.index ?? []);
    if (indexes.length === 0) return;
    const [start, end] = [Math.max(0, Math.min(...indexes) - MARGIN_ROWS), Math.max(...indexes) + 1 + MARGIN_ROWS];
    setRange((range) => (range[0] === start && range[1] === end ? range : [start, end]));
  }, []);
}
