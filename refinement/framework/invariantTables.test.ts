import { beforeEach, expect, test } from 'vitest';
import type { Packet } from '../../spec/framework/environment.ts';
import { clause, explain, type Verdict } from '../../spec/framework/verdict.ts';
import { invariantCheck } from './invariantCheck.ts';
import { invariantTables } from './invariantTables.ts';
import { type Invariants, quantifiers } from './quantifiers.ts';
import type { SystemStep } from './systemRefinement.ts';

/** A host that counts votes. */
interface VoteCounter {
  readonly epoch: number;
  readonly box: { readonly open: boolean; readonly votes: ReadonlyMap<string, number> };
}
type Message = { readonly type: 'open' } | { readonly type: 'result'; readonly votes: number };
interface Ghost {
  readonly last: SystemStep<VoteCounter, Message> | undefined;
}

let evaluated: string[] = [];
beforeEach(() => {
  evaluated = [];
});
const recordingClause = (name: string, holds = true): Verdict => {
  evaluated.push(name);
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
} = quantifiers<VoteCounter, Message, Ghost>();
const INVARIANTS: Invariants<VoteCounter, Message, Ghost> = {
  X1: every('epoch', (epoch, _, index) => recordingClause(`epoch of ${index}`, epoch >= 0)),
  X2: everySender('epoch', () => recordingClause('epoch and packets')),
  X3: everyHost(['epoch', 'box'], ({ epoch, box }) =>
    recordingClause('both', box.open || epoch > 0),
  ),
  X4: everyValue(
    'box',
    ({ open }) => open,
    (open) => recordingClause(`open: ${open}`),
  ),
  X5: everyEntry(
    'box',
    ({ votes }) => votes,
    ({ open }) => open,
    ([voter, votes], open) => recordingClause(`${voter}, open: ${open}`, votes > 0),
  ),
  X6: [
    everyMessage('result', ({ votes }, _, sender) =>
      recordingClause(`result of ${sender}`, votes > 0),
    ),
    everyStep(['box'], (a, b) => recordingClause('step', a.box.votes.size <= b.box.votes.size)),
  ],
  X7: [
    allHosts(['epoch'], (hosts) => recordingClause(`all ${hosts.length}`)),
    allSenders(['epoch'], (hosts) => recordingClause(`all ${hosts.length} and packets`)),
  ],
};
const MORE: Invariants<VoteCounter, Message, Ghost> = {
  X1: every('box', ({ votes }) => recordingClause('box', votes.size < 3)),
};
const { packetInvariants, hostInvariants, stepInvariants, systemInvariants, sampledInvariants } =
  invariantTables<VoteCounter, Message, Ghost>(
    ({ src }) => ({ a: 0, b: 1 })[src],
    [INVARIANTS, MORE],
  );

const BEFORE: VoteCounter = { epoch: 1, box: { open: true, votes: new Map([['x', 1]]) } };
const result = (src: string, votes: number): Packet<Message> => ({
  src,
  dst: 'c',
  msg: { type: 'result', votes },
});

/** Checks a step of host 0. Returns the evaluated clauses, and the first violated invariant of each table. */
function checkStep(state: VoteCounter, ...sends: Packet<Message>[]) {
  const step = { state, sends };
  const last = { host: 0, action: 'count', before: BEFORE, packet: undefined, step };
  const globalState = { states: [state, BEFORE], ghost: { last } };
  const violations = [
    invariantCheck(hostInvariants)(state, globalState, 0),
    invariantCheck(hostInvariants)(BEFORE, globalState, 1),
    invariantCheck(stepInvariants)(BEFORE, state),
    invariantCheck(systemInvariants)(globalState),
    ...sends.map((packet) => invariantCheck(packetInvariants)(packet, globalState)),
  ];
  const violated = violations.flatMap((violation) => violation?.failed ?? []);
  return { evaluated, violated };
}

test('after a step, only statements that depend on its changes are evaluated', () => {
  expect(checkStep(BEFORE)).toEqual({ evaluated: [], violated: [] });
  expect(checkStep({ ...BEFORE, epoch: 2 })).toEqual({
    evaluated: ['epoch of 0', 'epoch and packets', 'both', 'all 2', 'all 2 and packets'],
    violated: [],
  });
  expect(checkStep({ ...BEFORE, epoch: -1 }).violated).toEqual(['X1']);
});

test('only the changed entries of a map are evaluated, unless their context has changed', () => {
  const votes = new Map([...BEFORE.box.votes, ['y', 2]]);
  expect(checkStep({ ...BEFORE, box: { open: true, votes } }).evaluated).toEqual([
    'both',
    'y, open: true',
    'box',
    'step',
  ]);
  evaluated = [];
  expect(checkStep({ ...BEFORE, box: { open: false, votes } }).evaluated).toEqual([
    'both',
    'open: false',
    'x, open: false',
    'y, open: false',
    'box',
    'step',
  ]);
  expect(
    checkStep({ ...BEFORE, box: { open: true, votes: new Map([['x', 0]]) } }).violated,
  ).toEqual(['X5']);
});

test('statements that depend on packets are evaluated on a send, by message type', () => {
  const opens: Packet<Message> = { src: 'a', dst: 'b', msg: { type: 'open' } };
  expect(checkStep(BEFORE, opens, result('a', 0), result('stranger', 0))).toEqual({
    evaluated: ['epoch and packets', 'all 2 and packets', 'result of 0'],
    violated: ['X6'],
  });
});

test('without a step everything is evaluated', () => {
  const globalState = { states: [BEFORE, { ...BEFORE, epoch: -1 }], ghost: { last: undefined } };
  expect(hostInvariants['X1']?.(BEFORE, globalState, 0)).toBeUndefined();
  expect(hostInvariants['X5']?.(BEFORE, globalState, 0)).toBeUndefined();
  expect(systemInvariants['X7']?.(globalState)).toBeUndefined();
  expect(evaluated).toEqual(['epoch of 0', 'box', 'x, open: true', 'all 2', 'all 2 and packets']);
  expect(sampledInvariants['X1']?.(globalState)).toEqual({ failed: 'epoch of 1' });
});

test('a violation lists the changes to the parts that the statement depends on', () => {
  const box = { open: true, votes: new Map() };
  const violation = invariantCheck(stepInvariants)(BEFORE, { epoch: 2, box });
  expect(explain(violation)).toMatch(/✗ step\n +changed +box: .*"x" → 1.* → .*Map \{\}\}$/);
});

test('more than 31 dependencies are rejected', () => {
  const dependsOn = Array.from({ length: 32 }, (_, index) => `${index}`);
  const invariants = { X1: { dependsOn, ofHost: () => undefined } };
  expect(() => invariantTables(() => undefined, [invariants])).toThrow(RangeError);
});
