/** @typedef {{ first: number, last: number }} Run */
export function runAt(runs: Run[], seq: number): Run | undefined;
export function withSeqs(runs: Run[], seqs: number[]): Run[];
export function fromSeq(runs: Run[], seq: number): {
    first: number;
    last: number;
}[];
export type Run = {
    first: number;
    last: number;
};
