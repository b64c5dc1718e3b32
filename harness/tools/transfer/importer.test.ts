import { describe, expect, test } from 'vitest';
import { StoreStateMachine } from '../../../impl/store/machine/store.ts';
import {
  decodeReply,
  encodeRequest,
  type StoreReply,
  type UserRequest,
} from '../../../impl/store/machine/storeMessages.ts';
import { LIMITS } from '../../../spec/apps/store.ts';
import { encodeManagement, LATEST_VERSION, MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import { Importer, type ImportRules } from './importer.ts';
import { namesHolder } from './lockValues.ts';

const HOLDER = '0b8f6c1e-52d4-4c3a-9e77-1f2a3b4c5d6e ann';
const OTHER_HOLDER = 'f47ac10b-58cc-4372-a567-0e02b2c3d479 ';
const NO_TTL = -1;

type Line = readonly [key: string, value: string, ttl?: number | 'unknown'];

/** A store whose time stands still. */
function createStore() {
  const machine = new StoreStateMachine(LIMITS, 0x1_0000);
  const upgrade = encodeManagement({ type: 'upgrade', version: LATEST_VERSION });
  machine.handleRequest(Buffer.from(upgrade, 'latin1'));
  const execute = (request: UserRequest) =>
    decodeReply(machine.handleRequest(encodeRequest(request))) as StoreReply;
  return {
    execute,
    set(key: string, value: string, ttl?: number): void {
      execute({ type: 'set', key, value });
      if (ttl !== undefined) execute({ type: 'expire', key, ttl });
    },
    read(key: string) {
      const value = execute({ type: 'get', key });
      const ttl = execute({ type: 'ttl', key });
      return value.type === 'found' && ttl.type === 'number'
        ? [`${value.value}`, Number(ttl.number)]
        : undefined;
    },
    /** Calls `before` with the number of each request. */
    async import(
      lines: readonly Line[],
      rules: Partial<ImportRules> = {},
      before = (_step: number): void => {},
    ) {
      const importer = new Importer({ prefix: '', ...rules }, async () => undefined);
      const warnings: string[] = [];
      importer.warn = (text) => warnings.push(text);
      const entries = lines.map(([key, value, ttl = Number.POSITIVE_INFINITY], index) => ({
        key: Buffer.from(key),
        value: Buffer.from(value),
        ttl,
        position: `line ${index + 1}`,
      }));
      let step = 0;
      const send = async (request: UserRequest) => {
        before(step++);
        return execute(request);
      };
      const error = await importer
        .write(entries, { ask: send })
        .catch(({ message }: Error) => message);
      return { summary: importer.summary, warnings, error };
    },
  };
}

describe.each<Partial<ImportRules>>([{}, { ifMissing: true }, { skipInvalid: true }])(
  'with the rules %o',
  (rules) => {
    test.each<Line>([
      ['k', OTHER_HOLDER, 5],
      ['k', HOLDER, 5],
      ['k', 'data', 5],
      ['k', 'data', Number.POSITIVE_INFINITY],
    ])('a held lock and its queue survive the entry %s, %s, %d', async (...line) => {
      const store = createStore();
      store.set('k', HOLDER, 1_000);
      store.execute({ type: 'enqueue', key: 'k', value: 'waiter', ttl: 2_000 });
      await store.import([line], rules);
      expect(store.read('k')).toEqual([HOLDER, 1_000]);
      store.execute({ type: 'delete', key: 'k' });
      expect(store.read('k')).toEqual(['waiter', 2_000]);
    });

    test.each<[string, Line | undefined]>([
      ['missing', undefined],
      ['permanent', ['k', 'old']],
    ])('a lock survives that is acquired before any request, if its key was %s', async (_, old) => {
      for (const acquiredAt of [0, 1]) {
        const store = createStore();
        if (old) store.set(old[0], old[1], old[2] as number | undefined);
        let isHeld = false;
        await store.import([['k', 'data', 5]], rules, (step) => {
          if (step !== acquiredAt) return;
          store.set('k', HOLDER, 1_000);
          isHeld = true;
        });
        if (isHeld) expect(store.read('k')).toEqual([HOLDER, 1_000]);
        else if (!rules.ifMissing) expect(store.read('k')).toEqual(['data', 5]);
      }
    });
  },
);

test('data under the name of a held lock stops the import, or is listed', async () => {
  const store = createStore();
  store.set('k', HOLDER, 1_000);
  const lines = ['a', 'k', 'z'].map((key) => [key, 'data'] as const);
  expect(await store.import(lines)).toMatchObject({
    summary: 'Imported 2 keys',
    error: expect.stringMatching(/^line 2, key 'k': .*held lock.*--skip-invalid$/),
  });
  expect(await store.import(lines, { skipInvalid: true })).toEqual({
    summary: 'Imported 2 keys, of which 2 existed; skipped 1 that cannot be imported',
    warnings: [expect.stringMatching(/^Skipped line 2, key 'k': .*held lock/)],
  });
});

test('a free lock is imported only with a time to live', async () => {
  const store = createStore();
  const lines: Line[] = [
    ['a', HOLDER, 5],
    ['b', HOLDER, 'unknown'],
  ];
  const { summary } = await store.import(lines, { unknownTtl: Number.POSITIVE_INFINITY });
  expect(summary).toBe('Imported 1 key; skipped 1 lock');
  expect(['a', 'b'].map(store.read)).toEqual([[HOLDER, 5], undefined]);
});

test('replaces no key that has a time to live, whatever its value', async () => {
  const store = createStore();
  store.set('permanent', HOLDER);
  store.set('token', 'old', MAX_TTL);
  store.set('same', 'new', 50);
  const keys = ['permanent', 'token', 'same'];
  const lines = keys.map((key) => [key, 'new'] as const);
  expect((await store.import(lines, { skipInvalid: true })).summary).toBe(
    'Imported 1 key, of which 1 existed; skipped 2 that cannot be imported',
  );
  expect(keys.map(store.read)).toEqual([
    ['new', NO_TTL],
    ['old', MAX_TTL],
    ['new', 50],
  ]);
});

test('an import of keys that expire can be repeated', async () => {
  const store = createStore();
  await store.import([['k', 'v', 50]]);
  expect(await store.import([['k', 'v', 5]])).toEqual({
    summary: 'Imported 0 keys; kept 1 existing key',
    warnings: [],
  });
  expect(store.read('k')).toEqual(['v', 50]);
  expect((await store.import([['k', 'v', 50]])).summary).toBe(
    'Imported 0 keys; kept 1 existing key',
  );
  expect((await store.import([['k', 'v', 500]])).summary).toBe(
    'Imported 1 key, of which 1 existed',
  );
  expect(store.read('k')).toEqual(['v', 500]);
});

test.each([1, 2])('a key that changes before request %d is judged again', async (changedAt) => {
  const changes: readonly [UserRequest, expected: readonly [string, number], isError: boolean][] = [
    [{ type: 'delete', key: 'k' }, ['v', 500], false],
    [{ type: 'persist', key: 'k' }, ['v', 500], false],
    [{ type: 'expire', key: 'k', ttl: 900 }, ['v', 900], false],
    [{ type: 'append', key: 'k', value: '2' }, ['v2', 50], true],
  ];
  for (const [change, expected, isError] of changes) {
    const store = createStore();
    store.set('k', 'v', 50);
    const { error } = await store.import([['k', 'v', 500]], {}, (step) => {
      if (step === changedAt) store.execute(change);
    });
    expect([store.read('k'), error !== undefined]).toEqual([expected, isError]);
  }
});

test('the last entry of a key wins, or the first with --if-missing', async () => {
  const lines = Array.from({ length: 200 }, (_, index) => ['k', `${index}`] as const);
  const store = createStore();
  expect((await store.import(lines)).summary).toBe('Imported 200 keys, of which 199 existed');
  expect(store.read('k')).toEqual(['199', NO_TTL]);
  store.execute({ type: 'delete', key: 'k' });
  await store.import(lines, { ifMissing: true });
  expect(store.read('k')).toEqual(['0', NO_TTL]);
});

test('skips and lists the entries that exceed a limit', async () => {
  const store = createStore();
  const lines: Line[] = [
    ['late', 'v', MAX_TTL + 1],
    ['k'.repeat(LIMITS.keyBytes + 1), 'v'],
    ['good', 'v', MAX_TTL],
  ];
  expect((await store.import(lines)).error).toMatch(/^line 1, key 'late': .*--skip-invalid$/);
  expect(await store.import(lines, { skipInvalid: true })).toEqual({
    summary: 'Imported 1 key; skipped 2 that cannot be imported',
    warnings: [
      expect.stringMatching(/^Skipped line 1, key 'late': the time to live/),
      expect.stringMatching(/^Skipped line 2, key 'k+…': the key has 4,194,305 bytes/),
    ],
  });
  expect(store.read('good')).toEqual(['v', MAX_TTL]);
});

test('recognises a recent token of redis-py, but no hash or bare UUID', () => {
  // The example of a UUID of version 1 in RFC 9562.
  const token = Buffer.from('c232ab00941411ecb3c89f6bdeced846');
  expect(namesHolder(token, Date.UTC(2022, 1, 23))).toBe(true);
  expect(namesHolder(token, Date.UTC(2023, 2))).toBe(false);
  for (const value of ['d41d8cd98f00b204e9800998ecf8427e', OTHER_HOLDER.trim(), ''])
    expect(namesHolder(Buffer.from(value))).toBe(false);
});
