/**
 * # The text of identity files
 *
 * Formats the files that `readServiceIdentity` and `readPrivateIdentity` read, exactly as System.Text.Json does for the
 * original: the same properties, order and string escapes, and no white space. Properties that the original lacks are
 * written last, and only if the service has them.
 */
import type { AdministratorIdentity, PrivateIdentity, ServiceIdentity } from './identity.ts';

export const serviceFileText = (service: ServiceIdentity): string =>
  object({
    FriendlyName: string(service.friendlyName),
    ServiceType: string(service.serviceType),
    Servers: `[${service.servers.map((server) =>
      object({
        FriendlyName: string(server.friendlyName),
        PublicKey: base64(server.publicKey),
        HostNameOrAddress: string(server.host),
        Port: `${server.port}`,
        ...(server.number !== undefined && { Number: `${server.number}` }),
      }),
    )}]`,
    UseSsl: `${service.useSsl}`,
    ...(service.administrators && { Administrators: keys(service.administrators) }),
    ...(service.clients && { Clients: keys(service.clients) }),
    ...(service.change && {
      Change: object({
        Number: `${service.change.number}`,
        First: string(service.change.first),
        Founders: `${service.change.founders}`,
        ...(service.change.joining !== undefined && { Joining: `${service.change.joining}` }),
      }),
    }),
  });

export const privateFileText = (me: PrivateIdentity): string =>
  object({
    FriendlyName: string(me.friendlyName),
    Pkcs12: base64(me.pkcs12),
    HostNameOrAddress: string(me.host),
    Port: `${me.port}`,
  });

const keys = (owners: readonly AdministratorIdentity[]): string =>
  `[${owners.map(({ friendlyName, publicKey }) => object({ FriendlyName: string(friendlyName), PublicKey: base64(publicKey) }))}]`;

/** A JSON object of members whose values are JSON already. */
const object = (members: Readonly<Record<string, string>>): string =>
  `{${Object.entries(members).map(([name, json]) => `"${name}":${json}`)}}`;

const base64 = (bytes: Uint8Array): string => `"${Buffer.from(bytes).toString('base64')}"`;

/** Escapes every character that is not printable ASCII or is special in HTML. */
const string = (text: string): string =>
  `"${text.replaceAll('\\', '\\\\').replaceAll(/[^ -~]|["&'+<>`]/g, unicodeEscape)}"`;

const unicodeEscape = (unit: string): string =>
  `\\u${unit.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;
