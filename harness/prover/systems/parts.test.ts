import { expect, test } from 'vitest';
import { CLIENTS, counter, ZERO } from '../../dev/testing/prover/counter.ts';
import { realSteps } from '../proof/concrete.ts';
import { RecordValue } from '../symbolic/values.ts';
import { describedSubject } from './described.ts';
import { Turn } from './turn.ts';

const holds = () => true;

test.each([
  ['a description with `lemmas`', { lemmas: { holds } }],
  ['a description with `clocks`', { clocks: {} }],
  ['`clients` with `guarantees`', { clients: { ...CLIENTS, guarantees: holds } }],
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
  ['a `spec` with `guarantees`', { spec: { view: holds, guarantees: { holds } } }],
  ['`received`', { ghost: { initial: holds, received: holds } }],
  [
    'an action with `precondition`',
    { actions: { go: { after: 1, do() {}, precondition: holds } } },
  ],
  ['`collects` together with `strangers`', { collects: ['value'], strangers: true }],
  ['not lossy', { collects: ['value'], network: 'reliable', pairInvariants: { holds } }],
  ['without anything to prove', { invariants: {} }],
])('a description is rejected: %s', (message, parts) => {
  expect(() => describedSubject(counter(parts as never), 1, {})).toThrow(message);
});

test.each(['actions', 'on'])('a role that inherits one of its `%s` is rejected', (part) => {
  const handlers = { value() {} };
  const role = (table: object) => ({ initial: () => ZERO, [part]: table });
  const roles = () => ({ base: role(handlers), derived: role(Object.create(handlers)) });
  const { initial, actions, ...common } = counter({});
  const description = { ...common, hosts: { base: 1, derived: 1 }, roles };
  expect(() => describedSubject(description as never, 2, {})).toThrow('inherited handler `value`');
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
  realSteps(describedSubject(description, 1, {}), {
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
