import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { UsageError } from '../../impl/support/usageError.ts';
import { RECORDED_HOSTS, RecordedLock } from '../dev/testing/hosts/recordedHosts.ts';
import {
  type EditableTraceLine,
  forge,
  STRANGER,
  withDirectory,
} from '../dev/testing/hosts/traces.ts';
import { LineReader } from './lineReader.ts';
import { TraceReader, type TraceStep, TraceViolation } from './reader.ts';

/** Calls `use` with the trace of a host that received a stranger's packet, accepted the lock and granted it. */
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
    const steps: TraceStep[] = [];
    for (let step = reader.next(); step; step = reader.next()) steps.push(step);
    return { steps, header: reader.header, ended: reader.ended };
  } finally {
    reader.close();
  }
}

function isAccepted(path: string): boolean {
  try {
    readAll(path);
    return true;
  } catch (error) {
    if (error instanceof TraceViolation || error instanceof UsageError) return false;
    throw error;
  }
}

describe('reading a trace', () => {
  test('returns the recorded header and steps', () => {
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

  test('detects a change to any single byte', () => {
    withTrace((path) => {
      const original = readFileSync(path);
      const unnoticed: number[] = [];
      for (const [offset, byte] of original.entries()) {
        for (const other of [byte ^ (1 << (offset % 8)), offset % 3 === 0 ? 0x0a : 0xff]) {
          const changed = Buffer.from(original);
          changed[offset] = other;
          writeFileSync(path, changed);
          if (other !== byte && isAccepted(path)) unnoticed.push(offset);
        }
      }
      expect(unnoticed).toEqual([]);
    });
  });

  test('detects dropped, repeated and swapped lines', () => {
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
        expect(() => readAll(path)).toThrow(TraceViolation);
      }
    });
  });

  test.each([0.5, 0.7, 0.99])(
    'reads a trace cut at %f of its length only with allowTorn',
    (fraction) => {
      withTrace((path) => {
        const original = readFileSync(path);
        const complete = readAll(path).steps;
        const cut = original.subarray(0, Math.floor(original.length * fraction));
        writeFileSync(path, cut);
        expect(() => readAll(path)).toThrow('--allow-torn');
        const { steps, ended } = readAll(path, true);
        expect(steps).toEqual(complete.slice(0, steps.length));
        expect(steps).toHaveLength(cut.toString().split('\n').length - 2);
        expect(ended).toBe(false);
      });
    },
  );

  test('accepts a trace cut between two lines, but does not mark it as ended', () => {
    withTrace((path) => {
      const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
      writeFileSync(path, `${lines.slice(0, 3).join('\n')}\n`);
      expect(readAll(path)).toMatchObject({ ended: false, steps: { length: 2 } });
    });
  });

  test.each<[string, (lines: EditableTraceLine[]) => void, RegExp]>([
    [
      'a host index out of range',
      ([header]) => Object.assign(header ?? {}, { host: 3 }),
      /no host 3/,
    ],
    [
      'a duplicate name',
      ([header]) => Object.assign(header?.hosts[0] ?? {}, { name: 'server2' }),
      /the same name/,
    ],
    [
      'a duplicate end point',
      ([header]) => Object.assign(header?.hosts[0] ?? {}, { endPoint: RECORDED_HOSTS[1] }),
      /the same end point/,
    ],
    ['a step without an action', ([, step]) => Object.assign(step ?? {}, { action: 7 }), /action/],
    [
      'half a byte',
      ([, step]) => Object.assign(step?.io[0] ?? {}, { bytes: '0' }),
      /io\[0\]\.bytes/,
    ],
    [
      'invalid hexadecimal',
      ([, step]) => Object.assign(step?.io[0] ?? {}, { bytes: 'xx' }),
      /bytes/,
    ],
    ['an invalid sender', ([, step]) => Object.assign(step?.io[0] ?? {}, { src: -1 }), /src/],
    [
      'an unknown operation',
      ([, step]) => Object.assign(step?.io[0] ?? {}, { op: 'X' }),
      /io\[0\]/,
    ],
    [
      'a wrong step count in the end marker',
      (lines) => Object.assign(lines.at(-1) ?? {}, { steps: 1 }),
      /not 1/,
    ],
    [
      'data after the end marker',
      (lines) => lines.push(lines[1] as EditableTraceLine),
      /unexpected data/,
    ],
  ])('reports %s as a violation, despite a valid seal', (_, change, problem) => {
    withTrace((path) => {
      forge(path, change);
      expect(() => readAll(path)).toThrow(TraceViolation);
      expect(() => readAll(path)).toThrow(problem);
    });
  });

  test('reports which file cannot be read, and why', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      expect(() => TraceReader.open(path)).toThrow(UsageError);
      expect(() => TraceReader.open(path)).toThrow(/x\.trace.*no such file/);
      expect(() => TraceReader.open(directory)).toThrow(UsageError);
      writeFileSync(path, '');
      expect(() => TraceReader.open(path)).toThrow(/no first line/);
      writeFileSync(path, 'Dear diary,\n');
      expect(() => TraceReader.open(path)).toThrow(/x\.trace is not a trace: its first line/);
    });
  });

  test('accepts a trace re-saved by a text editor', () => {
    withTrace((path) => {
      const original = readFileSync(path, 'utf8');
      const complete = readAll(path);
      for (const variant of [
        `\uFEFF${original}`,
        original.replaceAll('\n', '\r\n'),
        original.trimEnd(),
        `${original}\n\r\n\n`,
        original.replaceAll('\n', ' \t\n\n'),
      ]) {
        writeFileSync(path, variant);
        const { steps, ended } = readAll(path);
        expect(steps.map(({ line: _, ...step }) => step)).toEqual(
          complete.steps.map(({ line: _, ...step }) => step),
        );
        expect(ended).toBe(true);
      }
    });
  });

  test.each([
    ['after a restart', () => ({ restart: 0, state: {}, version: 99 })],
    ['in another file', (header) => ({ ...header, restart: 0, version: 99 })],
  ])('does not blame a later release that continues the trace %s', (_, startOf) => {
    withTrace((path) => {
      forge(path, (lines) => lines.push(startOf(lines[0])));
      expect(() => readAll(path)).toThrow(UsageError);
      expect(() => readAll(path)).toThrow('is a trace of another version (99');
    });
  });

  test.each<[string, (original: string) => string | Uint8Array, RegExp]>([
    ['in UTF-16 without a mark', (text) => Buffer.from(text, 'utf16le'), /line 1 has zero bytes/],
    ['that is compressed', (text) => gzipSync(text), /save it as UTF-8, uncompressed/],
    [
      'of a later version',
      (text) => text.replace(/"version":\d+/, '"version":99'),
      /is a trace of another version \(99, not 1 or 2 or .*\); check it with the version/,
    ],
    ['without its header', (text) => text.slice(text.indexOf('\n') + 1), /lacks its first part/],
    [
      'that is a history',
      () => '{"format":"ironfleet-history"}',
      /not a trace: it is a history, for/,
    ],
    ['that holds a key', () => '{"Pkcs12":""}', /is not a trace: it is a private key file/],
    [
      'with broken lines',
      (text) => text.replace('"action"', '\n"action"'),
      /line 2: this is not a trace record/,
    ],
    [
      'in another encoding',
      (text) => Buffer.from(text.replace('"accept"', '"accépt"'), 'latin1'),
      /not UTF-8 text \(line 3 has invalid bytes\)/,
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
  const linesOf = (text: string | Buffer, maxLine?: number): { lines: string[]; isTorn: boolean } =>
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

  test.each(['\n', ''])('are found in UTF-16 that ends with %j', (end) => {
    // One byte of "Ċ" is that of a newline.
    const lines = ['aĊb', 'Ċ', '😀'.repeat(40_000), 'end'];
    const bytes = Buffer.from(`\ufeff${lines.join('\r\n\n')}${end}`, 'utf16le');
    expect(linesOf(bytes)).toEqual({ lines, isTorn: end === '' });
    expect(linesOf(bytes.swap16())).toEqual({ lines, isTorn: end === '' });
  });

  test.each([
    ['inside a character', Buffer.from('a\n"é').subarray(0, -1)],
    ['and padded with zero bytes', Buffer.from('a\n"\0\0\0')],
  ])('end with a torn line if the file is cut %s', (_, bytes) => {
    expect(linesOf(bytes)).toEqual({ lines: ['a', expect.any(String)], isTorn: true });
    expect(() => linesOf(Buffer.concat([bytes, Buffer.from('\n')]))).toThrow(
      'it is not UTF-8 text (line 2 has',
    );
  });

  test('are limited in length', () => {
    expect(() => linesOf('x'.repeat(1_000_000), 500_000)).toThrow(/longer than 500000 bytes/);
  });
});
