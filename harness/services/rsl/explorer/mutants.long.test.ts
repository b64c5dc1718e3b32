import { describe, expect, test } from 'vitest';
import type { Message, Vote } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { Violation } from '../../../../spec/framework/verdict.ts';
import { mutationsNamed } from '../../../search/campaign/mutation.ts';
import { explore } from '../../../search/explorer/breadthFirst.ts';
import { withoutInvariants } from '../../../search/explorer/variant.ts';
import type { ProtocolChange } from '../../../simulation/protocolChanges.ts';
import { begins, lowestOf, proposes, votesToldTo } from '../mistakes/proposer.ts';
import { MUTATIONS } from '../mistakes.ts';
import { SHOWN } from './exploration.ts';
import type { Size } from './instance.ts';
import { type RslRefinement, refinementOf, rslModel } from './model.ts';
import { type Part, partOf } from './parts.ts';

const size = (replicas: number, operations: number, ballots: number, restarts = 0): Size => ({
  replicas,
  operations,
  ballots,
  restarts,
});

const path = ({ failed, because = [] }: Violation): string[] => [
  failed,
  ...(because[0] ? path(because[0]) : []),
];

/** The shortest way to a refusal, and what it says, if there is one. */
function hunt(name: string, size: Size, change: (right: RslRefinement) => RslRefinement) {
  const part = partOf(name) as Part;
  const refinement = change(refinementOf(part, size));
  const model = rslModel(part, size, { refinement });
  const { counterexample, complete } = explore(model);
  if (counterexample === undefined) return { complete, path: undefined, story: [] };
  const { refusal, behaviour } = counterexample;
  const story = behaviour.steps.map(({ label }) => model.showLabel(label));
  return { complete, path: path(refusal), story };
}

const inProtocol =
  (change: ProtocolChange<Replica, Message>) =>
  (right: RslRefinement): RslRefinement => ({ ...right, protocol: change(right.protocol) });

describe.each(SHOWN)(
  'in the part "%s" a mistake is refused by the invariants',
  (part, size_, names) => {
    test.each(mutationsNamed(MUTATIONS, names))('$name', ({ change }) => {
      const found = hunt(part, size_, inProtocol(change));
      expect(found.path).toBeDefined();
      expect(found.story.length).toBeLessThanOrEqual(20);
    });
  },
);

/** A new leader proposes from where it has executed, which may be before what promises tell of. */
const beginsWhereExecuted = inProtocol(begins(({ executor }) => executor.operationsComplete));

test('a leader that can propose nothing is refused, though it contradicts nobody', () => {
  const found = hunt('takeover', size(3, 1, 3), beginsWhereExecuted);
  expect([found.path?.[1], found.story.length]).toEqual(['R34', 7]);
  const contradicts = hunt('takeover', size(3, 1, 3), (right) =>
    withoutInvariants(beginsWhereExecuted(right)),
  );
  expect(contradicts).toEqual({ complete: true, path: undefined, story: [] });
});

/** What disagreement looks like, whoever caused it. */
const DISAGREES = [
  'B3 (protocol system to specification)',
  'the specification allows the step',
  'what was executed is never rewritten',
];

describe('a protocol with a mistake decides twice, as the specification alone can tell', () => {
  const names = [
    'promises and does not raise its promise',
    'promises and tells no votes',
    'votes below its promise and keeps it',
    'keeps no votes',
  ];

  test.each(mutationsNamed(MUTATIONS, names))('if it $name', ({ change }) => {
    const found = hunt('agreement', size(3, 1, 2), (right) =>
      withoutInvariants(inProtocol(change)(right)),
    );
    expect([found.path, found.story.length]).toEqual([DISAGREES, 18]);
  });

  type Votes = readonly Vote[];

  /** Proposes the value of a vote that need not be the one of the highest ballot. */
  const adopts = (choose: (votes: Votes) => Vote | undefined) =>
    inProtocol(proposes((r) => choose(votesToldTo(r))?.batch));

  test('if it adopts the vote of the lowest ballot, which takes three ballots', () => {
    const two = hunt('agreement', size(3, 1, 2), adopts(lowestOf));
    expect(two).toEqual({ complete: true, path: undefined, story: [] });
    const three = hunt('agreement', size(3, 1, 3), adopts(lowestOf));
    expect(three.path?.[1]).toBe('R5');
    expect(three.story.length).toBe(23);
    expect(three.story.at(-1)).toMatch(/^c proposeVoted → all: 2a\(1\.2 0: \[c0#1\]\)$/);
  });

  test('if it adopts the last vote that it reads, which no law need notice', () => {
    const found = hunt('agreement', size(3, 1, 3), (right) =>
      withoutInvariants(adopts((votes) => votes.at(-1))(right)),
    );
    expect(found.path?.[0]).toMatch(/^proposeVoted does not depend on the order/);
    // The order is changed in a sample of states only, and so may be noticed a step late.
    expect([23, 24]).toContain(found.story.length);
  });
});
