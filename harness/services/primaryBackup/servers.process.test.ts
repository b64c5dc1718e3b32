import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ironfleet } from '../../testing/commandLine.ts';
import { CLI, ServerProcess } from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { TestService } from '../../testing/testService.ts';

const folder = testFolder();
const at = (name) => join(folder, name);

/** Two servers that count for clients, each with a trace. */
async function serve(...options) {
  const program = [CLI, 'serve', 'primary-backup'];
  const service = await TestService.create('PrimaryBackup', folder, { count: 2, program });
  const servers = await service.startAll((number) => [
    `trace=${at(`${number}.trace`)}`,
    ...options,
  ]);
  await Promise.all(servers.map((each) => each.printed('Connected to 1 of 1')));
  return servers;
}

const clients = (history, duration) =>
  new ServerProcess([
    ...[CLI, 'clients', 'primary-backup', at('Test.PrimaryBackup.service.txt')],
    ...[`duration=${duration}`, 'rate=200', `history=${at(history)}`],
  ]);

const stepsOf = (server, action) =>
  readFileSync(at(`${server}.trace`), 'utf8').split(`"action":"${action}"`).length - 1;

/** Waits until a server has recorded as many steps of an action. */
async function recorded(server, action, count) {
  while (stepsOf(server, action) < count) await new Promise((resolve) => setTimeout(resolve, 300));
}

test('one machine could have answered what clients saw, until both hosts go on alone', async () => {
  const [primary, backup] = await serve('failover=true');
  const first = clients('first', 0);
  await recorded(1, 'copied', 100);
  // The backup takes a host for dead that only stands still, and answers for it.
  primary.pause();
  await recorded(2, 'goOnAlone', 1);
  await recorded(2, 'request', stepsOf(2, 'request') + 200);
  expect(await first.stop('SIGINT')).toMatchObject({ code: 0 });
  expect(await ironfleet('check-history', at('first'))).toMatchObject({ code: 0 });
  expect(await clients('first', 1).ended).toMatchObject({ code: 2 }); // The file exists.
  // The primary goes on, hears nothing of the backup when it is asked, and answers alone as well.
  primary.resume();
  expect(await clients('second', 4).ended).toMatchObject({ code: 0 });
  await recorded(1, 'goOnAlone', 1);
  expect(await clients('third', 4).ended).toMatchObject({ code: 0 });
  const refused = { code: 1, stdout: expect.stringContaining('REFUSED') };
  expect(await ironfleet('check-history', ...['first', 'second', 'third'].map(at))).toMatchObject(
    refused,
  );
  await Promise.all([primary, backup].map((each) => each.stop('SIGTERM')));
  expect(await ironfleet('check-trace', at('1.trace'), at('2.trace'))).toMatchObject(refused);
});
