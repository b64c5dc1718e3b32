import { describe, expect, test } from 'vitest';
import type { RecordParts, Storage } from '../../impl/framework/durable.ts';
import { behavioursOf } from '../search/campaign/behaviour.ts';
import { NO_FAULTS } from '../simulation/faults.ts';
import { emptyMachineGoals, PACKET_KEPT } from '../simulation/machine.ts';
import { namesOf } from '../simulation/names.ts';
import { election, Voter } from '../testing/election.ts';
import { Instance } from './instance.ts';

const FAULTS = { ...NO_FAULTS, loss: 0.1, latency: 20, restart: 0.3 };

const behavioursWith = (create?: Parameters<typeof election>[0]) => {
  const { description } = election(create);
  return behavioursOf(new Instance(description, namesOf(3), {}).hosts());
};

test('hosts that run remember their votes when the power goes', () => {
  const met = new Set<string>();
  for (let seed = 0; seed < 12; seed++) {
    const plan = { seed, steps: 400, faults: FAULTS };
    const { refusal, checked, sometimes } = behavioursWith().run(plan);
    expect(refusal).toBeUndefined();
    expect(checked?.B5).toBeGreaterThan(0);
    for (const [goal, isMet] of Object.entries(sometimes)) if (isMet) met.add(goal);
  }
  expect([...Object.keys(emptyMachineGoals())].filter((goal) => !met.has(goal))).toEqual([
    PACKET_KEPT,
  ]);
});

describe('a mistake is refused:', () => {
  const refusalOf = (create: Parameters<typeof election>[0]) =>
    behavioursWith(create).run({ seed: 1, steps: 400, faults: FAULTS }).refusal;

  test('a field that `create` does not take over', () => {
    const refusal = refusalOf((place, { votedFor: _, ...kept } = {}) => new Voter(place, kept));
    expect(refusal).toMatchObject({ boundary: 'B5', difference: { path: '.votedFor' } });
  });

  test('a record that is written when others know of the step already', () => {
    const { description } = election();
    const service = new Instance(description, namesOf(3), {}).hosts();
    const behaviours = behavioursOf({
      ...service,
      createDurable(me, flow, storage) {
        let late: RecordParts | undefined;
        const write = (record: RecordParts): void => {
          if (late !== undefined) storage.write(late);
          late = record;
        };
        const postponed: Storage = { isQuiet: true, isLong: false, write, save() {} };
        return service.createDurable?.(me, flow, postponed) as never;
      },
    });
    const { refusal } = behaviours.run({ seed: 1, steps: 400, faults: FAULTS });
    expect(refusal).toMatchObject({ boundary: 'B5', difference: { path: '.term' } });
  });

  test('an exception, with its place', () => {
    class Failing extends Voter {
      override vote(): void {
        throw new RangeError('too high');
      }
    }
    expect(refusalOf((place) => new Failing(place))?.message).toMatch(
      /`receive` throws RangeError: too high, at .*durableSystem.test.ts:\d+/,
    );
  });

  test('a host that cannot be made again', () => {
    const refusal = refusalOf((place, kept) => {
      if (kept !== undefined) throw new RangeError('too late');
      return new Voter(place);
    });
    expect(refusal).toMatchObject({ boundary: 'B5' });
    expect(refusal?.message).toContain('`create` throws RangeError: too late');
  });

  test('a field that cannot be stored', () => {
    class Unusual extends Voter {
      override latest = new (class Latest extends Map<string, number> {})();
    }
    expect(refusalOf((place) => new Unusual(place))?.message).toContain('class Latest');
  });
});
