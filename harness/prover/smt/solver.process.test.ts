import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { openSolver, type Query, type SolverOptions } from './solver.ts';

const query = (script: string, symbols: string[] = [], effort = 1e6): Query => ({
  ...{ label: 'test', purpose: 'proof' },
  ...{ script: `(declare-const x Int) (declare-const |a b| Bool) ${script}`, symbols, effort },
});

/** Unsatisfiable, but the proof is exponential in `count`. */
function pigeons(count: number): string {
  const names = Array.from({ length: count }, (_, index) => `p${index}`);
  const holes = names.map((name) => `(declare-const ${name} Int) (assert (< 0 ${name} ${count}))`);
  return `${holes.join('')} (assert (distinct ${names.join(' ')}))`;
}

async function open(options: SolverOptions) {
  const solver = await openSolver(options);
  onTestFinished(() => solver.close());
  return solver;
}

describe.each([undefined, 'z3'])('with the program %s', async (program) => {
  const solver = await openSolver({ program });
  afterAll(() => solver.close());

  test('queued queries get their own answers', async () => {
    const queries = [
      query('(assert (< x x))', ['x']),
      query('(assert (and |a b| (= x (- 7))))', ['x', '|a b|']),
      query('(assert (= x 9007199254740993))', ['x']),
      query(pigeons(20), ['x'], 20_000),
      query(pigeons(20), [], 0),
      query(''),
    ];
    expect(await Promise.all(queries.map((each) => solver.check(each)))).toEqual([
      { status: 'unsat' },
      { status: 'sat', values: [-7, true] },
      ...Array(3).fill({ status: 'unknown' }),
      { status: 'sat', values: [] },
    ]);
  });

  test('an error in the script is no answer, although Z3 prints one', async () => {
    await expect(solver.check(query('(assert y) (assert false)'))).rejects.toThrow(
      /no valid answer.*unknown constant y/,
    );
  });

  test('a solver that runs out of memory says so, and is replaced', async () => {
    const small = await open({ program, memoryMb: 40 });
    const huge = '(declare-const v (_ BitVec 9000)) (assert (= (bvmul v v v) (bvnot v)))';
    await expect(small.check(query(huge, [], 1e9))).rejects.toThrow('ran out of memory (40 MB)');
    expect(await small.check(query('(assert false)'))).toEqual({ status: 'unsat' });
  });
});
