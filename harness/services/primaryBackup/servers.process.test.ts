import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, test, vi } from 'vitest';
import { killServers, ServerProcess, vacantPorts } from '../../testing/serverProcess.ts';

const CLI = fileURLToPath(new URL('../../../dist/harness/cli.js', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ironfleet-'));
const at = (name) => join(folder, name);

afterEach(() => {
  killServers();
  rmSync(folder, { recursive: true, force: true });
});

/** Two servers that count for clients, each with a trace. */
async function serve(...options) {
  const ports = await vacantPorts(2);
  const places = ports.flatMap((port, n) => [`addr${n + 1}=127.0.0.1`, `port${n + 1}=${port}`]);
  const settings = ['name=My', 'type=PrimaryBackup', `outputdir=${folder}`, ...places];
  execFileSync(process.execPath, [CLI, 'create-certs', ...settings]);
  const servers = [1, 2].map((number) => {
    const files = ['service', `server${number}.private`].map((name) =>
      at(`My.PrimaryBackup.${name}.txt`),
    );
    const trace = `trace=${at(`${number}.trace`)}`;
    return new ServerProcess([CLI, 'serve', 'primary-backup', ...files, trace, ...options], {});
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
const asking = (history, duration = 0) => [
  ...['clients', 'primary-backup', at('My.PrimaryBackup.service.txt')],
  ...[`duration=${duration}`, 'rate=100', `history=${at(history)}`],
];

/** Clients ask for as long as `meanwhile` takes. */
async function withClients(history, meanwhile) {
  const clients = new ServerProcess([CLI, ...asking(history)], {});
  await meanwhile();
  expect(await clients.stop('SIGINT')).toMatchObject({ code: 0 });
}

/** How many steps of an action a server has recorded, after a text in its trace. */
function countSteps(server, action, after = '') {
  const trace = readFileSync(at(`${server}.trace`), 'utf8');
  const since = trace.indexOf(after);
  return since < 0 ? 0 : trace.slice(since).split(`"action":"${action}"`).length - 1;
}

/** Waits until there are that many. */
async function recorded(server, action, count, after = '') {
  const steps = () => countSteps(server, action, after);
  await vi.waitFor(() => expect(steps(), `${action} at ${server}`).toBeGreaterThanOrEqual(count), {
    timeout: 60_000,
    interval: 100,
  });
}

test('one machine could have answered what clients saw, until both hosts go on alone', async () => {
  const [primary, backup] = await serve('failover=true');
  await withClients('first', async () => {
    await recorded(1, 'copied', 20);
    // The backup takes a host for dead that only stands still, and answers for it.
    primary.pause();
    await recorded(2, 'request', 100, '"goOnAlone"');
  });
  expect(await run('check-history', at('first'))).toMatchObject({ code: 0 });
  expect(await run(...asking('first'))).toMatchObject({ code: 2 }); // The file exists.
  // The primary goes on, hears nothing of the backup when it is asked, and answers alone as well.
  primary.resume();
  // Clients stay with the server that answers, so the primary must be alone before the next ones start.
  await run(...asking('between', 1));
  await recorded(1, 'goOnAlone', 1);
  const requests = () => countSteps(1, 'request') + countSteps(2, 'request');
  const enough = requests() + 200;
  await withClients('second', () => vi.waitUntil(() => requests() >= enough, 60_000));
  const refused = { code: 1, stdout: expect.stringContaining('REFUSED') };
  const histories = ['first', 'between', 'second'].map(at);
  expect(await run('check-history', ...histories)).toMatchObject(refused);
  await Promise.all([primary, backup].map((each) => each.stop('SIGTERM')));
  expect(await run('check-trace', at('1.trace'), at('2.trace'))).toMatchObject(refused);
});
