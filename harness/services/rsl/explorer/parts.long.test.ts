// @module-tag deep
import { describe, expect, test } from 'vitest';
import { rsl } from '../../../../protocol/rsl/rsl.ts';
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import { counter } from '../../../../spec/apps/counter.ts';
import { PARAMETERS } from '../../../dev/testing/rsl/rslReplicas.ts';
import { exploreInstance, hasCounterexample } from '../../../explorer/exploreInstance.ts';
import { CLIENT_SENDS } from '../../../explorer/hosts/hostSteps.ts';
import {
  combinedJson,
  instanceJson,
  instanceReport,
  summary,
} from '../../../explorer/results/systemReport.ts';
import { INSTANCES, rslInstance, sizeProblem } from './exploration.ts';
import { type InstanceSize, sizeOf, validateSize } from './instance.ts';
import { refinementOf, rslModel } from './model.ts';
import { NO_OPTIMISATIONS, PARTS, partOf, type RslPart } from './parts.ts';

const partNamed = (name: string): RslPart => partOf(name) as RslPart;

/** Smaller than the default sizes, so that all actions are reached quickly. */
const SMALL: Readonly<Record<string, InstanceSize>> = {
  agreement: sizeOf(2, 1, 2),
  log: sizeOf(2, 2, 2),
  restart: sizeOf(2, 1, 2, 1),
  told: sizeOf(3, 1, 1),
  'told-restart': sizeOf(2, 1, 1, 1),
  takeover: sizeOf(3, 1, 2),
  reads: sizeOf(2, 1, 2),
  service: sizeOf(1, 1, 1, 1),
};

// The invariants are checked exhaustively by `ironfleet explore rsl`, not here.
describe('the parts of a replicated service', () => {
  test('together cover restart and every action that changes state, except optimisations', () => {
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
    const names = refinementOf(partNamed('service'), sizeOf(2, 1, 1)).protocol.actions;
    const all = [...names.map(({ name }) => name), RESTART, CLIENT_SENDS].filter(
      (name) => name !== 'ignore' && !NO_OPTIMISATIONS.actions.includes(name),
    );
    expect([...taken].sort()).toEqual(all.sort());
  });

  test('omit only actions that exist, each with a reason', () => {
    const allActions = rsl(counter, ['a'], PARAMETERS).actions.map(({ name }) => name);
    for (const part of PARTS) {
      const [instance] = part.sizes;
      const names = refinementOf(part, instance).protocol.actions.map(({ name }) => name);
      // Not all replicas are durable, and the original has fewer actions.
      const possible = [...names, ...allActions];
      for (const { actions, because, except = () => [] } of part.without) {
        expect(possible).toEqual(expect.arrayContaining([...actions]));
        expect(because).not.toBe('');
        for (const index of except(instance)) expect(index).toBeLessThan(instance.replicas);
      }
    }
  });

  test('cover 2 and 3 replicas, 1 to 3 operations, three or more ballots, and restarts', () => {
    for (const { part, size } of INSTANCES) {
      expect(sizeProblem(part, size)).toBeUndefined();
      expect(validateSize(size)).toEqual([]);
    }
    const valuesOf = (dimension: keyof InstanceSize) =>
      new Set(INSTANCES.map(({ size }) => size[dimension]));
    expect(valuesOf('replicas')).toEqual(new Set([2, 3]));
    expect(valuesOf('operations')).toEqual(new Set([1, 2, 3]));
    expect(Math.max(...valuesOf('ballots'))).toBeGreaterThanOrEqual(3);
    expect(Math.max(...valuesOf('restarts'))).toBeGreaterThanOrEqual(1);
  });

  test('explain why a size is not supported', () => {
    expect(sizeProblem(partNamed('catch-up'), sizeOf(2, 1, 1))).toBe(
      'catch-up needs at least 3 replicas',
    );
    expect(sizeProblem(partNamed('service'), sizeOf(2, 1, 2))).toBe('service has at most 1 ballot');
    expect(validateSize(sizeOf(0, 1, 1))).toEqual(['there must be at least one replica']);
  });

  test('fail if a step of the setup run is impossible', () => {
    const part = partNamed('agreement');
    const correct = refinementOf(part, sizeOf(2, 1, 2));
    const actions = correct.protocol.actions.filter(({ name }) => name !== 'changeView');
    const refinement = { ...correct, protocol: { ...correct.protocol, actions } };
    expect(() => rslModel(part, sizeOf(2, 1, 2), { refinement })).toThrow(
      'the setup run fails: changeView cannot',
    );
  });
});

describe('the report of a replicated service', () => {
  const agreement = exploreInstance(
    rslInstance({ part: partNamed('agreement'), size: sizeOf(2, 1, 2) }),
  );
  const truncated = exploreInstance(
    rslInstance({ part: partNamed('log'), size: sizeOf(2, 2, 2) }),
    {
      maxStates: 100,
    },
  );

  test('lists the omitted actions and the effect of symmetry reduction', () => {
    const text = instanceReport(agreement);
    expect(text).toContain('agreement: 2 replicas, 1 operation, 2 ballots');
    expect(text).toContain('without learn, decide, execute (but at b): ');
    expect(text).toMatch(/ states \(for [\d,]+: 1\.\d times as many\), /);
    expect(text).toContain('The search was exhaustive.');
  });

  test('states whether the exploration was exhaustive', () => {
    expect(summary([agreement])).toContain('No violation was found, and the search was complete');
    expect(summary([agreement, truncated])).toContain(
      'but the search was incomplete: log: 2 replicas, 2 operations, 2 ballots was cut.',
    );
    expect(summary([agreement])).toContain('Never taken: ');
  });

  test('is available as JSON', () => {
    const { instances, refused } = JSON.parse(
      JSON.stringify(
        combinedJson([agreement, truncated], [agreement, truncated].map(instanceJson)),
      ),
    );
    expect(refused).toBe(false);
    expect(instances[0]).toMatchObject({
      part: 'agreement',
      size: sizeOf(2, 1, 2),
      complete: true,
    });
    expect(instances[0].standFor).toBeGreaterThan(instances[0].distinctStates);
    expect(instances[1].bounds[0].bound).toBe('maxStates');
  });

  test('shows the counterexample of a violation', () => {
    const part = partNamed('agreement');
    const correct = refinementOf(part, sizeOf(2, 1, 1));
    const refinement = {
      ...correct,
      systemInvariants: {
        X1: ({ states }: { states: readonly { acceptor: { votes: { size: number } } }[] }) =>
          states.some(({ acceptor }) => acceptor.votes.size > 0)
            ? { failed: 'no replica votes' }
            : undefined,
      },
    };
    const violating = exploreInstance(rslInstance({ part, size: sizeOf(2, 1, 1) }, { refinement }));
    expect(hasCounterexample(violating)).toBe(true);
    const lines = instanceReport(violating).split('\n');
    expect(lines).toContain('  ✗ X1');
    expect(lines.at(-2)).toMatch(
      /^ +8 {2}. vote ← A: 2a\(ballot 1\.0, operation 0: \[client0#1\]\) → all: 2b/,
    );
    expect(lines.at(-1)).toMatch(/voted \{0: 1\.0 \[client0#1\]\}; effective ⟨⟩$/);
    expect(summary([violating])).toContain(
      'REFUSED in agreement: 2 replicas, 1 operation, 1 ballot.',
    );
  });
});
