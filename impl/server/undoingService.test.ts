import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { fc, test } from '@fast-check/vitest';
import { afterEach, expect, vi } from 'vitest';
import { UNDO_SWITCH } from '../../spec/apps/undoSwitch.ts';
import { deserializeInSteps, restoreFrom, runToCompletion, snapshotOf } from '../apps/snapshots.ts';
import { isFatal, locationOf } from '../rsl/serviceFailure.ts';
import { NOT_UNDONE, SWITCH_BYTES, splitSnapshot, withUndo } from './undoingService.ts';

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
  vi.unstubAllEnvs();
});

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc');

const crowdHeap = () => vi.stubEnv('NODE_OPTIONS', '--max-old-space-size=1');

/** Appends each request to a private list, and throws afterwards on `!`. `?` only reads, and `?!` throws too. */
class List {
  static serviceName = 'List';
  static initialize = () => new List([]);
  static deserialize = (state) => new List(JSON.parse(Buffer.from(state).toString()));
  #items;

  constructor(items) {
    this.#items = items;
  }

  serialize() {
    return Buffer.from(JSON.stringify(this.#items));
  }

  reads(request) {
    return Buffer.from(request).toString().startsWith('?');
  }

  handleRequest(request) {
    const text = Buffer.from(request).toString();
    if (!this.reads(request)) this.#items.push(text.slice(0, 3));
    if (text.endsWith('!')) throw new Error('after the change');
    return text === 'void' ? undefined : this.serialize();
  }
}

/** The same class with other methods. */
function listWith(methods) {
  const extend = (list) => Object.assign(list, methods);
  return {
    serviceName: 'List',
    initialize: () => extend(List.initialize()),
    deserialize: (state) => extend(List.deserialize(state)),
  };
}

const CHUNKED = listWith({
  snapshot() {
    return Array.from(this.serialize(), (byte) => Uint8Array.of(byte)).values();
  },
});

function send(app, text) {
  try {
    return Buffer.from(app.handleRequest(Buffer.from(text, 'latin1'))).toString();
  } catch (error) {
    if (!isFatal(error)) return 'failed';
    expect(locationOf({ cause: error })).toBeUndefined();
    return error.message;
  }
}

function switched(service) {
  const app = withUndo(service).initialize();
  app.handleRequest(SWITCH_BYTES);
  return app;
}

const chunksOf = (app) => Array.from({ [Symbol.iterator]: () => snapshotOf(app) });

const RESTARTS = {
  serialize: (service, app) => service.deserialize(app.serialize()),
  transfer: (service, app) =>
    runToCompletion(deserializeInSteps(service, Buffer.concat(chunksOf(app)))),
  disk: (service, app) => restoreFrom(service, chunksOf(app)),
  ignoredTransfer: (service, app) => service.deserialize(Buffer.from('["other"]')) && app,
  compare: (_, app) => runToCompletion(app.checksumInSteps()) >= 0 && app,
};

const REQUESTS = ['a', 'b', '', '!', 'void', '?', '?!', UNDO_SWITCH];

test.prop([
  fc.constantFrom(List, CHUNKED),
  fc.array(fc.constantFrom(...REQUESTS, ...Object.keys(RESTARTS)), { maxLength: 30, size: 'max' }),
  fc.constantFrom(0, 3),
])('a failed write keeps its changes until the switch, and none after it', (list, events, ms) => {
  crowdHeap();
  // Slow requests renew the base.
  let now = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => (now += ms));
  const service = withUndo(list);
  let app = service.initialize();
  const expected = [];
  let isSwitched = false;
  for (const event of events) {
    if (event in RESTARTS) app = RESTARTS[event](service, app);
    else {
      const fails = event.endsWith('!') || event === 'void';
      expect(send(app, event) === 'failed').toBe(fails);
      if (event === UNDO_SWITCH) isSwitched = true;
      else if (!event.startsWith('?') && !(fails && isSwitched)) expected.push(event.slice(0, 3));
    }
    expect(Buffer.from(app.userInstance.serialize()).toString()).toBe(JSON.stringify(expected));
  }
});

test('before the switch, snapshots are those of the class', () => {
  const app = withUndo(CHUNKED).initialize();
  send(app, 'a');
  expect([chunksOf(app), app.serialize()]).toEqual([
    chunksOf(app.userInstance),
    app.userInstance.serialize(),
  ]);
});

test('writes are kept only up to a limit, and a failed read loads nothing', () => {
  vi.useFakeTimers();
  const handleRequest = vi.fn(List.prototype.handleRequest);
  const app = switched(listWith({ handleRequest }));
  for (let count = 0; count < 10; count++) send(app, 'x'.repeat(9 * 2 ** 20));
  handleRequest.mockClear();
  send(app, '?!');
  expect(handleRequest).toHaveBeenCalledTimes(1);
  send(app, '!');
  expect(handleRequest).toHaveBeenCalledTimes(2 + (10 % 4));
});

test('neither the error nor an open snapshot or checksum keeps the instance alive during an undo', async () => {
  const { deserialize, initialize } = listWith({
    *snapshot() {
      const state = this.serialize();
      yield state.subarray(0, 1);
      yield state.subarray(1);
    },
    *checksumInSteps() {
      yield;
      return this.serialize().length > 0 ? 42 : 0;
    },
    handleRequest(request) {
      if (request.length === 0) throw Object.assign(new Error('fails'), { state: this });
      return List.prototype.handleRequest.call(this, request);
    },
  });
  let isAlive = true;
  const app = switched({
    initialize,
    deserialize(state) {
      collectGarbage();
      isAlive = previous.deref() !== undefined;
      return deserialize(state);
    },
  });
  const previous = new WeakRef(app.userInstance);
  send(app, 'a');
  const chunks = app.snapshot();
  const checksum = app.checksumInSteps();
  checksum.next();
  // A WeakRef holds its target until the end of the task.
  await setImmediate();
  expect([send(app, ''), isAlive]).toEqual(['failed', false]);
  const rest = Buffer.concat(Iterator.from(chunks).drop(1).toArray());
  expect([`${rest}`, runToCompletion(checksum)]).toEqual(['["a"]', 42]);
});

test.each(['serialize', 'transfer', 'disk'])(
  'in a crowded heap, the instance is freed before another state is loaded (%s)',
  async (way) => {
    crowdHeap();
    let isAlive = true;
    const list = listWith({
      minCachedReplies: 7,
      *snapshot() {
        yield this.serialize();
      },
    });
    const service = withUndo({
      ...list,
      deserialize(state) {
        collectGarbage();
        isAlive = previous.deref() !== undefined;
        return list.deserialize(state);
      },
    });
    const app = service.initialize();
    const previous = new WeakRef(app.userInstance);
    for (const request of [UNDO_SWITCH, 'a']) send(app, request);
    await setImmediate();
    isAlive = true;
    RESTARTS[way](service, app);
    expect([isAlive, app.minCachedReplies, send(app, 'b')]).toEqual([false, 7, '["a","b"]']);
  },
);

test('an instance stays in a heap with room, and if it cannot be serialised', () => {
  const service = withUndo(List);
  const state = Buffer.concat([SWITCH_BYTES, Buffer.from('[]')]);
  const app = service.deserialize(state);
  const instance = app.userInstance;
  service.deserialize(state);
  expect(app.userInstance).toBe(instance);
  crowdHeap();
  instance.serialize = () => JSON.parse('{');
  service.deserialize(state);
  expect(app.userInstance).toBe(instance);
});

test('a stack overflow is undone, also after a write that has only just fitted', () => {
  const nested = (depth) => JSON.parse('['.repeat(depth) + ']'.repeat(depth));
  vi.useFakeTimers();
  const app = switched(
    listWith({
      handleRequest: (request) =>
        Buffer.from(typeof structuredClone(nested(Number(`${Buffer.from(request)}`)))),
    }),
  );
  let fits = 1;
  let overflows = 100_000;
  while (overflows - fits > 1) {
    const depth = (fits + overflows) >> 1;
    const reply = send(app, `${depth}`);
    expect(reply).toBeOneOf(['object', 'failed']);
    if (reply === 'object') fits = depth;
    else overflows = depth;
  }
  expect([send(app, `${fits}`), send(app, '100000')]).toEqual(['object', 'failed']);
});

test('the undos of a large state bring the next snapshot on disk closer', () => {
  const app = switched({ ...listWith({}), initialize: () => new List(['x'.repeat(1e6)]) });
  send(app, '!');
  expect(app.operationsExecuted).toBe(250);
});

test('the replica stops if the repeated writes reply differently', () => {
  vi.useFakeTimers();
  const app = switched({ ...listWith({}), deserialize: () => new List(['other']) });
  send(app, 'a');
  expect(send(app, '!')).toMatch(/cannot be undone: .* snapshot lacks some state/);
});

test('a class that cannot serialise its state runs until it throws', () => {
  const app = switched({
    ...listWith({}),
    initialize: () => ({
      serialize: () => JSON.parse('{'),
      handleRequest: (request) => (request.length > 0 ? request : undefined),
    }),
  });
  expect([send(app, 'a'), send(app, '')]).toEqual(['a', expect.stringMatching(/cannot be undone/)]);
});

test.each([
  ['has its length', 'x'.repeat(UNDO_SWITCH.length)],
  ['begins with it', `${UNDO_SWITCH}x`],
])('a request that only %s is not the switch', (_, request) => {
  const app = withUndo(List).initialize();
  expect(JSON.parse(send(app, request))).toHaveLength(1);
  expect(app.isSwitched).toBe(false);
});

test('the class decides which requests only read, except for the switch', () => {
  const app = withUndo(listWith({ reads: (request) => request.length > 1 })).initialize();
  const requests = [Buffer.from('read'), Buffer.from('w'), SWITCH_BYTES];
  expect(requests.map((request) => app.reads(request))).toEqual([true, false, false]);
});

test('undoMs describes only the latest request', () => {
  vi.useFakeTimers();
  const deserialize = (state) => {
    vi.advanceTimersByTime(7);
    return List.deserialize(state);
  };
  const app = switched({ ...listWith({}), deserialize });
  const undoMsOf = (request) => {
    send(app, request);
    return app.undoMs;
  };
  expect(['!', '?', 'a', '!', '?!'].map(undoMsOf)).toEqual([
    7,
    undefined,
    NOT_UNDONE,
    7,
    undefined,
  ]);
});

test.each([
  ['usedBytes', Number.NaN],
  ['requestsRefused', 0],
  ['minCachedReplies', 0],
])('%s is that of the class, and otherwise %d', (name, otherwise) => {
  expect(switched(listWith({ [name]: 5 }))[name]).toBe(5);
  expect(switched(List)[name]).toBe(otherwise);
});

test("the class's own checksum is used, which may ignore the order of its snapshot", () => {
  const checksumInSteps = () => ({ next: () => ({ done: true, value: 42 }) });
  expect(runToCompletion(switched(listWith({ checksumInSteps })).checksumInSteps())).toBe(42);
});

test("after the switch, a class's snapshot is still read lazily, and can be cancelled", () => {
  const cancel = vi.fn(() => ({ done: true }));
  const next = vi.fn(() => ({ done: false, value: Uint8Array.of(1) }));
  const chunks = switched(listWith({ snapshot: () => ({ next, return: cancel }) })).snapshot();
  expect([chunks.next().value, chunks.next().value]).toEqual([SWITCH_BYTES, Uint8Array.of(1)]);
  chunks.return();
  expect(cancel).toHaveBeenCalledOnce();
});

test('the snapshot of a class that only serialises can be cancelled too', () => {
  expect(switched(List).snapshot().return().done).toBe(true);
});

test('a snapshot without chunks has no switch, and stays empty', () => {
  const { isSwitched, own } = splitSnapshot([].values());
  expect(isSwitched).toBe(false);
  expect(own.next().done).toBe(true);
});
