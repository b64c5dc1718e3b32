// @module-tag deep
import { describe, expect, test } from 'vitest';
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { exploreInstance, hasCounterexample } from '../../../explorer/exploreInstance.ts';
import {
  combinedJson,
  instanceJson,
  instanceReport,
  summary,
} from '../../../explorer/results/systemReport.ts';
import { editsGuard, editsRestart } from '../../../simulator/mutation/protocolChanges.ts';
import { shtInstance } from './exploration.ts';
import { parametersOf, type ShtInstance } from './instance.ts';
import { INSTANCES } from './instances.ts';
import { refinementOf } from './model.ts';

const instanceNamed = (name: string): ShtInstance =>
  INSTANCES.find((instance) => instance.name === name) as ShtInstance;

/** Explored once, for all tests. */
const lossy = exploreInstance(shtInstance(instanceNamed('lossy')));

// `ironfleet explore sht` checks the invariants in all states; these tests do not.
describe('the instances of the hash table', () => {
  test('cover every action', () => {
    const taken = INSTANCES.flatMap((instance) => {
      const bounds = { maxStates: 1_000, liveness: false, invariants: false };
      const { found } = exploreInstance(shtInstance(instance), bounds);
      expect(found.counterexample).toBeUndefined();
      expect(found.distinctStates).toBeGreaterThanOrEqual(1_000);
      return Object.keys(found.coverage).filter((action) => found.coverage[action] > 0);
    });
    const { actions } = refinementOf(instanceNamed('lossy')).protocol;
    const all = [...actions.map(({ name }) => name), RESTART];
    expect([...new Set(taken)].toSorted()).toEqual(all.toSorted());
  });

  test('check B3, B4 and every invariant', () => {
    const refinement = refinementOf(instanceNamed('lossy'));
    const { hostInvariants, packetInvariants, stepInvariants } = refinement;
    const { systemInvariants, sampledInvariants } = refinement;
    const localInvariants = { ...hostInvariants, ...packetInvariants, ...stepInvariants };
    const numbers = Object.keys({ ...localInvariants, ...systemInvariants, ...sampledInvariants });
    const { checks } = lossy.model;
    expect([...checks].toSorted()).toEqual(['B3', 'B4', ...numbers].toSorted());
  });

  test('have unique names, and omit only actions that exist', () => {
    expect(new Set(INSTANCES.map(({ name }) => name)).size).toBe(INSTANCES.length);
    for (const instance of INSTANCES) {
      const names = refinementOf(instance).protocol.actions.map(({ name }) => name);
      for (const { actions } of instance.without) {
        expect(names).toEqual(expect.arrayContaining([...actions]));
      }
    }
  });

  test('are small, but use the default mode unless they test the original', () => {
    const { compatible, maxDelegationKeys } = parametersOf(instanceNamed('pieces'));
    expect([compatible, maxDelegationKeys]).toEqual([false, 1]);
    expect(parametersOf(instanceNamed('original')).compatible).toBe(true);
  });
});

describe('keys eventually arrive', () => {
  test('on a network that loses packets', () => {
    const { liveness, found } = lossy;
    expect(liveness?.holds).toBe(true);
    expect(liveness?.states).toBe(found.distinctStates);
  });

  test('but not without resending', () => {
    const correct = refinementOf(instanceNamed('lossy'));
    const mutated = { ...correct, protocol: editsGuard('resend', () => false)(correct.protocol) };
    const explored = exploreInstance(shtInstance(instanceNamed('lossy'), { refinement: mutated }));
    expect(explored.found.counterexample).toBeUndefined();
    expect(explored.liveness?.holds).toBe(false);
    expect(hasCounterexample(explored)).toBe(true);
    const report = instanceReport(explored);
    expect(report).toContain('a fair behaviour violates "all');
    expect(report).toContain('A delegate → B: 1:delegate([0,');
    expect(summary([explored])).toContain('REFUSED in lossy: ');
  });

  test('but not if repeated restarts prevent resending', () => {
    const correct = refinementOf(instanceNamed('lossy'));
    const forgetful = editsRestart(() => ({ noted: new Map() }))(correct.protocol);
    const mutated = { ...correct, protocol: forgetful };
    const explored = exploreInstance(shtInstance(instanceNamed('lossy'), { refinement: mutated }));
    expect(explored.found.counterexample).toBeUndefined();
    expect(explored.liveness?.holds).toBe(false);
  });

  test('is not checked if liveness is disabled or the exploration is incomplete', () => {
    const safetyOnly = exploreInstance(shtInstance(instanceNamed('lossy')), { liveness: false });
    expect(instanceReport(safetyOnly)).toContain(
      'Liveness: not checked because it was not requested.',
    );
    const truncated = exploreInstance(shtInstance(instanceNamed('lossy')), { maxStates: 100 });
    expect(truncated.whyNotLiveness).toBe('not all states are known');
    expect(summary([truncated])).toContain('the search was incomplete: lossy: ');
  });
});

test('a report lists the inputs, the omitted actions and the results', () => {
  const report = instanceReport(
    exploreInstance(shtInstance(instanceNamed('pieces')), { maxStates: 100 }),
  );
  expect(report).toContain('admin1 to a: 1:shard([−∞,∞),b)');
  expect(report).toContain('without resend: whatever was sent may arrive at any time');
  expect(instanceReport(lossy)).toContain('The search was exhaustive.');
  const { instances, refused, coverage } = combinedJson([lossy], [instanceJson(lossy)]);
  expect(refused).toBe(false);
  expect(instances[0]).toMatchObject({ name: 'lossy', hosts: 2, complete: true });
  expect(instances[0]).toHaveProperty(
    'said',
    expect.arrayContaining(['admin1 to b: 1:shard([1,2),a)']),
  );
  expect(coverage['resend']).toBeGreaterThan(0);
});
