import { describe, expect, test } from 'vitest';
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { exploreInstance, hasCounterexample } from '../../../search/explorer/exploreInstance.ts';
import {
  instanceReport,
  summary,
  systemReportJson,
} from '../../../search/explorer/systemReport.ts';
import { allows, restarts } from '../../../simulation/protocolChanges.ts';
import { shtInstance } from './exploration.ts';
import { type Instance, parametersOf } from './instance.ts';
import { INSTANCES } from './instances.ts';
import { refinementOf } from './model.ts';

const named = (name: string): Instance =>
  INSTANCES.find((instance) => instance.name === name) as Instance;

/** It is explored once for all tests. */
const lossy = exploreInstance(shtInstance(named('lossy')));

// That they keep every invariant in every state is for `ironfleet explore sht` to show.
describe('the instances of the hash table', () => {
  test('take every action there is', () => {
    const taken = INSTANCES.flatMap((instance) => {
      const bounds = { maxStates: 1_000, liveness: false, invariants: false };
      const { found } = exploreInstance(shtInstance(instance), bounds);
      expect(found.counterexample).toBeUndefined();
      expect(found.distinctStates).toBeGreaterThanOrEqual(1_000);
      return Object.keys(found.coverage).filter((action) => found.coverage[action] > 0);
    });
    const { actions } = refinementOf(named('lossy')).protocol;
    const all = [...actions.map(({ name }) => name), RESTART];
    expect([...new Set(taken)].toSorted()).toEqual(all.toSorted());
  });

  test('check B3, B4 and every law that there is', () => {
    const laws = refinementOf(named('lossy'));
    const { hostInvariants, packetInvariants, stepInvariants } = laws;
    const { systemInvariants, sampledInvariants } = laws;
    const ofParts = { ...hostInvariants, ...packetInvariants, ...stepInvariants };
    const numbers = Object.keys({ ...ofParts, ...systemInvariants, ...sampledInvariants });
    const { checks } = lossy.model;
    expect([...checks].toSorted()).toEqual(['B3', 'B4', ...numbers].toSorted());
  });

  test('have names of their own, and leave out only what there is', () => {
    expect(new Set(INSTANCES.map(({ name }) => name)).size).toBe(INSTANCES.length);
    for (const instance of INSTANCES) {
      const names = refinementOf(instance).protocol.actions.map(({ name }) => name);
      for (const { actions } of instance.without) {
        expect(names).toEqual(expect.arrayContaining([...actions]));
      }
    }
  });

  test('are small, but of the same kind as what is recommended', () => {
    const { compatible, maxDelegationKeys } = parametersOf(named('pieces'));
    expect([compatible, maxDelegationKeys]).toEqual([false, 1]);
    expect(parametersOf(named('original')).compatible).toBe(true);
  });
});

describe('keys arrive in the end', () => {
  test('on a network that loses packets', () => {
    const { liveness, found } = lossy;
    expect(liveness?.holds).toBe(true);
    expect(liveness?.states).toBe(found.distinctStates);
  });

  test('but not if nothing is sent again', () => {
    const right = refinementOf(named('lossy'));
    const changed = { ...right, protocol: allows('resend', () => false)(right.protocol) };
    const explored = exploreInstance(shtInstance(named('lossy'), { refinement: changed }));
    expect(explored.found.counterexample).toBeUndefined();
    expect(explored.liveness?.holds).toBe(false);
    expect(hasCounterexample(explored)).toBe(true);
    const report = instanceReport(explored);
    expect(report).toContain('REFUSED: a fair behaviour violates the property that all');
    expect(report).toContain('a delegate → b: 1:delegate([0,');
    expect(summary([explored])).toContain('REFUSED in lossy: ');
  });

  test('but not if a host that starts again and again never sends anything again', () => {
    const right = refinementOf(named('lossy'));
    const forgetful = restarts(() => ({ noted: new Map() }))(right.protocol);
    const changed = { ...right, protocol: forgetful };
    const explored = exploreInstance(shtInstance(named('lossy'), { refinement: changed }));
    expect(explored.found.counterexample).toBeUndefined();
    expect(explored.liveness?.holds).toBe(false);
  });

  test('is not asked where nobody asks, or not all is known', () => {
    const quiet = exploreInstance(shtInstance(named('lossy')), { liveness: false });
    expect(instanceReport(quiet)).toContain('Liveness: not checked because it was not requested.');
    const cut = exploreInstance(shtInstance(named('lossy')), { maxStates: 100 });
    expect(cut.whyNotLiveness).toBe('not all states are known');
    expect(summary([cut])).toContain('this is not all of it: lossy: ');
  });
});

test('a report says what was said, what was left out, and what was found', () => {
  const report = instanceReport(exploreInstance(shtInstance(named('pieces')), { maxStates: 100 }));
  expect(report).toContain('admin1 to a: 1:shard([−∞,∞),b)');
  expect(report).toContain('without resend: whatever was sent may arrive at any time');
  expect(instanceReport(lossy)).toContain('The search was exhaustive.');
  const { instances, refused, coverage } = systemReportJson([lossy]);
  expect(refused).toBe(false);
  expect(instances[0]).toMatchObject({ name: 'lossy', hosts: 2, complete: true });
  expect(instances[0]).toHaveProperty(
    'said',
    expect.arrayContaining(['admin1 to b: 1:shard([1,2),a)']),
  );
  expect(coverage['resend']).toBeGreaterThan(0);
});
