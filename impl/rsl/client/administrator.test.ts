import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import {
  ADMINISTRATOR,
  fileWithMembers,
  memoryServers,
  SERVERS,
  SERVICE,
} from '../../../harness/dev/testing/servers/memoryServers.ts';
import { marshal as encode, u64 } from '../../framework/marshal.ts';
import { readSigned } from '../../identity/signedService.ts';
import { COMMAND_RESULTS, decodeCommand } from '../configuration.ts';
import { marshal, parse } from '../messages.ts';
import { RslAdministrator, requireChangeable } from './administrator.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const MEMBERS = { number: 1, from: 0, voters: [0, 1, 2], learners: [], next: 3 };
const JOINING = { ...SERVERS[3], number: 3 };
const helloAt = (operation, number = 1) => ({
  takesNews: true,
  status: { place: 0, operation, checkpoint: 0, leads: false, members: { ...MEMBERS, number } },
});

async function connect() {
  const servers = memoryServers();
  for (const server of servers) server.hello = helloAt(5);
  return {
    servers,
    admin: await RslAdministrator.connect(SERVICE, { key: ADMINISTRATOR, timeout: 1_200 }),
  };
}

/** Lets time pass, and returns the requests that the server has received. */
async function requestsTo(server, ms = 0) {
  await vi.advanceTimersByTimeAsync(ms);
  return server.received.splice(0).map((message) => parse(message, false));
}

test('a status poll has the newest configuration, and the lag of each server', async () => {
  const { servers, admin } = await connect();
  await admin.survey();
  await vi.advanceTimersByTimeAsync(300);
  await admin.survey();
  await vi.advanceTimersByTimeAsync(700);
  servers[1].hello = { ...helloAt(9, 2), parameters: { a: 1 } };
  servers[2].hello = helloAt(4);
  const cluster = await admin.survey();
  expect(cluster).toMatchObject({ operation: 9, members: { number: 2 }, parameters: { a: 1 } });
  expect([...cluster.servers]).toMatchObject(
    [700, 0, Infinity].map((lagMs, index) => [index, { lagMs, serves: true, problem: undefined }]),
  );
  expect(vi.getTimerCount()).toBe(0);
  admin.close();
  expect((await admin.survey()).operation).toBe(0);
});

test.for([
  ['has not read its data yet', { takesNews: true }, false, 0],
  ['does not report its status', {}, true, 0],
  ['did not answer within 1000 ms', undefined, false, 1_000],
  ['is not connected: full', { refusal: 'full' }, false, 0],
])('a status poll reports a server that %s', async ([problem, hello, serves, ms]) => {
  const { servers, admin } = await connect();
  servers[0].hello = hello;
  const cluster = admin.survey();
  await vi.advanceTimersByTimeAsync(ms);
  expect((await cluster).servers.get(0)).toMatchObject({
    problem,
    serves,
    status: undefined,
    lagMs: Infinity,
  });
});

test.for(['accepted', 'outdated', 'impossible'])(
  'a command continues the numbers of an earlier session, and is %s',
  async (result) => {
    const {
      servers: [server],
      admin,
    } = await connect();
    const next = { voters: [1], learners: [3] };
    const outcome = admin.order(await admin.survey(), next, JOINING).catch(({ name }) => name);
    const [{ seqno, request }] = await requestsTo(server);
    const { file, ...command } = decodeCommand(request);
    expect(command).toEqual({ after: 1, ...next });
    expect(readSigned(file, SERVICE).service).toMatchObject({
      change: { number: 2 },
      servers: [{ number: 1 }, { number: 3 }],
    });
    const reply = encode(u64, COMMAND_RESULTS[result]);
    const send = (offset, reply) =>
      server.send(marshal({ type: 'reply', seqno: seqno + offset, reply }));
    server.send(Buffer.of(1));
    send(-1, reply);
    send(0, reply.length);
    send(7, reply);
    expect(await requestsTo(server)).toMatchObject([{ seqno: seqno + 8 }]);
    send(8, reply);
    expect(await outcome).toBe(result === 'impossible' ? 'ImpossibleMembersError' : undefined);
    send(9, reply);
    expect([await requestsTo(server), vi.getTimerCount()]).toEqual([[], 0]);
  },
);

test('a probe is an outdated command, which members get until the timeout', async () => {
  const { servers, admin } = await connect();
  servers[1].sendHello({ members: fileWithMembers(1, 2) });
  for (const members of [undefined, { number: 0 }]) await admin.probe({ members });
  void admin.probe(await admin.survey());
  const commands = (await requestsTo(servers[1], 5_000)).map(({ request }) =>
    decodeCommand(request),
  );
  expect(commands).toMatchObject(Array(3).fill({ after: 0, voters: [], file: { length: 0 } }));
  expect(servers[0].received).toEqual([]);
});

test('a change connects to the joining server, and gives up if no command is answered', async () => {
  const { servers, admin } = await connect();
  servers[0].sendHello({ ...helloAt(5), members: fileWithMembers(0, 1, 2) });
  const outcome = admin.change({ joining: JOINING }, { patience: 2_000 }).catch(String);
  const [{ request }] = await requestsTo(servers[0], 10_000);
  expect(decodeCommand(request).learners).toEqual([3]);
  expect(await outcome).toContain('No progress for 2 s');
});

test('without a key, a status poll shows only the connections', async () => {
  memoryServers()[0].hello = helloAt(5);
  const admin = await RslAdministrator.connect({ ...SERVICE, useSsl: false });
  expect((await admin.survey()).servers.get(0)).toMatchObject({
    status: undefined,
    problem: undefined,
  });
  expect(await admin.saveService('unused')).toBe(false);
  await expect(admin.change({})).rejects.toThrow('has no TLS');
  expect(() => requireChangeable({ useSsl: true })).toThrow('has no administrators');
});

test.for([
  ['only replicated services', { ...SERVICE, serviceType: 'IronSHT' }, {}],
  ['not one of the administrators', SERVICE, { key: SERVERS[0] }],
  ['no such file', 'no such file', {}],
  ['aborted', SERVICE, { signal: AbortSignal.abort() }],
  ['accepts this client', SERVICE, {}],
])('connecting fails and leaves no timer: %s', async ([message, service, options]) => {
  for (const server of memoryServers()) server.hello = { refusal: 'full' };
  await expect(
    RslAdministrator.connect(service, { key: ADMINISTRATOR, ...options }),
  ).rejects.toThrow(message);
  expect(vi.getTimerCount()).toBe(0);
});

test('a status poll identifies servers by their numbers, and ends when a silent one disconnects', async () => {
  const servers = memoryServers();
  const admin = await RslAdministrator.connect(readSigned(fileWithMembers(1, 3), SERVICE).service, {
    key: ADMINISTRATOR,
  });
  servers[3].hello = undefined;
  const cluster = admin.survey();
  await vi.advanceTimersByTimeAsync(0);
  for (const server of servers) server.stop();
  expect([...(await cluster).servers]).toMatchObject(
    [1, 3].map((index) => [index, { serves: false }]),
  );
});

test('lag is known for the last 100 status polls', async () => {
  const { servers, admin } = await connect();
  await admin.survey();
  servers[1].hello = helloAt(6);
  const lags = [];
  while (lags.length < 100) lags.push((await admin.survey()).servers.get(0).lagMs);
  expect(lags.slice(-2)).toEqual([0, Infinity]);
});
