import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { addExercised, gapsIn, notesIn } from '../../campaign/coverage/gaps.ts';
import { Deployment } from '../deployment.ts';
import { exercisedBy } from '../exercised.ts';
import { mariadb, postgres, redis } from './definitions.ts';

const deploymentOf = (description) =>
  new Deployment(
    { name: 'shop', programs: { db: postgres() }, faults: [], ...description },
    fileURLToPath(import.meta.url),
  );

const SCENARIO = { counts: {}, healsAt: 100, endsAt: 200 };
const STATEMENT = { type: 'wire', event: { type: 'statement', text: 'commit', parameters: [] } };
const LOCKED = { failure: 'locked', message: 'canceling statement due to lock timeout' };
const MISSING = { failure: 'error', message: 'relation "orders" does not exist' };

const step = (program: string, action: string, ...output) =>
  ({ program, action, time: 0, sent: [], output }) as never;

/** A step in which a server reports these results. */
const commit = (results, of = 'db') =>
  step(of, 'flush', STATEMENT, {
    type: 'committed',
    of,
    results: results.map((value) => (value?.failure ? value : { value })),
  });

/** Checks a behaviour in which the only query returns these results, one per step from step 1. */
function checkResults(description, ...results) {
  const deployment = deploymentOf(description);
  const checker = deployment.createChecker(SCENARIO as never);
  checker.checkStep(step('db', 'start'));
  let violation: BoundaryViolation | undefined;
  try {
    for (const result of results) checker.checkStep(commit([result]));
    for (let time: number | undefined = 0; time !== undefined;) time = checker.advanceTo(time);
  } catch (error) {
    if (!(error instanceof BoundaryViolation)) throw error;
    violation = error;
  }
  const run = { checker, worldConfig: { machines: [] } } as never;
  return { checker, violation, exercised: exercisedBy(deployment, run, []) };
}

const gapsOf = (...runs) =>
  gapsIn(runs.reduce((sum, { exercised }) => addExercised(sum, exercised), {})).map(
    ({ text, isFatal }) => `${isFatal ? 'fatal: ' : ''}${text}`,
  );

describe('the server of a query', () => {
  const programs = { db: postgres(), copy: postgres({ replicaOf: 'db' }), cache: redis() };

  test('is inferred from its form, ignoring replicas', () => {
    const view = {
      orders: 'select 1',
      stock: ['GET', 'a'],
      query: { on: 'db', query: 'select 2' },
    };
    const { queries } = deploymentOf({ programs, spec: { view }, invariants: { a: 'select 3' } });
    expect([queries.rawQueriesFor('db'), queries.rawQueriesFor('cache')]).toEqual([
      ['select 1', 'select 2', 'select 3'],
      [['GET', 'a']],
    ]);
  });

  test.for([
    [{ programs: { a: postgres(), b: mariadb() }, invariants: { x: 's' } }, /any of a, b; write/],
    [{ programs: { cache: redis() }, invariants: { x: 'GET a' } }, /"x" is SQL, which needs/],
    [{ invariants: { x: ['GET', 'a'] } }, /needs a redis\(\)/],
    [{ programs, spec: { view: { on: 'copy', query: 's' } } }, /replica copy; write on: 'db'/],
    [{ programs, spec: { view: { on: 'cache', query: 's' } } }, /for Redis is a list/],
    [{ spec: { view: { on: 'bd', query: 's' } } }, /"bd", which is not a database server.*: db/],
    [{ spec: { view: { on: 'db', qeury: 's' } } }, /spec.view.*expected SQL/],
    [{ spec: { view: () => 1 } }, /spec.view.*expected SQL/],
    [{ spec: { view: {} } }, /spec.view.*expected SQL/],
    [{ invariants: { x: ' ' } }, /invariants.x.*expected a function, SQL/],
    [{ spec: { view: 's', initial: 0 } }, /has no `initial`/],
    [{ spec: { initial: 0 } }, /needs `next`.*or a `view`/],
  ])('an invalid description is rejected: %j', ([description, message]) => {
    expect(() => deploymentOf(description)).toThrow(message);
  });
});

