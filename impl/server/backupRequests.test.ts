import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { verifyBackupStream } from '../storage/backup.ts';
import {
  BACKUP_REQUEST,
  createBackupHandler,
  NO_MAJORITY,
  UNCONFIRMED_REQUEST,
} from './backupRequests.ts';

const NAMES = { service: 'kv', serviceType: 'IronRSLStore', server: 'server1' };

function serve({ confirm = async () => true, ...overrides } = {}) {
  const administration = {
    backupObstacle: () => undefined,
    backup: () => ({ operation: 7, leads: true, chunks: [Buffer.from('state')].values() }),
    ...overrides,
  };
  return createBackupHandler({ administration }, NAMES, { confirm });
}

/** Sends a request in these pieces, and resolves to the response. */
async function ask(handler, ...pieces) {
  const response = [];
  const write = (bytes, _, done) => {
    response.push(bytes);
    done();
  };
  const socket = Object.assign(new Duplex({ read() {}, write }), { setTimeout: vi.fn() });
  handler(socket);
  for (const piece of pieces) socket.emit('data', Buffer.from(piece));
  await Promise.race([once(socket, 'finish'), once(socket, 'close')]);
  return Buffer.concat(response);
}

async function headerOf(response) {
  const onComplete = vi.fn();
  for await (const _ of verifyBackupStream([response], onComplete));
  return onComplete.mock.calls[0][0];
}

test('a confirmed backup has the state, also if the request arrives in pieces', async () => {
  const response = await ask(serve(), 'back', 'up', '\n');
  expect(await headerOf(response)).toMatchObject({ ...NAMES, operation: 7, leads: true });
  expect(response.includes('state')).toBe(true);
});

test.for([
  [NO_MAJORITY, { confirm: async () => false }],
  ['It has diverged. Back up another', { backupObstacle: () => 'It has diverged' }],
])('"%s" stops a backup, unless that is unconfirmed', async ([message, overrides]) => {
  const handler = serve(overrides);
  await expect(headerOf(await ask(handler, BACKUP_REQUEST))).rejects.toThrow(message);
  expect(await headerOf(await ask(handler, UNCONFIRMED_REQUEST))).toMatchObject(NAMES);
});

test('an obstacle that arises during the confirmation stops the backup', async () => {
  const backupObstacle = vi.fn().mockReturnValueOnce(undefined).mockReturnValue('It has diverged');
  expect(`${await ask(serve({ backupObstacle }), BACKUP_REQUEST)}`).toMatch(/^It has diverged/);
});

test('a server makes one backup at a time', async () => {
  const handler = serve();
  const [first, second] = await Promise.all([1, 2].map(() => ask(handler, BACKUP_REQUEST)));
  expect(await headerOf(first)).toMatchObject(NAMES);
  expect(`${second}`).toMatch(/^The server is making another backup/);
});

test('a snapshot that throws fails the backup, and not the server', async () => {
  const handler = serve({
    backup() {
      throw new RangeError('Invalid string length');
    },
  });
  for (const request of [BACKUP_REQUEST, UNCONFIRMED_REQUEST]) {
    expect(`${await ask(handler, request)}`).toBe(
      'The service could not make a snapshot: RangeError: Invalid string length\n',
    );
  }
});

test('a service without an administration has no backups', async () => {
  const response = await ask(createBackupHandler({}, NAMES, undefined), BACKUP_REQUEST);
  expect(`${response}`).toMatch(/^Only replicated services/);
});

test('another request closes the connection', async () => {
  expect(await ask(serve(), 'GET / HTTP/1.1\n')).toHaveLength(0);
});

test('a server with an obstacle does not wait for a confirmation', async () => {
  const confirm = vi.fn();
  await ask(serve({ confirm, backupObstacle: () => 'It has diverged' }), BACKUP_REQUEST);
  expect(confirm).not.toHaveBeenCalled();
});

test('bytes after the request do not interrupt the backup', async () => {
  expect(await headerOf(await ask(serve(), BACKUP_REQUEST, '\n'))).toMatchObject(NAMES);
});

test('the timeout applies to the request, and not to a slow backup', async () => {
  const handler = serve();
  let setTimeout: unknown;
  const connect = (socket) => {
    ({ setTimeout } = socket);
    handler(socket);
  };
  await ask(connect, BACKUP_REQUEST);
  expect(setTimeout.mock.calls).toEqual([[expect.any(Number), expect.any(Function)], [0]]);
});
