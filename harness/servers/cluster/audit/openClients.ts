/** # The key clients stay connected, but make no call, while the audit waits for the servers to converge */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Shell } from '../../../programs/world/shell.ts';
import { HOME } from '../../../programs/worldMessages.ts';

export const PAUSING_KINDS: readonly string[] = ['library', 'relay', 'redis', 'bulk'];

/** A client creates this file when its scheduled calls have ended. */
const IDLE_FILE = `${HOME}/idle`;
const RESUME_SIGNAL = 'SIGUSR2';
const POLL_MS = 50;
const KEEP_ALIVE_MS = 60_000;

/** A client's side. */
export async function pauseForAudit(): Promise<void> {
  // A signal listener does not keep a process alive.
  const timer = setInterval(() => {}, KEEP_ALIVE_MS);
  writeFileSync(IDLE_FILE, '');
  await new Promise((resolve) => process.once(RESUME_SIGNAL, resolve));
  clearInterval(timer);
}

/** The operator's side. Runs `audit` when each client has paused or exited. */
export async function whileClientsPause(
  shell: Shell,
  clients: readonly string[],
  audit: () => Promise<void>,
): Promise<void> {
  const hasPaused = (name: string): boolean => shell.read(name, IDLE_FILE) !== undefined;
  for (const name of clients)
    while (shell.isRunning(name) && !hasPaused(name)) await sleep(POLL_MS);
  await audit();
  for (const name of clients.filter(hasPaused)) shell.signal(name, RESUME_SIGNAL);
}
