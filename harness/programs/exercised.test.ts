import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { addExercised, gapsIn, notesIn } from '../campaign/coverage/gaps.ts';
import { redisStandIn } from '../servers/redisStandIn.ts';
import { postgres } from './databases/definitions.ts';
import { Deployment } from './deployment.ts';
import { exercisedBy } from './exercised.ts';

const FILE = fileURLToPath(import.meta.url);
const STATEMENT = { type: 'wire', event: { type: 'statement' } };

/**
 * Returns the coverage gaps for behaviours of one program, `db`. Each behaviour is the list of its steps after the
 * start.
 */
function gapsOf(program, covered, ...behaviours): readonly string[] {
  const spec = { initial: 0, next: {} };
  const deployment = new Deployment({ name: 'a', programs: { db: program }, spec }, FILE);
  const database = program.database && { ...program.database, queries: [] };
  const machines = [{ name: 'db', command: { file: program.run }, database }];
  const coverage = { faults: [], machines: [{ hasListened: true, embedded: [], ...covered }] };
  const sum = {};
  for (const steps of behaviours) {
    const checker = deployment.createChecker({ counts: {} } as never);
    for (const step of [{ action: 'start' }, ...steps])
      checker.checkStep({ program: 'db', time: 0, action: 'timer', sent: [], output: [], ...step });
    addExercised(
      sum,
      exercisedBy(deployment, { worldConfig: { machines }, checker, coverage } as never, []),
    );
  }
  const gaps = gapsIn(sum).map(({ text, isFatal }) => `${isFatal ? 'fatal: ' : ''}${text}`);
  return [...gaps, ...notesIn(sum).map((text) => `note: ${text}`)];
}

const WORKS = { time: 2_000, output: [STATEMENT] };
const fault = (kind: string) => ({ fault: { kind, program: 'db' } });

test('a server that dies without faults is never green, however long it has worked', () => {
  const dies = { time: 3_000, output: [{ type: 'exit', code: 1, text: 'exits with code 1' }] };
  expect(gapsOf(postgres(), {}, [WORKS, dies], [fault('pause'), WORKS])).toEqual([
    'fatal: db died in 1 of 2 behaviours, also without faults (it exits with code 1)',
  ]);
  expect(gapsOf(postgres(), {}, [WORKS], [fault('fullDisk'), WORKS, dies])).toEqual([]);
});

test('a server that never listens is not green, and its last line is shown', () => {
  const prints = { output: [{ type: 'line', text: 'waiting for WAL' }] };
  expect(gapsOf(postgres(), { hasListened: false }, [prints])).toEqual([
    'fatal: db never listened (it printed last: waiting for WAL)',
    expect.stringMatching(/^no program sent a statement to db/),
  ]);
});

test('SQLite gets a note only after a disk fault', () => {
  const gaps = (kind: string) => gapsOf({ run: FILE }, { embedded: ['SQLite'] }, [fault(kind)]);
  expect([gaps('crash'), gaps('powerCut')]).toEqual([
    [],
    [expect.stringMatching(/^note: faults of the disk did not reach SQLite/)],
  ]);
});

test('the Redis stand-in gets a note', () => {
  expect(gapsOf(redisStandIn, {}, [])).toEqual([
    expect.stringMatching(/^note: the stand-in .*redis\(\)/),
  ]);
});
