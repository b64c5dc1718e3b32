/**
 * # Identity files
 *
 * The shapes of service files and private key files.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet, whose files these are; departs from it in
 * that a property without which nothing can work (anything but `UseSsl`) may not be missing, in that
 * the letter case of properties means nothing, and in `Administrators`, `Number` and `Change`, which
 * it does not have and passes over.
 */
import { createPublicKey } from 'node:crypto';
import { z } from 'zod';
import { closest } from '../commandLine/spelling.ts';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import { describeFileKind, readJsonFile } from '../commandLine/userFile.ts';
import { withoutBrackets } from './hostAddress.ts';

// Fields as people spell them. JSON tells `useSsl` from `UseSsl`, people do not. A field in another letter case
// counts where it is clear what is meant; what is not is refused by its name rather than passed over. Fields that
// mean nothing here are left alone: later versions may have more of them.

/** An object with the given fields, however their letter case is. */
export const spelledFields = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.preprocess(
    (value, context) => {
      if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
      const names = Object.keys(shape);
      const spelled = new Map<string, unknown>();
      for (const [given, content] of Object.entries(value)) {
        const name = names.find((each) => each.toLowerCase() === given.toLowerCase()) ?? given;
        if (spelled.has(name)) {
          context.addIssue(`has the field ${name} in two spellings; leave one of them out`);
        }
        spelled.set(name, content);
      }
      for (const given of spelled.keys()) {
        const meant = names.includes(given) ? undefined : closest(given, names);
        if (meant === undefined || spelled.has(meant)) continue;
        context.addIssue(`has a field ${JSON.stringify(given)}; did you mean ${meant}?`);
      }
      return Object.fromEntries(spelled);
    },
    z.object(shape, 'must be an object'),
  );

const name = z.string('must be a string').min(1, 'must not be empty');
const address = name.transform(withoutBrackets);
const port = z
  .int('must be a whole number')
  .min(1, 'must be from 1 to 65535')
  .max(65_535, 'must be from 1 to 65535');
const wholeNumber = (least: number, most = Number.MAX_SAFE_INTEGER) =>
  z
    .int('must be a whole number')
    .min(least, `must be at least ${least}`)
    .max(most, `must be at most ${most}`);
/** Far more servers than a service has in its life. */
const MAX_PLACE = 9999;
const bytes = z
  .base64('must be base64')
  .transform((text) => new Uint8Array(Buffer.from(text, 'base64')));
const publicKey = bytes.refine(isPublicKey, 'must be an RSA public key (PKCS#1 in DER)');

const server = spelledFields({
  FriendlyName: name,
  PublicKey: publicKey,
  HostNameOrAddress: address,
  Port: port,
  Number: wholeNumber(0, MAX_PLACE).optional(),
});

const administrator = spelledFields({ FriendlyName: name, PublicKey: publicKey });

/** The original passes over `useSsl`: its programs would go without TLS where these use it. */
function requireSameSecurity(value: unknown, context: z.core.$RefinementCtx): unknown {
  if (typeof value !== 'object' || value === null || 'UseSsl' in value) return value;
  const other = Object.entries(value).find(([field]) => field.toLowerCase() === 'usessl');
  if (other !== undefined && other[1] !== false) {
    context.addIssue(
      `has a field ${other[0]}, which must be written UseSsl; the original's programs would pass `
        + 'over it, and use no TLS',
    );
  }
  return value;
}

export const serviceFile = z.preprocess(
  requireSameSecurity,
  spelledFields({
    FriendlyName: name,
    ServiceType: name,
    Servers: z
      .array(server, 'must be an array')
      .min(1, 'must name at least one server')
      .refine(haveDistinctKeys, 'must not name one key twice')
      .refine(haveDistinctPlaces, 'must not give one Number twice'),
    UseSsl: z.boolean('must be true or false').default(false),
    Administrators: z
      .array(administrator, 'must be an array')
      .refine(haveDistinctKeys, 'must not name one key twice')
      .optional(),
    Clients: z
      .array(administrator, 'must be an array')
      .refine(haveDistinctKeys, 'must not name one key twice')
      .optional(),
    Change: spelledFields({
      Number: wholeNumber(1),
      First: z.string('must be a string').regex(/^[\da-f]{16}$/, 'must be 16 hexadecimal digits'),
      Founders: wholeNumber(1),
    }).optional(),
  }),
);

export type ServiceFile = z.infer<typeof serviceFile>;

const credentials = { FriendlyName: name, Pkcs12: bytes };

export const credentialsFile = spelledFields(credentials);

export type CredentialsFile = z.infer<typeof credentialsFile>;

/** The keys of administrators have no address. */
const ownAddress = z
  .string('must be a string')
  .min(
    1,
    'must not be empty. This is the key of an administrator; a server needs its own, in a file such as '
      + 'MyKV.IronRSLKV.server1.private.txt',
  )
  .transform(withoutBrackets);

export const privateFile = spelledFields({
  ...credentials,
  HostNameOrAddress: ownAddress,
  Port: port,
});

/** Far above the size of a service of 999 servers. */
const MAX_FILE_BYTES = 4 * 1024 * 1024;

/** How the names of the files end that create-certs makes. */
const ENDINGS = { 'service file': '.service.txt', 'private key file': '.private.txt' } as const;

type Kind = keyof typeof ENDINGS;

/** The content of a file in the shape wanted, or a {@link UsageError}. */
export function readIdentityFile<Shape>(kind: Kind, path: string, shape: z.ZodType<Shape>): Shape {
  const content = contentOf(kind, path);
  const found = describeFileKind(content);
  if (found !== undefined && found !== `a ${kind}`) {
    throw unreadable(
      kind,
      path,
      `it is ${found}; the name of a ${kind} ends with ${ENDINGS[kind]}`,
    );
  }
  const parsed = shape.safeParse(content);
  if (parsed.success) return parsed.data;
  throw unreadable(kind, path, problemIn(parsed.error));
}

/** The first thing that is wrong with a file, in a sentence. */
export function problemIn({ issues: [issue] }: z.ZodError): string {
  const field = z.core.toDotPath(issue?.path ?? []) || 'it';
  return `${field} ${issue?.message}`;
}

function contentOf(kind: Kind, path: string): unknown {
  try {
    return readJsonFile(path, MAX_FILE_BYTES);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT') throw unreadable(kind, path, message);
    const why = 'there is no such file; create-certs makes them';
    throw new TransientUsageError(unreadable(kind, path, why).message); // Its disk may be mounted later.
  }
}

export const unreadable = (kind: Kind, path: string, why: string): UsageError =>
  new UsageError(`Could not read contents of ${kind} ${path}: ${why}`);

/** Written back, the key must give the very same bytes, for bytes are what peers compare. */
function isPublicKey(der: Uint8Array): boolean {
  try {
    const key = createPublicKey({ key: Buffer.from(der), type: 'pkcs1', format: 'der' });
    // Not every version of Node writes back in this form what it has read in it. The other form
    // ends with this one.
    const info = key.export({ type: 'spki', format: 'der' });
    return info.subarray(info.length - der.length).equals(der);
  } catch {
    return false;
  }
}

function haveDistinctKeys(servers: readonly { readonly PublicKey: Uint8Array }[]): boolean {
  return new Set(servers.map(({ PublicKey }) => `${PublicKey}`)).size === servers.length;
}

function haveDistinctPlaces(servers: readonly { readonly Number?: number | undefined }[]): boolean {
  const places = servers.map(({ Number: number }, index) => number ?? index);
  return new Set(places).size === places.length;
}
