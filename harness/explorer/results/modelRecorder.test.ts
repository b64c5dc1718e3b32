import { describe, expect, test } from 'vitest';
import membership from '../../examples/membership.ts';
import ring from '../../examples/ring.ts';
import { defineSystem } from '../../index.ts';
import type { System } from '../../models/system.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type { Model } from '../engine/model.ts';
import type { ExploredInstance } from '../exploration.ts';
import { exploreInstance } from '../exploreInstance.ts';
import { recordOfExplored } from './modelRecorder.ts';

function recordOf(instance: ExploredInstance | undefined): BehaviourRecord {
  const record = instance && recordOfExplored('tested', exploreInstance(instance));
  if (record === undefined) throw new Error('expected a counterexample');
  return record;
}

const onlyInstance = async ({ exploration }: System) => (await exploration?.())?.instances({})[0];

const actionsIn = ({ steps }: BehaviourRecord) => steps.map(({ action }) => action);

describe('the record of a counterexample', () => {
  test('has the hosts, their packets, and the dependencies of the violating step', async () => {
    const record = recordOf(await onlyInstance(ring));
    expect(record.participants.map(({ name }) => name)).toEqual(['a', 'b']);
    expect(actionsIn(record)).toEqual(['pass', 'token', 'pass', 'token', 'pass', 'thanks']);
    expect(record.violation).toMatchObject({
      step: 5,
      boundary: 'B3',
      reason: { failed: 'the specification allows the step' },
    });
    const { received = -1, before, after, spec, dependsOn } = record.steps[5] ?? { dependsOn: [] };
    expect(record.packets[received]).toMatchObject({ text: 'thanks(round 2)', sentBy: 1 });
    expect([before, after]).toMatchObject([
      { state: { passing: true } },
      { state: { passing: false } },
    ]);
    expect(spec).toBeUndefined();
    expect(dependsOn.flatMap(({ steps }) => steps)).toEqual(expect.arrayContaining([1, 4]));
  });

  test('marks the start of a lasso’s cycle', async () => {
    const lamps = defineSystem({
      name: 'lamps',
      hosts: 2,
      messages: {},
      initial: () => ({ isOn: false, isBroken: false }),
      actions: {
        press({ state, update }) {
          if (!state.isBroken) update({ isOn: !state.isOn });
        },
      },
      invariants: {
        'no lamp is broken': ({ hosts }) => hosts.every(({ state }) => !state.isBroken),
      },
      eventually: { 'a lamp breaks': ({ hosts }) => hosts.some(({ state }) => state.isBroken) },
    });
    const record = recordOf(await onlyInstance(lamps));
    const { cycle = -1, steps, violation } = record;
    expect(violation).toMatchObject({ boundary: 'liveness', reason: { failed: 'a lamp breaks' } });
    expect(violation?.step).toBeUndefined();
    // After the cycle all hosts are as they were before it.
    for (const hostIndex of [0, 1]) {
      const taken = steps.slice(cycle).filter(({ participant }) => participant === hostIndex);
      expect(taken.length).toBeGreaterThan(0);
      expect(taken.at(-1)?.after).toEqual(taken[0]?.before);
    }
  });

  test('has one participant for a model without hosts', () => {
    const counting: Model<number> = {
      name: 'counting',
      initial: () => [0],
      successors: (s, visit) => visit('count', s + 1),
      checkState: (s) => (s < 3 ? undefined : { failed: 'it stays below 3' }),
    };
    const record = recordOf({
      name: 'counting',
      about: [],
      without: [],
      json: {},
      model: () => counting as Model<unknown, unknown>,
    });
    expect(record.participants).toEqual([{ name: 'counting', kind: 'host', initial: 0 }]);
    expect(record.steps.map(({ after }) => after)).toEqual([1, 2, 3]);
    expect(record.violation).toMatchObject({ step: 2, reason: { failed: 'it stays below 3' } });
    expect(record.violation?.boundary).toBeUndefined();
  });

  test('has the participants that a model names, and each step’s changes to them', async () => {
    const { exploration } = membership;
    const record = recordOf((await exploration?.())?.instances({ wrong: 'too-early' })[0]);
    expect(record.participants.map(({ name }) => name)).toEqual(['a', 'b']);
    expect(record.steps[1]).toMatchObject({
      participant: 0,
      action: 'vote',
      note: 'for members b as operation 0 in ballot 0',
      before: { votedFor: [] },
      after: { votedFor: ['members b as operation 0 in ballot 0'] },
    });
    expect(record.steps.at(-1)?.participant).toBe(1);
  });
});
