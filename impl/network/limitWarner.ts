/** # Warnings about limits that are hit */

const QUIET_MS = 10 * 60_000;

/** Logs each `text` at most every ten minutes. Only `detail` may depend on the peer. */
export type LimitWarner = (text: string, detail?: string) => void;

export function limitWarner(warn: (line: string) => void): LimitWarner {
  const quietUntil = new Map<string, number>();
  return (text, detail) => {
    const now = performance.now();
    if (now < (quietUntil.get(text) ?? now)) return;
    quietUntil.set(text, now + QUIET_MS);
    warn(`WARNING - ${text}${detail === undefined ? '' : `: ${detail}`}`);
  };
}
