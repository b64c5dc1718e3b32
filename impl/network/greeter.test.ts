import { beforeAll, describe, expect, test } from 'vitest';
import { SimulatedDisk } from '../../harness/simulation/simulatedDisk.ts';
import { createServerCredentials } from '../identity/certificate.ts';
import { changedService } from '../identity/createServer.ts';
import { type ServerIdentity, type ServiceIdentity, serversByIndex } from '../identity/identity.ts';
import { signService } from '../identity/signService.ts';
import { PeerStores } from '../storage/peerStores.ts';
import { Greeter } from './greeter.ts';
import { GreetingReader, type Hello } from './hello.ts';
import { KnownService } from './knownService.ts';
import { DEFAULT_LIMITS } from './transportLimits.ts';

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

/** What a server tells others of a changed service, by the longest message that they take. */
function told(payloadBytes: number): Hello {
  const known = new KnownService(service);
  const greeter = new Greeter(parameters, { ...DEFAULT_LIMITS, payloadBytes }, known, () => {});
  expect(known.hear(file)).toBe(undefined);
  greeter.renew();
  const reader = new GreetingReader();
  const greetings = greeter
    .greetingFor({ endPoint: server.endPoint, server })
    .flatMap((frame) => reader.read(frame) ?? []);
  expect(greetings).toHaveLength(1);
  return greetings[0] ?? {};
}

test('what others tell of stores counts also if it comes before a server has opened its own', () => {
  const known = new KnownService(service);
  const greeter = new Greeter(parameters, DEFAULT_LIMITS, known, () => {});
  const told = { [server.endPoint]: 'theirs', me: 'mine' };
  expect(greeter.objectionTo(server, { parameters, stores: told })).toBe(undefined);
  const stores = new PeerStores(new SimulatedDisk(), 'me', { id: 'mine', isNew: true });
  greeter.stores = stores;
  stores.admitBy([server.endPoint]);
  expect([stores.isAdmitted, stores.told]).toEqual([true, told]);
});

describe('the greeting of a server whose service has changed', () => {
  test('tells the newest service file', () => {
    expect(told(100_000)).toMatchObject({ parameters, members: file });
  });

  test('leaves it out where messages are so short that the greeting would not be read', () => {
    expect(told(100)).toMatchObject({ parameters, takesPieces: true });
    expect(told(100)).not.toHaveProperty('members');
  });
});
