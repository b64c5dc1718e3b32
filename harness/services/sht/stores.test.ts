import { describe, expect, test } from 'vitest';
import type { Io } from '../../../impl/framework/io.ts';
import type { ShtHost } from '../../../impl/sht/host.ts';
import { KEY_INF } from '../../../impl/sht/messages.ts';
import { Peer } from '../../../impl/sht/peer.ts';
import { tableStores } from './stores.ts';

const HOSTS = ['a0', 'b0'];
const NULL_IO: Io = { receive: () => undefined, readClock: () => 0, send() {} };

type HostSetup = (host: ShtHost) => void;

/** Compares the data of hosts, each of which is prepared by one setup. */
const problemsOf = (...setups: readonly HostSetup[]): readonly string[] =>
  tableStores.compare(
    setups.map((setUp, index) => ({
      name: `server${index + 1}`,
      endPoint: HOSTS[index] ?? '',
      hosts: HOSTS,
      parameters: { orders: 3 },
      recover: (host) => setUp(host as ShtHost),
    })),
  );

const untouched: HostSetup = () => {};

/** Delegates all keys from 5 up to the other host. */
const delegates: HostSetup = (host) => {
  host.orders = [{ range: { low: 5n, high: KEY_INF }, recipient: 'b0' }];
  host.step(NULL_IO, 'deadline');
};

/** The second host has accepted `seqno` messages from the first, and owns the keys from `low` up. */
const accepted =
  (seqno: number, low = 5n): HostSetup =>
  (host) => {
    const peer = new Peer();
    peer.accepted = seqno;
    host.peers.set('a0', peer);
    host.delegationMap.assign({ low, high: KEY_INF }, 'b0');
  };

describe('the data of hosts', () => {
  test('is consistent if each key is held by exactly one host or message', () => {
    expect(problemsOf(untouched, untouched)).toEqual([]);
    expect(problemsOf(delegates, untouched)).toEqual([]);
    expect(problemsOf(delegates, accepted(1))).toEqual([]);
    // The other host may have them.
    expect(problemsOf(delegates)).toEqual([]);
  });

  test('is inconsistent if a key has two owners, or none', () => {
    const both = 'the keys [6,∞) have two owners: server1 and server2';
    expect(problemsOf(untouched, accepted(0, 6n))).toEqual([both]);
    expect(problemsOf(delegates, accepted(1, 7n))).toEqual(['the keys [5,7) are nowhere']);
    const gone: HostSetup = (host) => host.delegationMap.assign({ low: 9n, high: KEY_INF }, 'b0');
    expect(problemsOf(gone, untouched)).toEqual(['the keys [9,∞) are nowhere']);
  });

  test('is inconsistent if a host has forgotten a message that another remembers', () => {
    const acked: HostSetup = (host) => {
      delegates(host);
      host.peers.get('b0')?.acknowledge(1);
    };
    expect(problemsOf(acked, accepted(0))).toEqual([
      'server2 has forgotten message 1 of server1, which it accepted',
    ]);
    expect(problemsOf(delegates, accepted(2))).toEqual([
      'server1 has forgotten message 2 to server2, which it sent',
    ]);
  });

  test('is summarised in counts', () => {
    const store = { name: 'server1', endPoint: 'a0', hosts: HOSTS, parameters: { orders: 3 } };
    const recover = (host: unknown): void => delegates(host as ShtHost);
    expect(tableStores.describe({ ...store, recover })).toEqual({
      keys: 0,
      'ranges of its own': 1,
      'orders to move keys': 0,
      'unacknowledged by hosts': 1,
      'clients and hosts known': 1,
    });
  });
});
