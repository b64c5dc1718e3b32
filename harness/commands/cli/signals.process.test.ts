import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { CLI, killServers, ServerProcess } from '../../testing/serverProcess.ts';
import { CTRL_C, CTRL_Q, CTRL_S, hasTerminals, Terminal } from '../../testing/terminal.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';
import { until } from '../../testing/transports.ts';

const directory = testFolder();
let alone: TestService;
/** Far more than can be explored while a test waits. */
const ENDLESS = ['explore', 'lock', '--hosts', '20', '--epochs', '500'];

beforeAll(async () => {
  alone = await TestService.create('IronLock', directory, { count: 1 });
});
afterEach(killServers);

const server = (trace: string, ...options: readonly string[]): readonly string[] => [
  CLI,
  'lock-server',
  alone.serviceFile,
  alone.privateKeyFile(1),
  `trace=${trace}`,
  'overwrite=true',
  ...options,
];

const grows = async (file: string, bytes: number): Promise<void> => {
  const before = existsSync(file) ? statSync(file).size : 0;
  await until(() => existsSync(file) && statSync(file).size > before + bytes);
};

const lastLine = (file: string): string =>
  readFileSync(file, 'utf8').trimEnd().split('\n').pop() ?? '';

describe.skipIf(!hasTerminals)('a server in a terminal', () => {
  test('serves on while the terminal is stopped, and says what it left out', async () => {
    const trace = join(directory, 'stopped.trace');
    const terminal = new Terminal([process.execPath, ...server(trace)]);
    await terminal.shows('I hold the lock!');
    terminal.type(CTRL_S);
    // More than may wait for the terminal: a line there is short, and its step in the trace is long.
    await grows(trace, 60_000_000);
    terminal.type(CTRL_Q);
    await terminal.shows('lines are left out here');
    terminal.type(CTRL_C);
    expect(await terminal.ended()).toBe(0);
    expect(terminal.shown).toContain('[[EXIT]]');
  });

  test('is ended by SIGTERM while the terminal is stopped', async () => {
    const trace = join(directory, 'ended.trace');
    const terminal = new Terminal([process.execPath, ...server(trace)]);
    await terminal.shows('I hold the lock!');
    const { pid } = terminal;
    terminal.type(CTRL_S);
    await grows(trace, 1_000_000);
    process.kill(pid, 'SIGTERM');
    await until(() => !existsSync(`/proc/${pid}`));
    expect(lastLine(trace)).toContain('"end":true');
    terminal.close();
  });

  test('ends in good order when the terminal is closed', async () => {
    const trace = join(directory, 'closed.trace');
    const terminal = new Terminal([process.execPath, ...server(trace, 'hold=5')]);
    await terminal.shows('I hold the lock!');
    const { pid } = terminal;
    terminal.close();
    await until(() => !existsSync(`/proc/${pid}`));
    expect(lastLine(trace)).toContain('"end":true');
  });
});

test('a server without a terminal, as nohup starts it, goes on after SIGHUP', async () => {
  const trace = join(directory, 'nohup.trace');
  const running = new ServerProcess(server(trace, 'hold=5'));
  await running.printed('I hold the lock!');
  process.kill(running.pid, 'SIGHUP');
  await grows(trace, 10_000);
  expect((await running.stop()).code).toBe(0);
});

describe('a command that computes', () => {
  test.each(['SIGINT', 'SIGTERM'] as const)('reports what it explored at %s', async (signal) => {
    const running = new ServerProcess([CLI, ...ENDLESS]);
    await until(() => running.stderr.includes('distinct states'));
    const { code, stdout } = await running.stop(signal);
    expect(stdout).toContain('The search was incomplete: an interruption left');
    expect(code).toBe(0);
  });

  test('says how far it was when it has no report', async () => {
    const running = new ServerProcess([CLI, 'induction', 'rsl', '--states', '1000000']);
    await until(() => running.stderr.includes(' steps'));
    const { code, stderr } = await running.stop();
    expect(stderr).toMatch(/Interrupted by SIGTERM; so far: \d+ states, \d+ steps\n$/);
    expect(code).toBe(143);
  });

  test('a campaign sums up what it saw', async () => {
    const running = new ServerProcess([CLI, 'campaign', 'lock', '--time', '600']);
    await until(() => running.stderr.includes(' behaviours'));
    const { code, stdout, stderr } = await running.stop();
    expect(code).toBe(143);
    expect(stderr).toContain('Interrupted by SIGTERM; seen so far:');
    expect(stdout).toMatch(/NOT GREEN: stopped early, after [\d,]+( of 10,000)? behaviours; every/);
    expect(stdout).toMatch(/^Checked [\d,]+ steps of [\d,]+ behaviours of lock/);
  });
});
