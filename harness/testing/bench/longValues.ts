/** # Setting large values */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { type Benchmark, beside, type Row, type Table } from './benchmark.ts';
import { disturbanceTable, loadDuring, startService } from './services.ts';
import { alternate } from './stats.ts';

const MEBIBYTES = 60;
const CLIENTS = 20;

const SMALL_VALUE_LOAD = [
  'setfraction=1',
  'deletefraction=0',
  `nthreads=${CLIENTS}`,
  'valuesize=100',
  'sleep=0',
];

async function setLong(isDurable: boolean, runs: number): Promise<readonly Table[]> {
  const { service, endlessLoad, stop } = await startService('IronRSLKV', { isDurable });
  const before = await loadDuring(endlessLoad(SMALL_VALUE_LOAD), () => sleep(3_000));
  const client = await KvClient.connect(service.serviceFile);
  const value = 'x'.repeat(MEBIBYTES * 2 ** 20);
  await client.set('long', 'short'); // Lets the client discover the leader.
  const rows: Row[] = [];
  const during = await loadDuring(endlessLoad(SMALL_VALUE_LOAD), async () => {
    const { sets, link } = await alternate(
      {
        sets: () => mebibytesPerSecond(() => client.set('long', value)),
        link: () => mebibytesPerSecond(sendOnce),
      },
      runs,
    );
    rows.push(beside(sets, link));
  });
  client.close();
  await stop();
  const caption = `MiB per second, ${isDurable ? 'on disk' : 'in memory'}`;
  return [
    { caption, columns: ['store', 'socket to socket', 'ratio'], rows },
    disturbanceTable(`${CLIENTS} other clients`, [during], [before]),
  ];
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

export const LONG_VALUES: Benchmark = {
  name: 'long-values',
  title: 'Very long values in the store',
  method: `
    One client sets values of ${MEBIBYTES} MiB while others set short ones. The limit is one transfer between two
    sockets, but a value makes three: to the leader, and from there to two replicas. On disk, three replicas write it
    to the same disk, and later writes wait for its flush.`,
  measure: async ({ runs }) => [...(await setLong(false, runs)), ...(await setLong(true, runs))],
};
