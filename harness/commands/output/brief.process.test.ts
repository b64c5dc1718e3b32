import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { RecordedLock } from '../../dev/testing/hosts/recordedHosts.ts';
import { forge } from '../../dev/testing/hosts/traces.ts';
import { CLI } from '../../dev/testing/serverProcess.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const COLUMNS = 100;
const TERMINAL = `data:text/javascript,Object.assign(process.stdout, { isTTY: true, columns: ${COLUMNS} })`;

const folder = testFolder();

/** Runs a command whose standard output claims to be a terminal. `rows` includes wrapped lines. */
function onTerminal(command: string) {
  const args = ['--import', TERMINAL, CLI, ...command.split(' ')];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  const lines = stdout.trimEnd().split('\n');
  const rows = lines.reduce((sum, { length }) => sum + (Math.ceil(length / COLUMNS) || 1), 0);
  return { status, stdout, lines, rows };
}

test.each([
  ['campaign rsl --seed 1 --runs 1', /B1 \(.*Missed \d\d+ coverage goals.*\nGREEN: [^\n]*\n$/s],
  ['campaign lock --seed 1 --runs 1 --require-coverage', /B1 \(.*\nNOT GREEN: .*never happened/s],
  ['explore lock', /146 states +complete, live.*B3 \(.*the search was complete\.\n$/s],
  ['explore sht --max-states 20 --jobs 1', /cut by .*the search was incomplete/s],
  [
    'prove lock --compatible --solver z3',
    /at most one host holds.*does not read: Log, .*Assumptions: \d+.*Only tested.*\nPROVED: [^\n]*\n$/s,
  ],
])('%s fits into 30 rows', (command, expected) => {
  const { stdout, rows } = onTerminal(command);
  expect(stdout).toMatch(expected);
  expect(rows).toBeLessThanOrEqual(30);
});

test.each([
  ['campaign lock --seed 1 --runs 3', /Actions taken.*Faults:.*This never happened/s],
  ['explore lock', /grant +71\n/],
])('%s --verbose has the tables', (command, expected) => {
  expect(onTerminal(`${command} --verbose`).stdout).toMatch(expected);
});

test('a counterexample of RSL fits on a screen, and ends with its clause', () => {
  const { status, stdout, lines, rows } = onTerminal(
    'campaign rsl --wrong proposes-when-one-fewer-than-a-quorum-has-promised --seed 10 --jobs 1',
  );
  expect(status).toBe(1);
  expect(rows).toBeLessThanOrEqual(40);
  expect(stdout).toContain('Names: A, B (server)');
  expect(lines.filter((line) => /sends|receives/.test(line) && line.length > COLUMNS)).toEqual([]);
  expect(lines.at(-2)).toMatch(/^REFUSED at B3 .* R5 "a majority has promised/);
  expect(lines.at(-1)).toMatch(/ironfleet replay rsl\.failure\.json$/);
});

test('a violation shows the vote that a promise hides', { tags: 'deep' }, () => {
  const { stdout } = onTerminal(
    'campaign rsl --wrong promises-and-tells-no-votes --seed 10 --jobs 1',
  );
  expect(stdout).toMatch(/vote for operation 0\n +expected +\{ballot: .*\n +actual +nothing\n/);
});

test('a violation of the explorer or of a trace ends with its clause and a command', () => {
  const lock = new RecordedLock(folder);
  lock.run(4);
  lock.close();
  forge(lock.paths[0], ([, step]) => Object.assign(step.state, { epoch: 99 }));
  for (const command of [
    'explore lock --wrong grants-to-itself',
    `check-trace ${lock.paths.join(' ')}`,
  ]) {
    const { status, lines } = onTerminal(command);
    expect(status).toBe(1);
    expect(lines.at(-2)).toMatch(/^REFUSED at B\d .* violates /);
    expect(lines.at(-1)).toContain(`ironfleet ${command} --report`);
  }
});
