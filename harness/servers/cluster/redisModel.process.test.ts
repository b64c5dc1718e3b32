import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { RespConnection } from '../../../impl/resp/connection.ts';
import { Password } from '../../../impl/resp/password.ts';
import { ScanCursors } from '../../../impl/resp/scanCursors.ts';
import { StoreService } from '../../../impl/store/machine/store.ts';
import { decodeReply, encodeRequest } from '../../../impl/store/machine/storeMessages.ts';
import { encodeManagement, LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import { Random } from '../../simulator/random.ts';
import { toReply } from './scripts/redisUser.ts';
import { RespClient } from './scripts/respClient.ts';
import { checkSessions } from './sessions/check.ts';
import { SERVER_PASSWORD } from './sessions/history.ts';
import { ActionGenerator } from './sessions/randomActions.ts';

/** Serves Redis clients from a store that is not replicated. */
async function connectTo(store) {
  store.handleRequest(
    Buffer.from(encodeManagement({ type: 'upgrade', version: LATEST_VERSION }), 'latin1'),
  );
  const execute = (request, done) => done(decodeReply(store.handleRequest(encodeRequest(request))));
  const owner = {
    password: new Password(SERVER_PASSWORD),
    access: { needsLogin: () => true },
    scans: new ScanCursors(),
    clients: [],
    store: { isReady: true, ready() {} },
    counters: { commands: 0 },
    charge: () => true,
    info: () => ({ Server: {} }),
  };
  const server = createServer((socket) =>
    owner.clients.push(new RespConnection(socket, 1, owner, { execute })),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return RespClient.connect('127.0.0.1', server.address().port);
}

async function randomHistory(random) {
  const store = StoreService.initialize();
  const [client, calls] = [await connectTo(store), []];
  for (let count = 0; count < 20; count++) {
    const commands = new ActionGenerator(random, () => random.below(100)).commands(
      count < 16 ? 'work' : 'listen',
    );
    const login = random.happens(0.8) ? [['AUTH', 'default', SERVER_PASSWORD]] : [];
    for (const words of [...login, ...commands].filter(([name]) => name !== 'QUIT')) {
      const request = { op: 'redis', connection: '', words, now: Date.now() };
      const reply = toReply(
        await (words[0] === 'SCAN' ? client.scan(words.slice(2)) : client.send(words)),
      );
      calls.push({
        client: 'bob2',
        request,
        reply,
        startStep: 2 * calls.length,
        endStep: 2 * calls.length + 1,
      });
    }
  }
  client.close();
  const events = store.changes
    .read({ prefix: '', since: 0 })
    .changes.map(({ revision, type, key }) => ({
      type: 'executed',
      step: 0,
      change: { revision, type, key },
    }));
  return {
    login: 'password',
    limits: {},
    calls,
    events: [{ type: 'keyRevisions', step: -1 }, ...events],
  };
}

function verdictOf(history) {
  try {
    return checkSessions(history, () => {});
  } catch ({ message, detail }) {
    return [message, detail];
  }
}

test('the server and the model agree on random sequences of Redis commands', async () => {
  for (let seed = 0; seed < 40; seed++) {
    const history = await randomHistory(new Random(seed));
    expect(verdictOf(history), `seed ${seed}`).toBe(true);
  }
});
