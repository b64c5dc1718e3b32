import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, test } from 'vitest';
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
const clients = (history) =>
  run(
    'clients',
    'primary-backup',
    at('My.PrimaryBackup.service.txt'),
    'duration=4',
    `history=${at(history)}`,
  );
/** Waits until a server has recorded as many steps of an action. */
async function recorded(server, action, count) {
  const steps = () =>
    readFileSync(at(`${server}.trace`), 'utf8').split(`"action":"${action}"`).length - 1;
  while (steps() < count) await new Promise((resolve) => setTimeout(resolve, 300));
}

test('one machine could have answered what clients saw, until both hosts go on alone', async () => {
  const [primary, backup] = await serve('failover=true');
  const first = clients('first');
  await recorded(1, 'copied', 100);
  // The backup takes a host for dead that only stands still, and answers for it.
  primary.pause();
  await recorded(2, 'goOnAlone', 1);
  expect(await first).toMatchObject({ code: 0 });
  expect(await run('check-history', at('first'))).toMatchObject({ code: 0 });
  expect(await clients('first')).toMatchObject({ code: 2 }); // The file exists.
  // The primary goes on, hears nothing of the backup when it is asked, and answers alone as well.
  primary.resume();
  expect(await clients('second')).toMatchObject({ code: 0 });
  await recorded(1, 'goOnAlone', 1);
  expect(await clients('third')).toMatchObject({ code: 0 });
  const refused = { code: 1, stdout: expect.stringContaining('REFUSED') };
  expect(await run('check-history', ...['first', 'second', 'third'].map(at))).toMatchObject(
    refused,
  );
  await Promise.all([primary, backup].map((each) => each.stop('SIGTERM')));
  expect(await run('check-trace', at('1.trace'), at('2.trace'))).toMatchObject(refused);
});
