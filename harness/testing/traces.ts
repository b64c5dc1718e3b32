/**
 * # Traces for tests
 *
 * What lock servers record, made without a network and always the same; and traces changed by hand
 * and sealed again, which is what somebody would do who wants to be believed.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SealChain } from '../../impl/trace/traceFormat.ts';
import { Expansion } from '../evidence/trace/expansion.ts';
import { endPoint, RECORDED_HOSTS, RecordedLock } from './recordedHosts.ts';

/** Calls `use` with a new directory, which is gone afterwards. */
export function withDirectory<T>(use: (directory: string) => T): T {
  const directory = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  try {
    return use(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export const STRANGER = endPoint('e');

/**
 * A line of a trace without its seal, for tests to change as they like; each has only some of
 * these.
 */
export interface Line {
  action: string;
  io: Record<string, unknown>[];
  state: Record<string, unknown>;
  start: Record<string, unknown>;
  hosts: Record<string, unknown>[];
  steps: number;
  [field: string]: unknown;
}

/** Changes a trace, whose lines say all in full, and seals it again. */
export function forge(path: string, change: (lines: Line[]) => void): void {
  const lines = linesOf(path);
  change(lines);
  const chain = new SealChain();
  const sealed = lines.map((line) => `${chain.seal(JSON.stringify(line).slice(0, -1))}\n`);
  writeFileSync(path, sealed.join(''));
}

/** The lines of a trace without their seals and what they leave out. */
export function linesOf(path: string): Line[] {
  const expansion = new Expansion();
  return readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map((text) => {
      const { seal: _, state, changes, ...line } = JSON.parse(text);
      if ('restart' in line) expansion.restart();
      for (const packet of line.io ?? line.packets ?? []) {
        if ('bytes' in packet) packet.bytes = expansion.payload(packet);
        delete packet.again;
      }
      const after = 'action' in line ? expansion.state({ state, changes }) : state;
      return after === undefined ? line : { ...line, state: after };
    });
}

/**
 * Calls `use` with the traces of three hosts that have passed the lock around, and heard from a
 * stranger.
 */
export const withTraces = <T>(use: (paths: [string, string, string], lock: RecordedLock) => T): T =>
  withDirectory((directory) => {
    const lock = new RecordedLock(directory);
    lock.post(STRANGER, RECORDED_HOSTS[1] ?? '', Uint8Array.of(0xff));
    lock.run(30);
    lock.close();
    return use([...lock.paths] as [string, string, string], lock);
  });
