import { describe, expect, test } from 'vitest';
import type { RecordParts, Storage } from '../../impl/framework/durable.ts';
import { behavioursOf } from '../campaign/behaviour/behaviour.ts';
import { election, Voter } from '../dev/testing/checkers/election.ts';
import { NO_FAULTS } from '../simulator/faults/faults.ts';
import { emptyMachineGoals, PACKET_KEPT } from '../simulator/hosts/machine.ts';
import { namesOf } from '../simulator/names.ts';
import { compile } from './compile/compile.ts';
import { storesOf } from './serve/stores.ts';
import { SystemInstance } from './simulate/instance.ts';

const FAULTS = { ...NO_FAULTS, loss: 0.1, latency: 20, restart: 0.3 };

const behavioursWith = (create?: Parameters<typeof election>[0]) => {
  const { description } = election(create);
  return behavioursOf(new SystemInstance(compile(description), namesOf(3), {}).hosts());
};

test('hosts remember their votes after a power cut', () => {
  const reachedGoals = new Set<string>();
  for (let seed = 0; seed < 12; seed++) {
    const plan = { seed, steps: 400, faults: FAULTS };
    const { violation, checked, sometimes } = behavioursWith().run(plan);
    expect(violation).toBeUndefined();
    expect(checked?.B5).toBeGreaterThan(0);
    for (const [goal, isMet] of Object.entries(sometimes)) if (isMet) reachedGoals.add(goal);
  }
  expect([...Object.keys(emptyMachineGoals())].filter((goal) => !reachedGoals.has(goal))).toEqual([
    PACKET_KEPT,
  ]);
});

test.each([
  ['ghost state', { ghost: { initial: () => 0 } }, ({ ghost }) => ghost === 0],
  ['the time', { clocks: { drift: 0 } }, ({ time }) => time > 0],
])('stores are not compared by invariants that read %s', (part, parts, past) => {
  const invariants = { past, present: () => false };
  const { compare } = storesOf(compile({ ...election().description, ...parts, invariants }));
  const hosts = namesOf(3);
  const stores = hosts.map((endPoint) => ({ endPoint, hosts, parameters: {}, recover() {} }));
  const unchecked: string[] = [];
  expect(compare(stores, (line) => unchecked.push(line))).toEqual(['this does not hold: present']);
  expect(unchecked).toEqual([`this reads ${part}, which is not stored: past`]);
});

describe('a violation is reported for', () => {
  const violationOf = (create: Parameters<typeof election>[0]) =>
    behavioursWith(create).run({ seed: 1, steps: 400, faults: FAULTS }).violation;

  test('a field that `create` does not restore', () => {
    const violation = violationOf(
      (context, { votedFor: _, ...recovered } = {}) => new Voter(context, recovered),
    );
    expect(violation).toMatchObject({ boundary: 'B5', difference: { path: '.votedFor' } });
  });

  test('a record that is written after the packets of its step were sent', () => {
    const { description } = election();
    const service = new SystemInstance(compile(description), namesOf(3), {}).hosts();
    const behaviours = behavioursOf({
      ...service,
      createDurable(me, flow, storage) {
        let delayedRecord: RecordParts | undefined;
        const write = (record: RecordParts): void => {
          if (delayedRecord !== undefined) storage.write(delayedRecord);
          delayedRecord = record;
        };
        const delayedStorage: Storage = { isQuiet: true, isLong: false, write, save() {} };
        return service.createDurable?.(me, flow, delayedStorage) as never;
      },
    });
    const { violation } = behaviours.run({ seed: 1, steps: 400, faults: FAULTS });
    expect(violation).toMatchObject({ boundary: 'B5', difference: { path: '.term' } });
  });

  test('an exception, with its location', () => {
    class ThrowingVoter extends Voter {
      override vote(): void {
        throw new RangeError('too high');
      }
    }
    expect(violationOf((context) => new ThrowingVoter(context))?.message).toMatch(
      /`receive` throws RangeError: too high, at .*durableSystem.long.test.ts:\d+/,
    );
  });

  test('a host whose recovery throws', () => {
    const violation = violationOf((context, recovered) => {
      if (recovered !== undefined) throw new RangeError('too late');
      return new Voter(context);
    });
    expect(violation).toMatchObject({ boundary: 'B5' });
    expect(violation?.message).toContain('`create` throws RangeError: too late');
  });

  test('a field that cannot be stored', () => {
    class UnstorableVoter extends Voter {
      override latest = new (class Latest extends Map<string, number> {})();
    }
    expect(violationOf((context) => new UnstorableVoter(context))?.message).toContain(
      'class Latest',
    );
  });
});
