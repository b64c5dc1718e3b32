/**
 * # Setting large values
 *
 * One client sets 60 MiB values in the replicated key-value store while others set small ones. Measures its throughput,
 * compared with a plain socket-to-socket transfer, and the latency of the other clients.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { formatPercents, watchProcessors } from './processors.ts';
import { readLoadSummary, startService } from './services.ts';
import {
  alternate,
  type Benchmark,
  formatComparison,
  formatStats,
  type ReportRow,
  row,
} from './stats.ts';

const MEBIBYTES = 60;
const CLIENTS = 20;
const RUNS = 3;

const SMALL_VALUE_LOAD = [
  'setfraction=1',
  'deletefraction=0',
  `nthreads=${CLIENTS}`,
  'valuesize=100',
  'sleep=0',
];

export const benchLongValues: Benchmark = async () => [await setLong(false), await setLong(true)];

async function setLong(isDurable: boolean): Promise<ReportRow> {
  const { service, target, clients, stop } = await startService('IronRSLKV', { isDurable });
  const before = await readLoadSummary(clients(...SMALL_VALUE_LOAD, 'duration=3'));
  const client = await KvClient.connect(service.serviceFile);
  const value = 'x'.repeat(MEBIBYTES * 2 ** 20);
  await client.set('long', 'short'); // Lets the client discover the leader.
  const load = clients(...SMALL_VALUE_LOAD, 'duration=0');
  await load.printed('[[READY]]');
  const stopWatching = watchProcessors(target.pids);
  const { sets, link } = await alternate(
    {
      sets: () => mebibytesPerSecond(() => client.set('long', value)),
      link: () => mebibytesPerSecond(sendOnce),
    },
    RUNS,
  );
  const { shares } = stopWatching();
  void load.stop('SIGINT');
  const during = await readLoadSummary(load);
  client.close();
  await stop();
  return row(
    `key-value store${isDurable ? ' with data on disk' : ''}, values of ${MEBIBYTES} MiB, MiB a second`,
    formatStats(sets),
    `${formatComparison('from socket to socket', sets, link)}; ${CLIENTS} other clients: `
      + `${during.text}; before: ${before.text}; CPU usage of the replicas: `
      + formatPercents(shares).join(', '),
  );
}

/** Times `send`, which must transfer one large value. */
async function mebibytesPerSecond(send: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await send();
  return (1000 * MEBIBYTES) / (performance.now() - startedAt);
}

/** Sends the bytes of one large value from one socket to another. */
async function sendOnce(): Promise<void> {
  const server = createServer((socket) => void socket.resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.end(Buffer.alloc(MEBIBYTES * 2 ** 20));
  await once(socket.resume(), 'close');
  server.close();
}
