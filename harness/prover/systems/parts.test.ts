import { expect, test } from 'vitest';
import { CLIENTS, counter, ZERO } from '../../dev/testing/prover/counter.ts';
import { compile } from '../../models/compile/compile.ts';
import { realSteps } from '../proof/concrete.ts';
import { RecordValue } from '../symbolic/values.ts';
import { describedSubject } from './described.ts';
import { Turn } from './turn.ts';

const holds = () => true;

test.each([
  ['a description with `clocks`', { clocks: {} }],
  ['collecting `value`, which clients may send', { clients: CLIENTS, collects: ['value'] }],
  [
    '`clients` or `strangers` on',
    { clients: CLIENTS, network: 'reliable', pairInvariants: { holds } },
  ],
  [
    'the floating-point number 0.5',
    { clients: { ...CLIENTS, request: ({ choose }) => ({ type: 'value', n: choose([1, 0.5]) }) } },
  ],
  ['without anything to prove', { clients: CLIENTS, invariants: {} }],
  ['two invariants are called "safe"', { spec: { view: holds, invariants: { safe: holds } } }],
  ['`collects` together with `strangers`', { collects: ['value'], strangers: true }],
  ['not lossy', { collects: ['value'], network: 'reliable', pairInvariants: { holds } }],
  ['without anything to prove', { invariants: {} }],
])('a description is rejected: %s', (message, parts) => {
  expect(() => describedSubject(compile(counter(parts as never)), 1, {})).toThrow(message);
});

test('the symbolic arguments of `initial` and of handlers have the fields of the real ones', () => {
  const real = { start: [] as string[], turn: [] as string[] };
  const record = (kind: keyof typeof real, argument: object): undefined => {
    real[kind] = Object.getOwnPropertyNames(argument).sort();
  };
  const description = counter({
    initial: (start) => record('start', start) ?? ZERO,
    actions: { tick: (argument) => record('turn', argument) },
  });
  realSteps(describedSubject(compile(description), 1, {}), {
    state: { hosts: [{ ...ZERO }], ghost: undefined, packets: [] },
    transition: { host: 0, action: 'tick' },
    packet: undefined,
    now: 0,
  });
  const constants = { me: 'a', hosts: ['a'], others: [], next: 'a', settings: {} };
  const turn = new Turn({
    constants,
    messages: new Map(),
    timers: [],
    collects: [],
    hasExternalSenders: false,
  });
  const { fields } = turn.handlerArgument(new RecordValue({}), {
    packet: undefined,
    now: 0,
    anyPacket: () => undefined,
  });
  expect(real).toEqual({
    start: Object.keys(turn.startArgument().fields).sort(),
    turn: [...Object.keys(fields), 'now', 'wallClock'].sort(),
  });
});
