// Which events of a conversation are stored: ascending ranges of `seq`, with a gap between any two. Pure.

/** @typedef {{ first: number, last: number }} Run */

export function runAt(/** @type {Run[]} */ runs, /** @type {number} */ seq) {
  return runs.find(({ first, last }) => first <= seq && seq <= last);
}

export function withSeqs(/** @type {Run[]} */ runs, /** @type {number[]} */ seqs) {
  /** @type {Run[]} */
  const merged = [];
  for (const run of [...runs, ...seqs.map((seq) => ({ first: seq, last: seq }))].sort((a, b) => a.first - b.first)) {
    const before = merged[merged.length - 1];
    if (before && run.first <= before.last + 1) before.last = Math.max(before.last, run.last);
    else merged.push({ ...run });
  }
  return merged;
}

export function fromSeq(/** @type {Run[]} */ runs, /** @type {number} */ seq) {
  return runs.filter(({ last }) => last >= seq).map(({ first, last }) => ({ first: Math.max(first, seq), last }));
}
