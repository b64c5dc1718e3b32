/**
 * # Names, addresses and links
 *
 * Every program has a machine of its own. What meets a cut link is retransmitted until the link works again, or
 * until TCP gives up.
 */
import { setImmediate } from 'node:timers';
import type { Fault } from '../scenario.ts';
import { MAX_STALL_MS } from './eventLoop.ts';
import { hashOf } from './hash.ts';
import type { Sent } from './messages.ts';
import type { Program } from './program.ts';
import { builtIn, errno, internalBinding, replace } from './seams.ts';
import type { Machine, World } from './world.ts';

export const isLoopback = (address: string): boolean =>
  /^(?:127\.|::1?$|0\.0\.0\.0$)/.test(address);

export const isWildcard = (address: string): boolean => address === '0.0.0.0' || address === '::';

const [MAX_UNKNOWN_HOSTS, MAX_HOST_LENGTH] = [3, 100];

export function noteUnknownHost({ unknownHosts }: Machine, host: string): void {
  if (unknownHosts.size < MAX_UNKNOWN_HOSTS) unknownHosts.add(cut(host, MAX_HOST_LENGTH));
}

/** A port of `localhost` that a program has never used is that of another program, as on a developer's machine. */
export function machineAt(
  { world, machine }: Program,
  address: string,
  port: number,
): Machine | undefined {
  const found = isLoopback(address)
    ? ([machine, ...world.machines].find(({ ports }) => ports.has(port)) ?? machine)
    : world.machines.find((each) => each.address === address);
  if (found === undefined) noteUnknownHost(machine, address);
  return found?.successor ?? found;
}

const STRAGGLER_FACTOR = 16;

/**
 * How long a packet takes that is sent now. Between machines that depends on the link and the time only, so it stays the
 * same when other packets are left out.
 */
export function latencyOf(world: World, from: Machine, to: Machine): number {
  if (from === to) return 0.1 + (from.program?.loop.drawDelay(MAX_STALL_MS) ?? 0);
  const { seed, latency, stragglers = 0 } = world.order;
  const draw = (salt: string): number =>
    hashOf(`${salt}${from.order.name} ${to.order.name} ${world.time}`, seed) / 2 ** 32;
  const factor = stragglers > 0 && draw('late ') < stragglers ? STRAGGLER_FACTOR : 1;
  const fault = world.faults.of(['delay'], from, to) ?? world.faults.of(['lag'], to, from);
  return factor * latency * (0.25 + 0.75 * draw('')) + (fault?.by ?? 0);
}

/** The fault that stops packets now: the link is cut, or the machine at its end has no power. */
export function outageOf(world: World, from: Machine, to: Machine): Fault | undefined {
  if (from === to) return undefined;
  return (
    world.faults.of(['cut', 'partition'], from, to)
    ?? world.faults.of(['partition', 'powerCut', 'failover'], to, from)
  );
}

/** When a lost packet is first sent again, and when TCP gives up. The interval doubles in between. */
interface Retry {
  readonly firstMs: number;
  readonly timeoutMs: number;
}

/** The defaults of Linux: `tcp_retries2` and `tcp_syn_retries`. */
export const DATA_RETRY: Retry = { firstMs: 200, timeoutMs: 924_600 };
export const CONNECT_RETRY: Retry = { firstMs: 1_000, timeoutMs: 127_000 };

/**
 * Linux backs off for up to two minutes. Here a retransmission comes at most this long after an outage, so that a
 * liveness check measures the programs and not the back-off.
 */
const MAX_RETRY_LAG_MS = 2_000;

