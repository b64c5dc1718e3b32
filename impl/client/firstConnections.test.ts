import { afterEach, describe, expect, test, vi } from 'vitest';
import { memoryServers, SERVICE } from '../../harness/dev/testing/servers/memoryServers.ts';
import { KEY_REQUIRED } from '../network/connection/gate.ts';
import { RslAdministrator } from '../rsl/client/administrator.ts';
import { RslClient } from '../rsl/client/client.ts';
import { ShtClient } from '../sht/client/client.ts';
import { FirstConnections } from './firstConnections.ts';
import { ServerClient } from './serverClient.ts';
import { ServerLink } from './serverLink.ts';

afterEach(() => vi.useRealTimers());

const timers = {
  now: () => Date.now(),
  after(ms, callback) {
    const timer = setTimeout(callback, ms);
    return () => clearTimeout(timer);
  },
};

test.for([
  [9_000, 'connected'],
  [10_100, 'ServiceUnreachableError'],
])(
  'a client loses its first connection, and gets another after %i ms: %s',
  async ([ms, expected]) => {
    vi.useFakeTimers();
    const errors = [undefined, 'refused'];
    const network = { names: ['a', 'b'], connectionError: (server) => errors[server] };
    const first = new FirstConnections(timers);
    const outcome = first.wait(SERVICE, network, 10_000, undefined).then(
      () => 'connected',
      ({ name }) => name,
    );
    await vi.advanceTimersByTimeAsync(10);
    errors[0] = 'reset';
    await vi.advanceTimersByTimeAsync(ms);
    errors.fill(undefined);
    first.notifyChange();
    expect(await outcome).toBe(expected);
  },
);

test.for([
  [KEY_REQUIRED, /give the private key file/],
  ['another reason', /b: refused/],
])('a client that is refused with "%s" gets the error %s', async ([refusal, message]) => {
  const network = {
    names: ['a', 'b'],
    isRefused: true,
    connectionError: () => 'refused',
    helloOf: (server) => [undefined, { refusal }][server],
  };
  await expect(new FirstConnections(timers).wait(SERVICE, network, 10_000)).rejects.toThrow(
    message,
  );
});

test('a ServerClient whose signal is already aborted does not wait for a server', async () => {
  vi.useFakeTimers();
  for (const server of memoryServers()) server.stop();
  const failed = vi.fn();
  const signal = AbortSignal.abort('cancelled');
  ServerClient.open({ ...SERVICE, useSsl: false }, () => true, { signal }).catch(failed);
  await vi.advanceTimersByTimeAsync(0);
  expect(failed).toHaveBeenCalledWith('cancelled');
});

const CLIENTS = {
  RslClient: (service) => RslClient.connect(service),
  RslAdministrator: (service) => RslAdministrator.connect(service),
  ShtClient: (service) => ShtClient.connect({ ...service, serviceType: 'IronSHT' }),
  ServerClient: (service) => ServerClient.open(service, () => true),
};

describe.each(Object.entries(CLIENTS))('%s', (_, connect) => {
  async function start(prepare) {
    vi.useFakeTimers();
    const [, , third] = memoryServers();
    prepare(third);
    const connected = vi.fn((client) => client.close());
    void connect({ ...SERVICE, useSsl: false }).then(connected);
    await vi.advanceTimersByTimeAsync(0);
    return { third, connected };
  }

  test('does not wait for a server that has refused the connection', async () => {
    const { connected } = await start((server) => server.stop());
    expect(connected).toHaveBeenCalled();
  });

  test('stops waiting when the last attempt fails', async () => {
    const { third, connected } = await start((server) => server.sendHello(undefined));
    expect(connected).not.toHaveBeenCalled();
    third.stop();
    await vi.advanceTimersByTimeAsync(0);
    expect(connected).toHaveBeenCalled();
  });
});

test.for([
  ['leads', (server) => server.sendHello({ health: { leads: 1 } }), 1],
  ['is silent', (server) => server.sendHello(undefined), 1],
  ['follows', (server) => server.sendHello({ health: { leads: 0 } }), 3],
  ['refuses it', (server) => server.sendHello({ refusal: 'full' }), 3],
  ['is down', (server) => server.stop(), 3],
])(
  'a brief client dials the others in time if the first server %s',
  async ([state, prepare, atOnce]) => {
    vi.useFakeTimers();
    const [first, , third] = memoryServers();
    prepare(first);
    third.stop();
    const stop = new AbortController();
    const connected = vi.fn();
    const options = { isBrief: true, signal: stop.signal, timers };
    const connecting = RslClient.connect({ ...SERVICE, useSsl: false }, options);
    connecting.then(connected, () => {});
    const dialled = () => new Set(vi.mocked(ServerLink.prototype.dial).mock.contexts).size;
    await vi.advanceTimersByTimeAsync(0);
    expect(dialled()).toBe(atOnce);
    expect(connected).toHaveBeenCalledTimes(['leads', 'follows'].includes(state) ? 1 : 0);
    await vi.advanceTimersByTimeAsync(100);
    expect(dialled()).toBe(3);
    stop.abort();
    await connecting.then(
      (client) => client.close(),
      () => {},
    );
  },
);
