/**
 * # Signed service files
 *
 * When the servers of a running service change, an administrator signs a new service file. Anyone
 * who has an earlier file of the service can tell that the new one is genuine, because the earlier one
 * names the administrators. So the new one may come from any peer.
 *
 * The signature is over the content, every property included that this release does not know, and not
 * over the text: a file that an editor has saved in its own way still holds.
 */
import { constants, verify } from 'node:crypto';
import { z } from 'zod';
import { fingerprint, type ServiceIdentity, serversByPlace, serviceOf } from './identity.ts';
import { problemIn, serviceFile } from './identityFile.ts';

/** The longest file that is believed, in bytes: about 35 servers, and it fits into a greeting. */
export const MAX_SIGNED_BYTES = 30 * 1024;

/** A signed service file, and what it says. */
export interface SignedService {
  readonly text: string;
  readonly service: ServiceIdentity;
}

/** RSA-PSS with SHA-256, as in certificates. */
export const SIGNATURE_FORM = {
  padding: constants.RSA_PKCS1_PSS_PADDING,
  saltLength: 32,
} as const;

const signatureShape = z.looseObject({
  Signature: z.object({ Administrator: z.string(), Value: z.base64() }),
});

/**
 * Reads a signed service file that somebody has sent. Gives the reason, as the end of a sentence that
 * begins with the file, if it is not one of the service that `trusted` describes. Whether it is newer
 * than that, {@link isNewer} says.
 */
export function readSigned(
  file: string | Uint8Array,
  trusted: ServiceIdentity,
): SignedService | { readonly problem: string } {
  if (file.length > MAX_SIGNED_BYTES) return { problem: 'is too long' };
  try {
    const bytes = typeof file === 'string' ? Buffer.from(file) : file;
    if (bytes.length > MAX_SIGNED_BYTES) return { problem: 'is too long' };
    const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    const content: unknown = JSON.parse(text);
    // This comes first: what is not genuine is not worth more work.
    const forged = forgery(content, trusted);
    if (forged !== undefined) return { problem: forged };
    const parsed = serviceFile.safeParse(content);
    if (!parsed.success) return { problem: `makes no sense: ${problemIn(parsed.error)}` };
    const service = serviceOf(parsed.data);
    const problem = strangeness(service, trusted);
    return problem === undefined ? { text, service } : { problem };
  } catch {
    return { problem: 'is no JSON in UTF-8' }; // Or is nested too deeply to be written again.
  }
}

/** Whether one file of a service is newer than another. */
export const isNewer = (one: ServiceIdentity, other: ServiceIdentity): boolean =>
  (one.change?.number ?? 0) > (other.change?.number ?? 0);

/** What does not fit to the service as it is known, if anything. */
function strangeness(service: ServiceIdentity, trusted: ServiceIdentity): string | undefined {
  const { change } = service;
  if (change === undefined) return 'has no Change, so it is no later file of a service';
  if (change.first !== fingerprint(trusted) || service.serviceType !== trusted.serviceType) {
    return 'is that of another service';
  }
  if (change.founders !== (trusted.change?.founders ?? trusted.servers.length)) {
    return 'names another number of founders';
  }
  if (!service.useSsl || !trusted.useSsl) return 'is for a service without TLS';
  const administrators = (of: ServiceIdentity) => of.administrators?.map((one) => one.endPoint);
  if (`${administrators(service)}` !== `${administrators(trusted)}`) {
    return 'names other administrators';
  }
  const clients = (of: ServiceIdentity) => of.clients?.map((one) => one.endPoint);
  if (`${clients(service)}` !== `${clients(trusted)}`) return 'names other clients';
  const [places, known] = [serversByPlace(service), serversByPlace(trusted)];
  for (const [place, { endPoint }] of known) {
    const there = places.get(place);
    if (there !== undefined && there.endPoint !== endPoint) {
      return `gives place ${place} another key than before`;
    }
  }
  return undefined;
}

/** Why the signature is not that of an administrator, if it is not. */
function forgery(content: unknown, { administrators = [] }: ServiceIdentity): string | undefined {
  const signed = signatureShape.safeParse(content);
  if (!signed.success) return 'is not signed';
  const { Administrator, Value } = signed.data.Signature;
  const signer = administrators.find(({ friendlyName }) => friendlyName === Administrator);
  if (signer === undefined) return 'is signed by somebody who is no administrator';
  const key = { key: Buffer.from(signer.publicKey), type: 'pkcs1', format: 'der' } as const;
  const isGenuine = verify(
    'sha256',
    signedBytes(signed.data),
    { ...key, ...SIGNATURE_FORM },
    Buffer.from(Value, 'base64'),
  );
  return isGenuine ? undefined : `is not as ${signer.friendlyName} has signed it`;
}

/** What the signature of a file is over: all its properties but the signature, in a fixed order. */
export function signedBytes(content: object): Uint8Array {
  const { Signature: _, ...others } = content as Readonly<Record<string, unknown>>;
  return Buffer.from(JSON.stringify(others, inOrder));
}

const inOrder = (_: string, value: unknown): unknown =>
  typeof value !== 'object' || value === null || Array.isArray(value)
    ? value
    : Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
