/** # A fixture for SHT client tests: a client, its hosts, and an administrator that moves keys */
import type { RequestError } from '../../../../impl/client/errors.ts';
import { ShtClient, type ShtClientOptions } from '../../../../impl/sht/client/client.ts';
import { ShtHosts, sendShardCommand } from '../../../../impl/sht/client/hosts.ts';
import { shardCommand } from '../../../../impl/sht/client/messages.ts';
import type { Bound } from '../../../../impl/sht/messages.ts';
import { VirtualTimers } from '../../../simulator/clients/virtualTimers.ts';
import { HOST_NAMES, RunningShtHosts, type RunningShtOptions } from './runningShtHosts.ts';

export const CLIENT_ID = '01';

export function shtClientFixture(
  options: ShtClientOptions = {},
  hostOptions: RunningShtOptions = {},
) {
  const timers = new VirtualTimers();
  const hosts = new RunningShtHosts(timers, hostOptions);
  const client = ShtClient.over(HOST_NAMES, hosts.network(CLIENT_ID), timers, options);
  const settings = { inFlight: 9, inFlightBytes: 1000, retry: 100 };
  const administrator = new ShtHosts(HOST_NAMES, hosts.network('ad'), timers, settings);
  timers.pass(30); // Long enough for the hosts to connect and report their sequence numbers.
  /** Advances time until `request` settles. */
  const settled = async <T>(request: Promise<T>): Promise<T | RequestError> => {
    let isSettled = false;
    const result = request
      .catch((error: RequestError) => error)
      .finally(() => {
        isSettled = true;
      });
    for (let round = 0; round < 1000 && !isSettled; round++) {
      timers.pass(5);
      await Promise.resolve();
      await Promise.resolve();
      await Promise.resolve();
    }
    return result;
  };
  const get = async (key: bigint | number) => {
    const value = await settled(client.get(key));
    return value instanceof Error ? value : value && Buffer.from(value).toString();
  };
  const set = (key: bigint | number, value: string | undefined) =>
    settled(client.set(key, value === undefined ? undefined : Buffer.from(value)));
  /** Moves a key range from one host to another. */
  const move = (low: Bound, high: Bound, from: number, to: number): void => {
    const command = shardCommand({ low, high }, HOST_NAMES[to] ?? '');
    void sendShardCommand(administrator, from, command, 60_000).then((reply) => {
      if (reply.type === 'refusal') throw new Error(`the command was rejected: ${reply.reason}`);
    });
    timers.pass(1000);
  };
  return { timers, hosts, client, settled, get, set, move };
}
