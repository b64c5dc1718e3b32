// @module-tag deep
import { afterAll, describe, expect, test } from 'vitest';
import { absurdBy, isHigh, rise } from '../../dev/testing/prover/liveness/invalidProofs.ts';
import {
  derivationOf,
  type Session,
  withSession,
} from '../../dev/testing/prover/liveness/solve.ts';
import { subjectOf } from '../../dev/testing/prover/liveness/toy.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import type { LayeredSubject, SubjectLiveness } from '../layered/subject.ts';
import { lockSubjects } from '../services/lock.ts';
import { rslSubjects } from '../services/rsl.ts';
import { shtSubjects } from '../services/sht.ts';
import { openSolver } from '../smt/solver.ts';
import type { Obligation } from './obligation.ts';
import { MalformedProof } from './scope.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const EFFORT = 0.2;
const TIMEOUT_MS = 3_600_000;

/** Each dropped assumption costs a proof, so deep skips the subjects that have more. */
const MAX_DROPPED = byTier({ gate: 5, soak: Number.POSITIVE_INFINITY });

/** The lines that use a repeated step although the facts before it contradict each other. */
async function vacuousLines(liveness: SubjectLiveness, session: Session): Promise<string[]> {
  const lines: string[] = [];
  for (const sentence of Object.keys(liveness.theorems)) {
    const derivation = derivationOf(liveness, sentence);
    const steps = derivation.obligations.filter(
      ({ demands }) => demands === 'the step makes progress',
    );
    for (const { given, goal, ...step } of steps) {
      // The first condition names the host, and the second the step.
      const probe: Obligation = {
        ...step,
        range: 'every state',
        given: given.slice(0, 1),
        goal: { ...goal, holds: () => false },
      };
      if (await session.isVacuous(derivation, probe)) lines.push(step.sentences.join(' › '));
    }
  }
  return lines;
}

/** The assumptions that no proof needs. A theorem may repeat one of another theorem, so that its own can hold together. */
async function needlessAssumptions(subject: LayeredSubject): Promise<string[]> {
  const liveness = subject.liveness as SubjectLiveness;
  const all = Object.entries(liveness.theorems).flatMap(([sentence, theorem]) =>
    Object.keys(theorem.assumes).map((dropped) => ({ sentence, theorem, dropped })),
  );
  if (all.length > MAX_DROPPED) return [];
  const needless = new Set(all.map(({ dropped }) => dropped));
  for (const { sentence, theorem, dropped } of all) {
    if (!needless.has(dropped)) continue;
    const { [dropped]: _, ...assumes } = theorem.assumes;
    const weaker = { ...liveness, theorems: { [sentence]: { ...theorem, assumes } } };
    try {
      const derivation = derivationOf(weaker);
      // A session frees its terms. Those of all weaker theorems together would exceed the limit.
      if (await withSession(subject, solver, (each) => each.provesAll(derivation), EFFORT))
        continue;
    } catch (error) {
      if (!(error instanceof MalformedProof)) throw error;
    }
    needless.delete(dropped);
  }
  return [...needless];
}

async function findingsOf(subject: LayeredSubject) {
  const liveness = subject.liveness as SubjectLiveness;
  return {
    vacuous: await withSession(subject, solver, (each) => vacuousLines(liveness, each), EFFORT),
    needless: await needlessAssumptions(subject),
  };
}

describe.each(Object.entries({ lock: lockSubjects, rsl: rslSubjects, sht: shtSubjects }))(
  '%s',
  (_, subjects) => {
    // One subject may need fewer assumptions than another, such as one without restarts.
    test('each assumption and each repeated step is needed', { timeout: TIMEOUT_MS }, async () => {
      const needless: string[][] = [];
      for (const subject of subjects.filter(({ liveness }) => liveness)) {
        const findings = await findingsOf(subject);
        expect(findings.vacuous).toEqual([]);
        needless.push(findings.needless);
      }
      expect(
        needless.flat().filter((each) => needless.every((list) => list.includes(each))),
      ).toEqual([]);
    });
  },
);

test('an assumption that implies the goal is found', async () => {
  const subject = subjectOf({
    moves: { rise },
    assumes: { 'all are high': { state: isHigh } },
    goal: { at: 'a', state: isHigh },
    proof: { rises: absurdBy('rise') },
  });
  expect(await findingsOf(subject)).toEqual({
    vacuous: [expect.stringContaining('rises')],
    needless: expect.arrayContaining([expect.stringContaining('all are high')]),
  });
});
