/**
 * # Running commands in-process
 *
 * Runs `ironfleet` in the test's process, which is much faster than spawning it. Only for commands that exit by
 * themselves and do not involve signals, terminals or worker threads.
 */
import { setMaxListeners } from 'node:events';
import { vi } from 'vitest';
import { runCommand } from '../../../commands/runCommand.ts';
import type { ProcessResult } from '../serverProcess.ts';

const STREAMS = ['stdout', 'stderr'] as const;
const EVENTS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'exit'] as const;

// Each command assumes that it owns the process and leaves listeners behind, which Node would warn about.
setMaxListeners(0);

let lastRun: Promise<unknown> = Promise.resolve();

/** Runs a command to completion. Calls are serialised. */
export function ironfleet(...args: readonly string[]): Promise<ProcessResult> {
  const result = lastRun.then(() => run(args));
  lastRun = result.catch(() => {});
  return result;
}

async function run(args: readonly string[]): Promise<ProcessResult> {
  const { argv, exitCode } = process;
  const listeners = EVENTS.map((event) => [event, new Set(process.rawListeners(event))] as const);
  const output = { stdout: '', stderr: '' };
  const spies = STREAMS.map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk, ...rest) => {
      output[name] += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
      const done = rest.at(-1);
      if (typeof done === 'function') done();
      return true;
    }),
  );
  process.argv = [process.execPath, 'ironfleet', ...args];
  process.exitCode = 0;
  try {
    await runCommand();
    return { code: process.exitCode, ...output };
  } finally {
    for (const spy of spies) spy.mockRestore();
    Object.assign(process, { argv, exitCode });
    // Remove the command's listeners, so that signals go to the test runner again.
    for (const [event, known] of listeners) {
      for (const listener of process.rawListeners(event)) {
        if (!known.has(listener)) process.off(event, listener as () => void);
      }
    }
  }
}
