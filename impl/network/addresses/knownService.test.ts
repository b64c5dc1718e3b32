import { expect, test } from 'vitest';
import { KnownService } from './knownService.ts';

test('a server is dropped when a newer one takes over its address', () => {
  const serverAt = (number: number, port: number) => ({
    friendlyName: `server${number}`,
    publicKey: new Uint8Array(0),
    endPoint: `${number}`,
    host: 'h',
    port,
    number,
  });
  const first = {
    friendlyName: 'S',
    serviceType: 'T',
    servers: [serverAt(3, 1), serverAt(0, 1), serverAt(1, 2)],
    useSsl: true,
  };
  const change = { number: 1, first: '0123456789abcdef', founders: 3 };
  const knownServers = (service: ConstructorParameters<typeof KnownService>[0]) =>
    [...new KnownService(service).servers.keys()].sort();
  expect(knownServers({ ...first, change })).toEqual(['1', '3']);
  expect(knownServers(first)).toEqual(['0', '1', '3']);
});
