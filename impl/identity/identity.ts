/**
 * # Identities
 *
 * A service is a list of servers, and a server is a public key with an address. Two kinds of file
 * say so: the *service file*, which everyone may read, names all servers; a *private key file*
 * holds one server's own key and certificate. A server's end point is the SHA-256 of its public
 * key.
 *
 * Follows Common/Native/IoFramework.cs of IronFleet, whose files these are.
 */
import { hash } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { createSecureContext, TLSSocket } from 'node:tls';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { hostAndPort } from './hostAddress.ts';
import {
  type CredentialsFile,
  credentialsFile,
  privateFile,
  readIdentityFile,
  type ServiceFile,
  serviceFile,
  unreadable,
} from './identityFile.ts';

/** One server as the service file describes it to everybody. */
export interface ServerIdentity {
  readonly friendlyName: string;
  /** DER of the PKCS#1 `RSAPublicKey`. */
  readonly publicKey: Uint8Array;
  /** Where the others find it. */
  readonly host: string;
  readonly port: number;
  readonly endPoint: EndPoint;
  /** Its place among all servers that the service ever had; without it, its index in the list. */
  readonly number?: number | undefined;
}

/** Somebody whom the service obeys, though nobody can be reached under that key. */
export interface AdministratorIdentity {
  readonly friendlyName: string;
  /** DER of the PKCS#1 `RSAPublicKey`. */
  readonly publicKey: Uint8Array;
  readonly endPoint: EndPoint;
}

/** What a service file says that was written when the servers of a running service changed. */
export interface ServiceChange {
  /** The number of the configuration that it lists; the first service file has none. */
  readonly number: number;
  /** The {@link fingerprint} of the service's first file. */
  readonly first: string;
  /** How many servers the service began with. */
  readonly founders: number;
}

/** A service as its service file describes it. The order of the servers may mean something. */
export interface ServiceIdentity {
  readonly friendlyName: string;
  readonly serviceType: string;
  /** At least one, no two with the same key. */
  readonly servers: readonly ServerIdentity[];
  /** Whether peers talk over mutual TLS; otherwise they use plain TCP and believe each other. */
  readonly useSsl: boolean;
  /** Who may give orders, no two with the same key; without it anybody may, as in the original. */
  readonly administrators?: readonly AdministratorIdentity[] | undefined;
  /** The users with which a store began. If there is such a list, only users and administrators are served. */
  readonly clients?: readonly AdministratorIdentity[] | undefined;
  /** Missing in the first service file. */
  readonly change?: ServiceChange | undefined;
}

/** One server as its private key file describes it to that server alone. */
export interface PrivateIdentity {
  readonly friendlyName: string;
  /** The private key and its certificate, as PKCS#12 with the empty password. */
  readonly pkcs12: Uint8Array;
  /** Where it listens. */
  readonly host: string;
  readonly port: number;
  /** DER of the PKCS#1 `RSAPublicKey` in the certificate. */
  readonly publicKey: Uint8Array;
  readonly endPoint: EndPoint;
}

/** Reads a service file. Throws a {@link UsageError} if it is missing or makes no sense. */
export const readServiceIdentity = (path: string): ServiceIdentity =>
  serviceOf(readIdentityFile('service file', path, serviceFile));

/** The service that a file describes. */
export function serviceOf(file: ServiceFile): ServiceIdentity {
  const { FriendlyName, ServiceType, Servers, UseSsl, Administrators, Clients, Change } = file;
  const servers = Servers.map((server) => ({
    friendlyName: server.FriendlyName,
    publicKey: server.PublicKey,
    host: server.HostNameOrAddress,
    port: server.Port,
    endPoint: endPointOf(server.PublicKey),
    ...(server.Number !== undefined && { number: server.Number }),
  }));
  const [administrators, clients] = [Administrators, Clients].map((owners) =>
    owners?.map(({ FriendlyName: friendlyName, PublicKey: publicKey }) => ({
      friendlyName,
      publicKey,
      endPoint: endPointOf(publicKey),
    })),
  );
  const change = Change && {
    number: Change.Number,
    first: Change.First,
    founders: Change.Founders,
  };
  return {
    friendlyName: FriendlyName,
    serviceType: ServiceType,
    servers,
    useSsl: UseSsl,
    ...(administrators && { administrators }),
    ...(clients && { clients }),
    ...(change && { change }),
  };
}

/** The name of the user that has a key: the last part of the key's name. */
export const userNameOf = ({ friendlyName }: { readonly friendlyName: string }): string =>
  friendlyName.slice(friendlyName.lastIndexOf('.') + 1);

/** The servers of a service by their places. */
export const serversByPlace = ({
  servers,
}: Pick<ServiceIdentity, 'servers'>): ReadonlyMap<number, ServerIdentity> =>
  new Map(servers.map((server, index) => [server.number ?? index, server]));

/**
 * The end points of a service's servers, each at its place; empty where the server has been removed and is
 * not in the service file.
 */
export function endPointsByPlace(service: Pick<ServiceIdentity, 'servers'>): readonly EndPoint[] {
  const servers = serversByPlace(service);
  const length = Math.max(...servers.keys()) + 1;
  return Array.from({ length }, (_, place) => servers.get(place)?.endPoint ?? '');
}

/**
 * What all servers of a service have in common, whichever of its files they were given: the type, the
 * keys of its first servers in their order, who may give orders, and its first users. Names and addresses may differ.
 */
