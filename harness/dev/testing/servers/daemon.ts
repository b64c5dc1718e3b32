/** # Third-party servers in tests */
import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 200;

export interface Daemon {
  /** Polls until `probe` succeeds. Throws with the program's log if it exits first. */
  waitUntil(probe: () => Promise<unknown>): Promise<void>;
  kill(): Promise<void>;
}

/** Starts a program from `PATH`. It inherits no other variable, so that no setting of the user reaches it. */
export function startDaemon(program: string, args: readonly string[], cwd: string): Daemon {
  const env = { PATH: process.env['PATH'] };
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (text) => {
    log += text;
  });
  child.on('error', ({ message }) => {
    log += message;
  });
  const closed = new Promise<void>((resolve) => child.on('close', () => resolve()));
  return {
    async waitUntil(probe) {
      while (child.exitCode === null && child.signalCode === null) {
        try {
          return void (await probe());
        } catch {
          await sleep(POLL_MS);
        }
      }
      throw new Error(`${program} is not running: ${log}`);
    },
    kill() {
      child.kill('SIGKILL');
      return closed;
    },
  };
}