describe('an invariant that is a query', () => {
  const invariants = { 'no debts': 'select balance >= 0 as ok, id\n  from accounts' };
  const row = (ok, id = 1) => ({ ok, id });

  test('needs no spec, and its violation shows the failing rows', () => {
    const good = checkResults({ invariants }, [row(true)]);
    expect([good.violation, gapsOf(good)]).toEqual([undefined, []]);
    const { violation } = checkResults({ invariants }, [row(true)], [row(true), row(false, 2)]);
    expect([violation.boundary, violation.clause, violation.place.step]).toEqual([
      'B3',
      'no debts',
      2,
    ]);
    expect(violation.details).toEqual([
      '    query     select balance >= 0 as ok, id from accounts',
      '    returns   {ok: false, id: 2}',
    ]);
  });

  test.for([
    [postgres(), 's', [row(null)], 'violated'],
    [postgres(), 's', [row(1)], /returns {ok: 1, id: 1} on db:\n {2}s\n.*must be a boolean/],
    [postgres(), 's', [{}], /must be a boolean/],
    [mariadb(), 's', [row(1)], 'holds'],
    [mariadb(), 's', [row(0)], 'violated'],
    [mariadb(), 's', [row(100)], /must be 1 or 0/],
    [redis(), ['X'], 1, 'holds'],
    [redis(), ['X'], null, 'violated'],
    [redis(), ['X'], [1, 0], 'violated'],
    [redis(), ['X'], '1', /must be the integer 1 or 0/],
    [redis(), ['X'], [[1, 0]], /must be the integer 1 or 0/],
  ])('only a truth value counts: %j %j %j', ([db, query, result, expected]) => {
    const check = () => checkResults({ programs: { db }, invariants: { a: query } }, result);
    if (expected instanceof RegExp) expect(check).toThrow(expected);
    else expect(check().violation ? 'violated' : 'holds').toBe(expected);
  });

  test.for([
    ['writes', /"no debts" writes on db:\n {2}select .*\n {2}why\n.*must change nothing/],
    ['timeout', /does not return .*do not sleep/s],
    ['error', /fails .*Correct the query/s],
  ])('the failure %s is a usage error', ([failure, message]) => {
    expect(() => checkResults({ invariants }, { failure, message: 'why' })).toThrow(message);
  });

  test('is reported as a gap if it never returned a row, or was never evaluated', () => {
    const [empty, missing] = [
      checkResults({ invariants }, []),
      checkResults({ invariants }, MISSING),
    ];
    expect(gapsOf(empty, missing)).toEqual([expect.stringMatching(/^the .* never returned a row/)]);
    expect(gapsOf(empty, missing, checkResults({ invariants }, MISSING, [row(true)]))).toEqual([]);
    expect(gapsOf(missing)).toEqual([
      'fatal: the invariant "no debts" was never evaluated (relation "orders" does not exist)',
    ]);
  });

  test('is a fatal gap if no program uses its server', () => {
    expect(gapsOf(checkResults({ invariants }))).toContainEqual(
      expect.stringMatching(/^fatal: no program sent a statement to db/),
    );
  });
});

