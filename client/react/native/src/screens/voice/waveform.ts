// A voice message's loudness over time, as base64 of one byte for each bar. Pure.

const BARS_SENT = 48;
const SILENCE_DB = -55;

/** Converts decibels to a level from 0 to 1. */
export const levelOf = (decibels = SILENCE_DB) => Math.min(1, Math.max(0, 1 - decibels / SILENCE_DB)) || 0;

/** Splits the levels into `count` equal parts, and returns the peak of each. */
export function resampled(levels: number[], count: number) {
  return Array.from({ length: count }, (_, bar) => {
    const start = Math.floor((bar * levels.length) / count);
    const end = Math.max(start + 1, Math.floor(((bar + 1) * levels.length) / count));
    return Math.max(0, ...levels.slice(start, end));
  });
}

export function encodeWaveform(levels: number[]) {
  return btoa(String.fromCharCode(...resampled(levels, BARS_SENT).map((level) => Math.round(level * 255))));
}

/** A malformed waveform is treated as silence. */
export function decodeWaveform(waveform = "") {
  try {
    return Array.from(atob(waveform), (byte) => byte.charCodeAt(0) / 255);
  } catch {
    return [];
  }
}
