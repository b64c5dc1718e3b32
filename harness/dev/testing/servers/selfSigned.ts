/** # A certificate for third-party servers, such as Redis */
import { generateKeyPair, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { selfSign } from '../../../../impl/identity/certificate.ts';

/** Writes a self-signed certificate and its key, of the same size as our servers' keys. Returns the file's path. */
export async function selfSignedFile(directory: string, daysLeft = 1): Promise<string> {
  const DAY_MS = 86_400_000;
  const keys = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 });
  const from = new Date(Date.now() - DAY_MS);
  const until = new Date(Date.now() + daysLeft * DAY_MS);
  const certificate = new X509Certificate(selfSign('redis', keys, from, until));
  const file = join(directory, 'redis.pem');
  const key = keys.privateKey.export({ type: 'pkcs8', format: 'pem' });
  writeFileSync(file, `${certificate}${key}`, { mode: 0o600 });
  return file;
}