export function fingerprint(service: ServiceIdentity): string {
  const { change, serviceType, servers, administrators, clients } = service;
  if (change !== undefined) return change.first;
  const keys = (who: readonly { readonly endPoint: EndPoint }[]) => who.map((one) => one.endPoint);
  const content = [serviceType, keys(servers), administrators && keys(administrators)];
  if (clients !== undefined) content.push(keys(clients));
  return hash('sha256', JSON.stringify(content)).slice(0, 16);
}

/** Reads a private key file. Throws a {@link UsageError} if it is missing or makes no sense. */
export function readPrivateIdentity(path: string): PrivateIdentity {
  const file = readIdentityFile('private key file', path, privateFile);
  const credentials = credentialsIn(file, path);
  return { ...credentials, host: file.HostNameOrAddress, port: file.Port };
}

/** Reads a private key file of somebody who need not be found anywhere. Throws in the same way. */
export const readCredentials = (path: string): Omit<PrivateIdentity, 'host' | 'port'> =>
  credentialsIn(readIdentityFile('private key file', path, credentialsFile), path);

function credentialsIn({ FriendlyName, Pkcs12 }: CredentialsFile, path: string) {
  const key = certifiedKey(Pkcs12);
  if ('problem' in key) {
    const why = key.problem === 'oldEncryption' ? oldEncryption(path) : NO_KEY;
    throw unreadable('private key file', path, why);
  }
  const { publicKey } = key;
  return {
    friendlyName: FriendlyName,
    pkcs12: Pkcs12,
    publicKey,
    endPoint: endPointOf(publicKey),
  };
}

const NO_KEY = 'Pkcs12 must be an RSA key with its certificate under the empty password';

/** OpenSSL 1 and old versions of Windows encrypt like that. */
const oldEncryption = (path: string): string =>
  'Pkcs12 is encrypted in an old way (such as RC2) that Node no longer reads. Put what this prints '
  + `in its place: node -p 'JSON.parse(fs.readFileSync(process.argv[1])).Pkcs12' ${quoted(path)} `
  + '| base64 -d | openssl pkcs12 -legacy -nodes -passin pass: -out key.pem && '
  + 'openssl pkcs12 -export -in key.pem -passout pass: | base64 -w0; rm key.pem';

/** A word as a shell takes it. */
const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

/** Which of the servers `me` is. Throws a {@link UsageError} unless key and name match one. */
export function ownServer(service: ServiceIdentity, me: PrivateIdentity): ServerIdentity {
  const server = service.servers.find(({ endPoint }) => endPoint === me.endPoint);
  const mine = `The private key of ${me.friendlyName} (key ${shortKey(me.publicKey)})`;
  if (server === undefined) {
    throw new UsageError(
      `${mine} is not one of the keys of service ${service.friendlyName}`
        + (service.change === undefined
          ? '; use the service file and the private key file that were created together'
          : ' after the latest change of its servers. If this server was removed, it need not run any '
            + 'more; if not, start it with the service file that it was given first, or a newer one'),
    );
  }
  if (server.friendlyName !== me.friendlyName) {
    throw new UsageError(
      `${mine} belongs to ${server.friendlyName} in service ${service.friendlyName}; `
        + 'the two files must give one key one name',
    );
  }
  return server;
}

/** Throws a {@link UsageError} if the service is of none of the types that a program serves. */
export function requireServiceType(service: ServiceIdentity, ...types: readonly string[]): void {
  if (types.includes(service.serviceType)) return;
  throw new UsageError(
    `Service ${service.friendlyName} is of type ${service.serviceType}, but this program needs `
      + `type ${types.join(' or ')}; use a service file created with type=${types[0]}`,
  );
}

/** Lower-case hexadecimal of the key's SHA-256. */
export const endPointOf = (publicKey: Uint8Array): EndPoint => hash('sha256', publicKey, 'hex');

/** Eight characters that tell keys apart: for an RSA key, the first six bytes of its modulus. */
export const shortKey = (publicKey: Uint8Array): string =>
  Buffer.from(publicKey).toString('base64').slice(12, 20);

/** A server as people read it. */
export const describe = (server: ServerIdentity): string =>
  `${server.friendlyName} (key ${shortKey(server.publicKey)}) @ ${hostAndPort(server)}`;

/** An end point as people read it: the server if it is one, else the hash in base64. */
export function describeEndPoint(service: ServiceIdentity, endPoint: EndPoint): string {
  const server = service.servers.find((candidate) => candidate.endPoint === endPoint);
  return server ? describe(server) : Buffer.from(endPoint, 'hex').toString('base64');
}

/**
 * Node reads PKCS#12 only to use it for TLS, but a TLS socket tells its own certificate, even one that
 * has nobody to talk to. So a server needs no other reader.
 *
 * Which public key the certificate inside is for, as DER of its PKCS#1 form; or why none is found.
 */
export type CertifiedKey =
  | { readonly publicKey: Uint8Array }
  | { readonly problem: 'unreadable' | 'oldEncryption' };

export function certifiedKey(pkcs12: Uint8Array): CertifiedKey {
  try {
    const secureContext = createSecureContext({ pfx: Buffer.from(pkcs12), passphrase: '' });
    const socket = new TLSSocket(new PassThrough(), { secureContext, isServer: true });
    const key = socket.getX509Certificate()?.publicKey;
    socket.destroy();
    if (key?.asymmetricKeyType !== 'rsa') return { problem: 'unreadable' };
    return { publicKey: new Uint8Array(key.export({ type: 'pkcs1', format: 'der' })) };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const isOld = code === 'ERR_CRYPTO_UNSUPPORTED_OPERATION';
    return { problem: isOld ? 'oldEncryption' : 'unreadable' };
  }
}
