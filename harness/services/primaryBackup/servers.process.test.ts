// @module-tag deep
import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, test, vi } from 'vitest';
import { freePorts, killServers, ServerProcess } from '../../dev/testing/serverProcess.ts';

const CLI = fileURLToPath(new URL('../../../dist/harness/cli.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
const pathOf = (name) => join(folder, name);

afterEach(() => {
  killServers();
  rmSync(folder, { recursive: true, force: true });
});

/** Stops a server's clock until SIGUSR2, so that a slow machine causes no failover. */
const STOPPED_CLOCK = `--import=data:text/javascript,${encodeURIComponent(`
  performance.now = () => 0;
  process.once('SIGUSR2', () => delete performance.now);
`)}`;
const startClock = (server) => process.kill(server.pid, 'SIGUSR2');

/** Starts two counter servers with stopped clocks, each recording a trace. */
async function startServers(...options) {
  const ports = await freePorts(2);
  const addresses = ports.flatMap((port, n) => [`addr${n + 1}=127.0.0.1`, `port${n + 1}=${port}`]);
  const settings = ['name=My', 'type=PrimaryBackup', `outputdir=${folder}`, ...addresses];
  execFileSync(process.execPath, [CLI, 'create-certs', ...settings]);
  const servers = [1, 2].map((number) => {
    const files = ['service', `server${number}.private`].map((name) =>
      pathOf(`My.PrimaryBackup.${name}.txt`),
    );
    const trace = `trace=${pathOf(`${number}.trace`)}`;
    return new ServerProcess(
      [STOPPED_CLOCK, CLI, 'serve', 'primary-backup', ...files, trace, ...options],
      {},
    );
  });
  await Promise.all(servers.map((each) => each.printed('Connected to 1 of 1')));
  return servers;
}

const run = (...args) =>
  new Promise((resolve) => {
    const child = execFile(process.execPath, [CLI, ...args], (_, stdout) =>
      resolve({ code: child.exitCode, stdout }),
    );
  });
const clientArgs = (history) => [
  ...['clients', 'primary-backup', pathOf('My.PrimaryBackup.service.txt')],
  ...['duration=0', 'rate=100', `history=${pathOf(history)}`],
];

/** Runs clients until `body` resolves. */
async function withClients(history, body) {
  const clients = new ServerProcess([CLI, ...clientArgs(history)], {});
  await body();
  expect(await clients.stop('SIGINT')).toMatchObject({ code: 0 });
}

const hasReply = (history) =>
  existsSync(pathOf(history)) && readFileSync(pathOf(history)).includes('"reply"');

/** Counts the steps of an action in a server's trace, from the first occurrence of `after`. */
function countSteps(server, action, after = '') {
  const trace = readFileSync(pathOf(`${server}.trace`), 'utf8');
  const start = trace.indexOf(after);
  return start < 0 ? 0 : trace.slice(start).split(`"action":"${action}"`).length - 1;
}

async function waitForSteps(server, action, count, after = '') {
  const steps = () => countSteps(server, action, after);
  await vi.waitFor(() => expect(steps(), `${action} at ${server}`).toBeGreaterThanOrEqual(count), {
    timeout: 60_000,
    interval: 100,
  });
}

test('the history is linearizable until failover causes a split brain', async () => {
  const [primary, backup] = await startServers('failover=true');
  await withClients('first', async () => {
    await waitForSteps(1, 'copied', 20);
    // The backup mistakes the paused primary for dead and takes over.
    primary.pause();
    startClock(backup);
    await waitForSteps(2, 'request', 100, '"goOnAlone"');
  });
  expect(await run('check-history', pathOf('first'))).toMatchObject({ code: 0 });
  expect(await run(...clientArgs('first'))).toMatchObject({ code: 2 }); // The file exists.
  // The primary resumes, gets no response from the backup, and also serves requests alone.
  primary.resume();
  startClock(primary);
  // Clients stay with the server that answers, which must be the primary now.
  backup.pause();
  await withClients('second', async () => {
    await vi.waitUntil(() => hasReply('second'), 60_000);
    await waitForSteps(1, 'request', countSteps(1, 'request') + 50);
  });
  backup.resume();
  const violation = { code: 1, stdout: expect.stringContaining('REFUSED') };
  const histories = ['first', 'second'].map(pathOf);
  expect(await run('check-history', ...histories)).toMatchObject(violation);
  await Promise.all([primary, backup].map((each) => each.stop('SIGTERM')));
  expect(await run('check-trace', pathOf('1.trace'), pathOf('2.trace'))).toMatchObject(violation);
});
