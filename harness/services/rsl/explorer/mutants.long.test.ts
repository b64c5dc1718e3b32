// @module-tag deep
import { describe, expect, test } from 'vitest';
import type { Message, Vote } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { Violation } from '../../../../spec/framework/verdict.ts';
import { mutationsNamed } from '../../../campaign/generation/mutation.ts';
import { explore } from '../../../explorer/engine/breadthFirst.ts';
import { withoutInvariants } from '../../../explorer/variant.ts';
import type { ProtocolChange } from '../../../simulator/mutation/protocolChanges.ts';
import { lowestOf, proposes, reportedVotes, startsPhase2At } from '../mistakes/proposer.ts';
import { MUTATIONS } from '../mistakes.ts';
import { KILLING_INSTANCES } from './exploration.ts';
import { type InstanceSize, sizeOf } from './instance.ts';
import { type RslRefinement, refinementOf, rslModel } from './model.ts';
import { partOf, type RslPart } from './parts.ts';

const path = ({ failed, because = [] }: Violation): string[] => [
  failed,
  ...(because[0] ? path(because[0]) : []),
];

/** Explores a mutant. Returns the violated clauses and the shortest counterexample, if any. */
function findViolation(
  name: string,
  size: InstanceSize,
  change: (correct: RslRefinement) => RslRefinement,
) {
  const part = partOf(name) as RslPart;
  const refinement = change(refinementOf(part, size));
  const model = rslModel(part, size, { refinement });
  const { counterexample, complete } = explore(model);
  if (counterexample === undefined) return { complete, path: undefined, steps: [] };
  const { violation, behaviour } = counterexample;
  const steps = behaviour.steps.map(({ label }) => model.showLabel(label));
  return { complete, path: path(violation), steps };
}

const mutateProtocol =
  (change: ProtocolChange<Replica, Message>) =>
  (correct: RslRefinement): RslRefinement => ({ ...correct, protocol: change(correct.protocol) });

describe.each(KILLING_INSTANCES)(
  'the invariants kill mutants in part "%s"',
  (part, instanceSize, names) => {
    test.each(mutationsNamed(MUTATIONS, names))('$name', ({ change }) => {
      const result = findViolation(part, instanceSize, mutateProtocol(change));
      expect(result.path).toBeDefined();
      expect(result.steps.length).toBeLessThanOrEqual(20);
    });
  },
);

/** A new leader starts at its own next operation to execute, which may be before the logs in its promises. */
const beginsWhereExecuted = mutateProtocol(
  startsPhase2At(({ executor }) => executor.operationsComplete),
);

test('a leader that cannot propose violates R34, but not the specification', () => {
  const result = findViolation('takeover', sizeOf(3, 1, 3), beginsWhereExecuted);
  expect([result.path?.[1], result.steps.length]).toEqual(['R34', 7]);
  const specOnly = findViolation('takeover', sizeOf(3, 1, 3), (correct) =>
    withoutInvariants(beginsWhereExecuted(correct)),
  );
  expect(specOnly).toEqual({ complete: true, path: undefined, steps: [] });
});

/** The violation that any disagreement causes. */
const DISAGREEMENT = [
  'B3 (protocol system to specification)',
  'the specification allows the step',
  'what was executed is never rewritten',
];

describe('a mutant decides two values for one operation', () => {
  const names = [
    'promises and does not raise its promise',
    'promises and tells no votes',
    'votes below its promise and keeps it',
    'keeps no votes',
  ];

  test.each(mutationsNamed(MUTATIONS, names))('if it $name', ({ change }) => {
    const result = findViolation('agreement', sizeOf(3, 1, 2), (correct) =>
      withoutInvariants(mutateProtocol(change)(correct)),
    );
    expect([result.path, result.steps.length]).toEqual([DISAGREEMENT, 18]);
  });

  type Votes = readonly Vote[];

  /** Proposes the value of a vote that need not be the one of the highest ballot. */
  const adopts = (choose: (votes: Votes) => Vote | undefined) =>
    mutateProtocol(proposes((r) => choose(reportedVotes(r))?.batch));

  test('if it adopts the vote of the lowest ballot, which takes three ballots', () => {
    const two = findViolation('agreement', sizeOf(3, 1, 2), adopts(lowestOf));
    expect(two).toEqual({ complete: true, path: undefined, steps: [] });
    const three = findViolation('agreement', sizeOf(3, 1, 3), adopts(lowestOf));
    expect(three.path?.[1]).toBe('R5');
    expect(three.steps.length).toBe(23);
    expect(three.steps.at(-1)).toMatch(
      /^c proposeVoted → all: 2a\(ballot 1\.2, operation 0: \[c0#1\]\)$/,
    );
  });

  test('if it adopts the last vote that it reads, even with invariants off', () => {
    const result = findViolation('agreement', sizeOf(3, 1, 3), (correct) =>
      withoutInvariants(adopts((votes) => votes.at(-1))(correct)),
    );
    expect(result.path?.[0]).toMatch(/^proposeVoted does not depend on the order/);
    // Iteration order is permuted only in a sample of states, so the bug may be found one step late.
    expect([23, 24]).toContain(result.steps.length);
  });
});
