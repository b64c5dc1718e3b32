import { describe, expect, test } from 'vitest';
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { exploreInstance, isRefused } from '../../../search/explorer/explored.ts';
import { CLIENT_SENDS } from '../../../search/explorer/hostSteps.ts';
import {
  instanceReport,
  summary,
  systemReportJson,
} from '../../../search/explorer/systemReport.ts';
import { INSTANCES, misfit, rslInstance } from './exploration.ts';
import { objectionsTo, type Size } from './instance.ts';
import { refinementOf, rslModel } from './model.ts';
import { PARTS, type Part, partOf } from './parts.ts';

const size = (replicas: number, operations: number, ballots: number, restarts = 0): Size => ({
  replicas,
  operations,
  ballots,
  restarts,
});

const named = (name: string): Part => partOf(name) as Part;

/** Smaller than what is explored by default, so that their last actions are soon taken. */
const SMALL: Readonly<Record<string, Size>> = {
  agreement: size(2, 1, 2),
  log: size(2, 2, 2),
  restart: size(2, 1, 2, 1),
  told: size(3, 1, 1),
  'told-restart': size(2, 1, 1, 1),
  takeover: size(3, 1, 2),
  reads: size(2, 1, 2),
  service: size(1, 1, 1, 1),
};

// That they keep every invariant in every state is for `ironfleet explore rsl` to show.
describe('the parts of a replicated service', () => {
  test('take every action that changes something, restarts as well', () => {
    const taken = new Set<string>();
    for (const part of PARTS) {
      const instance = rslInstance({ part, size: SMALL[part.name] ?? part.sizes[0] });
      const { found } = exploreInstance(instance, {
        maxStates: 1_500,
        liveness: false,
        invariants: false,
      });
      expect(found.counterexample).toBeUndefined();
      expect(found.distinctStates).toBeGreaterThan(20);
      for (const [action, times] of Object.entries(found.coverage)) {
        if (times > 0) taken.add(action);
      }
    }
    const names = refinementOf(named('service'), size(2, 1, 1)).protocol.actions;
    const all = [...names.map(({ name }) => name), RESTART, CLIENT_SENDS].filter(
      (name) => name !== 'ignore',
    );
    expect([...taken].sort()).toEqual(all.sort());
  });

  test('leave out only actions that there are, and say why', () => {
    for (const part of PARTS) {
      const [instance] = part.sizes;
      const names = refinementOf(part, instance).protocol.actions.map(({ name }) => name);
      // Not all replicas are durable, and the original has fewer actions.
      const possible = [...names, 'takeCheckpoint', 'suspectEarly', 'handOver'];
      for (const { actions, because, except = () => [] } of part.without) {
        expect(possible).toEqual(expect.arrayContaining([...actions]));
        expect(because).not.toBe('');
        for (const place of except(instance)) expect(place).toBeLessThan(instance.replicas);
      }
    }
  });

  test('are of 2 and 3 replicas, 1 to 3 operations, and up to three ballots or more', () => {
    for (const { part, size } of INSTANCES) {
      expect(misfit(part, size)).toBeUndefined();
      expect(objectionsTo(size)).toEqual([]);
    }
    const of = (what: keyof Size) => new Set(INSTANCES.map(({ size }) => size[what]));
    expect(of('replicas')).toEqual(new Set([2, 3]));
    expect(of('operations')).toEqual(new Set([1, 2, 3]));
    expect(Math.max(...of('ballots'))).toBeGreaterThanOrEqual(3);
    expect(Math.max(...of('restarts'))).toBeGreaterThanOrEqual(1);
  });

  test('say why they cannot be so large or so small', () => {
    expect(misfit(named('catch-up'), size(2, 1, 1))).toBe('catch-up needs at least 3 replicas');
    expect(misfit(named('service'), size(2, 1, 2))).toBe('service has at most 1 ballot');
    expect(objectionsTo(size(0, 1, 1))).toEqual(['there must be at least one replica']);
  });

  test('begin in a state that fits the specification, or not at all', () => {
    const part = named('agreement');
    const right = refinementOf(part, size(2, 1, 2));
    const actions = right.protocol.actions.filter(({ name }) => name !== 'changeView');
    const refinement = { ...right, protocol: { ...right.protocol, actions } };
    expect(() => rslModel(part, size(2, 1, 2), { refinement })).toThrow(
      'the setup run fails: changeView cannot',
    );
  });
});

describe('the report of a replicated service', () => {
  const agreement = exploreInstance(rslInstance({ part: named('agreement'), size: size(2, 1, 2) }));
  const cut = exploreInstance(rslInstance({ part: named('log'), size: size(2, 2, 2) }), {
    maxStates: 100,
  });

  test('says what was left out and why, and what symmetry saved', () => {
    const text = instanceReport(agreement);
    expect(text).toContain('agreement: 2 replicas, 1 operation, 2 ballots');
    expect(text).toContain('without learn, decide, execute (but at b): ');
    expect(text).toMatch(/ states \(for [\d,]+: 1\.\d times as many\), /);
    expect(text).toContain('This is all of it: nothing was cut.');
  });

  test('says whether all of it is known', () => {
    expect(summary([agreement])).toContain('Nothing was refused, and nothing was cut');
    expect(summary([agreement, cut])).toContain(
      'but this is not all of it: log: 2 replicas, 2 operations, 2 ballots was cut.',
    );
    expect(summary([agreement])).toContain('Never taken: ');
  });

  test('is told to a program', () => {
    const { instances, refused } = JSON.parse(JSON.stringify(systemReportJson([agreement, cut])));
    expect(refused).toBe(false);
    expect(instances[0]).toMatchObject({ part: 'agreement', size: size(2, 1, 2), complete: true });
    expect(instances[0].standFor).toBeGreaterThan(instances[0].distinctStates);
    expect(instances[1].bounds[0].bound).toBe('maxStates');
  });

  test('tells the story of what was refused', () => {
    const part = named('agreement');
    const right = refinementOf(part, size(2, 1, 1));
    const refinement = {
      ...right,
      systemInvariants: {
        X1: ({ states }: { states: readonly { acceptor: { votes: { size: number } } }[] }) =>
          states.some(({ acceptor }) => acceptor.votes.size > 0)
            ? { failed: 'nobody votes' }
            : undefined,
      },
    };
    const wrong = exploreInstance(rslInstance({ part, size: size(2, 1, 1) }, { refinement }));
    expect(isRefused(wrong)).toBe(true);
    const lines = instanceReport(wrong).split('\n');
    expect(lines).toContain('    ✗ X1');
    expect(lines.at(-2)).toMatch(/^ +8 {2}. vote ← a: 2a\(1\.0 0: \[c0#1\]\) → all: 2b/);
    expect(lines.at(-1)).toMatch(/voted \{0: 1\.0 \[c0#1\]\}; effective ⟨⟩$/);
    expect(summary([wrong])).toContain('REFUSED in agreement: 2 replicas, 1 operation, 1 ballot.');
  });
});
