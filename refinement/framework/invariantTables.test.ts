import { beforeEach, expect, test } from 'vitest';
import type { Packet } from '../../spec/framework/environment.ts';
import { clause, explain, type Verdict } from '../../spec/framework/verdict.ts';
import { invariantCheck } from './invariantCheck.ts';
import { invariantTables } from './invariantTables.ts';
import { type Invariants, quantifiers } from './quantifiers.ts';
import type { SystemStep } from './systemRefinement.ts';

/** A host that counts votes. */
interface Teller {
  readonly epoch: number;
  readonly box: { readonly open: boolean; readonly votes: ReadonlyMap<string, number> };
}
type Message = { readonly type: 'open' } | { readonly type: 'result'; readonly votes: number };
interface Ghost {
  readonly last: SystemStep<Teller, Message> | undefined;
}

let asked: string[] = [];
beforeEach(() => {
  asked = [];
});
const ask = (name: string, holds = true): Verdict => {
  asked.push(name);
  return clause(name, holds);
};

const {
  every,
  everySender,
  everyHost,
  everyValue,
  everyEntry,
  everyMessage,
  everyStep,
  allHosts,
  allSenders,
} = quantifiers<Teller, Message, Ghost>();
const INVARIANTS: Invariants<Teller, Message, Ghost> = {
  X1: every('epoch', (epoch, _, index) => ask(`epoch of ${index}`, epoch >= 0)),
  X2: everySender('epoch', () => ask('epoch and packets')),
  X3: everyHost(['epoch', 'box'], ({ epoch, box }) => ask('both', box.open || epoch > 0)),
  X4: everyValue(
    'box',
    ({ open }) => open,
    (open) => ask(`open: ${open}`),
  ),
  X5: everyEntry(
    'box',
    ({ votes }) => votes,
    ({ open }) => open,
    ([who, votes], open) => ask(`${who}, open: ${open}`, votes > 0),
  ),
  X6: [
    everyMessage('result', ({ votes }, _, sender) => ask(`result of ${sender}`, votes > 0)),
    everyStep(['box'], (a, b) => ask('step', a.box.votes.size <= b.box.votes.size)),
  ],
  X7: [
    allHosts(['epoch'], (hosts) => ask(`all ${hosts.length}`)),
    allSenders(['epoch'], (hosts) => ask(`all ${hosts.length} and packets`)),
  ],
};
const MORE: Invariants<Teller, Message, Ghost> = {
  X1: every('box', ({ votes }) => ask('box', votes.size < 3)),
};
const { packetInvariants, hostInvariants, stepInvariants, systemInvariants, sampledInvariants } =
  invariantTables<Teller, Message, Ghost>(({ src }) => ({ a: 0, b: 1 })[src], [INVARIANTS, MORE]);

const BEFORE: Teller = { epoch: 1, box: { open: true, votes: new Map([['x', 1]]) } };
const result = (src: string, votes: number): Packet<Message> => ({
  src,
  dst: 'c',
  msg: { type: 'result', votes },
});

/** What is asked about a step of host 0, and the first invariant of each table that refuses it. */
function after(state: Teller, ...sends: Packet<Message>[]) {
  const step = { state, sends };
  const last = { host: 0, action: 'count', before: BEFORE, packet: undefined, step };
  const whole = { states: [state, BEFORE], ghost: { last } };
  const refusals = [
    invariantCheck(hostInvariants)(state, whole, 0),
    invariantCheck(hostInvariants)(BEFORE, whole, 1),
    invariantCheck(stepInvariants)(BEFORE, state),
    invariantCheck(systemInvariants)(whole),
    ...sends.map((packet) => invariantCheck(packetInvariants)(packet, whole)),
  ];
  const broken = refusals.flatMap((refusal) => refusal?.failed ?? []);
  return { asked, broken };
}

test('after a step only what depends on its changes is evaluated', () => {
  expect(after(BEFORE)).toEqual({ asked: [], broken: [] });
  expect(after({ ...BEFORE, epoch: 2 })).toEqual({
    asked: ['epoch of 0', 'epoch and packets', 'both', 'all 2', 'all 2 and packets'],
    broken: [],
  });
  expect(after({ ...BEFORE, epoch: -1 }).broken).toEqual(['X1']);
});

test('of a map only the changed entries, unless what concerns all of them has changed', () => {
  const votes = new Map([...BEFORE.box.votes, ['y', 2]]);
  expect(after({ ...BEFORE, box: { open: true, votes } }).asked).toEqual([
    'both',
    'y, open: true',
    'box',
    'step',
  ]);
  asked = [];
  expect(after({ ...BEFORE, box: { open: false, votes } }).asked).toEqual([
    'both',
    'open: false',
    'x, open: false',
    'y, open: false',
    'box',
    'step',
  ]);
  expect(after({ ...BEFORE, box: { open: true, votes: new Map([['x', 0]]) } }).broken).toEqual([
    'X5',
  ]);
});

test('what depends on packets is evaluated when the host sends some, each by its type', () => {
  const opens: Packet<Message> = { src: 'a', dst: 'b', msg: { type: 'open' } };
  expect(after(BEFORE, opens, result('a', 0), result('stranger', 0))).toEqual({
    asked: ['epoch and packets', 'all 2 and packets', 'result of 0'],
    broken: ['X6'],
  });
});

test('without a step everything is evaluated', () => {
  const whole = { states: [BEFORE, { ...BEFORE, epoch: -1 }], ghost: { last: undefined } };
  expect(hostInvariants['X1']?.(BEFORE, whole, 0)).toBeUndefined();
  expect(hostInvariants['X5']?.(BEFORE, whole, 0)).toBeUndefined();
  expect(systemInvariants['X7']?.(whole)).toBeUndefined();
  expect(asked).toEqual(['epoch of 0', 'box', 'x, open: true', 'all 2', 'all 2 and packets']);
  expect(sampledInvariants['X1']?.(whole)).toEqual({ failed: 'epoch of 1' });
});

test('a refusal says what the step changed in the parts that the statement depends on', () => {
  const box = { open: true, votes: new Map() };
  const refusal = invariantCheck(stepInvariants)(BEFORE, { epoch: 2, box });
  expect(explain(refusal)).toMatch(/✗ step\n +changed +box: .*"x" → 1.* → .*Map \{\}\}$/);
});

test('too many names are refused', () => {
  const dependsOn = Array.from({ length: 32 }, (_, index) => `${index}`);
  const invariants = { X1: { dependsOn, ofHost: () => undefined } };
  expect(() => invariantTables(() => undefined, [invariants])).toThrow(RangeError);
});
