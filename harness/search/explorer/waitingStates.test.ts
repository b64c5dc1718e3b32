import { openSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { lockModel } from '../../services/lock/explorer/model.ts';
import { rslModel } from '../../services/rsl/explorer/model.ts';
import { partOf } from '../../services/rsl/explorer/parts.ts';
import { type ExploreOptions, explore } from './breadthFirst.ts';
import type { Model } from './model.ts';
import { WaitingStates } from './waitingStates.ts';

/** Numbers that take more room than they need. */
const packing = {
  length: 4,
  pack: (state: number, into: Int32Array, at: number) => void into.fill(state, at, at + 4),
  unpack: (from: Int32Array, at: number) => from[at + 3] as number,
};

const push = (waiting: WaitingStates<number>, count: number) => {
  for (let state = 0; state < count; state++) waiting.push(3 * state);
};

describe('waiting states', () => {
  test.each([0, 1, 100, 1_025, 5_000])('come back in their order: %i of them', (count) => {
    for (const maxBytes of [0, 3_200, 2 ** 20]) {
      const waiting = new WaitingStates(packing, maxBytes);
      push(waiting, count);
      expect(waiting.length).toBe(count);
      for (let at = 0; at < count; at++) expect(waiting.at(at)).toBe(3 * at);
      expect(waiting.isCut).toBe(false);
      waiting.close();
    }
  });

  test('are in a file only if they do not fit in memory', () => {
    let opened = 0;
    const open = () => {
      opened++;
      return openSync('/dev/null', 'r+');
    };
    const small = new WaitingStates(packing, 2 ** 20, open);
    push(small, 5_000);
    small.at(4_999);
    expect(opened).toBe(0);
  });

  test('are lost where a disk is full, and that is known', () => {
    const waiting = new WaitingStates(packing, 0, () => openSync('/dev/full', 'r+'));
    push(waiting, 1_023);
    expect(waiting.isCut).toBe(false);
    push(waiting, 1_025);
    expect(waiting.isCut).toBe(true);
    waiting.close();
  });
});

/** From one state to very many, and from them to one. */
const wide: Model<number> = {
  name: 'wide',
  initial: () => [0],
  successors: (state, visit) => {
    if (state === 0) for (let next = 1; next <= 5_000; next++) visit('part', next);
    else if (state < 6_000) visit('meet', 6_000 + (state % 2));
  },
  packing: () => packing,
};

/** What is found, but for the time that it takes. */
function found<State, Label>(model: Model<State, Label>, options: ExploreOptions) {
  const { seconds: _, statesPerSecond: __, counterexample, ...rest } = explore(model, options);
  const story = counterexample?.behaviour.steps.map(({ label }) => model.showLabel?.(label));
  return { ...rest, refusal: counterexample?.refusal, story };
}

describe('an exploration within bounds of memory', () => {
  test('finds the same, in a file and in memory', () => {
    const bounded = found(wide, { maxMemory: 400_000 });
    expect(bounded).toMatchObject({ distinctStates: 5_003, complete: true, deadlocks: 2 });
    expect(bounded).toEqual(found(wide, {}));
  });

  test('finds the same in systems of hosts', () => {
    const election = partOf('election');
    const makes: (() => Model<never, never>)[] = [
      () => lockModel({ hosts: 4, epochs: 12, compatible: false }) as never,
      () => rslModel(election as never, election?.sizes[0] as never) as never,
    ];
    for (const make of makes) {
      const options = { maxStates: 3_000 };
      expect(found(make(), { ...options, maxMemory: 2 ** 24 })).toEqual(found(make(), options));
    }
  });

  test('ends when the table is full, and says what was not explored', () => {
    const { bounds, complete } = explore(wide, { maxMemory: 200_000 });
    expect(complete).toBe(false);
    expect(bounds).toEqual([{ bound: 'maxMemory', unexpanded: expect.any(Number) }]);
  });
});
