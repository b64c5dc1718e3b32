import { openSync } from 'node:fs';
import { devNull } from 'node:os';
import { describe, expect, test } from 'vitest';
import { lockModel } from '../../services/lock/explorer/model.ts';
import { rslModel } from '../../services/rsl/explorer/model.ts';
import { partOf } from '../../services/rsl/explorer/parts.ts';
import { type ExploreOptions, explore } from './breadthFirst.ts';
import type { Model } from './model.ts';
import { PackedFrontier } from './packedFrontier.ts';

/** Pads each state to four words. */
const packing = {
  length: 4,
  pack: (state: number, into: Int32Array, index: number) => void into.fill(state, index, index + 4),
  unpack: (from: Int32Array, index: number) => from[index + 3] as number,
};

const push = (frontier: PackedFrontier<number>, count: number) => {
  for (let state = 0; state < count; state++) frontier.push(3 * state);
};

describe('the frontier', () => {
  test.each([0, 1, 100, 1_025, 5_000])('returns %i states in order', (count) => {
    for (const maxBytes of [0, 3_200, 2 ** 20]) {
      const frontier = new PackedFrontier(packing, maxBytes);
      push(frontier, count);
      expect(frontier.length).toBe(count);
      for (let index = 0; index < count; index++) expect(frontier.at(index)).toBe(3 * index);
      expect(frontier.isCut).toBe(false);
      frontier.close();
    }
  });

  test('opens no file while the states fit in memory', () => {
    let opened = 0;
    const open = () => {
      opened++;
      return openSync(devNull, 'r+');
    };
    const small = new PackedFrontier(packing, 2 ** 20, open);
    push(small, 5_000);
    small.at(4_999);
    expect(opened).toBe(0);
  });

  test('reports lost states if the disk is full', () => {
    const frontier = new PackedFrontier(packing, 0, () => {
      throw Object.assign(new Error('no space'), { code: 'ENOSPC' });
    });
    push(frontier, 1_023);
    expect(frontier.isCut).toBe(false);
    push(frontier, 1_025);
    expect(frontier.isCut).toBe(true);
    frontier.close();
  });
});

/** Fans out from one state to 5,000, which converge on two. */
const wide: Model<number> = {
  name: 'wide',
  initial: () => [0],
  successors: (state, visit) => {
    if (state === 0) for (let next = 1; next <= 5_000; next++) visit('part', next);
    else if (state < 6_000) visit('meet', 6_000 + (state % 2));
  },
  packing: () => packing,
};

/** Returns the result of an exploration without its timings. */
function resultOf<State, Label>(model: Model<State, Label>, options: ExploreOptions) {
  const { seconds: _, statesPerSecond: __, counterexample, ...rest } = explore(model, options);
  const labels = counterexample?.behaviour.steps.map(({ label }) => model.showLabel?.(label));
  return { ...rest, violation: counterexample?.violation, labels };
}

describe('an exploration with a memory limit', () => {
  test('has the same result as without the limit', () => {
    const bounded = resultOf(wide, { maxMemory: 400_000 });
    expect(bounded).toMatchObject({ distinctStates: 5_003, complete: true, deadlocks: 2 });
    expect(bounded).toEqual(resultOf(wide, {}));
  });

  test('has the same result for systems of hosts', () => {
    const election = partOf('election');
    const factories: (() => Model<never, never>)[] = [
      () => lockModel({ hosts: 4, epochs: 12, compatible: false }) as never,
      () => rslModel(election as never, election?.sizes[0] as never) as never,
    ];
    for (const createModel of factories) {
      const options = { maxStates: 3_000 };
      expect(resultOf(createModel(), { ...options, maxMemory: 2 ** 24 })).toEqual(
        resultOf(createModel(), options),
      );
    }
  });

  test('stops when the table is full, and reports the unexpanded states', () => {
    const { bounds, complete } = explore(wide, { maxMemory: 200_000 });
    expect(complete).toBe(false);
    expect(bounds).toEqual([{ bound: 'maxMemory', unexpanded: expect.any(Number) }]);
  });
});
