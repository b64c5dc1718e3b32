/**
 * # Redis, as a peer
 *
 * Debian's Redis on a port of loopback of its own, with nothing kept on disk unless wanted, and
 * `redis-benchmark`, which asks it with as many connections as there are clients, and with as many
 * requests in flight on each as is wanted.
 */
import { execFile, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { selfSignedFile } from '../selfSigned.ts';
import { vacantPorts } from '../serverProcess.ts';
import type { Rate } from './figures.ts';
import { isInstalled, newFolder } from './machine.ts';
import { LOAD_PROCESSOR, pinned, SERVER_PROCESSOR, watchProcessors } from './processors.ts';
import type { Target } from './storeLoad.ts';
import type { Asked } from './storeSpeakers.ts';

/** Whether this machine has both; Debian's packages are `redis-server` and `redis-tools`. */
export const hasRedis = (): boolean => ['redis-server', 'redis-benchmark'].every(isInstalled);

interface RedisOptions {
  readonly useTls?: boolean;
  /** Whether every request is on disk before it is answered. */
  readonly isDurable?: boolean;
}

type Redis = Extract<Target, { readonly type: 'redis' }>;

/** Starts a server and waits until it listens. Gives nothing if this machine lacks Redis. */
export async function startRedis({
  useTls = false,
  isDurable = false,
}: RedisOptions): Promise<Redis | undefined> {
  if (!hasRedis()) return undefined;
  const directory = newFolder();
  const [port = 0] = await vacantPorts(1);
  const options = {
    ...(useTls ? { port: 0, 'tls-port': port, ...(await tlsOptions(directory)) } : { port }),
    bind: '127.0.0.1',
    dir: directory,
    save: '',
    appendonly: isDurable ? 'yes' : 'no',
    appendfsync: 'always',
  };
  const args = Object.entries(options).flatMap(([key, value]) => [`--${key}`, `${value}`]);
  const [command = '', ...rest] = [...pinned(SERVER_PROCESSOR), 'redis-server', ...args];
  const { stdout, pid = 0 } = spawn(command, rest, { stdio: ['ignore', 'pipe', 'ignore'] });
  for await (const line of createInterface(stdout)) {
    if (line.includes('Ready to accept')) return { type: 'redis', port, useTls, pids: [pid] };
  }
  throw new Error('redis-server does not listen');
}

async function tlsOptions(directory: string) {
  const file = await selfSignedFile(directory);
  return {
    'tls-cert-file': file,
    'tls-key-file': file,
    'tls-ca-cert-file': file,
    'tls-auth-clients': 'no',
  };
}

/** What `redis-benchmark` is to do. */
interface RedisBenchmark extends Asked {
  readonly clients: number;
  readonly inFlight: number;
  readonly keys: number;
  /** How many requests in all. */
  readonly requests: number;
}

/** Has `redis-benchmark` ask. The shares of a processor are those of the server and of the load. */
export async function benchmarkRedis(
  { pids, port, useTls }: Redis,
  { operation, valueBytes, clients, inFlight, keys, requests }: RedisBenchmark,
): Promise<Rate> {
  const numbers = { p: port, c: clients, P: inFlight, r: keys, d: valueBytes, n: requests };
  const [command = '', ...args] = [
    ...pinned(LOAD_PROCESSOR),
    ...['redis-benchmark', '-h', '127.0.0.1', '--csv', '-t', operation],
    ...Object.entries(numbers).flatMap(([name, number]) => [`-${name}`, `${number}`]),
    ...(useTls ? ['--tls', '--insecure'] : []),
  ];
  const running = promisify(execFile)(command, args);
  const stopWatching = watchProcessors([...pids, running.child.pid ?? 0]);
  const { stdout } = await running;
  const rate = Number(/^"(?:GET|SET)","([\d.]+)"/m.exec(stdout)?.[1]);
  if (!(rate > 0)) throw new Error(`redis-benchmark did not succeed: ${stdout}`);
  return { rate, shares: stopWatching().shares };
}
