/**
 * # Proofs of keys
 *
 * Every client connects with a fresh key, since servers remember its requests by that. A user's key lasts, and many
 * programs may have it. So the user's key signs the fresh one, and TLS shows that the client has the fresh one. A proof is
 * the user's public key and that signature, both in Base64, with a blank between them.
 */
import { sign, verify } from 'node:crypto';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Credentials } from './certificate.ts';
import { endPointOf, fingerprint, type ServiceIdentity } from './identity.ts';
import { SIGNATURE_FORM } from './signedService.ts';

const statement = (client: EndPoint, service: ServiceIdentity): Buffer =>
  Buffer.from(`In service ${fingerprint(service)}, client ${client} acts for the signer`);

/** The proof that a client acts for the owner of a key. Throws a UsageError if the key cannot be read. */
export async function proofOf(
  key: Credentials,
  client: EndPoint,
  service: ServiceIdentity,
): Promise<string> {
  const { privateKeyOf } = await import('./signService.ts');
  const signer = { key: privateKeyOf(key), ...SIGNATURE_FORM };
  const signature = sign('sha256', statement(client, service), signer);
  return [key.publicKey, signature].map((part) => Buffer.from(part).toString('base64')).join(' ');
}

function partsOf(proof: string): readonly [key: Buffer, signature: Buffer] {
  const [key = '', signature = ''] = proof.split(' ', 2);
  return [Buffer.from(key, 'base64'), Buffer.from(signature, 'base64')];
}

/** The key that a proof names. */
export const keyIn = (proof: string): EndPoint => endPointOf(partsOf(proof)[0]);

export function isGenuine(proof: string, client: EndPoint, service: ServiceIdentity): boolean {
  const [key, signature] = partsOf(proof);
  try {
    const signer = { key, type: 'pkcs1', format: 'der', ...SIGNATURE_FORM } as const;
    return verify('sha256', statement(client, service), signer, signature);
  } catch {
    return false; // It is no key.
  }
}
