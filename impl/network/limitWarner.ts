/** # Warnings about limits that are hit */

const QUIET_MS = 10 * 60_000;

/** Returns a function that logs each text at most every ten minutes. The texts must not depend on the peer. */
export function limitWarner(warn: (line: string) => void): (text: string) => void {
  const quietUntil = new Map<string, number>();
  return (text) => {
    const now = performance.now();
    if (now < (quietUntil.get(text) ?? now)) return;
    quietUntil.set(text, now + QUIET_MS);
    warn(`WARNING - ${text}`);
  };
}
