import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { fakeZ3 } from '../../dev/testing/fakeZ3.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { findZ3 } from './findZ3.ts';
import { openSolver, type Query, SolverError, type SolverOptions } from './solver.ts';

const folder = testFolder();

const query = (script: string, symbols: string[] = [], effort = 1e6): Query => ({
  label: 'test',
  purpose: 'proof',
  script: `(declare-const x Int) (declare-const |a b| Bool) ${script}`,
  symbols,
  effort,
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

  test('a session goes on after another query, and names the assumptions that it has used', async () => {
    const session = {};
    let script = '';
    const add = (added: string, assumptions: string[]) => {
      script += added;
      return solver.check({
        ...query('', ['x']),
        script,
        assumptions,
        increment: { session, added },
      });
    };
    const declarations = '(declare-const x Int) (declare-const a Bool) (declare-const b Bool)';
    expect(await add(`${declarations} (assert (=> a (= x 1)))`, ['a'])).toEqual({
      status: 'sat',
      values: [1],
    });
    expect(await add('(assert (= x 2))', ['a', 'b'])).toEqual({ status: 'unsat', core: ['a'] });
    expect(await solver.check(query('(assert (= x 3))', ['x']))).toMatchObject({ values: [3] });
    expect(await add('', ['b'])).toEqual({ status: 'sat', values: [2] });
  });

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

  test('a model does not depend on earlier queries', async () => {
    const loose = query(pigeons(6).replaceAll(' 6)', ' 99)'), ['p0', 'p3', 'p5']);
    const first = await solver.check(loose);
    expect(first.status).toBe('sat');
    await solver.check(query(pigeons(5)));
    expect(await solver.check(loose)).toEqual(first);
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

const REASON = '(:reason-unknown "")';

test.each([
  [`echo 'unsat ${REASON}'; kill -KILL $$`, 'crashed (SIGKILL)'],
  [`echo 'unsat ${REASON}'; exit 1`, 'crashed (exit code 1)'],
  ['kill -KILL $PPID', 'crashed (SIGKILL)'],
  ['true', 'gave no valid answer'],
  ['echo unsat', 'gave no valid answer: unsat'],
  [`echo 'unsat ${REASON} sat'`, 'gave no valid answer'],
  [`echo 'sat ${REASON} ((x 1.5))'`, 'gave no valid answer'],
])('a solver that runs `%s` fails', async (command, message) => {
  const solver = await open({ program: fakeZ3(folder, command) });
  const answer = solver.check(query('', ['x']));
  await expect(answer).rejects.toThrow(SolverError);
  await expect(answer).rejects.toThrow(message);
});

test('a wrapper may read all of its input before it starts Z3', async () => {
  const solver = await open({ program: fakeZ3(folder, 'all=$(cat); echo "$all" | z3 "$@"') });
  expect(await solver.check(query('(assert false)', ['x']))).toEqual({ status: 'unsat' });
  expect(await solver.check(query(''))).toEqual({ status: 'sat', values: [] });
});

test('closing rejects running, queued and later queries', async () => {
  const solver = await open({ program: 'z3' });
  const check = () => solver.check(query(pigeons(30), [], 1e9)).catch(({ message }) => message);
  const pending = [check(), check()];
  solver.close();
  expect(await Promise.all([...pending, check()])).toEqual(
    Array(3).fill(`${solver.name} was closed`),
  );
});

test("the package may come from the user's project, in a known version", async () => {
  const find = () =>
    findZ3(
      undefined,
      ['none', 'old', 'new'].map((name) => join(folder, name, 'x.js')),
    );
  const install = (project: string, version: string) => {
    const path = join(folder, project, 'node_modules', 'z3-solver');
    mkdirSync(path, { recursive: true });
    writeFileSync(join(path, 'index.js'), '');
    writeFileSync(join(path, 'package.json'), JSON.stringify({ version }));
  };
  await expect(findZ3(undefined, [join(folder, 'x.js')])).rejects.toThrow(
    'one more package: npm install',
  );
  install('old', '4.12.0');
  install('new', '5.3.0');
  await expect(findZ3(undefined, [join(folder, 'old', 'x.js')])).rejects.toThrow(
    'than 4.12.0: npm install',
  );
  expect((await find()).name).toBe('z3-solver 5.3.0');
});

test('a program must exist and be Z3', async () => {
  await expect(findZ3(join(folder, 'missing'))).rejects.toThrow('could not be run (ENOENT)');
  await expect(findZ3(process.execPath)).rejects.toThrow('is not Z3');
});
