/**
 * # Redis as a baseline
 *
 * Runs Debian's Redis on its own loopback port, by default without persistence. `redis-benchmark` loads it with one
 * connection per client and a given number of requests in flight on each.
 */
import { execFile, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { freePorts } from '../testing/serverProcess.ts';
import type { RequestSpec } from './loadCodecs.ts';
import { newFolder } from './machine.ts';
import { LOAD_PROCESSOR, pinPrefix, SERVER_PROCESSOR, watchProcessors } from './processors.ts';
import type { Throughput } from './stats.ts';
import type { BenchTarget } from './storeLoad.ts';

type RedisTarget = Extract<BenchTarget, { readonly type: 'redis' }>;

/** Starts a server and waits until it listens. A durable one flushes each request before it answers. */
export async function startRedis({
  isDurable,
}: {
  readonly isDurable: boolean;
}): Promise<RedisTarget> {
  const [port = 0] = await freePorts(1);
  const args = redisArguments(newFolder(), port, isDurable);
  const [command = '', ...rest] = [...pinPrefix(SERVER_PROCESSOR), 'redis-server', ...args];
  const { stdout, pid = 0 } = spawn(command, rest, { stdio: ['ignore', 'pipe', 'ignore'] });
  for await (const line of createInterface(stdout)) {
    if (line.includes('Ready to accept')) return { type: 'redis', port, pids: [pid] };
  }
  throw new Error('redis-server exited before it was ready');
}

export function redisArguments(
  directory: string,
  port: number,
  isDurable: boolean,
  tls?: { readonly file: string; readonly keyFile: string },
): readonly string[] {
  const options = {
    port: tls ? 0 : port,
    bind: '127.0.0.1',
    dir: directory,
    save: '',
    appendonly: isDurable ? 'yes' : 'no',
    appendfsync: 'always',
    ...(tls && {
      'tls-port': port,
      'tls-cert-file': tls.file,
      'tls-key-file': tls.keyFile,
      'tls-ca-cert-file': tls.file,
      'tls-auth-clients': 'yes',
    }),
  };
  return Object.entries(options).flatMap(([key, value]) => [`--${key}`, `${value}`]);
}

interface RedisBenchmarkOptions extends RequestSpec {
  readonly clients: number;
  readonly inFlight: number;
  readonly keys: number;
  /** The total number of requests. */
  readonly requests: number;
}

/** Runs `redis-benchmark`. The CPU shares are those of the server, then of the load generator. */
export async function benchmarkRedis(
  { pids, port }: RedisTarget,
  { operation, valueBytes, clients, inFlight, keys, requests }: RedisBenchmarkOptions,
): Promise<Throughput> {
  const numbers = { p: port, c: clients, P: inFlight, r: keys, d: valueBytes, n: requests };
  const [command = '', ...args] = [
    ...pinPrefix(LOAD_PROCESSOR),
    ...['redis-benchmark', '-h', '127.0.0.1', '--csv', '-t', operation],
    ...Object.entries(numbers).flatMap(([name, number]) => [`-${name}`, `${number}`]),
  ];
  const running = promisify(execFile)(command, args);
  const stopWatching = watchProcessors([...pids, running.child.pid ?? 0]);
  const { stdout } = await running;
  const rate = Number(/^"(?:GET|SET)","([\d.]+)"/m.exec(stdout)?.[1]);
  if (!(rate > 0)) throw new Error(`redis-benchmark did not succeed: ${stdout}`);
  return { rate, shares: stopWatching().shares };
}
