import { createSecureContext } from 'node:tls';
import { expect, test } from 'vitest';
import { IdentityGenerator } from './identityGenerator.ts';

test('identities differ, and each can be used for TLS', async () => {
  const identities = new IdentityGenerator({ useSsl: true });
  const credentials = await Promise.all(Array.from({ length: 5 }, () => identities.next()));
  expect(new Set(credentials.map(({ endPoint }) => endPoint)).size).toBe(5);
  for (const { pkcs12 } of credentials) {
    // Throws if the key does not match the certificate.
    createSecureContext({ pfx: Buffer.from(pkcs12), passphrase: '' });
  }
});

test('without TLS, identities differ and have no certificate', async () => {
  const identities = new IdentityGenerator({ useSsl: false });
  const [first, second] = [await identities.next(), await identities.next()];
  expect(first.endPoint).not.toBe(second.endPoint);
  expect(first.pkcs12.length).toBe(0);
});
