// @module-tag deep
import { describe, expect, test } from 'vitest';
import { textbookModel } from '../../../dev/testing/models/textbookModel.ts';
import { type Exploration, explore } from '../../../explorer/engine/breadthFirst.ts';
import { type InstanceSize, NOW, sizeOf } from './instance.ts';
import { type RslModelOptions, refinementOf, rslModel, stepFilter } from './model.ts';
import { partOf, type RslPart } from './parts.ts';
import { SetupRun } from './setupRun.ts';

const partNamed = (name: string): RslPart => partOf(name) as RslPart;

/**
 * The unoptimised model, taken directly from the definition of a distributed system, limited to the instance's steps.
 */
function textbook(part: RslPart, size: InstanceSize) {
  const refinement = refinementOf(part, size);
  const { hosts } = refinement.protocol;
  const allows = stepFilter(part, size);
  return textbookModel(refinement, [], {
    beginning: part.begin(new SetupRun(refinement, NOW), size),
    now: NOW,
    has: (s, event) => {
      if (event.type !== 'act') return false;
      const index = hosts.indexOf(event.host);
      const state = s.hosts[index];
      if (state === undefined) return false;
      return allows({ place: index, action: event.action.name, state, packet: event.packet });
    },
  });
}

/** Excludes the deliveries of packets that a host does nothing with, because the textbook model has no such steps. */
const statistics = ({
  distinctStates,
  transitions,
  depth,
  complete,
  coverage: { ignores = 0, ...coverage },
}: Exploration<never, never>) => ({
  distinctStates,
  transitions: transitions - ignores,
  depth,
  complete,
  coverage: Object.fromEntries(Object.entries(coverage).filter(([, times]) => times > 0)),
});

const exploreOptimised = (part: RslPart, size: InstanceSize, options: RslModelOptions) =>
  explore(rslModel(part, size, { symmetry: false, normal: false, ...options }));

const SMALL: readonly (readonly [name: string, size: InstanceSize])[] = [
  ['agreement', sizeOf(1, 1, 2)],
  ['agreement', sizeOf(2, 1, 1)],
  ['agreement', sizeOf(2, 1, 2)],
  ['log', sizeOf(2, 2, 1)],
  ['execution', sizeOf(3, 2, 1)],
  ['election', sizeOf(2, 1, 2)],
];

describe('a part of a replicated service', () => {
  test.each(SMALL)(
    '%s has the same states and transitions as the textbook model: %o',
    (name, size) => {
      const part = partNamed(name);
      const actual = exploreOptimised(part, size, { separate: true });
      const expected = explore(textbook(part, size));
      expect(actual.distinctStates).toBeGreaterThan(1);
      expect(statistics(actual as never)).toEqual(statistics(expected as never));
    },
  );

  test.each(SMALL)('%s loses no state without stuttering steps: %o', (name, size) => {
    const part = partNamed(name);
    const full = exploreOptimised(part, size, { separate: true });
    const reduced = exploreOptimised(part, size, {});
    expect(reduced.distinctStates).toBe(full.distinctStates);
    expect(reduced.transitions).toBeLessThanOrEqual(full.transitions);
  });
});
