/**
 * Every coverage goal of the built-in systems is classified in `dev/testing/goalClasses.json`:
 *
 * - `injected`: it is about a fault, which `--faults none` rules out.
 * - `scripted`: it is about a fault that `--faults` does not restrict, because a client, a stranger's script, the
 *   operator or the liveness check causes it.
 * - `faultless`: its name claims no fault. A retry, a timeout or a full buffer needs none.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { search } from '../campaign/search.ts';
import { byTier } from '../dev/testing/tiers.ts';
import { campaignAt } from '../models/system.ts';
import { loadSystem } from '../registry/load.ts';
import { NAMED_SYSTEMS } from '../registry/registry.ts';
import { HELD_PACKET_FAULT } from '../simulator/faults/faults.ts';

const CLASSES: Readonly<Record<'injected' | 'scripted' | 'faultless', readonly string[]>> =
  JSON.parse(readFileSync(new URL('../dev/testing/goalClasses.json', import.meta.url), 'utf8'));
const CLASSIFIED = Object.values(CLASSES).flat();

/** The goals of an application without hosts, and those that are derived from the names of actions or messages. */
const NEVER_ABOUT_FAULTS =
  /^\w+ alone: | changed what a restart keeps$|^the implementation (?:sends|handles) \w+$/;

const NO_FAULTS = { settings: { faults: 'none' } };

/** The number of behaviours, by system and level. */
const HOST_RUNS = {
  'lock impl': 100,
  'lock protocol': 100,
  'primary-backup impl': 20,
  'primary-backup protocol': 20,
  'rsl impl': byTier({ gate: 6, deep: 40 }),
  'rsl protocol': 20,
  'sht impl': byTier({ gate: 8, deep: 60 }),
  'sht protocol': 40,
};
const SERVER_RUNS = {
  'lock program': 2,
  'sht program': 2,
  'kv program': 1,
  'store program': 2,
  'coordination program': 4,
  'sharding program': 4,
  'members program': 2,
  'rollout program': 2,
};

async function outcomesWithoutFaults(subject: string, runs: number) {
  const [name, level] = subject.split(' ');
  const campaign = campaignAt(await loadSystem(name), level);
  await campaign.programs?.prepare({ aborted: false });
  const results = [...search(campaign, { options: NO_FAULTS, seed: 1, runs })];
  expect(results.map(({ failed }) => failed)).toEqual(Array(runs).fill(false));
  return results.map(({ outcome }) => outcome);
}

function expectNoFaultGoalMet(outcomes): void {
  const goals = new Set<string>(outcomes.flatMap(({ sometimes }) => Object.keys(sometimes)));
  const isMet = (goal: string): boolean => outcomes.some(({ sometimes }) => sometimes[goal]);
  const isNew = (goal: string): boolean =>
    !CLASSIFIED.includes(goal) && !NEVER_ABOUT_FAULTS.test(goal);
  expect([...goals].filter(isNew), 'goals that goalClasses.json lacks').toEqual([]);
  expect(CLASSES.injected.filter(isMet), 'goals about faults that were met').toEqual([]);
  expect([...goals].some(isMet)).toBe(true);
}

test.for(Object.entries(HOST_RUNS))(
  'with --faults none, %s has no fault and meets no goal about one',
  { tags: ['scaled'] },
  async ([subject, runs]) => {
    const outcomes = await outcomesWithoutFaults(subject, runs);
    expectNoFaultGoalMet(outcomes);
    const injected = outcomes.flatMap(({ faults }) =>
      Object.keys(faults).filter((fault) => faults[fault] > 0 && fault !== HELD_PACKET_FAULT),
    );
    expect(new Set(injected)).toEqual(new Set());
  },
);

test.for(Object.entries(SERVER_RUNS))(
  'with --faults none, %s meets no goal about an injected fault',
  { tags: ['deep'] },
  async ([subject, runs]) => expectNoFaultGoalMet(await outcomesWithoutFaults(subject, runs)),
);

test('these tests have every built-in campaign that takes --faults', async () => {
  const systems = await Promise.all(Object.keys(NAMED_SYSTEMS).map((name) => loadSystem(name)));
  const subjects = systems.flatMap(({ name, campaigns }) =>
    campaigns
      .filter((campaign) => 'faults' in campaign.settings)
      .filter((campaign) => campaign.optionErrors(NO_FAULTS).length === 0)
      .map(({ level }) => `${name} ${level}`),
  );
  expect(subjects.sort()).toEqual(Object.keys({ ...HOST_RUNS, ...SERVER_RUNS }).sort());
});

test('no goal has two classes', () => {
  expect(CLASSIFIED).toEqual([...new Set(CLASSIFIED)]);
});
