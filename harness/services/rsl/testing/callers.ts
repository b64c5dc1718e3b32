/**
 * # Clients that never stop asking a key-value store
 *
 * Run by itself, this module is their process.
 */
import { KeyValueService } from '../../../../impl/apps/keyValue.ts';
import { RslClient } from '../../../../impl/rsl/client/client.ts';
import {
  deleteRequest,
  getRequest,
  setRequest,
} from '../../../../impl/rsl/client/keyValueMessages.ts';
import { HistoryWriter } from '../../../evidence/history/writer.ts';
import type { Random } from '../../../simulation/random.ts';
import {
  Callers,
  type CallersOptions,
  CallersProcess,
  type CallersProgress,
  programAt,
} from '../../../testing/callersProcess.ts';
import { testCredentials } from '../../../testing/testKeys.ts';

const PROGRAM = programAt(import.meta.url);

export interface StoreProgress extends CallersProgress {
  /** How often clients found another replica to lead, all together. */
  readonly leaderChanges: number;
  /** Who leads, as the first client thinks: a replica's number from 1. */
  readonly leader: number | undefined;
}

export const storeCallers =
  (options: CallersOptions) =>
  (serviceFile: string, historyFile: string, prefix: readonly string[] = []) =>
    new CallersProcess<StoreProgress>(
      [PROGRAM, serviceFile, historyFile, JSON.stringify(options)],
      prefix,
    );

function requestOf(random: Random, keys: number, value: string): Uint8Array {
  const key = `k${random.below(keys)}`;
  if (random.happens(0.5)) return getRequest(key);
  return random.happens(0.2) ? deleteRequest(key) : setRequest(key, value);
}

async function main([serviceFile = '', historyFile = '', json = '']: readonly string[]) {
  const options = JSON.parse(json) as CallersOptions;
  const clients = await Promise.all(
    Array.from({ length: options.clients }, async () =>
      RslClient.connect(serviceFile, { relay: options.relay, identity: await testCredentials() }),
    ),
  );
  const writer = HistoryWriter.create(historyFile, 'kv', false);
  const callers = new Callers(
    writer,
    options,
    (random, value) => requestOf(random, options.keys, value),
    () => {
      const leader = clients[0]?.leader;
      const leaderChanges = clients.reduce((sum, c) => sum + c.counters.leaderChanges, 0);
      return { leaderChanges, leader: leader === undefined ? undefined : leader + 1 };
    },
  );
  process.once('SIGTERM', () => {
    callers.stop();
    // The fate of a call that is in flight stays unknown.
    writer.close();
    for (const client of clients) client.close();
  });
  // Where clients are relayed, their gets are, too, and only the leader answers them.
  const service = KeyValueService.initialize();
  const isRead = (request: Uint8Array) => options.relay === true && service.reads(request);
  await callers.run(
    clients.map((client) => ({
      submit: (request) => client.submit(request, { reads: isRead(request) }),
    })),
  );
}

if (process.argv[1] === PROGRAM) await main(process.argv.slice(2));
