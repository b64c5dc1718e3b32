/**
 * # Keys for tests
 *
 * Tests need hundreds of RSA keys, and generating one takes up to a second of CPU time. Like the load generator, this
 * module takes them from one key family: all are distinct, and each costs a few milliseconds.
 */
import { createPublicKey } from 'node:crypto';
import { type Credentials, credentialsOf } from '../../../impl/identity/certificate.ts';
import { KeyFamily } from '../../load/identityGenerator.ts';

let family: Promise<KeyFamily> | undefined;

/** Returns credentials with a new, unique key. */
export async function testCredentials(name = 'client'): Promise<Credentials> {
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
