import { expect, test } from 'vitest';
import { listenAddresses, type Routes } from './listenAddresses.ts';

/** A machine at 10.9.0.1 and fd00::1, where these names are known. */
const NAMES: Readonly<Record<string, readonly string[]>> = {
  plain: ['fd00::1', '10.9.0.1', '10.8.0.1'],
  six: ['fd00::1'],
  debian: ['127.0.1.1'],
  both: ['::1', '127.0.1.1', '10.9.0.1'],
  localhost: ['::1', '127.0.0.1'],
  near: ['127.0.1.1'],
  far: ['10.9.0.2'],
  farSix: ['fd00::2'],
  unreachable: ['203.0.113.1'],
};
const routes: Routes = {
  resolve: async (host) => NAMES[host] ?? [],
  from: async ({ host }) => ({ '10.9.0.2': '10.9.0.1', 'fd00::2': 'fd00::1' })[host],
};
const listen = (host: string, ...others: readonly string[]) =>
  listenAddresses(
    host,
    others.map((other) => ({ host: other, port: 4011 })),
    routes,
  );

test.each([
  ['an address', '127.0.0.1', '127.0.0.1'],
  ['all addresses of a name', 'plain', 'fd00::1', '10.9.0.1', '10.8.0.1'],
  ['only the non-loopback addresses of a name', 'both', '10.9.0.1'],
  ['only the loopback address for localhost', 'localhost', '127.0.0.1'],
])('a server listens on %s', async (_, host, ...addresses) => {
  expect(await listen(host, 'far')).toEqual({ addresses });
});

test.each([
  ['far', '10.9.0.1'],
  ['farSix', 'fd00::1'],
])('a server whose name resolves to loopback is still reachable from %s', async (far, outbound) => {
  const { addresses, warning } = await listen('debian', 'near', 'unknown', 'unreachable', far);
  expect(addresses).toEqual(['127.0.1.1', outbound]);
  expect(warning).toMatch(`The name debian leads to 127.0.1.1 on this machine`);
  expect(warning).toMatch(`this server listens on ${outbound}, too`);
});

test('warns if all servers are on one machine, or no route is known', async () => {
  for (const others of [[], ['near'], ['unknown', 'near'], ['unreachable']]) {
    const { addresses, warning, mayGrow } = await listen('debian', ...others);
    expect(addresses).toEqual(['127.0.1.1']);
    // Names may resolve later, and routes may appear.
    expect(mayGrow).toBe(others.some((other) => other !== 'near'));
    expect(warning).toMatch(/no other machine reaches it\. If others should, .* with addr=$/);
  }
});

test('rejects a name that does not resolve', async () => {
  await expect(listen('unknown')).rejects.toThrow('Cannot listen on unknown: no such host');
});
