import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { CLI, killServers, ServerProcess } from '../dev/testing/serverProcess.ts';
import { CTRL_C, CTRL_Q, CTRL_S, hasTerminals, Terminal } from '../dev/testing/servers/terminal.ts';
import { TestService } from '../dev/testing/servers/testService.ts';
import { until } from '../dev/testing/servers/transports.ts';
import { testFolder } from '../dev/testing/testFolder.ts';

const directory = testFolder();
let single: TestService;
/** Far more than can be explored while a test waits. */
const ENDLESS = ['explore', 'lock', '--hosts', '20', '--epochs', '500'];

beforeAll(async () => {
  single = await TestService.create('IronLock', directory, { count: 1 });
});
afterEach(killServers);

const serverCommand = (trace: string, ...options: readonly string[]): readonly string[] => [
  CLI,
  'lock-server',
  single.serviceFile,
  single.privateKeyFile(1),
  `trace=${trace}`,
  'overwrite=true',
  ...options,
];

const waitForGrowth = async (file: string, bytes: number): Promise<void> => {
  const before = existsSync(file) ? statSync(file).size : 0;
  await until(() => existsSync(file) && statSync(file).size > before + bytes);
};

const lastLine = (file: string): string =>
  readFileSync(file, 'utf8').trimEnd().split('\n').pop() ?? '';

describe.skipIf(!hasTerminals)('a server in a terminal', () => {
  test('keeps serving while the terminal is stopped, and reports dropped lines', {
    tags: 'deep',
  }, async () => {
    const trace = join(directory, 'stopped.trace');
    const terminal = new Terminal([process.execPath, ...serverCommand(trace)]);
    await terminal.waitForOutput('I hold the lock!');
    terminal.type(CTRL_S);
    // Enough to overflow the output buffer: each short output line corresponds to a long trace line.
    await waitForGrowth(trace, 60_000_000);
    terminal.type(CTRL_Q);
    await terminal.waitForOutput('lines are left out here');
    terminal.type(CTRL_C);
    expect(await terminal.waitForExit()).toBe(0);
    expect(terminal.output).toContain('[[EXIT]]');
  });

  test('exits on SIGTERM while the terminal is stopped', { tags: 'deep' }, async () => {
    const trace = join(directory, 'ended.trace');
    const terminal = new Terminal([process.execPath, ...serverCommand(trace)]);
    await terminal.waitForOutput('I hold the lock!');
    const { pid } = terminal;
    terminal.type(CTRL_S);
    await waitForGrowth(trace, 1_000_000);
    process.kill(pid, 'SIGTERM');
    await until(() => !existsSync(`/proc/${pid}`));
    expect(lastLine(trace)).toContain('"end":true');
    terminal.close();
  });

  test('shuts down cleanly when the terminal is closed', async () => {
    const trace = join(directory, 'closed.trace');
    const terminal = new Terminal([process.execPath, ...serverCommand(trace, 'hold=5')]);
    await terminal.waitForOutput('I hold the lock!');
    const { pid } = terminal;
    terminal.close();
    await until(() => !existsSync(`/proc/${pid}`));
    expect(lastLine(trace)).toContain('"end":true');
  });
});

test('a server without a terminal, as under nohup, keeps running after SIGHUP', async () => {
  const trace = join(directory, 'nohup.trace');
  const child = new ServerProcess(serverCommand(trace, 'hold=5'));
  await child.printed('I hold the lock!');
  process.kill(child.pid, 'SIGHUP');
  await waitForGrowth(trace, 10_000);
  expect((await child.stop()).code).toBe(0);
});

describe('an interrupted long-running command', () => {
  test.each(['SIGINT', 'SIGTERM'] as const)(
    'reports what it explored before %s',
    async (signal) => {
      const child = new ServerProcess([CLI, ...ENDLESS]);
      await until(() => child.stderr.includes('distinct states'));
      const { code, stdout } = await child.stop(signal);
      expect(stdout).toContain('The search was incomplete: an interruption left');
      expect(stdout).toContain('NOT GREEN: the search was interrupted');
      expect(code).toBe(1);
    },
  );

  test('prints its progress if it has no report', { tags: 'deep' }, async () => {
    const child = new ServerProcess([CLI, 'induction', 'rsl', '--states', '1000000']);
    await until(() => child.stderr.includes(' steps'));
    const { code, stderr } = await child.stop();
    expect(stderr).toMatch(/Interrupted by SIGTERM; so far: \d+ states, \d+ steps\n$/);
    expect(code).toBe(143);
  });

  test('prints a summary if it is a campaign', async () => {
    const child = new ServerProcess([CLI, 'campaign', 'lock', '--time', '600', '--seed', '1']);
    await until(() => child.stderr.includes(' behaviours'));
    const { code, stdout, stderr } = await child.stop();
    expect(code).toBe(143);
    expect(stderr).toContain('Interrupted by SIGTERM; seen so far:');
    expect(stdout).toMatch(/NOT GREEN: stopped early, after [\d,]+( of 10,000)? behaviours; every/);
    expect(stdout).toMatch(/^Checked [\d,]+ steps of [\d,]+ behaviours? of lock/);
  });
});
