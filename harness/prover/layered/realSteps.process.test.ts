import { afterAll, expect, test } from 'vitest';
import { compareSteps } from '../../dev/testing/prover/layered/compareSteps.ts';
import { sampleSteps, type Workload } from '../../dev/testing/prover/layered/realSteps.ts';
import {
  lockWorkload,
  MEMBERS_WORKLOAD,
  RSL_WORKLOAD,
  SHT_WORKLOAD,
} from '../../dev/testing/prover/layered/workloads.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { lockSubjects } from '../services/lock.ts';
import { rslSubjects } from '../services/rsl.ts';
import { shtSubjects } from '../services/sht.ts';
import { openSolver } from '../smt/solver.ts';
import type { LayeredSubject } from './subject.ts';

const solver = await openSolver();
afterAll(() => solver.close());

interface Case {
  readonly subject: LayeredSubject;
  readonly workload: Workload;
  readonly behaviours: number;
  /** The actions that the settings of the subject disable. */
  readonly disabled?: readonly string[];
}

const LOCK_CASES = lockSubjects.map((subject) => ({
  subject,
  workload: lockWorkload(subject.mode.durable),
  behaviours: 2,
}));
const DURABLE_LOCK = LOCK_CASES.filter(({ subject }) => subject.mode.durable);
const [fixed, changing] = rslSubjects;

const CASES: readonly Case[] = [
  ...LOCK_CASES,
  { subject: fixed, workload: RSL_WORKLOAD, behaviours: 30 },
  { subject: changing, workload: MEMBERS_WORKLOAD, behaviours: 30, disabled: ['requestState'] },
  ...shtSubjects.map((subject) => ({ subject, workload: SHT_WORKLOAD, behaviours: 16 })),
];

test.each(CASES)('the workload of $subject.name has all its settings', ({ subject, workload }) => {
  const names = subject.settings.fields.map(([name]) => name).sort();
  for (const settings of workload.settings) expect(Object.keys(settings).sort()).toEqual(names);
});

/** The results of functions with contracts are not known exactly, so some wrong results remain possible. */
const MAX_IMPRECISE = 0.25;

test.each(byTier({ gate: DURABLE_LOCK, soak: CASES }))(
  'the formulas of $subject.name allow real steps of every action, and exclude wrong ones',
  { timeout: 1_800_000 },
  async ({ subject, workload, behaviours, disabled = [] }) => {
    const steps = sampleSteps(subject, workload, { seed: 1, behaviours, count: 2, disabled });
    const { disagreements, notCompared, imprecise } = await compareSteps(subject, steps, solver);
    expect(disagreements).toEqual([]);
    expect(notCompared).toEqual(disabled);
    expect(imprecise.length, imprecise.join()).toBeLessThan(MAX_IMPRECISE * steps.length);
  },
);

test('a real value outside of the inferred types is a disagreement', async () => {
  const [{ subject, workload }] = DURABLE_LOCK;
  const [real] = sampleSteps(subject, workload, { seed: 1, behaviours: 1, count: 1 });
  const illTyped = { ...real, before: { ...(real.before as object), offeredAt: 'never' } };
  const { disagreements } = await compareSteps(subject, [real, illTyped], solver);
  expect(disagreements).toEqual([expect.stringContaining("offeredAt: 'never'")]);
});
