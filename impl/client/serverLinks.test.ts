import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import {
  ADMINISTRATOR,
  fileWithMembers,
  memoryServers,
  SERVICE,
} from '../../harness/dev/testing/servers/memoryServers.ts';
import { systemTimers } from '../framework/timers.ts';
import { ServerLink } from './serverLink.ts';
import { ServerLinks } from './serverLinks.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function connect({ followsMembers = true, service = SERVICE, hello } = {}) {
  const [servers, log, refused] = [memoryServers(), vi.fn(), vi.fn()];
  const listener = {
    connected() {},
    disconnected() {},
    drained() {},
    refused,
    membersChanged: followsMembers ? vi.fn() : undefined,
  };
  const links = new ServerLinks(
    service,
    ADMINISTRATOR,
    systemTimers,
    listener,
    log,
    undefined,
    hello,
  );
  await vi.advanceTimersByTimeAsync(0);
  return { servers, log, links, ...listener, link: ServerLink.prototype.dial.mock.contexts[0] };
}

test('a signed service file adds servers, and ends the redialling of removed ones', async () => {
  const { servers, links, log, membersChanged } = await connect();
  const members = fileWithMembers(1, 2, 3);
  for (const file of ['unsigned', members, members]) servers[1].sendHello({ members: file });
  await vi.advanceTimersByTimeAsync(0);
  expect([links.file, membersChanged.mock.calls.length]).toEqual([members, 1]);
  expect(log.mock.calls).toEqual([[expect.stringContaining('Ignored a service file')]]);
  for (const { socket } of servers) socket.destroy();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(links.names.map((_, index) => links.requestHello(index))).toEqual([
    false,
    true,
    true,
    true,
  ]);
});

test.for([
  [{}, true],
  [{ followsMembers: false }, false],
  [{ service: { ...SERVICE, administrators: undefined } }, false],
])('following the members needs a listener and administrators: %#', async ([options, follows]) => {
  const { servers, links, link } = await connect(options);
  servers[0].sendHello({ members: fileWithMembers(3) });
  await vi.advanceTimersByTimeAsync(0);
  expect([links.isMember(3), link.hearsStrangers]).toEqual([follows, follows]);
});

test.for([
  [['rejects', 'down'], true],
  [['rejects', 'up'], false],
  [['down', 'down'], false],
])('members that are %j leave a client rejected: %s', async ([states, isRefused]) => {
  const { servers, links, refused } = await connect();
  servers[2].sendHello({ members: fileWithMembers(0, 1) });
  for (const [index, state] of states.entries()) {
    if (state === 'rejects') servers[index].sendHello({ refusal: 'full' });
    if (state === 'down') servers[index].stop();
  }
  await vi.advanceTimersByTimeAsync(0);
  expect(links.isRefused).toBe(false);
  await vi.advanceTimersByTimeAsync(1_000);
  expect([links.isRefused, refused.mock.calls.length > 0]).toEqual([isRefused, isRefused]);
});

test.for([
  [undefined, false],
  [{ compatible: true }, false],
  [{}, true],
])('the parameters %j rule out servers of the original: %s', async ([parameters, expected]) => {
  const { servers, link } = await connect();
  servers[1].sendHello({ parameters });
  await vi.advanceTimersByTimeAsync(0);
  expect(link.survivesBrokenHandshakes).toBe(expected);
});

test('a renewed connection replaces the old one, and starts with the hello', async () => {
  const {
    servers: [server],
    links,
  } = await connect({ hello: { wantsRelay: true } });
  const { socket } = server;
  links.renew(0);
  await vi.advanceTimersByTimeAsync(0);
  expect([socket.destroyed, server.clientHello]).toMatchObject([
    true,
    { takesNews: true, wantsRelay: true },
  ]);
});
