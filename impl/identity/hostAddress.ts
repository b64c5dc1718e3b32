/**
 * # Host addresses
 *
 * Validates and normalises addresses typed by users. A socket accepts only a bare host name or IP address.
 */
import { isIP } from 'node:net';
import type { ValueKind } from '../support/keyValue.ts';

export const hostAddress: ValueKind<string> = {
  mustBe:
    'must be a host name or an IP address, such as db1.example.org, 192.0.2.7 or 2001:db8::7, '
    + 'without http:// and without a port, which has an option of its own',
  read(value) {
    const address = withoutBrackets(value.trim());
    return isIP(address) > 0 || isHostName(address) ? address : undefined;
  },
};

/** URLs put brackets around IPv6 addresses, but sockets do not accept them. */
export function withoutBrackets(address: string): string {
  const inner = /^\[(.*)\]$/.exec(address)?.[1];
  return inner !== undefined && isIP(inner) === 6 ? inner : address;
}

/** Formats an address and port as in URLs: `[::1]:4001`, because `::1:4001` is a different address. */
export const hostAndPort = ({
  host,
  port,
}: {
  readonly host: string;
  readonly port: number;
}): string => `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;

/** Also accepts internationalised names, and underscores, which occur in container names. */
function isHostName(text: string): boolean {
  if (text.length > 253 || /^\d+(?:\.\d+){3}$/.test(text)) return false;
  return /^[\p{L}\p{M}\p{N}_-]{1,63}(?:\.[\p{L}\p{M}\p{N}_-]{1,63})*\.?$/u.test(text);
}
