import { existsSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { withDirectory } from '../../harness/dev/testing/hosts/traces.ts';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import type { Io } from '../framework/io.ts';
import type { DurableStore } from '../storage/durableStore.ts';
import { UsageError } from '../support/usageError.ts';
import { TraceWriter, tracedStorage } from './traceWriter.ts';

const HEADER = {
  service: 'Test',
  serviceType: 'IronLock',
  hosts: [{ name: 'one', endPoint: 'a'.repeat(64) }],
  host: 0,
  parameters: { hold: 1 },
  start: {},
};

const NULL_IO: Io = { receive: () => undefined, readClock: () => 7, send: () => {} };

const linesIn = (path: string): string[] => readFileSync(path, 'utf8').split('\n').slice(0, -1);

describe('recording a trace', () => {
  test('writes steps only when flushed', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin(HEADER);
      expect(linesIn(path)).toHaveLength(1);
      const io = writer.watch(NULL_IO);
      io.receive();
      io.send('b'.repeat(64), Uint8Array.of(0, 255));
      writer.endStep('act', { n: 1 });
      writer.endStep('act', { n: 2 });
      expect(linesIn(path)).toHaveLength(1);
      writer.flush();
      const [, first, second] = linesIn(path).map((line) => JSON.parse(line));
      expect(first).toMatchObject({
        action: 'act',
        io: [{ op: 'T' }, { op: 'S', dst: 'b'.repeat(64), bytes: '00ff' }],
        state: { n: 1 },
      });
      expect(second).toMatchObject({ io: [], changes: { n: 2 } });
      writer.close(true);
      expect(JSON.parse(linesIn(path).at(-1) ?? '')).toMatchObject({ end: true, steps: 2 });
    });
  });

  test.each([
    ['IronRSLCounter', 'askForVotes'],
    ['Raft', 'requestVotes'],
  ])('writes the action requestVotes of %s as %s', (serviceType, action) => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin({ ...HEADER, serviceType });
      writer.endStep('requestVotes', {});
      writer.close(true);
      expect(JSON.parse(linesIn(path)[1])).toMatchObject({ action });
    });
  });

  test('omits an unfinished step', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin(HEADER);
      writer.watch(NULL_IO).readClock();
      writer.close(false);
      expect(linesIn(path)).toHaveLength(1);
    });
  });

  test('removes the file of a server that did not start', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin(HEADER);
      writer.discard();
      expect(existsSync(path)).toBe(false);
    });
  });

  test.skipIf(LACKS.specialFiles)('never removes a device', () => {
    TraceWriter.create('/dev/null', true).discard();
    expect(existsSync('/dev/null')).toBe(true);
  });

  test('passes all I/O through unchanged', () => {
    withDirectory((directory) => {
      const writer = TraceWriter.create(join(directory, 'x.trace'), false);
      const received = { src: 'a', bytes: Uint8Array.of(1) };
      const sent: unknown[] = [];
      const io = writer.watch({
        receive: () => received,
        readClock: () => 42,
        send: (...packet) => sent.push(packet),
      });
      expect(io.receive()).toBe(received);
      expect(io.readClock()).toBe(42);
      io.send('b', received.bytes);
      expect(sent).toEqual([['b', received.bytes]]);
      writer.close(false);
    });
  });

  test.each<[problem: string, state: unknown]>([
    ['state.cache is map', { cache: new Map([[1, 2]]) }],
    ['state is set', new Set()],
    ['state.key is bigint', { key: 7n }],
    ['state.log[1].value is bytes', { log: [{}, { value: Uint8Array.of(1) }] }],
    ['state.read is a function', { read: () => 1 }],
    ['state.at is an object of class Date', { at: new Date(0) }],
    ['state.at is NaN', { at: Number.NaN }],
    ['state.at is Infinity', { at: Number.POSITIVE_INFINITY }],
    ['state.at is -0', { at: -0 }],
    ['state[0] is undefined', [undefined]],
    ['state is undefined', undefined],
  ])('stops at a non-JSON state, and rejects it as the initial state: %s', (problem, state) => {
    withDirectory((directory) => {
      const { path, writer, warnings } = startedWriter(directory);
      writer.endStep('act', state);
      writer.endStep('act', {});
      writer.close(true);
      expect(warnings).toEqual([
        expect.stringContaining(`${problem}, which JSON cannot represent`),
      ]);
      expect(
        linesIn(path)
          .slice(1)
          .map((line) => JSON.parse(line)),
      ).toEqual([
        { end: true, steps: 0, early: expect.stringContaining(problem), seal: expect.any(String) },
      ]);
      const fresh = TraceWriter.create(path, true);
      const start = problem.replace('state', 'start');
      expect(() => fresh.begin({ ...HEADER, start: state })).toThrow(`${start}, which JSON`);
      fresh.close(false);
    });
  });

  test('accepts plain data and omits undefined properties', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin(HEADER);
      const state = { a: [1, 'x', null, { b: true }], c: { d: 0.5 } };
      writer.endStep('act', { ...state, offeredAt: undefined });
      writer.close(false);
      expect(JSON.parse(linesIn(path)[1] ?? '').state).toEqual(state);
    });
  });

  test.each<[what: string, step: (writer: TraceWriter) => void]>([
    ['packet', (writer) => writer.watch(NULL_IO).send('b', new Uint8Array(2000))],
    ['state', (writer) => writer.endStep('act', 'x'.repeat(4000))],
  ])('stops at a step whose %s is too long, while the host continues', (_, step) => {
    withDirectory((directory) => {
      const { path, writer, warnings } = startedWriter(directory, 4000);
      writer.endStep('act', {});
      expect(writer.hasStopped).toBe(false);
      step(writer);
      expect(writer.hasStopped).toBe(true);
      const sent: unknown[] = [];
      writer
        .watch({ ...NULL_IO, send: (...packet) => sent.push(packet) })
        .send('b', Uint8Array.of());
      expect(sent).toHaveLength(1);
      writer.endStep('act', {});
      writer.close(true);
      const early = 'a step of more than 4000 bytes is too long for a trace';
      expect(warnings).toEqual([
        `WARNING - Trace file ${path} ends after 1 steps, and the server goes on without recording: `
          + early,
      ]);
      expect(linesIn(path)).toHaveLength(3);
      expect(JSON.parse(linesIn(path).at(-1) ?? '')).toMatchObject({ end: true, steps: 1, early });
    });
  });

  test('writes before a flush if the buffer is full', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin(HEADER);
      const io = writer.watch(NULL_IO);
      for (let step = 0; step < 3; step++) {
        io.send('b', new Uint8Array(4_000_000).fill(step));
        writer.endStep('act', {});
      }
      expect(linesIn(path)).toHaveLength(3);
      writer.close(true);
      expect(linesIn(path)).toHaveLength(5);
    });
  });

  test('keeps an existing file unless overwrite is set', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      writeFileSync(path, 'precious');
      expect(() => TraceWriter.create(path, false)).toThrow(/exists already; give overwrite=true/);
      expect(readFileSync(path, 'utf8')).toBe('precious');
      TraceWriter.create(path, true).close(false);
      expect(readFileSync(path, 'utf8')).toBe('');
    });
  });

  test('creates the parent folder, or reports why it cannot', () => {
    withDirectory((directory) => {
      const trace = join(directory, 'new', 'x.trace');
      TraceWriter.create(trace, false).close(false);
      const path = join(trace, 'y.trace');
      expect(() => TraceWriter.create(path, false)).toThrow(UsageError);
      expect(() => TraceWriter.create(path, false)).toThrow(/y\.trace: it is not a folder/);
    });
  });

  test('resumes after the last complete line', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const run = (writer: TraceWriter, write: number): void => {
        writer.begin(HEADER, write);
        writer.endStep('act', {});
        writer.close(true);
      };
      run(TraceWriter.create(path, false), 0);
      writeFileSync(path, readFileSync(path, 'utf8').slice(0, -9)); // The last line is torn.
      run(TraceWriter.resume(path), 3);
      TraceWriter.resume(path).discard();
      const kinds = linesIn(path).map((line) => Object.keys(JSON.parse(line))[0]);
      expect(kinds).toEqual(['format', 'action', 'restart', 'action', 'end']);
      // A trace with a torn header starts from scratch.
      writeFileSync(path, '{"format":"iron');
      run(TraceWriter.resume(path), 0);
      expect(linesIn(path)).toHaveLength(3);
    });
  });

  test('keeps the recorded host list after a membership change', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const [first, second, third] = ['a', 'b', 'c'].map((digit) => digit.repeat(64));
      const hosts = [first, second, third].map((endPoint = '', number) => ({
        name: `server${number}`,
        endPoint,
        number,
      }));
      const members = { founders: 2, administrators: [] };
      const header = { ...HEADER, members };
      const writer = TraceWriter.create(path, false);
      writer.begin({ ...header, hosts: hosts.slice(0, 2), host: 1 }, 0);
      writer.close(true);
      const resumed = TraceWriter.resume(path);
      resumed.begin({ ...header, hosts: hosts.slice(1), host: 0 }, 1);
      const watched = resumed.watch({
        receive: () => undefined,
        readClock: () => 0,
        send: () => {},
      });
      for (const to of [first, second, third]) watched.send(to ?? '', Uint8Array.of(1));
      resumed.endStep('send', {});
      resumed.close(true);
      const { io } = JSON.parse(linesIn(path).at(-2) ?? '');
      expect(io.map(({ dst }: { dst: unknown }) => dst)).toEqual([0, 1, third]);
      const otherServer = { ...header, hosts, host: 0 };
      const warnings: string[] = [];
      TraceWriter.resume(path, undefined, (line) => warnings.push(line)).begin(otherServer, 2);
      expect(warnings).toEqual([expect.stringMatching(/belongs to another server/)]);
    });
  });

  test.for([
    [{ members: { founders: 3, administrators: [] } }, 'in which members could not change'],
    [{ parameters: { ...HEADER.parameters, forgets: true } }, 'whose protocol had no forgets'],
  ])('does not resume a trace of an earlier release that lacks %j', ([added, reason]) => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const warnings: string[] = [];
      const first = TraceWriter.create(path, false);
      first.begin(HEADER, 0);
      first.close(true);
      const before = readFileSync(path, 'utf8');
      const resumed = TraceWriter.resume(path, undefined, (line) => warnings.push(line));
      resumed.begin({ ...HEADER, ...added }, 1);
      resumed.endStep('act', {});
      resumed.close(true);
      expect(warnings).toEqual([expect.stringContaining(`${reason}, so the server`)]);
      expect(readFileSync(path, 'utf8')).toBe(before);
    });
  });

  test('does not modify a trace with other options, or a file that is not a trace', () => {
    withDirectory((directory) => {
      const { path, writer } = startedWriter(directory);
      writer.close(true);
      const otherOptions = { ...HEADER, parameters: { hold: 5 } };
      for (const [header, content] of [
        [otherOptions, readFileSync(path, 'utf8')],
        [HEADER, 'Dear diary,\n'],
      ] as const) {
        writeFileSync(path, content);
        const warnings: string[] = [];
        const resumed = TraceWriter.resume(path, undefined, (line) => warnings.push(line));
        resumed.begin(header, 1);
        resumed.endStep('act', {});
        resumed.close(true);
        expect(warnings).toEqual([
          expect.stringMatching(/belongs to another server.* goes on without/),
        ]);
        expect(readFileSync(path, 'utf8')).toBe(content);
      }
    });
  });

  test.each<[string, (path: string) => void]>([
    ['is missing', (path) => rmSync(path)],
    ['is empty', (path) => truncateSync(path)],
    ['has lost its first line', (path) => writeFileSync(path, `${linesIn(path)[1]}\n`)],
  ])('starts a continuation file if the existing one %s', (_, damage) => {
    withDirectory((directory) => {
      const { path, writer } = startedWriter(directory);
      writer.endStep('act', {});
      writer.close(true);
      damage(path);
      const warnings: string[] = [];
      const resumed = TraceWriter.resume(path, undefined, (line) => warnings.push(line));
      resumed.begin(HEADER, 7);
      resumed.endStep('act', {});
      resumed.close(true);
      expect(warnings).toEqual([expect.stringMatching(/earlier runs.*: cat EARLIER LATER/)]);
      const lines = linesIn(path).map((line) => JSON.parse(line));
      expect(lines.slice(-3)).toMatchObject([
        { restart: 7, start: {} },
        { state: {} },
        { end: true },
      ]);
    });
  });

  test('keeps recording after another process truncates the file', () => {
    withDirectory((directory) => {
      const { path, writer } = startedWriter(directory);
      writer.endStep('act', {});
      writer.writeAll();
      truncateSync(path);
      writer.endStep('act', Number.NaN);
      writer.close(true);
      expect(linesIn(path).map((line) => JSON.parse(line))).toMatchObject([
        { end: true, steps: 1 },
      ]);
    });
  });

  test('does not resume if steps of an earlier run are missing', () => {
    withDirectory((directory) => {
      const { path, writer } = startedWriter(directory);
      writer.endStep('act', Number.NaN);
      writer.close(true);
      const before = readFileSync(path, 'utf8');
      const warnings: string[] = [];
      const resumed = TraceWriter.resume(path, undefined, (line) => warnings.push(line));
      resumed.begin(HEADER, 1);
      resumed.endStep('act', {});
      resumed.close(true);
      expect(warnings).toEqual([expect.stringContaining('is missing steps of an earlier run')]);
      expect(readFileSync(path, 'utf8')).toBe(before);
    });
  });

  test.skipIf(!existsSync('/dev/full'))('does not begin on a full disk', () => {
    const writer = TraceWriter.create('/dev/full', true);
    expect(() => writer.begin(HEADER)).toThrow(UsageError);
    expect(() => writer.begin(HEADER)).toThrow(/\/dev\/full.*no space left/);
    writer.close(false);
  });
});

/** Returns a writer that has written its header, and the list that collects its warnings. */
function startedWriter(directory: string, maxLine?: number) {
  const path = join(directory, 'x.trace');
  const warnings: string[] = [];
  const writer = TraceWriter.create(path, true, maxLine, (line) => warnings.push(line));
  writer.begin(HEADER);
  return { path, writer, warnings };
}

test('a write is traced, with its number, before it reaches the disk', () => {
  const events: unknown[] = [];
  const store = {
    position: 6,
    isQuiet: true,
    isLong: false,
    write: (record: unknown) => events.push(record),
    save: (chunks: unknown) => events.push(chunks),
  } as unknown as DurableStore;
  const recorder = { noteWrite: (write: number) => events.push(write) } as TraceWriter;
  const storage = tracedStorage(store, recorder);
  storage.write([Uint8Array.of(1)]);
  const chunks = [Uint8Array.of(2)].values();
  storage.save(chunks);
  expect(events.slice(0, 2)).toEqual([7, [Uint8Array.of(1)]]);
  expect(events[2]).toBe(chunks);
  expect([storage.isQuiet, storage.isLong]).toEqual([true, false]);
  expect(tracedStorage(store, undefined)).toBe(store);
});
