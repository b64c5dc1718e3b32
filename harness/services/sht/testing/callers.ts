/**
 * # Clients that never stop asking a hash table
 *
 * Besides, the table is full of other keys, and an administrator has ranges moved all the while. Run
 * by itself, this module is their process. When SIGTERM ends it, every call is waited for, and every
 * move, and all other keys are looked at.
 */
import { ShtClient } from '../../../../impl/sht/client/client.ts';
import { getRequest, KEY_INF, setRequest } from '../../../../impl/sht/client/messages.ts';
import { HistoryWriter } from '../../../evidence/history/writer.ts';
import { Random } from '../../../simulation/random.ts';
import {
  Callers,
  type CallersOptions,
  CallersProcess,
  type CallersProgress,
  programAt,
} from '../../../testing/callersProcess.ts';
import { testCredentials } from '../../../testing/testKeys.ts';
import { KeyMover } from './keyMover.ts';

const PROGRAM = programAt(import.meta.url);

export interface TableCallersOptions extends CallersOptions {
  /** How many other keys the table is filled with. */
  readonly filled: number;
  /** Whose key is used to have keys moved. */
  readonly administratorFile: string;
}

export interface TableProgress extends CallersProgress {
  readonly redirects: number;
  readonly connectionsLost: number;
  readonly moves: number;
  readonly movesRefused: number;
  /** How many orders hosts have now, as far as is known. */
  readonly orders: number;
  /** At the end: how many of the other keys have not the value that they got. */
  readonly wrong: number | undefined;
}

export const tableCallers =
  (options: TableCallersOptions) =>
  (serviceFile: string, historyFile: string, prefix: readonly string[] = []) =>
    new CallersProcess<TableProgress>(
      [PROGRAM, serviceFile, historyFile, JSON.stringify(options)],
      prefix,
    );

/** Longer than anything that a test does to hosts. */
const OPTIONS = { timeout: 60_000, connectTimeout: 20_000, retry: 500 };

/** Now and then a value is so long that few of them make a message. */
const LENGTHS = [...Array.from({ length: 15 }, () => 100), 10_000];

const spread = (count: number): readonly bigint[] =>
  Array.from({ length: count }, (_, index) => (KEY_INF / BigInt(count)) * BigInt(index));

const fillingOf = (key: bigint, index: number): Uint8Array =>
  Buffer.alloc(LENGTHS[index % LENGTHS.length] ?? 0, `${key}.`);

/** Half of the requests write. Keys are odd, where those that fill the table are even. */
function requestOf(random: Random, keys: number, value: string): Uint8Array {
  const key = random.pick(spread(keys)) + 7n;
  if (random.happens(0.5)) return getRequest(key);
  return setRequest(key, random.happens(0.2) ? undefined : Buffer.from(value));
}

/** How many keys have not the value that they were filled with. */
async function countWrong(client: ShtClient, keys: readonly bigint[]): Promise<number> {
  const found = await Promise.all(keys.map((key) => client.get(key)));
  const isRight = (value: Uint8Array | undefined, index: number): boolean =>
    value !== undefined && Buffer.compare(value, fillingOf(keys[index] ?? 0n, index)) === 0;
  return found.filter((value, index) => !isRight(value, index)).length;
}

async function main([serviceFile = '', historyFile = '', json = '']: readonly string[]) {
  const options = JSON.parse(json) as TableCallersOptions;
  const { administratorFile, seed } = options;
  const mover = await KeyMover.connect(serviceFile, administratorFile, new Random(seed + 1));
  const clients = await Promise.all(
    Array.from({ length: options.clients }, async () =>
      ShtClient.connect(serviceFile, { ...OPTIONS, identity: await testCredentials() }),
    ),
  );
  const [first] = clients as [ShtClient];
  const writer = HistoryWriter.create(historyFile, 'sht', false);
  const sum = (name: keyof ShtClient['counters']): number =>
    clients.reduce((total, { counters }) => total + counters[name], 0);
  let wrong: number | undefined;
  const callers = new Callers(
    writer,
    options,
    (random, value) => requestOf(random, options.keys, value),
    () => ({
      redirects: sum('redirects'),
      connectionsLost: sum('connectionsLost'),
      moves: mover.moves,
      movesRefused: mover.refused,
      orders: mover.orders,
      wrong,
    }),
  );
  process.once('SIGTERM', () => {
    callers.stop();
    mover.stop();
  });
  const others = spread(options.filled);
  await Promise.all(others.map((key, index) => first.set(key, fillingOf(key, index))));
  await Promise.all([callers.run(clients), mover.run()]);
  wrong = await countWrong(first, others);
  writer.close();
  for (const client of clients) client.close();
  callers.tell();
}

if (process.argv[1] === PROGRAM) await main(process.argv.slice(2));
