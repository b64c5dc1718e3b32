/**
 * # The certificate for Redis clients
 *
 * Tools such as certbot and Kubernetes replace the certificate every few weeks. It is then reloaded for new
 * connections.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { TransientUsageError, UsageError } from '../support/usageError.ts';
import { readTextFile } from '../support/userFile.ts';

/** The paths of the certificate and its private key, in PEM. They may be the same file. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
}

const MAX_FILE_BYTES = 1024 * 1024;

/** A renewed certificate takes effect within three polls. */
export const CERTIFICATE_POLL_MS = 10_000;

/** A certificate and its private key, as PEM text. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** No client presents a certificate, and without `ca` Node parses all public roots. */
export const tlsOptionsOf = (certificate: Certificate) => ({ ...certificate, ca: [] });

/** Throws a {@link UsageError} if the files cannot be used for TLS. */
export function readCertificate(files: CertificateFiles): Certificate {
  try {
    const cert = readPem(files.cert, 'certificate');
    const key = readPem(files.key, 'private key');
    // OpenSSL compares a key only with a certificate of the same algorithm.
    if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
      throw new Error(`the key in ${files.key} does not match the certificate in ${files.cert}`);
    createSecureContext(tlsOptionsOf({ cert, key }));
    return { cert, key };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const text = `respcert= and respkey= cannot be used: ${message}`;
    // The disk may be mounted later, or another program may not have created the files yet.
    throw code === 'ENOENT' ? new TransientUsageError(text) : new UsageError(text);
  }
}

/** Node ignores an empty certificate or key, and OpenSSL a chain's last certificate if its first line is cut. */
function readPem(path: string, content: 'certificate' | 'private key'): string {
  const text = readPemText(path);
  if (content === 'private key' && /ENCRYPTED PRIVATE KEY-----|^Proc-Type: 4,ENCRYPTED/m.test(text))
    throw new Error(`${path} is encrypted with a passphrase; remove that with openssl pkey`);
  const afterLastBlock = text.split(/-----END .*?-----/).at(-1) ?? '';
  if (/-----BEGIN|^\s*-+[A-Z]*$/.test(afterLastBlock)) throw new Error(`${path} is truncated`);
  if (!text.includes(`${content.toUpperCase()}-----`))
    throw new Error(`${path} has no ${content} in PEM`);
  return text;
}

function readPemText(path: string): string {
  try {
    return readTextFile(path, MAX_FILE_BYTES);
  } catch (error) {
    if ('code' in Object(error)) throw error; // Errors of the system name the file.
    throw new Error(
      `${path} is not in PEM (${(error as Error).message}); if it is in DER, convert it with openssl x509 or openssl pkey`,
    );
  }
}

/** Describes the certificate's expiry, if it has expired. */
export function expiryOf({ cert }: Certificate, files: CertificateFiles): string | undefined {
  const { validTo } = new X509Certificate(cert);
  return Date.parse(validTo) < Date.now() ? `${files.cert} expired on ${validTo}` : undefined;
}

export interface RenewalOptions {
  warn(line: string): void;
  /** The polling interval, in milliseconds. */
  readonly lookMs: number;
}

/**
 * Calls `onRenewed` with each valid new certificate, and warns about invalid ones. Returns a function that stops
 * watching.
 *
 * The files are polled, because the operating system does not report when a symbolic link in their path changes its
 * target.
 */
export function watchCertificate(
  files: CertificateFiles,
  initial: Certificate,
  onRenewed: (certificate: Certificate) => void,
  { warn, lookMs }: RenewalOptions,
): () => void {
  let latest = initial;
  let lastSeen = '';
  let lastTried = '';
  const renew = (): void => {
    try {
      const certificate = readCertificate(files);
      if (certificate.cert === latest.cert && certificate.key === latest.key) return;
      const expiry = expiryOf(certificate, files);
      if (expiry !== undefined) throw new Error(expiry);
      onRenewed(certificate);
      latest = certificate;
      warn(`New connections of Redis clients get the renewed certificate in ${files.cert}`);
    } catch (error) {
      warn(`WARNING - Redis clients still get the old certificate: ${(error as Error).message}`);
    }
  };
  const poll = async (): Promise<void> => {
    const version = (await Promise.all([files.cert, files.key].map(fileVersion))).join();
    // The files are replaced one after the other, so wait until they are stable for one interval.
    if (version === lastSeen && version !== lastTried) {
      lastTried = version;
      renew();
    }
    lastSeen = version;
    timer.refresh();
  };
  const timer = setTimeout(() => void poll(), lookMs).unref();
  return () => clearTimeout(timer);
}

/** Returns a string that changes whenever the file at this path does. */
const fileVersion = (path: string): Promise<string> =>
  stat(path).then(
    ({ dev, ino, size, mtimeMs, ctimeMs }) => [dev, ino, size, mtimeMs, ctimeMs].join(),
    String,
  );