describe('a view', () => {
  const STAGES = ['new', 'paid', 'shipped'];
  const orders = (...stages: number[]) =>
    stages.map((stage, id) => ({ id, status: STAGES[stage] }));
  const stageOf = (row) => STAGES.indexOf(row?.status);
  const next = {
    'no order is lost': (before, after) => after.length >= before.length,
    'an order takes one step forward': (before, after) =>
      after.every((row, id) => [0, 1].includes(stageOf(row) - stageOf(before[id]))),
  };
  const spec = { view: 'select id, status from orders', next };

  test('a change must satisfy every predicate, and the previous change is shown as the cause', () => {
    const { violation, checker } = checkResults(
      { spec },
      orders(0),
      orders(1),
      orders(2),
      orders(1),
    );
    expect([violation.clause, checker.causes]).toEqual(['an order takes one step forward', [3]]);
    expect(violation.details).toEqual([
      '    before    [{id: 0, status: "shipped"}]',
      '    after     [{id: 0, status: "paid"}]',
    ]);
  });

  test('a large result shows only the rows that differ', () => {
    const many = Array(20).fill(1);
    const { violation, checker } = checkResults(
      { spec },
      orders(...many),
      orders(...many.with(12, 0)),
    );
    expect(checker.formatView(checker.violatingObservation)).toBe(
      'changes the view: now {id: 12, status: "new"}',
    );
    expect(violation.details).toEqual([
      '    before    {id: 12, status: "paid"}',
      '    after     {id: 12, status: "new"}',
      '    unchanged 19 rows',
    ]);
  });

  test.for([
    ['select * from orders', false],
    ["select rank() over (order by a), 'order by' from (select 1 order by 1) t -- order by", false],
    ['select * from (select 1) t ORDER\nBY a', true],
    [['smembers', 'a'], false],
    [['LRANGE', 'a', '0', '-1'], true],
  ])('reordering the rows of %j is a change: %s', ([view, isChange]) => {
    const programs = { db: Array.isArray(view) ? redis() : postgres() };
    const rows = Array.isArray(view) ? ['a', 'b'] : orders(0, 1);
    const frozen = { view, next: { 'nothing changes': () => false } };
    const { violation } = checkResults({ programs, spec: frozen }, rows, rows.toReversed());
    expect(violation !== undefined).toBe(isChange);
  });

  test('a change across skipped states is not checked, and the verdict counts them', () => {
    const run = checkResults({ spec }, MISSING, orders(0), LOCKED, orders(2), orders(2, 0));
    expect([run.violation, gapsOf(run, run)]).toEqual([
      undefined,
      [expect.stringMatching(/^the view was skipped 2 times \(a program held a lock/)],
    ]);
    expect(checkResults({ spec }, orders(2), LOCKED, orders(2), orders(1)).violation).toBeDefined();
  });

  test('that never changes is a gap only with `next`', () => {
    expect(gapsOf(checkResults({ spec }, orders(0)))).toEqual([
      expect.stringMatching(/^fatal: no change of the view/),
    ]);
    const run = checkResults({ spec: { view: 's' } }, orders(0));
    expect([gapsOf(run), notesIn(run.exercised)]).toEqual([[], ['the view never changed']]);
  });

  test('is passed to the functions of the description only once it has a result', () => {
    const description = {
      spec: { view: 's', show: (rows) => `${rows.length} orders` },
      invariants: { few: (rows) => rows.length < 3 },
      sometimes: { two: (rows) => rows.length === 2 },
      eventually: { shipped: (rows, then) => then.length > 0 && stageOf(rows[0]) === 2 },
    };
    const { checker, violation } = checkResults(description, MISSING, orders(0), orders(2, 0));
    expect([violation, checker.summary().sometimes]).toEqual([undefined, { two: true }]);
    expect(checkResults(description, orders(0, 0, 0)).violation.message).toMatch(/few\n.*3 orders/);
    expect(checkResults(description, orders(1)).violation.boundary).toBe('liveness');
    expect(checkResults(description, MISSING).violation.message).toMatch(
      /not known yet \(relation/,
    );
    expect(checkResults(description, orders(1), LOCKED).checker.summary().liveness).toBe(
      'undecided',
    );
  });

  test('of several servers is known once each has reported', () => {
    const checker = deploymentOf({
      programs: { db: postgres(), cache: redis() },
      spec: {
        view: { orders: 's', stock: ['HGETALL', 'stock'] },
        next: { 'stock only falls': (before, after) => after.stock.tea <= before.stock.tea },
      },
    }).createChecker(SCENARIO as never);
    checker.checkStep(commit([[]]));
    checker.checkStep(commit([['tea', '2']], 'cache'));
    expect(checker.states).toEqual([undefined, { orders: [], stock: { tea: '2' } }]);
    expect(() => checker.checkStep(commit([['tea', '3']], 'cache'))).toThrow(
      /stock only falls\n {4}in {8}stock\n {4}before {4}{tea: "2"}\n {4}after {5}{tea: "3"}$/,
    );
  });

  test('cannot be combined with `observe`', () => {
    const checker = deploymentOf({ spec }).createChecker(SCENARIO as never);
    expect(() =>
      checker.checkStep(step('api', 'timer', { type: 'observed', name: 'paid' })),
    ).toThrow('api observes "paid", but the state of this `spec` is its `view`');
  });
});
