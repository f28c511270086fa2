/**
 * @param {Tertulia} chat
 * @param {string} team
 * @returns {AsyncGenerator<TeamRecord, void>}
 */
export function exportTeam(chat: Tertulia, team: string): AsyncGenerator<TeamRecord, void>;
/**
 * @param {Tertulia} chat
 * @param {string} team
 * @param {number} patienceMs
 * @returns {Promise<TeamErasure>}
 */
export function eraseTeam(chat: Tertulia, team: string, patienceMs: number): Promise<TeamErasure>;
import type { Tertulia } from "./client.js";
import type { TeamRecord } from "./types.js";
import type { TeamErasure } from "./types.js";
