/**
 * # Keys for tests
 *
 * Tests need hundreds of RSA keys, and a fresh one takes a processor up to a second. These are of one family, as
 * those of a load generator are: all different, and made in a few milliseconds each.
 */
import { createPublicKey } from 'node:crypto';
import { type Credentials, credentialsOf } from '../../impl/identity/certificate.ts';
import { KeyFamily } from '../load/identityGenerator.ts';

let family: Promise<KeyFamily> | undefined;

/** Credentials with a key that has not been given out before. */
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
