/**
 * # Keys for tests
 *
 * Tests need hundreds of RSA keys, and generating one takes up to a second of CPU time. Like the load generator, this
 * module takes them from one key family: all are distinct, and each costs a few milliseconds.
 */
import { createPublicKey } from 'node:crypto';
import {
  type Credentials,
  createClientCredentials,
  credentialsOf,
} from '../../../../impl/identity/certificate.ts';
import { KEY_KINDS, type KeyKind } from '../../../../impl/identity/keyKinds.ts';
import { KeyFamily } from '../../../load/identityGenerator.ts';

/** For tests of who gets in: the kind of a service's keys, and the kind of a newcomer's key. */
export const KIND_PAIRS = KEY_KINDS.flatMap((kind) =>
  KEY_KINDS.map((other) => [kind, other] as const),
);

let family: Promise<KeyFamily> | undefined;

/** Returns credentials with a new, unique key. */
export async function testCredentials(
  name = 'client',
  kind: KeyKind = 'rsa',
): Promise<Credentials> {
  if (kind !== 'rsa') return createClientCredentials(new Date(), name, kind);
  family ??= KeyFamily.create();
  const privateKey = (await family).next();
  return credentialsOf(
    name,
    { privateKey, publicKey: createPublicKey(privateKey) },
    new Date(),
    1,
    1,
  );
}
