import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import type { HistoryCall } from '../../../refinement/framework/linearizability.ts';
import { application } from '../../../spec/apps/application.ts';
import {
  type HistoryWorkload,
  hasLinearization,
  possiblyWrongHistory,
} from '../../testing/histories.ts';
import { GROWING_LIST_WORKLOAD, REGISTER_WORKLOAD } from '../../testing/toyStateMachines.ts';
import { checkHistoriesOf } from './checkHistories.ts';
import type { JepsenOptions } from './jepsen.ts';
import { verdictOf } from './report.ts';

const folder = mkdtempSync(join(tmpdir(), 'jepsen-'));
afterAll(() => rmSync(folder, { recursive: true }));

function check(content: string, options?: JepsenOptions) {
  const path = join(folder, 'history');
  writeFileSync(path, content);
  return checkHistoriesOf({}, [path], options);
}

/** Operations as `process type f value`, one a line, and what else each has. */
const edn = (lines: string, others: readonly string[] = []): string =>
  lines
    .trim()
    .split('\n')
    .map((line, at) => {
      const [, process, type, f, value] = /^\s*(\S+) (\S+) (\S+) (.*)$/.exec(line) ?? [];
      return `{:process ${process}, :type :${type}, :f :${f}, :value ${value} ${others[at] ?? ''}}`;
    })
    .join('\n');

/** The same in JSON: keywords and symbols are texts, and vectors have commas. */
const json = (lines: string): readonly string[] =>
  edn(lines)
    .split('\n')
    .map((line) =>
      line
        .replace(/:(process|type|f|value) /g, '"$1": ')
        .replace(/([ []):?([a-z][\w-]*)/g, (_, before, word) =>
          word === 'nil' ? `${before}null` : `${before}"${word}"`,
        )
        .replace(/([^,:]) (?=[^}])/g, '$1, '),
    )
    .map((line) => JSON.stringify(JSON.parse(line)));

