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
  const log = new UndoLog();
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
  const log = new UndoLog();
  const app = new Text('base');
  for (const length of [3, 0, 700, 701, 10_000, 1]) write(log, app, `${length}`.repeat(length));
  const restored = log.undo(Text);
  expect(restored.replayed).toHaveLength(6);
  expect(restored.text).toBe(app.text);
});

test('a service that modifies a replayed request or its state does not affect the next undo', () => {
  const log = new UndoLog();
  write(log, new Text('base'), '+');
  const deserialize = vi.fn(Text.deserialize);
  log.undo({ deserialize }).replayed[0].fill(0);
  deserialize.mock.calls[0][0].fill(0);
  expect(log.undo(Text).text).toBe('base+');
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
  const log = new UndoLog();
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
  const log = new UndoLog();
  const app = new Text();
  write(log, app, 'ab');
  // The caller owns these bytes.
  log.serialize(app).fill(0);
  expect(log.stateBytes).toBe(2);
  write(log, app, 'c');
  expect(log.undo(Text)).toMatchObject({ text: 'abc', replayed: { length: 1 } });
});

test.for([
  ['slower', 1, 0],
  ['no slower', 0, 1],
])('a second undo replays writes only if that is cheap: %s than a snapshot', ([, ms, length]) => {
  const log = new UndoLog();
  write(log, new Text(), 'a', ms);
  log.undo(Text);
  expect(log.undo(Text)).toMatchObject({ text: 'a', replayed: { length } });
});

test("a class's snapshot is read only for an undo, and is released when it is replaced", () => {
  const events = [];
  const app = new Text();
  app.snapshot = function* () {
    const { text } = this;
    try {
      yield new Uint8Array(0);
      events.push(`read "${text}"`);
      yield Buffer.from(text);
    } finally {
      events.push(`released "${text}"`);
    }
  };
  const log = new UndoLog();
  write(log, app, 'a', 1000);
  write(log, app, 'b');
  expect(events).toEqual(['released ""']);
  expect(log.undo(Text).text).toBe('ab');
  expect(events).toContain('read "a"');
});

test('an undo fails with the error of the latest snapshot, until another succeeds', () => {
  const log = new UndoLog();
  const app = new Text();
  write(log, app, 'a', 1000);
  const serialize = vi.spyOn(app, 'serialize').mockImplementationOnce(() => {
    throw new Error('too large');
  });
  write(log, app, 'b');
  write(log, app, 'c', 1000);
  expect(serialize).toHaveBeenCalledOnce();
  expect(() => log.undo(Text)).toThrow(UndoError);
  expect(() => log.undo(Text)).toThrow('cannot be undone: too large');
  write(log, app, 'd');
  expect(log.undo(Text).text).toBe('abcd');
});

test('the base is a copy, also if serialize returns the memory of the service', () => {
  const memory = Buffer.from('base');
  const log = new UndoLog();
  log.beforeWrite({ serialize: () => memory });
  memory.fill('x');
  expect(log.undo(Text).text).toBe('base');
});
