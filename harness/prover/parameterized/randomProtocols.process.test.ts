// @module-tag deep
import { runInThisContext } from 'node:vm';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { equal } from '../../../spec/framework/equal.ts';
import { randomProtocol } from '../../dev/testing/prover/symbolic/hostProtocols.ts';
import { compile } from '../../models/compile/compile.ts';
import { Random } from '../../simulator/random.ts';
import { openSolver } from '../smt/solver.ts';
import { proveParameterized } from './induction.ts';
import { runOf } from './samples.ts';

const solver = await openSolver();
afterAll(() => solver.close());

/** Set `TEST_PROGRAMS` for a longer run, and `TEST_SEED` for other programs. */
const PROGRAMS = Number(process.env['TEST_PROGRAMS'] ?? 20);
const { seed = 0 } = fc.readConfigureGlobal();
const BEHAVIOURS = 6;
/** The prover samples the small sizes itself. */
const SMALL = [1, 2, 3];
const LARGE = [4, 6];
/** No host computes it. */
const IMPOSSIBLE = 12;

function resultsAt(describe, sizes: readonly number[]): Set<number> {
  const compiled = compile(describe(equal, IMPOSSIBLE));
  const states = sizes.flatMap(
    (size) => runOf(compiled, {}, size)?.extend(BEHAVIOURS).states ?? [],
  );
  return new Set(states.flatMap(({ hosts }) => hosts.map(({ result }) => result)));
}

test('no random protocol is proved that many hosts refute, and the formulas of the others agree with Node', {
  timeout: PROGRAMS * 60_000,
}, async () => {
  const seen = { proved: 0, refuted: 0 };
  for (let index = 1; index <= PROGRAMS; index++) {
    const source = randomProtocol(new Random(seed + index));
    const describe = runInThisContext(`'use strict'; ${source}`);
    const prove = (forbidden: number) =>
      proveParameterized(compile(describe(equal, forbidden)), {}, { solver });
    const outcome = await prove(IMPOSSIBLE);
    expect.soft(outcome.cause, `${outcome.message}\n${source}`).not.toBe('mismatch');
    if (outcome.verdict !== 'proved') continue;
    seen.proved++;
    const [rare] = resultsAt(describe, LARGE).difference(resultsAt(describe, SMALL));
    if (rare === undefined) continue;
    seen.refuted++;
    const { verdict, cause } = await prove(rare);
    expect
      .soft({ verdict, cause }, `${rare} in ${source}`)
      .toEqual({ verdict: 'undecided', cause: 'solver' });
  }
  expect(seen.proved / PROGRAMS).toBeGreaterThan(0.25);
  expect(seen.refuted).toBeGreaterThan(0);
});