describe('a history of Jepsen is checked', () => {
  test.each<[string, string, string, number]>([
    [
      'of a register',
      'linearizable',
      '1 invoke write 3\n2 invoke read nil\n1 ok write 3\n2 ok read 3',
      2,
    ],
    [
      'that reads what was never written',
      'refused',
      '1 invoke write 3\n1 ok write 3\n2 invoke read nil\n2 ok read 4',
      2,
    ],
    [
      'with a stale read',
      'refused',
      '1 invoke write 3\n1 ok write 3\n1 invoke write 4\n1 ok write 4\n2 invoke read nil\n2 ok read 3',
      3,
    ],
    [
      'with a read that tells nothing',
      'linearizable',
      '1 invoke write 3\n1 ok write 3\n2 invoke read nil\n2 ok read nil',
      2,
    ],
    [
      'whose completions tell what was written',
      'linearizable',
      '1 invoke write nil\n1 ok write 3\n1 invoke cas nil\n1 ok cas [3 4]\n2 invoke read nil\n2 ok read 4',
      3,
    ],
    [
      'whose completions tell what was written, which is not read',
      'refused',
      '1 invoke write nil\n1 ok write 3\n2 invoke read nil\n2 ok read 4',
      2,
    ],
    [
      'whose numbers are big or not, and values lists or vectors',
      'linearizable',
      '1 invoke write 3\n1 ok write 3\n2 invoke read nil\n2 ok read 3N\n'
        + '1 invoke write [1 {2 3, 4 5}]\n1 ok write nil\n2 invoke read nil\n2 ok read (1 {4 5, 2 3})',
      4,
    ],
    [
      'whose compare-and-set took effect without an answer',
      'linearizable',
      '1 invoke write 3\n1 ok write 3\n1 invoke cas [3 4]\n1 info cas :timed-out\n2 invoke read nil\n2 ok read 4',
      3,
    ],
    [
      'whose compare-and-set failed, and took effect',
      'refused',
      '1 invoke write 3\n1 ok write 3\n1 invoke cas [3 4]\n1 fail cas [3 4]\n2 invoke read nil\n2 ok read 4',
      2,
    ],
    [
      'of independent keys, with faults between',
      'linearizable',
      '1 invoke write [a 3]\n:nemesis info kill nil\n1 ok write [a 3]\n1 invoke read [b nil]\n1 ok read [b nil]',
      2,
    ],
    [
      'of independent keys, one of which is wrong',
      'refused',
      '1 invoke cas [a [3 4]]\n1 ok cas [a [3 4]]\n1 invoke write [b 3]\n1 ok write [b 3]',
      2,
    ],
    [
      'of a counter',
      'linearizable',
      '1 invoke add 2\n2 invoke add 3\n2 ok add 3\n2 invoke read nil\n2 ok read 5',
      3,
    ],
    [
      'of a counter that forgets',
      'refused',
      '1 invoke add 2\n1 ok add 2\n2 invoke read nil\n2 ok read 0',
      2,
    ],
    ['without an answer', 'vacuous', '1 invoke write 2', 1],
  ])('%s: %s', (_, verdict, lines, calls) => {
    const isJson = !/[N{]/.test(lines);
    for (const content of [
      edn(lines),
      `[${edn(lines)}]`,
      `; what clients did\n(${edn(lines)})\n`,
      ...(isJson ? [json(lines).join('\n'), `[\n  ${json(lines).join(',\n  ')}\n]\n`] : []),
    ]) {
      const report = check(content);
      expect([verdictOf(report), report.calls]).toEqual([verdict, calls]);
    }
  });
});

/** Adds digits to a sum. */
const ASKED_SUM: Pick<HistoryWorkload, 'application' | 'request' | 'reply'> = {
  application: application<number>({
    name: 'sum',
    initial: 0,
    handle: (sum, request) =>
      request === 'r'
        ? { state: sum, reply: `${sum}` }
        : { state: sum + Number(request), reply: 'ok' },
    serialize: String,
    deserialize: Number,
  }),
  request: fc.constantFrom('r', 'r', '1', '2', '-3'),
  reply: fc.constantFrom('0', '1', '3', 'ok'),
};

/** A register that answers with its version, and a read with its value too, such as `3:1`. */
const ASKED_VERSIONED: Pick<HistoryWorkload, 'application' | 'request' | 'reply'> = {
  application: application<readonly [version: number, value: string]>({
    name: 'versioned',
    initial: [0, 'nil'],
    handle: ([version, value], [what, a = '', b = '']) => {
      if (what === 'r') return { state: [version, value], reply: `${version}:${value}` };
      if (what === 'c' && value !== a) return { state: [version, value], reply: 'fail' };
      return { state: [version + 1, what === 'c' ? b : a], reply: `${version + 1}:` };
    },
    serialize: String,
    deserialize: (state) => [Number(state.split(',')[0]), state.split(',')[1] ?? ''],
  }),
  request: fc.constantFrom('r', 'r', 'w1', 'w2', 'c12', 'c21'),
  reply: fc.constantFrom('1:1', '2:1', '2:2', '1:', '2:', 'fail'),
};

/** What was asked in the words of Jepsen: the function, its value, and the key if it has a field. */
type Said = readonly [f: string, value: string, key?: string];

describe.each<
  [string, Pick<HistoryWorkload, 'application' | 'request' | 'reply'>, (request: string) => Said]
>([
  [
    'a register',
    REGISTER_WORKLOAD,
    ([what, a = '', b = '']) =>
      what === 'r' ? ['read', 'nil'] : what === 'w' ? ['write', a] : ['cas', `[${a} ${b}]`],
  ],
  [
    'a key-value store',
    GROWING_LIST_WORKLOAD,
    ([what, value = '']) =>
      what === 'r' ? ['get', 'nil', '"k"'] : [what === 'a' ? 'append' : 'put', `"${value}"`, '"k"'],
  ],
  ['a counter', ASKED_SUM, (request) => (request === 'r' ? ['read', 'nil'] : ['add', request])],
  [
    'a register with versions',
    ASKED_VERSIONED,
    ([what, a = '', b = '']) =>
      what === 'r'
        ? ['read', '[7 [nil nil]]']
        : what === 'w'
          ? ['write', `[7 [nil ${a}]]`]
          : ['cas', `[7 [nil [${a} ${b}]]]`],
  ],
])('random histories of %s', (_, asked, say) => {
  const isRead = ({ request }: HistoryCall): boolean => request === 'r';
  /** Whether the answer is one that a client of Jepsen could write down. */
  const isSayable = (call: HistoryCall): boolean =>
    call.reply === undefined
    || (isRead(call) ? /^(\d*|\d:\w+)$/ : /^(ok|fail|\d:)$/).test(call.reply);
  /** What a completion has of a value with a version: that, and what was read. */
  const versioned = (value: string, [version, read]: readonly string[]): string =>
    value.replace('[nil', `[${version}`).replace(/nil/, read || 'nil');

  function told(calls: readonly HistoryCall[]): string {
    const operations = calls.flatMap((call, process) => {
      const [f, value, key] = say(call.request);
      const line = (type: string, result: string, time: number) => ({
        time: 2 * time + Number(type !== 'invoke'),
        text: `{:type :${type}, :f :${f}, :value ${result}, :process ${process}${key ? `, :key ${key}` : ''}}`,
      });
      const { invoked, completed, reply } = call;
      const ends = reply === 'fail' ? 'fail' : 'ok';
      const read = key ? `"${reply}"` : reply || 'nil';
      const answer = reply?.includes(':')
        ? versioned(value, reply.split(':'))
        : isRead(call)
          ? read
          : value;
      return [
        line('invoke', value, invoked),
        ...(completed === undefined ? [] : [line(ends, answer, completed)]),
      ];
    });
    return operations
      .sort((a, b) => a.time - b.time)
      .map(({ text }) => text)
      .join('\n');
  }

  test('are linearizable if and only if there is an order', () => {
    const seen = { linearizable: 0, refused: 0 };
    fc.assert(
      fc.property(possiblyWrongHistory(asked as HistoryWorkload, 2), (calls) => {
        fc.pre(calls.every(isSayable) && calls.some(({ request }) => request !== 'r'));
        const effective = calls.filter(({ reply }) => reply !== 'fail');
        // What the register reads before it is written is a value here.
        const initial = asked === REGISTER_WORKLOAD ? 'nil' : undefined;
        const { verdict } = check(told(calls), { initial }).outcome;
        const expected = hasLinearization(asked.application, effective)
          ? 'linearizable'
          : 'refused';
        expect(verdict).toBe(expected);
        seen[expected]++;
      }),
      { numRuns: 100 },
    );
    expect(Math.min(seen.linearizable, seen.refused)).toBeGreaterThan(0);
  });
});

test.each<[string, string, string]>([
  ['is cut off', '[{:type :invoke, :f :write', 'line 1: the file ends before the operation'],
  [
    'has no end',
    '[\n{:type :invoke, :process 1, :f :write, :value 1}',
    'line 3: the file ends before its last',
  ],
  ['has trailing data', '[] {}', 'line 1: something follows'],
  ['has a bracket too many', '{:type )}', 'line 1: ")" closes nothing'],
  ['has no operations', '\n[1 2]', 'line 2: this is no operation of a history'],
  ['has no clients', '{:process :nemesis, :type :info}', 'there is no operation of a client'],
  ['is of something else', edn('1 invoke txn [[:r 1 nil]]'), 'line 1: :txn is not known here'],
  [
    'is of a set',
    edn('1 invoke add 1\n2 invoke read nil\n2 ok read #{1}'),
    'line 3: counters have',
  ],
  ['has only reads', edn('1 invoke read nil'), '--model register, kv, counter'],
  ['ends what never began', edn('1 ok write 1'), 'line 1: process 1 has no call'],
  ['asks twice', edn('1 invoke write 1\n1 invoke write 1'), 'line 2: process 1 invokes while'],
])('a file that %s is refused with the line', (_, content, problem) => {
  expect(() => check(content)).toThrow(problem);
});

test('a model is given where the file does not say it', () => {
  const reads = edn('1 invoke read nil\n1 ok read 0');
  expect(verdictOf(check(reads, { model: 'counter' }))).toBe('linearizable');
  expect(verdictOf(check(reads, { model: 'register' }))).toBe('refused');
});

test('the first value can be given', () => {
  const reads = (value: string): string =>
    edn(`1 invoke read nil\n1 ok read ${value}\n1 invoke cas [0 1]\n1 fail cas [0 1]`);
  expect(verdictOf(check(reads('0'), { initial: '0' }))).toBe('linearizable');
  expect(verdictOf(check(reads('0')))).toBe('refused');
  expect(verdictOf(check(reads('"a b"'), { initial: '"a b"' }))).toBe('linearizable');
  const counter = edn('1 invoke add 1\n1 ok add 1\n1 invoke read nil\n1 ok read 6');
  expect(verdictOf(check(counter, { initial: '5' }))).toBe('linearizable');
  for (const initial of ['text', '"text', '[1', '1 2', '']) {
    expect(() => check(reads('0'), { initial })).toThrow('--initial is as it is in the history');
  }
  expect(() => check(counter, { initial: 'nil' })).toThrow('--initial is a whole number, not nil');
});

describe('operations are put in order', () => {
  /** Two values are written, one after the other, and then the first is read. */
  const stale = (order: readonly number[], others: readonly string[]): string => {
    const lines = edn(
      '0 invoke write 1\n0 ok write 1\n2 invoke write 2\n2 ok write 2\n1 invoke read nil\n1 ok read 1',
      others,
    ).split('\n');
    return order.map((at) => lines[at]).join('\n');
  };
  const numbered = (name: string, numbers = [0, 1, 2, 3, 4, 5]): readonly string[] =>
    numbers.map((number) => `${name} ${number}`);
  const byClient = [0, 1, 4, 5, 2, 3];

  test.each([
    [':index, whatever :time says', numbered(':time 9, :index')],
    [':index, also where some are left out', numbered(':index', [3, 4, 5, 8, 13, 21])],
    [':time, where there is no :index', numbered(':index -1, :time')],
  ])('of %s', (_, others) => {
    for (const order of [[0, 1, 2, 3, 4, 5], byClient]) {
      expect(verdictOf(check(stale(order, others)))).toBe('refused');
    }
  });

  test('of :index, also where a call ends before it begins', () => {
    expect(verdictOf(check(stale([5, 3, 0, 4, 2, 1], numbered(':index'))))).toBe('refused');
  });

  test('of the lines where nothing else tells it', () => {
    expect(verdictOf(check(stale(byClient, [])))).toBe('linearizable');
    // The clocks are not the same, or one was set back.
    const others = numbered(':time', [5, 4, 0, 1, 2, 3]);
    expect(verdictOf(check(stale(byClient, others)))).toBe('linearizable');
  });

  test('and what happened at one time is concurrent', () => {
    const others = numbered(':time', [0, 1, 2, 3, 3, 4]);
    expect(verdictOf(check(stale(byClient, others)))).toBe('linearizable');
  });

  test('unless it is not known', () => {
    const twice = numbered(':index', [0, 1, 0, 1, 2, 3]);
    expect(() => check(stale(byClient, twice))).toThrow(/line 5: another .* :index 0, too/);
    const some = numbered(':index', [0, 1, 2, 3, 4]);
    expect(() => check(stale(byClient, some))).toThrow(/line 4: this operation has no :index/);
  });
});

test('keys, comments, types and large numbers are read as they are meant', () => {
  const history = `#jepsen.history.Op{:process 1 :type :invoke :f :write :value 9007199254740993}
    {:process 1 :type :ok :f :write #_ :ignored :value 9007199254740993} ; done
    {:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value 9007199254740992}`;
  expect(verdictOf(check(history))).toBe('refused');
  const sets = edn(
    '1 invoke write #{1, 2}\n1 ok write #{1 2}\n1 invoke read nil\n1 ok read #{2 1}',
  );
  expect(verdictOf(check(sets))).toBe('linearizable');
});
