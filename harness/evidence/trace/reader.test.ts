import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { RECORDED_HOSTS, RecordedLock } from '../../testing/recordedHosts.ts';
import { type EditableTraceLine, forge, STRANGER, withDirectory } from '../../testing/traces.ts';
import { LineReader } from './lines.ts';
import { type RecordedStep, TraceReader, TraceRefusal } from './reader.ts';

/**
 * Calls `use` with the trace of a host that has accepted and granted, and heard from a stranger.
 */
const withTrace = <T>(use: (path: string) => T): T =>
  withDirectory((directory) => {
    const lock = new RecordedLock(directory);
    lock.post(STRANGER, RECORDED_HOSTS[1] ?? '', Uint8Array.of(0xff));
    lock.run(4);
    lock.close();
    return use(lock.paths[1] ?? '');
  });

function readAll(path: string, allowTorn = false) {
  const reader = TraceReader.open(path, allowTorn);
  try {
    const steps: RecordedStep[] = [];
    for (let step = reader.next(); step; step = reader.next()) steps.push(step);
    return { steps, header: reader.header, ended: reader.ended };
  } finally {
    reader.close();
  }
}

function isTaken(path: string): boolean {
  try {
    readAll(path);
    return true;
  } catch (error) {
    if (error instanceof TraceRefusal || error instanceof UsageError) return false;
    throw error;
  }
}

