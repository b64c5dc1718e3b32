/**
 * # Redis as a baseline
 *
 * Runs Debian's Redis on its own loopback port. `redis-benchmark` loads a port with one
 * connection per client and a given number of requests in flight on each.
 */
import { execFile, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { freePorts } from '../testing/serverProcess.ts';
import { newFolder } from './machine.ts';
import { LOAD_PROCESSOR, pinPrefix, SERVER_PROCESSOR, watchProcessors } from './processors.ts';
import type { Throughput } from './stats.ts';

interface RedisTarget {
  readonly port: number;
  readonly pids: readonly number[];
}

/** Starts a server and waits until it listens. */
export async function startRedis(): Promise<RedisTarget> {
  const [port = 0] = await freePorts(1);
  const args = redisArguments(newFolder(), port);
  const [command = '', ...rest] = [...pinPrefix(SERVER_PROCESSOR), 'redis-server', ...args];
  const { stdout, pid = 0 } = spawn(command, rest, { stdio: ['ignore', 'pipe', 'ignore'] });
  for await (const line of createInterface(stdout)) {
    if (line.includes('Ready to accept')) return { port, pids: [pid] };
  }
  throw new Error('redis-server exited before it was ready');
}

/** The server flushes each request before it answers. */
export function redisArguments(
  directory: string,
  port: number,
  tls?: { readonly file: string; readonly keyFile: string },
): readonly string[] {
  const options = {
    port: tls ? 0 : port,
    bind: '127.0.0.1',
    dir: directory,
    save: '',
    appendonly: 'yes',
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

interface RedisBenchmarkOptions {
  readonly valueBytes: number;
  readonly clients: number;
  readonly inFlight: number;
  readonly keys: number;
  /** The total number of requests. */
  readonly requests: number;
}

/** Runs `redis-benchmark`. The CPU shares are those of the server, then of the load generator. */
export async function benchmarkRedis(
  { pids, port }: RedisTarget,
  { valueBytes, clients, inFlight, keys, requests }: RedisBenchmarkOptions,
): Promise<Throughput> {
  const numbers = { p: port, c: clients, P: inFlight, r: keys, d: valueBytes, n: requests };
  const [command = '', ...args] = [
    ...pinPrefix(LOAD_PROCESSOR),
    ...['redis-benchmark', '-h', '127.0.0.1', '--csv', '-t', 'set'],
    ...Object.entries(numbers).flatMap(([name, number]) => [`-${name}`, `${number}`]),
  ];
  const running = promisify(execFile)(command, args);
  const stopWatching = watchProcessors([...pids, running.child.pid ?? 0]);
  const { stdout } = await running;
  const rate = Number(/^"SET","([\d.]+)"/m.exec(stdout)?.[1]);
  if (!(rate > 0)) throw new Error(`redis-benchmark did not succeed: ${stdout}`);
  return { rate, shares: stopWatching().shares };
}
