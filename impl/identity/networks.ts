/**
 * # IP networks
 *
 * An IPv4 address that is mapped into IPv6, as a socket on `::` reports it, belongs to the same networks as the plain
 * one.
 */
import { BlockList, isIP } from 'node:net';
import type { ValueKind } from '../support/keyValue.ts';
import { withoutBrackets } from './hostAddress.ts';

export interface Networks {
  /** False for anything but an IP address. */
  includes(address: string): boolean;
}

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

export const networks: ValueKind<Networks> = {
  mustBe:
    'must be IP addresses or networks with commas between them, such as 192.0.2.7,10.0.0.0/24,2001:db8::/32',
  read(value) {
    const list = new BlockList();
    for (const network of value.split(',')) {
      const [, host = '', prefix] = /^([^/%]+)(?:\/(\d+))?$/.exec(network.trim()) ?? [];
      const address = withoutBrackets(host);
      const addressBits = isIP(address) === 6 ? 128 : 32;
      const bits = Number(prefix ?? addressBits);
      if (isIP(address) === 0 || bits > addressBits) return undefined;
      list.addSubnet(address, bits, familyOf(address));
    }
    return { includes: (address) => list.check(address, familyOf(address)) };
  },
};

export const isLoopback = (address: string): boolean =>
  networks.read('127.0.0.0/8,::1')?.includes(address) === true;

/** True for the names that are reserved for loopback (RFC 6761). */
export const isLocalhost = (name: string): boolean => /^(?:.*\.)?localhost\.?$/i.test(name);
