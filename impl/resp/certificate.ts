/**
 * # The certificate for Redis clients
 *
 * Programs such as certbot and Kubernetes replace it every few weeks. New connections get the new one soon afterwards.
 */
import { stat } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import { readTextFile } from '../commandLine/userFile.ts';

/** The certificate and its private key, in PEM. They may be in the same file. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
}

/** The longest of these files, in bytes. */
const LONGEST = 1024 * 1024;

/** Connections get a renewed certificate within three looks. */
export const LOOK_MS = 10_000;

/** A certificate and its private key as TLS takes them. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** Throws a {@link UsageError} if TLS cannot use them. */
export function certificateIn(files: CertificateFiles): Certificate {
  try {
    const [cert, key] = [files.cert, files.key].map((file) => readTextFile(file, LONGEST)) as [
      string,
      string,
    ];
    createSecureContext({ cert, key });
    return { cert, key };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const text = `respcert= and respkey= cannot be used: ${message}`;
    // Their disk may be mounted later, or another program may still have to make them.
    throw code === 'ENOENT' ? new TransientUsageError(text) : new UsageError(text);
  }
}

export interface Renewals {
  warn(line: string): void;
  /** How long it is between two looks at the files, in milliseconds. */
  readonly lookMs: number;
}

/**
 * Calls back with each new certificate that TLS can use, and warns of others. Gives what ends that.
 *
 * The operating system can tell of changes to a file, but not that a symbolic link in its path leads elsewhere. So the
 * files are looked at now and then.
 */
export function watchCertificate(
  files: CertificateFiles,
  used: Certificate,
  use: (certificate: Certificate) => void,
  { warn, lookMs }: Renewals,
): () => void {
  let latest = used;
  let [seen, tried] = ['', ''];
  const renew = (): void => {
    try {
      const found = certificateIn(files);
      if (found.cert === latest.cert && found.key === latest.key) return;
      use(found);
      latest = found;
      warn(`New connections of Redis clients get the renewed certificate in ${files.cert}`);
    } catch (error) {
      warn(`WARNING - Redis clients still get the old certificate: ${(error as Error).message}`);
    }
  };
  const look = async (): Promise<void> => {
    const now = (await Promise.all([files.cert, files.key].map(stateOf))).join();
    // One file is replaced after the other, so what has just changed may change again.
    if (now === seen && now !== tried) {
      tried = now;
      renew();
    }
    seen = now;
    timer.refresh();
  };
  const timer = setTimeout(() => void look(), lookMs).unref();
  return () => clearTimeout(timer);
}

/** Changes with the file that a path leads to. */
const stateOf = (path: string): Promise<string> =>
  stat(path).then(
    ({ dev, ino, size, mtimeMs, ctimeMs }) => [dev, ino, size, mtimeMs, ctimeMs].join(),
    String,
  );
