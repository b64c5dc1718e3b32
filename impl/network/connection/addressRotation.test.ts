import { expect, test, vi } from 'vitest';
import type { ServerIdentity } from '../../identity/identity.ts';
import { KnownService } from '../addresses/knownService.ts';
import { UNKNOWN_ADDRESS } from '../addresses/serverAddresses.ts';
import { withAddressRotation } from './addressRotation.ts';
import type { Handshake } from './handshake.ts';
import type { HandshakeListener, IdentifiedSocket } from './pendingConnection.ts';

const serverAt = (host: string): ServerIdentity => ({
  friendlyName: 'server1',
  publicKey: new Uint8Array(0),
  endPoint: 'key',
  host,
  port: 1,
});

test('dials each address until one presents the right key, then prefers that address', () => {
  const known = new KnownService({
    friendlyName: 'S',
    serviceType: 'T',
    servers: [serverAt('given')],
    useSsl: true,
  });
  const dialled: string[] = [];
  let answer = (_listener: HandshakeListener): void => {};
  const handshake = {
    dial(server: ServerIdentity, listener: HandshakeListener) {
      dialled.push(server.host);
      answer(listener);
    },
  } as unknown as Handshake;
  const rotating = withAddressRotation(handshake, known);
  const dial = (peer?: string): string | undefined => {
    answer = (listener) => {
      if (peer === undefined) {
        listener.failed({ reason: 'unreachable', detail: '', address: '' });
      } else {
        listener.opened({ peer } as IdentifiedSocket);
      }
    };
    rotating.dial(serverAt('signed'), { opened() {}, failed() {} });
    return dialled.at(-1);
  };
  expect([dial(), dial(), dial('another key'), dial('key')]).toEqual([
    'given',
    'signed',
    'given',
    'signed',
  ]);
  expect(known.service.servers[0]?.host).toBe('signed');
  expect([dial(), dial(), dial('key'), dial('key')]).toEqual([
    'signed',
    'given',
    'signed',
    'signed',
  ]);
});

test('a server without a known address is not dialled, and the attempt fails with the reason', async () => {
  const known = new KnownService({
    friendlyName: 'S',
    serviceType: 'T',
    servers: [serverAt('given')],
    useSsl: true,
  });
  const newcomer = { ...serverAt('server4.invalid'), friendlyName: 'server4', endPoint: 'new key' };
  vi.spyOn(known, 'addressesOf').mockReturnValue([]);
  const [dial, failed] = [vi.fn(), vi.fn()];
  withAddressRotation({ dial, accept() {} }, known).dial(newcomer, { opened() {}, failed });
  expect(failed).not.toHaveBeenCalled(); // The caller must have the attempt first.
  await Promise.resolve();
  expect(failed.mock.calls).toEqual([
    [{ reason: 'unreachable', detail: UNKNOWN_ADDRESS, address: 'server4' }],
  ]);
  expect(dial).not.toHaveBeenCalled();
});
