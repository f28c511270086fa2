/**
 * A timeout that counts only the time in which the process runs. It waits in steps, so a suspension of any length uses
 * up one step. Returns the function that cancels it.
 * @param {number} timeoutMs
 * @param {() => void} action
 */
export function deadline(timeoutMs: number, action: () => void): () => void;
export class Timers {
    has(name: string): boolean;
    /**
     * In place of the one of this name.
     * @param {string} name
     * @param {number} delayMs
     * @param {() => void} action
     */
    set(name: string, delayMs: number, action: () => void): void;
    clear(name: string): void;
    clearAll(): void;
    clearAllBut(kept: string): void;
    #private;
}