/** Calls back at once if the link works, and otherwise at the first retransmission that passes, or at the timeout. */
export function whenLinked(
  world: World,
  from: Machine,
  to: Machine,
  retry: Retry,
  callback: (hasTimedOut: boolean) => void,
  sentAt = world.time,
): void {
  const outage = outageOf(world, from, to);
  if (outage === undefined) {
    callback(false);
    return;
  }
  const endsAt = outage.at + outage.for;
  let backOff = retry.firstMs;
  while (sentAt + backOff <= endsAt) backOff = 2 * backOff + retry.firstMs;
  const share = hashOf(`${from.order.name} ${sentAt}`, world.order.seed) / 2 ** 32;
  const retryAt = Math.min(sentAt + backOff, endsAt + (MAX_RETRY_LAG_MS * (1 + share)) / 2);
  const timeoutAt = Math.max(sentAt + retry.timeoutMs, world.time);
  if (timeoutAt <= endsAt) world.at(timeoutAt - world.time, () => callback(true));
  else world.at(retryAt - world.time, () => whenLinked(world, from, to, retry, callback, sentAt));
}

/** Whether a connection that begins with these bytes is one of TLS. */
export const isTls = (bytes: Buffer): boolean => bytes[0] === 0x16 && bytes[1] === 0x03;

/** How much of a packet is looked at for its text, and how much of that is shown. */
const [LOOKED_AT, SHOWN] = [400, 32];

/** HTTP by its first line; other packets by their length, and by some text that they have. */
export function describe(bytes: Buffer, isSecret: boolean): Omit<Sent, 'to'> {
  const start = bytes.toString('latin1', 0, LOOKED_AT);
  const hash = isSecret ? undefined : hashOf(bytes);
  const http = /^(?:([A-Z]+ \S+) HTTP\/1\.\d\r|HTTP\/1\.\d (\d+.*))/.exec(start);
  if (http) return { text: cut(http[1] ?? http[2] ?? '', 2 * SHOWN), hash };
  const length = `${bytes.length} byte${bytes.length === 1 ? '' : 's'}`;
  const texts = isSecret ? [] : (start.replace(/\s+/g, ' ').match(/[ -~]{8,}/g) ?? []);
  const longest = texts.reduce((a, b) => (b.length > a.length ? b : a), '').trim();
  return { text: longest === '' ? length : `${length} "${cut(longest, SHOWN)}"`, hash };
}

const cut = (text: string, most: number): string =>
  text.length > most ? `${text.slice(0, most)}…` : text;

interface Query {
  oncomplete(status: number | string, ...results: readonly unknown[]): void;
}

/** Returns the addresses of a name, or an error. The name of a group, such as `worker`, has all of its machines' in a random order. */
function resolve(program: Program, name: string): readonly string[] | string {
  const { world, machine, random } = program;
  const wanted = name.toLowerCase().replace(/\.$/, '');
  if (wanted === 'localhost') return ['127.0.0.1'];
  const found = world.machines.filter(({ order }) =>
    [order.name, order.group].some((each) => each.toLowerCase() === wanted),
  );
  const first = found.length > 1 ? random.below(found.length) : 0;
  if (found.length === 0) {
    noteUnknownHost(machine, name);
    return 'EAI_NONAME';
  }
  if (world.faults.of(['dns'], machine, found[first])) return 'EAI_AGAIN';
  return [...found.slice(first), ...found.slice(0, first)].map(({ address }) => address);
}

/** Returns the names of an address, or an error. */
function reverse({ world, machine }: Program, address: string): readonly string[] | string {
  if (address === '127.0.0.1' || address === '::1') return ['localhost'];
  const found = world.machines.find((each) => each.address === address.replace(/^::ffff:/i, ''));
  if (found === undefined) return 'EAI_NONAME';
  return world.faults.of(['dns'], machine, found) ? 'EAI_AGAIN' : [found.order.name];
}

/** How long a name server takes to respond, in milliseconds. */
const [LOOKUP_MS, MAX_LOOKUP_MS] = [0.1, 25];
const TTL_SECONDS = 60;
/** Node's error number for a change of name servers during a query. */
const PENDING_QUERIES = -1_000;
const SERVICES: Readonly<Record<number, string>> = { 22: 'ssh', 80: 'http', 443: 'https' };

