/**
 * # Traces for tests
 *
 * Deterministic traces of lock servers, recorded without a network, and a helper that edits and reseals a trace as a
 * forger would.
 */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SealChain } from '../../../../impl/trace/traceFormat.ts';
import { DeltaDecoder } from '../../../traces/deltaDecoder.ts';
import { removeFolder } from '../platform.ts';
import { endPoint, RECORDED_HOSTS, RecordedLock } from './recordedHosts.ts';

/** Calls `use` with a temporary directory, and removes it afterwards. */
export function withDirectory<T>(use: (directory: string) => T): T {
  const directory = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  try {
    return use(directory);
  } finally {
    removeFolder(directory);
  }
}

export const STRANGER = endPoint('e');

/** A trace line without its seal. Each kind of line has only some of these fields. */
export interface EditableTraceLine {
  action: string;
  io: Record<string, unknown>[];
  state: Record<string, unknown>;
  start: Record<string, unknown>;
  hosts: Record<string, unknown>[];
  steps: number;
  [field: string]: unknown;
}

/** Lets `change` edit the expanded lines of a trace, then reseals the file. */
export function forge(path: string, change: (lines: EditableTraceLine[]) => void): void {
  const lines = linesOf(path);
  change(lines);
  const chain = new SealChain();
  const sealed = lines.map((line) => `${chain.seal(JSON.stringify(line).slice(0, -1))}\n`);
  writeFileSync(path, sealed.join(''));
}

/** Reads the lines of a trace without their seals, expanding repeated payloads and state deltas. */
export function linesOf(path: string): EditableTraceLine[] {
  const expansion = new DeltaDecoder();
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

/** Calls `use` with the traces of three hosts that have passed the lock around and received a stranger's packet. */
export const withTraces = <T>(use: (paths: [string, string, string], lock: RecordedLock) => T): T =>
  withDirectory((directory) => {
    const lock = new RecordedLock(directory);
    lock.post(STRANGER, RECORDED_HOSTS[1] ?? '', Uint8Array.of(0xff));
    lock.run(30);
    lock.close();
    return use([...lock.paths] as [string, string, string], lock);
  });
