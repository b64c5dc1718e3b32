import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { UndoError } from '../rsl/serviceFailure.ts';
import { UndoLog } from './undoLog.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
  // The process has run for a while.
  vi.advanceTimersByTime(1_000_000);
});

afterEach(() => {
  vi.useRealTimers();
});

/** Appends each request to a text. `replayed` has the requests that this instance has executed. */
class Text {
  static deserialize = (state) => new Text(Buffer.from(state).toString());
  replayed = [];

  constructor(text = '') {
    this.text = text;
  }

  serialize() {
    return Buffer.from(this.text);
  }

  handleRequest(request) {
    this.replayed.push(request);
    this.text += Buffer.from(request).toString();
    return Buffer.from(`${this.text.length}`);
  }
}

function write(log, app, text, durationMs = 0) {
  const request = Buffer.from(text);
  log.beforeWrite(app);
  vi.advanceTimersByTime(durationMs);
  log.afterWrite(request, app.handleRequest(request));
}

/** Counts the snapshots that 100 writes cause. */
function countSnapshots({ writeMs = 0, idleMs = 0, snapshotMs = 0 }) {
  const log = new UndoLog(Text);
  const app = new Text();
  const serialize = vi.spyOn(app, 'serialize').mockImplementation(() => {
    vi.advanceTimersByTime(snapshotMs);
    return Buffer.from(app.text);
  });
  for (let count = 0; count < 100; count++) {
    write(log, app, 'x', writeMs);
    vi.advanceTimersByTime(idleMs);
  }
  return serialize.mock.calls.length;
}

test('an undo replays writes of any length, in order', () => {
  const log = new UndoLog(Text);
  const app = new Text('base');
  for (const length of [3, 0, 700, 701, 10_000, 1]) write(log, app, `${length}`.repeat(length));
  const restored = log.undo();
  expect(restored.replayed).toHaveLength(6);
  expect(restored.text).toBe(app.text);
});

test('a service that modifies a replayed request or its state does not affect the next undo', () => {
  const deserialize = vi.fn(Text.deserialize);
  const log = new UndoLog({ deserialize });
  write(log, new Text('base'), '+');
  log.undo().replayed[0].fill(0);
  deserialize.mock.lastCall[0].fill(0);
  expect(log.undo().text).toBe('base+');
});

test.for([
  ['fast writes', { writeMs: 0.001 }],
  ['idle time between writes', { idleMs: 1000 }],
  ['writes that are fast compared with a snapshot', { writeMs: 10, snapshotMs: 1000 }],
])('the base is not renewed for %s', ([, times]) => {
  expect(countSnapshots(times)).toBe(1);
});

test('slow writes renew the base regularly, but not each time', () => {
  const count = countSnapshots({ writeMs: 10, snapshotMs: 10 });
  expect(count).toBeGreaterThan(1);
  expect(count).toBeLessThan(50);
});

test('large writes renew the base only if they exceed the state', () => {
  const log = new UndoLog(Text);
  const app = { serialize: vi.fn(() => new Uint8Array(0)) };
  log.beforeWrite(app);
  log.afterWrite(new Uint8Array(40 * 2 ** 20), new Uint8Array(0));
  log.stateBytes = 2 ** 30;
  log.beforeWrite(app);
  expect(app.serialize).toHaveBeenCalledTimes(1);
  log.stateBytes = 2 ** 20;
  log.beforeWrite(app);
  expect(app.serialize).toHaveBeenCalledTimes(2);
});

test('an undo replays only the writes since the state was last serialised', () => {
  const log = new UndoLog(Text);
  const app = new Text();
  write(log, app, 'ab');
  // The caller owns these bytes.
  log.serialize(app).fill(0);
  expect(log.stateBytes).toBe(2);
  write(log, app, 'c');
  expect(log.undo()).toMatchObject({ text: 'abc', replayed: { length: 1 } });
});

test.for([
  ['slower', 1, 0],
  ['no slower', 0, 1],
])('a second undo replays writes only if that is cheap: %s than a snapshot', ([, ms, length]) => {
  const log = new UndoLog(Text);
  write(log, new Text(), 'a', ms);
  log.undo();
  expect(log.undo()).toMatchObject({ text: 'a', replayed: { length } });
});

test("a class's large snapshot is read only for an undo, and is released when it is replaced", () => {
  const events = [];
  const app = new Text();
  app.snapshot = function* () {
    const { text } = this;
    try {
      yield new Uint8Array(2 ** 20);
      events.push(`read "${text}"`);
      yield Buffer.from(text);
    } finally {
      events.push(`released "${text}"`);
    }
  };
  const log = new UndoLog({ deserialize: (state) => Text.deserialize(state.subarray(2 ** 20)) });
  write(log, app, 'a', 1000);
  write(log, app, 'b');
  expect(events).toEqual(['released ""']);
  expect(log.undo().text).toBe('ab');
  expect(events).toContain('read "a"');
});

const failToSerialize = (app) =>
  vi.spyOn(app, 'serialize').mockImplementationOnce(() => {
    throw new Error('too deep');
  });

test('if the state cannot be serialised, an undo begins at the previous base', () => {
  const log = new UndoLog(Text);
  const app = new Text();
  write(log, app, 'a', 1000);
  const serialize = failToSerialize(app);
  write(log, app, 'b');
  write(log, app, 'c');
  expect(serialize).toHaveBeenCalledOnce();
  expect(log.undo()).toMatchObject({ text: 'abc', replayed: { length: 3 } });
});

test('without any base, an undo fails with the error of the snapshot, until another succeeds', () => {
  const log = new UndoLog(Text);
  const app = new Text();
  failToSerialize(app);
  write(log, app, 'a', 1000);
  expect(() => log.undo()).toThrow(UndoError);
  expect(() => log.undo()).toThrow('cannot be undone: too deep');
  write(log, app, 'b');
  expect(log.undo().text).toBe('ab');
});

function inThirds() {
  const state = this.serialize();
  const third = Math.ceil(state.length / 3);
  return [0, 1, 2].map((index) => state.subarray(index * third, (index + 1) * third)).values();
}

test.for([
  ['A small state is loaded on trial, but seldom', 10, 1, 7],
  ['So is one in chunks', 10, 1, 7, inThirds],
  ['A large state is not', 2 ** 20, 0, Number.POSITIVE_INFINITY],
  ['Nor is one in chunks', 2 ** 21, 0, Number.POSITIVE_INFINITY, inThirds],
])('%s', ([, bytes, loads, loadMs, snapshot]) => {
  const deserialize = vi.fn((state) => vi.advanceTimersByTime(7) && Text.deserialize(state));
  const log = new UndoLog({ deserialize });
  const app = Object.assign(new Text('x'.repeat(bytes)), { snapshot });
  for (let count = 0; count < 10; count++) write(log, app, 'x', 100);
  expect([deserialize.mock.calls.length, log.loadMs]).toEqual([loads, loadMs]);
});

test('an undo loads the chunks that a trial has read, and the rest', () => {
  const log = new UndoLog(Text);
  const app = Object.assign(new Text('abc'.repeat(2 ** 20)), { snapshot: inThirds });
  write(log, app, 'd');
  expect(log.undo().text === app.text).toBe(true);
});

test('the base is a copy, also if serialize returns the memory of the service', () => {
  const memory = Buffer.from('base');
  const log = new UndoLog(Text);
  log.beforeWrite({ serialize: () => memory });
  memory.fill('x');
  expect(log.undo().text).toBe('base');
});