export function simulateNames(): void {
  const binding = internalBinding<{ ChannelWrap: { prototype: object } }>('cares_wrap');
  replace(binding, 'getaddrinfo', ({ program }, query: Query, name: string, family: number) => {
    let found = resolve(program, name);
    if (family === 6 && typeof found !== 'string')
      found = found[0] === '127.0.0.1' ? ['::1'] : 'EAI_NONAME';
    return lookUp(program, query, name, typeof found === 'string' ? found : [found]);
  });
  replace(binding, 'getnameinfo', ({ program }, query: Query, address: string, port: number) => {
    const found = reverse(program, address);
    const service = SERVICES[port] ?? String(port);
    return lookUp(program, query, address, typeof found === 'string' ? found : [found[0], service]);
  });
  simulateResolver(binding.ChannelWrap.prototype);
}

/** A call of the C library's resolver, which ends with these results or this error. */
function lookUp(program: Program, query: Query, name: string, results: unknown[] | string): number {
  const done = (): void => {
    if (typeof results === 'string') {
      program.tell({ type: 'note', text: `cannot resolve ${name}` });
      query.oncomplete(errno(results));
    } else query.oncomplete(0, ...results);
  };
  program.pool.submit('lookup', () => {}, done);
  return 0;
}

/** The results of a method of c-ares, or an error. Machines have records of the types A and PTR only. */
function recordsOf(program: Program, method: string, name: string): unknown[] | string {
  const pointer = /^(.*)\.in-addr\.arpa\.?$/i.exec(name)?.[1]?.split('.').reverse().join('.');
  const address = method === 'getHostByAddr' ? name : pointer;
  const found = address === undefined ? resolve(program, name) : reverse(program, address);
  if (typeof found === 'string') return found === 'EAI_AGAIN' ? 'ETIMEOUT' : 'ENOTFOUND';
  if (address !== undefined) return /Ptr$|Addr$/.test(method) ? [found] : 'ENODATA';
  if (method === 'queryA') return [found, found.map(() => TTL_SECONDS)];
  if (method !== 'queryAny') return 'ENODATA';
  return [found.map((each) => ({ address: each, ttl: TTL_SECONDS, type: 'A' }))];
}

/** `dns.resolve`, `dns.reverse` and their kin, which do not use the thread pool. */
function simulateResolver(prototype: object): void {
  const pending = new WeakMap<Program, Map<Query, unknown>>();
  const methods = Object.getOwnPropertyNames(prototype).filter((name) =>
    /^query|^getHostByAddr$/.test(name),
  );
  for (const method of methods) {
    replace(prototype, method, ({ program, self }, query: Query, name: string) => {
      const { isIP } = builtIn<typeof import('node:net')>('node:net');
      if (method === 'getHostByAddr' && !isIP(name)) return errno('EINVAL');
      const results = recordsOf(program, method, name);
      const queries = pending.get(program) ?? new Map<Query, unknown>();
      pending.set(program, queries.set(query, self));
      program.later(LOOKUP_MS + program.loop.drawDelay(MAX_LOOKUP_MS), 'lookup', () => {
        if (!queries.delete(query)) return undefined;
        if (typeof results !== 'string') return query.oncomplete(0, ...results);
        if (method === 'queryA') program.tell({ type: 'note', text: `cannot resolve ${name}` });
        return query.oncomplete(results);
      });
      return 0;
    });
  }
  replace(prototype, 'setServers', ({ program, self, real }, servers: unknown) =>
    [...(pending.get(program)?.values() ?? [])].includes(self) ? PENDING_QUERIES : real(servers),
  );
  replace(prototype, 'cancel', ({ program, self }) => {
    const queries = pending.get(program);
    for (const [query, channel] of queries ?? [])
      if (channel === self && queries?.delete(query))
        setImmediate(() => query.oncomplete('ECANCELLED'));
  });
}
