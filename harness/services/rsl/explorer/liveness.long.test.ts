// @module-tag deep
import { describe, expect, test } from 'vitest';
import { type Action, unchanged } from '../../../../protocol/framework/action.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { checkLiveness } from '../../../explorer/liveness/liveness.ts';
import { requestsAreExecuted } from './exploration.ts';
import { type InstanceSize, sizeOf } from './instance.ts';
import { refinementOf, rslModel } from './model.ts';
import { type NetworkAssumption, type OmittedActions, partOf, type RslPart } from './parts.ts';

/** Omits heartbeats and checkpoints. */
const NO_HEARTBEATS: OmittedActions = {
  actions: ['sendHeartbeat', 'takeCheckpoint'],
  because: 'they slow the test down',
};

/** Removes actions. A removed receive action still consumes its packet, but does nothing. */
const withoutActions = (actions: readonly Action<Replica, Message>[], without: readonly string[]) =>
  actions.flatMap((action): Action<Replica, Message>[] => {
    if (!without.includes(action.name)) return [action];
    return action.takes === 'nothing' ? [] : [{ ...action, step: (r: Replica) => unchanged(r) }];
  });

/** Checks liveness of the protocol without some of its actions. */
function livenessOf(
  part: RslPart,
  size: InstanceSize,
  without: readonly string[] = [],
  network: NetworkAssumption = part.network ?? 'lossy',
) {
  const correct = refinementOf(part, size);
  const actions = withoutActions(correct.protocol.actions, without);
  const refinement = { ...correct, protocol: { ...correct.protocol, actions } };
  const model = rslModel(part, size, { refinement, symmetry: false, separate: true });
  const property = requestsAreExecuted(part, size, model, network);
  const { holds, lasso, states } = checkLiveness(model, property);
  return {
    holds,
    states,
    end: lasso?.stem.steps.at(-1) ?? lasso?.stem.initial,
    cycle: lasso?.cycle.map(({ action }) => action) ?? [],
  };
}

const partNamed = (name: string): RslPart => partOf(name) as RslPart;
const withoutHeartbeats = (part: RslPart): RslPart => ({
  ...part,
  without: [...part.without, NO_HEARTBEATS],
});

describe('requests are eventually executed', () => {
  const service = withoutHeartbeats(partNamed('service'));

  test.each([1, 2])('on a network that loses packets, by %i replicas', (replicas) => {
    const { holds, states } = livenessOf(service, sizeOf(replicas, 1, 1));
    expect(holds).toBe(true);
    expect(states).toBeGreaterThan(10 * replicas);
  });

  test.each([
    ['repeat1a'],
    ['repeatPromise'],
    ['decide'],
    ['proposeBatch'],
    ['receiveRequest'],
    ['collectPromise'],
  ])('but not without %s', (action) => {
    const { holds, cycle } = livenessOf(service, sizeOf(2, 1, 1), [action]);
    expect(holds).toBe(false);
    expect(cycle).not.toContain('execute');
  });

  test.each([
    ['compatible mode', true],
    ['default mode', false],
  ])('even if their batch never fills, in %s', (_, compatible) => {
    const part = { ...service, parameters: { maxBatchSize: 2, durable: false, compatible } };
    expect(livenessOf(part, sizeOf(2, 1, 1), [], 'reliable').holds).toBe(true);
    // A request that need not wait for others needs no timer.
    expect(livenessOf(part, sizeOf(2, 1, 1), ['startBatchTimer'], 'reliable').holds).toBe(
      !compatible,
    );
  });

  test('but not on a lossy network without retries', () => {
    const retries = ['repeat1a', 'repeat2a', 'requestVotes', 'requestSnapshot'];
    expect(livenessOf(service, sizeOf(2, 1, 1), retries).holds).toBe(false);
  });

  test('without retries on a reliable network', () => {
    const retries = ['repeat1a', 'repeat2a', 'requestVotes', 'requestSnapshot'];
    expect(livenessOf(service, sizeOf(2, 1, 1), retries, 'reliable').holds).toBe(true);
  });
});

describe('a log with a gap is eventually executed', () => {
  const gap = { ...partNamed('gap'), network: 'reliable' } as const;
  const retries = ['noteProgress'];

  test('because the gap is filled', () => {
    expect(livenessOf(gap, sizeOf(2, 2, 2), retries).holds).toBe(true);
  });

  test('but not without fillGap', () => {
    expect(livenessOf(gap, sizeOf(2, 2, 2), [...retries, 'fillGap'])).toMatchObject({
      holds: false,
    });
  });
});

describe('a leader that has stopped is replaced', () => {
  const succession = partNamed('succession');

  test.each([
    ['may change', succession.members],
    ['are fixed', undefined],
  ])('because the others suspect it, where members %s', (_, members) => {
    expect(livenessOf({ ...succession, members }, sizeOf(3, 1, 2)).holds).toBe(true);
  });

  test.each([['suspect'], ['sendHeartbeat'], ['changeView'], ['startPhase1']])(
    'but not without %s',
    (action) => {
      expect(livenessOf(succession, sizeOf(3, 1, 2), [action]).holds).toBe(false);
    },
  );

  test('but not on a lossy network, because this part omits retries', () => {
    expect(livenessOf(succession, sizeOf(3, 1, 2), [], 'lossy').holds).toBe(false);
  });
});
