import { describe, expect, test } from 'vitest';
import type { Host } from '../../../protocol/lock/host.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { clause } from '../../../spec/framework/verdict.ts';
import { PING_REFINEMENT } from '../../dev/testing/checkers/pingProtocol.ts';
import { textbookModel } from '../../dev/testing/models/textbookModel.ts';
import { restarts } from '../../services/lock/explorer/lockMutants.ts';
import {
  forgedPackets,
  instanceRefinement,
  type LockInstanceRefinement,
  lockModel,
} from '../../services/lock/explorer/model.ts';
import { explore } from '../engine/breadthFirst.ts';
import { SystemModel } from './systemModel.ts';

const INSTANCE = { hosts: 3, epochs: 4, compatible: false };
const REFINEMENT = instanceRefinement(INSTANCE);
/** A restarted host forgets that it has offered the lock. */
const FORGETFUL = restarts((h) => ({ ...h, offeredAt: undefined }))(REFINEMENT);

const offers = (h: Host | undefined) => h?.offeredAt !== undefined;
const clausePath = ({ failed, because = [] }: Violation): readonly string[] => [
  failed,
  ...because.slice(0, 1).flatMap(clausePath),
];

/** Returns the violated clause and the counterexample's actions, and expects both models to agree. */
function violationOf(refinement: LockInstanceRefinement) {
  const fast = explore(lockModel(INSTANCE, { refinement })).counterexample;
  const slow = explore(textbookModel(refinement, forgedPackets(INSTANCE))).counterexample;
  expect(fast && clausePath(fast.violation)).toEqual(slow && clausePath(slow.violation));
  expect(fast?.behaviour.steps.length).toBe(slow?.behaviour.steps.length);
  return (
    fast && [clausePath(fast.violation).at(-1), fast.behaviour.steps.map(({ action }) => action)]
  );
}

describe('an invariant that reads other hosts', () => {
  test('is rechecked for a host in every state, even if the host and the ghost were seen together before', () => {
    const invariant = (h: Host, { states }: { readonly states: readonly Host[] }) =>
      clause('a offers to b until b holds', h !== states[0] || !offers(h) || !states[1]?.held);
    expect(violationOf({ ...REFINEMENT, hostInvariants: { X: invariant } })).toEqual([
      'a offers to b until b holds',
      ['grant', 'accept'],
    ]);
  });

  test('is rechecked for a packet that is sent while other hosts are in different states', () => {
    const refinement: LockInstanceRefinement = {
      ...FORGETFUL,
      packetInvariants: {
        X: ({ src, msg }, { states }) =>
          src === 'b' && msg.type === 'locked'
            ? clause('b sends locked while a offers', offers(states[0]))
            : undefined,
      },
    };
    // The invariant holds without restarts, and therefore when the packet is first seen.
    const withoutRestarts = { ...refinement, protocol: REFINEMENT.protocol };
    expect(
      explore(lockModel(INSTANCE, { refinement: withoutRestarts })).counterexample,
    ).toBeUndefined();
    const { violation, behaviour } =
      explore(lockModel(INSTANCE, { refinement })).counterexample ?? {};
    expect(violation && clausePath(violation).at(-1)).toBe('b sends locked while a offers');
    expect(behaviour?.steps.map(({ action }) => action)).toEqual(['grant', 'restart', 'accept']);
  });

  test('receives the index of the host', () => {
    const refinement: LockInstanceRefinement = {
      ...REFINEMENT,
      hostInvariants: { X: (h, _, host) => clause('c is not the holder', host !== 2 || !h.held) },
    };
    expect(violationOf(refinement)?.[0]).toBe('c is not the holder');
  });

  test('is always checked by the explorer, even if campaigns only sample it', () => {
    const X: LockInstanceRefinement['sampledInvariants'][string] = ({ states }) =>
      clause('c is not the holder', !states[2]?.held);
    expect(violationOf({ ...REFINEMENT, sampledInvariants: { X } })?.[0]).toBe(
      'c is not the holder',
    );
  });
});

describe('a ghost', () => {
  const { act } = PING_REFINEMENT;
  /** Counts messages without storing them, so that the model is finite. */
  const refinement: typeof PING_REFINEMENT = {
    ...PING_REFINEMENT,
    act: (ghost, step) => {
      act(ghost, step);
      ghost.packets.length = 0;
      return ghost;
    },
  };

  const forgedPackets = [1, 2, 3].map((msg) => ({ src: 'mallory', dst: 'a', msg }));

  test('may be mutated, and hosts may choose, with the same results as the textbook', () => {
    const fast = explore(new SystemModel(refinement, { strangers: forgedPackets }));
    const slow = explore(textbookModel(refinement, forgedPackets));
    expect(fast.counterexample).toBeUndefined();
    expect(slow.counterexample).toBeUndefined();
    for (const statistic of ['distinctStates', 'transitions', 'depth', 'coverage'] as const) {
      expect(fast[statistic]).toEqual(slow[statistic]);
    }
    expect(fast.distinctStates).toBeGreaterThan(100);
    expect(Math.min(...Object.values(fast.coverage))).toBeGreaterThan(0);
  });

  test('that reads the received packet requires `separate`', () => {
    const readsPacket: typeof refinement = {
      ...refinement,
      act: (ghost, step) => {
        if (step.action === 'ignoreStale' && step.packet === undefined)
          throw new Error('no packet');
        return refinement.act(ghost, step);
      },
    };
    const model = (separate: boolean) =>
      new SystemModel(readsPacket, { strangers: forgedPackets, separate });
    expect(() => explore(model(false))).toThrow(
      'which packet ignoreStale received: explore steps separately',
    );
    expect(explore(model(true)).complete).toBe(true);
  });
});
