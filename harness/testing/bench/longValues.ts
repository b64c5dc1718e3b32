/**
 * # How long values are set
 *
 * A client sets values of 60 MiB in the replicated key-value store, while others set short ones: how long that takes,
 * beside as many bytes that go once from one socket to another, and how long the others wait.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { alternate, type Bench, beside, type Row, row, show } from './figures.ts';
import { percents, watchProcessors } from './processors.ts';
import { figuresOf, startService } from './services.ts';

const MEBIBYTES = 60;
const CLIENTS = 20;
const RUNS = 3;

const SHORT = [
  'setfraction=1',
  'deletefraction=0',
  `nthreads=${CLIENTS}`,
  'valuesize=100',
  'sleep=0',
];

export const benchLongValues: Bench = async () => [await setLong(false), await setLong(true)];

async function setLong(isDurable: boolean): Promise<Row> {
  const { service, target, clients, stop } = await startService('IronRSLKV', { isDurable });
  const before = await figuresOf(clients(...SHORT, 'duration=3'));
  const client = await KvClient.connect(service.serviceFile);
  const value = 'x'.repeat(MEBIBYTES * 2 ** 20);
  await client.set('long', 'short'); // From now on it knows who leads.
  const load = clients(...SHORT, 'duration=0');
  await load.printed('[[READY]]');
  const stopWatching = watchProcessors(target.pids);
  const { sets, link } = await alternate(
    { sets: () => perSecond(() => client.set('long', value)), link: () => perSecond(sendOnce) },
    RUNS,
  );
  const { shares } = stopWatching();
  void load.stop('SIGINT');
  const during = await figuresOf(load);
  client.close();
  await stop();
  return row(
    `key-value store${isDurable ? ' with data on disk' : ''}, values of ${MEBIBYTES} MiB, MiB a second`,
    show(sets),
    `${beside('from socket to socket', sets, link)}; ${CLIENTS} other clients: `
      + `${during.text}; before: ${before.text}; of a processor the replicas had `
      + percents(shares).join(', '),
  );
}

/** How many MiB a second go where this takes a whole value. */
async function perSecond(send: () => Promise<unknown>): Promise<number> {
  const began = performance.now();
  await send();
  return (1000 * MEBIBYTES) / (performance.now() - began);
}

/** Sends as many bytes from one socket to another. */
async function sendOnce(): Promise<void> {
  const server = createServer((socket) => void socket.resume()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.end(Buffer.alloc(MEBIBYTES * 2 ** 20));
  await once(socket.resume(), 'close');
  server.close();
}