describe('reading a trace', () => {
  test('gives back what was recorded', () => {
    withTrace((path) => {
      const { steps, header, ended } = readAll(path);
      expect(header).toMatchObject({
        service: 'Test',
        serviceType: 'IronLock',
        host: 1,
        start: { held: false, epoch: 0 },
      });
      expect(header.hosts.map((host) => host.endPoint)).toEqual(RECORDED_HOSTS);
      expect(ended).toBe(true);
      expect(steps.slice(0, 3)).toEqual([
        {
          host: 1,
          line: 2,
          action: 'ignore',
          io: [{ op: 'R', src: STRANGER, bytes: 'ff' }],
          state: { held: false, epoch: 0 },
        },
        {
          host: 1,
          line: 3,
          action: 'accept',
          io: [
            { op: 'R', src: 0, bytes: '00000000000000000000000000000002' },
            { op: 'S', dst: 0, bytes: '00000000000000010000000000000002' },
          ],
          state: { held: true, epoch: 2 },
        },
        {
          host: 1,
          line: 4,
          action: 'grant',
          io: [
            { op: 'C', now: 8 },
            { op: 'S', dst: 2, bytes: '00000000000000000000000000000003' },
          ],
          state: { held: false, epoch: 2, offeredAt: 8 },
        },
      ]);
    });
  });

  test('notices any one byte that changes', () => {
    withTrace((path) => {
      const original = readFileSync(path);
      const unnoticed: number[] = [];
      for (const [at, byte] of original.entries()) {
        for (const other of [byte ^ (1 << (at % 8)), at % 3 === 0 ? 0x0a : 0xff]) {
          const changed = Buffer.from(original);
          changed[at] = other;
          writeFileSync(path, changed);
          if (other !== byte && isTaken(path)) unnoticed.push(at);
        }
      }
      expect(unnoticed).toEqual([]);
    });
  });

  test('notices lines that are left out, repeated or exchanged', () => {
    withTrace((path) => {
      const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
      const [header = '', first = '', second = ''] = lines;
      for (const changed of [
        [header, second, ...lines.slice(3)],
        [header, first, first, ...lines.slice(2)],
        [header, second, first, ...lines.slice(3)],
        [...lines, first],
      ]) {
        writeFileSync(path, `${changed.join('\n')}\n`);
        expect(() => readAll(path)).toThrow(TraceRefusal);
      }
    });
  });

  test.each([0.5, 0.7, 0.99])('reads a trace cut at %f of its length only if told to', (at) => {
    withTrace((path) => {
      const original = readFileSync(path);
      const whole = readAll(path).steps;
      const cut = original.subarray(0, Math.floor(original.length * at));
      writeFileSync(path, cut);
      expect(() => readAll(path)).toThrow('--allow-torn');
      const { steps, ended } = readAll(path, true);
      expect(steps).toEqual(whole.slice(0, steps.length));
      expect(steps).toHaveLength(cut.toString().split('\n').length - 2);
      expect(ended).toBe(false);
    });
  });

  test('a trace that ends between two lines has no last line', () => {
    withTrace((path) => {
      const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
      writeFileSync(path, `${lines.slice(0, 3).join('\n')}\n`);
      expect(readAll(path)).toMatchObject({ ended: false, steps: { length: 2 } });
    });
  });

  test.each<[string, (lines: EditableTraceLine[]) => void, RegExp]>([
    ['no host', ([header]) => Object.assign(header ?? {}, { host: 3 }), /no host 3/],
    [
      'one name twice',
      ([header]) => Object.assign(header?.hosts[0] ?? {}, { name: 'server2' }),
      /one name/,
    ],
    [
      'one end point twice',
      ([header]) => Object.assign(header?.hosts[0] ?? {}, { endPoint: RECORDED_HOSTS[1] }),
      /one end point/,
    ],
    ['a step without an action', ([, step]) => Object.assign(step ?? {}, { action: 7 }), /action/],
    [
      'half a byte',
      ([, step]) => Object.assign(step?.io[0] ?? {}, { bytes: '0' }),
      /io\[0\]\.bytes/,
    ],
    [
      'bytes that are none',
      ([, step]) => Object.assign(step?.io[0] ?? {}, { bytes: 'xx' }),
      /bytes/,
    ],
    ['a party that is none', ([, step]) => Object.assign(step?.io[0] ?? {}, { src: -1 }), /src/],
    [
      'an unknown operation',
      ([, step]) => Object.assign(step?.io[0] ?? {}, { op: 'X' }),
      /io\[0\]/,
    ],
    [
      'another count at the end',
      (lines) => Object.assign(lines.at(-1) ?? {}, { steps: 1 }),
      /not 1/,
    ],
    [
      'more after the end',
      (lines) => lines.push(lines[1] as EditableTraceLine),
      /something follows/,
    ],
  ])('refuses %s, however well sealed', (_, change, problem) => {
    withTrace((path) => {
      forge(path, change);
      expect(() => readAll(path)).toThrow(TraceRefusal);
      expect(() => readAll(path)).toThrow(problem);
    });
  });

  test('says which file cannot be read, and why', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      expect(() => TraceReader.open(path)).toThrow(UsageError);
      expect(() => TraceReader.open(path)).toThrow(/x\.trace.*no such file/);
      expect(() => TraceReader.open(directory)).toThrow(UsageError);
      writeFileSync(path, '');
      expect(() => TraceReader.open(path)).toThrow(/no first line/);
      writeFileSync(path, 'Dear diary,\n');
      expect(() => TraceReader.open(path)).toThrow(/x\.trace is no trace: its first line/);
    });
  });

  test('takes one that was saved again for what it is', () => {
    withTrace((path) => {
      const original = readFileSync(path, 'utf8');
      const whole = readAll(path);
      for (const same of [
        `\uFEFF${original}`,
        original.replaceAll('\n', '\r\n'),
        original.trimEnd(),
        `${original}\n\r\n\n`,
        original.replaceAll('\n', ' \t\n\n'),
      ]) {
        writeFileSync(path, same);
        const { steps, ended } = readAll(path);
        expect(steps.map(({ line: _, ...step }) => step)).toEqual(
          whole.steps.map(({ line: _, ...step }) => step),
        );
        expect(ended).toBe(true);
      }
    });
  });

  test.each<[string, (original: string) => string | Uint8Array, RegExp]>([
    ['in UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'), /UTF-16; save it as UTF-8/],
    ['in UTF-16 without a mark', (text) => Buffer.from(text, 'utf16le'), /UTF-16/],
    ['that is compressed', (text) => gzipSync(text), /compressed; unpack it with gunzip/],
    [
      'of a later version',
      (text) => text.replace('"version":4', '"version":6'),
      /is a trace of another version \(6, not 1 or 2 or 3 or 4 or 5\); check it with the version/,
    ],
    ['without its beginning', (text) => text.slice(text.indexOf('\n') + 1), /has no beginning/],
    ['of something else', () => '{"format":"ironfleet-history"}', /no trace: it is a history, for/],
    ['that holds a key', () => '{"Pkcs12":""}', /is no trace: it is a private key file/],
    [
      'with broken lines',
      (text) => text.replace('"action"', '\n"action"'),
      /line 2: this is no line/,
    ],
    [
      'in another encoding',
      (text) => Buffer.from(text.replace('"accept"', '"accépt"'), 'latin1'),
      /line 3: it was saved in another encoding/,
    ],
  ])('does not blame a server for a file %s', (_, change, problem) => {
    withTrace((path) => {
      writeFileSync(path, change(readFileSync(path, 'utf8')));
      expect(() => readAll(path)).toThrow(UsageError);
      expect(() => readAll(path)).toThrow(problem);
    });
  });
});

describe('the lines of a file', () => {
  const linesOf = (text: string, maxLine?: number): { lines: string[]; isTorn: boolean } =>
    withDirectory((directory) => {
      const path = join(directory, 'text');
      writeFileSync(path, text);
      const reader = new LineReader(path, maxLine);
      const lines: string[] = [];
      for (let line = reader.next(); line; line = reader.next()) lines.push(line.toString());
      const { isTorn } = reader;
      reader.close();
      return { lines, isTorn };
    });

  test.each([0, 1, 1000, 65_535, 65_536, 65_537, 1_000_000])(
    'are found however long they are: %i bytes',
    (length) => {
      const all = ['x', 'y'.repeat(length), '', 'z'.repeat(length), 'end'];
      const lines = all.filter((line) => line !== '');
      expect(linesOf(`${all.join('\n')}\n`)).toEqual({ lines, isTorn: false });
      expect(linesOf(all.join('\r\n'))).toEqual({ lines, isTorn: true });
    },
  );

  test('are bounded', () => {
    expect(() => linesOf('x'.repeat(1_000_000), 500_000)).toThrow(/longer than 500000 bytes/);
  });
});
