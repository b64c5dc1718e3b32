import { beforeAll, describe, expect, test } from 'vitest';
import { KIND_PAIRS, testCredentials } from '../../harness/dev/testing/servers/testKeys.ts';
import type { Credentials } from './certificate.ts';
import { fingerprint, type ServerIdentity, type ServiceIdentity } from './identity.ts';
import { serviceFileText } from './identityText.ts';
import { isNewer, readSigned } from './signedService.ts';
import { signService } from './signService.ts';

let keys: readonly Credentials[];
let servers: readonly ServerIdentity[];
let first: ServiceIdentity;
let second: ServiceIdentity;
let administrator: Credentials;
let text: string;

/** The service after its first server was replaced, with further overrides. */
const changed = (changes: Partial<ServiceIdentity>): ServiceIdentity => ({
  ...first,
  servers: servers.slice(1).map((server, index) => ({ ...server, number: index + 1 })),
  change: { number: 1, first: fingerprint(first), founders: 2 },
  ...changes,
});

describe.each(KIND_PAIRS)(
  'a service file signed with %s, beside a stranger with %s',
  (kind, otherKind) => {
    const create = (name: string) => testCredentials(name, name === 'stranger' ? otherKind : kind);

    beforeAll(async () => {
      keys = await Promise.all(['s1', 's2', 's3', 'admin', 'stranger'].map(create));
      const identities = keys.map(({ pkcs12: _, ...rest }) => rest);
      servers = identities
        .slice(0, 3)
        .map((each, index) => ({ ...each, host: 'h', port: index + 1 }));
      administrator = keys[3] as Credentials;
      first = {
        friendlyName: 'S',
        serviceType: 'IronRSLKV',
        servers: servers.slice(0, 2),
        useSsl: true,
        administrators: identities.slice(3, 4),
      };
      second = changed({});
      text = signService(second, first, administrator).text;
    });

    test('is accepted by holders of the same or an earlier file', () => {
      for (const trusted of [first, second]) {
        expect(readSigned(text, trusted)).toEqual({ text, service: second });
        expect(readSigned(Buffer.from(text), trusted)).toEqual({ text, service: second });
      }
      expect(fingerprint(second)).toBe(fingerprint(first));
      expect([isNewer(second, first), isNewer(first, second), isNewer(second, second)]).toEqual([
        true,
        false,
        false,
      ]);
    });

    test('remains valid when reformatted', () => {
      const { Signature, Servers, ...others } = JSON.parse(text);
      const reordered = Servers.map((server: object) =>
        Object.fromEntries(Object.entries(server).reverse()),
      );
      const edited = JSON.stringify({ Signature, Servers: reordered, ...others }, undefined, 2);
      expect(readSigned(edited, first)).toEqual({ text: edited, service: second });
    });

    test('is invalidated by a change to any property, known or unknown', () => {
      const content = JSON.parse(text);
      const [server] = content.Servers;
      const changes = [{ Later: 1 }, { FriendlyName: 'T' }, { Servers: [{ ...server, Port: 9 }] }];
      for (const change of changes) {
        expect(readSigned(JSON.stringify({ ...content, ...change }), first)).toEqual({
          problem: 'does not match the signature of admin',
        });
      }
    });

    test.each<[string, () => Partial<ServiceIdentity>, string]>([
      [
        'of another service',
        () => ({ serviceType: 'IronRSLCounter' }),
        'belongs to another service',
      ],
      [
        'of a service with different founders',
        () => ({ change: { number: 1, first: '0123456789abcdef', founders: 2 } }),
        'belongs to another service',
      ],
      [
        'with another number of founders',
        () => ({ change: { number: 1, first: fingerprint(first), founders: 3 } }),
        'has a different number of founders',
      ],
      ['without a change', () => ({ change: undefined }), 'has no Change'],
      ['without TLS', () => ({ useSsl: false }), 'is for a service without TLS'],
      ['with other administrators', () => ({ administrators: [] }), 'names other administrators'],
      ['that reuses an index', () => ({ servers: servers.slice(1) }), 'changes the key at index 0'],
    ])('%s is rejected', (_, changes, message) => {
      expect(() => signService(changed(changes()), first, administrator)).toThrow(message);
    });

    test('from a non-administrator is rejected', () => {
      const stranger = keys[4] as Credentials;
      expect(() => signService(second, first, stranger)).toThrow('not signed by an administrator');
      const asAdministrator = { ...stranger, friendlyName: 'admin' };
      expect(() => signService(second, first, asAdministrator)).toThrow(
        'does not match the signature of admin',
      );
    });

    test.each([
      ['empty', '', 'is not JSON in UTF-8'],
      ['truncated', '{"Servers":', 'is not JSON in UTF-8'],
      ['invalid UTF-8', new Uint8Array([0x22, 0xff, 0x22]), 'is not JSON in UTF-8'],
      ['not an object', '[]', 'is not signed'],
      ['too long', ' '.repeat(30 * 1024 + 1), 'is too long'],
      ['too long in bytes, though not in characters', `"${'é'.repeat(20_000)}"`, 'is too long'],
    ])('that is %s is rejected', (_, file, problem) => {
      expect(readSigned(file, first)).toEqual({ problem });
    });

    test('that is unsigned or nested too deeply is rejected', () => {
      const unsigned = serviceFileText(second);
      expect(readSigned(unsigned, first)).toEqual({ problem: 'is not signed' });
      const deep = `${text.slice(0, -1)},"x":${'['.repeat(12_000)}${']'.repeat(12_000)}}`;
      expect(readSigned(deep, first)).toHaveProperty('problem');
    });
  },
);
