// @module-tag deep

import { afterAll, describe, expect, test } from 'vitest';
import { runBatch } from '../campaign/batch.ts';
import epaxos from '../examples/epaxos.ts';
import ring from '../examples/inductiveRing.ts';
import plainPaxos from '../examples/paxos.ts';
import alternatingBit from '../examples/provedAlternatingBit.ts';
import fencing from '../examples/provedFencing.ts';
import hashTable from '../examples/provedHashTable.ts';
import multiPaxos from '../examples/provedMultiPaxos.ts';
import paxos from '../examples/provedPaxos.ts';
import twoPhase from '../examples/twoPhase.ts';
import { compile } from '../models/compile/compile.ts';
import { campaignAt } from '../models/system.ts';
import { proveSubject } from './proof/induction.ts';
import { openSolver } from './smt/solver.ts';
import { describedSubject } from './systems/described.ts';

const solver = await openSolver({ jobs: 1 });
afterAll(() => solver.close());

const SLOW = { timeout: 600_000 };

for (const [system, hosts] of [
  [ring, 3],
  [twoPhase, 3],
  [paxos, 3],
  [multiPaxos, 5],
  [fencing, 4],
  [hashTable, 3],
  [alternatingBit, 2],
]) {
  const { name, description } = system;
  const proveWith = (wrong) =>
    proveSubject(() => describedSubject(compile(description), hosts, { wrong }), { solver });

  describe(name, SLOW, () => {
    test('is proved, and takes all of its actions', async () => {
      const { verdict, message, condition, neverTaken } = await proveWith('none');
      expect(verdict, message ?? condition).toBe('proved');
      expect(neverTaken).toEqual([]);
    });

    test.each(Object.keys(description.settings.wrong).slice(1))(
      'has a counterexample with %s',
      async (wrong) => {
        const { verdict, message } = await proveWith(wrong);
        expect(verdict, message).toBe('counterexample');
      },
    );

    test('meets its coverage goals in a campaign', () => {
      const { failure, tally } = runBatch(campaignAt(system), {
        options: { steps: 300 },
        seed: 1,
        runs: 8,
      });
      expect(failure).toBeUndefined();
      expect(Object.values(tally.sometimes)).not.toContain(0);
    });
  });
}

test.each([plainPaxos, epaxos])(
  '$name is read, and lacks only invariants',
  SLOW,
  async (system) => {
    const subject = () => describedSubject(compile(system.description), 3, { wrong: 'none' });
    const { verdict, message } = await proveSubject(subject, { solver });
    expect(verdict, message).toBe('counterexample');
  },
);
