import { beforeAll, describe, expect, test } from 'vitest';
import { SimulatedDisk } from '../../../harness/simulator/hosts/simulatedDisk.ts';
import { createServerCredentials } from '../../identity/certificate.ts';
import { changedService } from '../../identity/createServer.ts';
import {
  type ServerIdentity,
  type ServiceIdentity,
  serversByIndex,
} from '../../identity/identity.ts';
import { signService } from '../../identity/signService.ts';
import { PeerStores } from '../../storage/peerStores.ts';
import { KnownService } from '../addresses/knownService.ts';
import { DEFAULT_LIMITS } from '../transportLimits.ts';
import { type Hello, HelloReader } from '../wire/hello.ts';
import { HelloExchange } from './helloExchange.ts';

const parameters = { compatible: false, window: 7 };
let server: ServerIdentity;
let service: ServiceIdentity;
let file: string;

beforeAll(async () => {
  const { pkcs12, ...me } = await createServerCredentials('S.server1', new Date(), 2048);
  server = { ...me, host: 'h', port: 1 };
  service = {
    friendlyName: 'S'.repeat(5000),
    serviceType: 'T',
    servers: [server],
    useSsl: true,
    administrators: [me],
  };
  const next = changedService(service, 1, serversByIndex(service));
  file = signService(next, service, { ...me, pkcs12 }).text;
});

/** Returns the hello sent to other servers after a membership change, for the given maximum payload. */
function helloAfterChange(payloadBytes: number): Hello {
  const known = new KnownService(service);
  const exchange = new HelloExchange(
    parameters,
    { ...DEFAULT_LIMITS, payloadBytes },
    known,
    () => {},
  );
  expect(known.receiveFile(file)).toBe(undefined);
  exchange.refresh();
  const reader = new HelloReader();
  const hellos = exchange
    .helloFor({ endPoint: server.endPoint, server })
    .flatMap((frame) => reader.read(frame) ?? []);
  expect(hellos).toHaveLength(1);
  return hellos[0] ?? {};
}

test('store ids received before the server opens its own store are applied later', () => {
  const known = new KnownService(service);
  const exchange = new HelloExchange(parameters, DEFAULT_LIMITS, known, () => {});
  const storeIds = { [server.endPoint]: 'theirs', me: 'mine' };
  expect(exchange.checkHello(server, { parameters, stores: storeIds })).toBe(undefined);
  const stores = new PeerStores(new SimulatedDisk(), 'me', { id: 'mine', isNew: true });
  exchange.stores = stores;
  stores.admitBy([server.endPoint]);
  expect([stores.isAdmitted, stores.knownIds]).toEqual([true, storeIds]);
});

describe('the hello of a server whose service has changed', () => {
  test('includes the latest service file', () => {
    expect(helloAfterChange(100_000)).toMatchObject({ parameters, members: file });
  });

  test('omits the file if the payload limit would make the hello unreadable', () => {
    expect(helloAfterChange(100)).toMatchObject({ parameters, takesPieces: true });
    expect(helloAfterChange(100)).not.toHaveProperty('members');
  });
});
