/**
 * # Names, addresses and links
 *
 * Every program has a machine of its own. As with TCP, nothing is lost: what meets a cut link arrives when the link
 * works again.
 */
import { hashOf } from './hash.ts';
import type { Sent } from './messages.ts';
import type { Program } from './program.ts';
import { errno, internalBinding, refuseCalls, replace } from './seams.ts';
import type { Machine, World } from './world.ts';

export const isLoopback = (address: string): boolean =>
  /^(?:127\.|::1?$|0\.0\.0\.0$)/.test(address);

/** A port of `localhost` that a program has never used is that of another program, as on a developer's machine. */
export function machineAt(
  { world, machine }: Program,
  address: string,
  port: number,
): Machine | undefined {
  if (!isLoopback(address)) return world.machines.find((each) => each.address === address);
  return [machine, ...world.machines].find(({ ports }) => ports.has(port)) ?? machine;
}

/**
 * How long a packet takes that is sent now. That depends on the link and the time only, so it stays the same when
 * other packets are left out.
 */
export function latencyOf(world: World, from: Machine, to: Machine): number {
  if (from === to) return 0.1;
  const { seed, latency } = world.order;
  const share = hashOf(`${from.order.name} ${to.order.name} ${world.time}`, seed) / 2 ** 32;
  return latency * (0.25 + 0.75 * share) + (world.faults.of(['delay'], from, to)?.by ?? 0);
}

/** Calls `arrive` as soon as the link works, and the machine at its end has power. */
export function whenLinked(world: World, from: Machine, to: Machine, arrive: () => void): void {
  const cut =
    world.faults.of(['cut', 'partition'], from, to)
    ?? world.faults.of(['partition', 'powerCut'], to, from);
  if (cut === undefined || from === to) arrive();
  else world.at(cut.at + cut.for - world.time, () => whenLinked(world, from, to, arrive));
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
  oncomplete(
    status: number | string,
    addresses?: readonly string[],
    ttls?: readonly number[],
  ): void;
}

/** The name of a group, such as `worker`, leads to all its machines, in a random order. */
function resolve(program: Program, name: string): readonly string[] | string {
  const { world, machine, random } = program;
  const wanted = name.toLowerCase();
  if (wanted === 'localhost') return ['127.0.0.1'];
  const found = world.machines.filter(({ order }) =>
    [order.name, order.group].some((each) => each.toLowerCase() === wanted),
  );
  const first = found.length > 1 ? random.below(found.length) : 0;
  if (found.length === 0) return 'EAI_NONAME';
  if (world.faults.of(['dns'], machine, found[first])) return 'EAI_AGAIN';
  return [...found.slice(first), ...found.slice(0, first)].map(({ address }) => address);
}

/** How long an answer takes, in milliseconds. */
const LOOKUP_MS = 0.1;

export function simulateNames(): void {
  const binding = internalBinding<{ ChannelWrap: { prototype: object } }>('cares_wrap');
  const { prototype } = binding.ChannelWrap;
  const answer = (
    program: Program,
    query: Query,
    name: string,
    status: (code: string) => number | string,
  ) => {
    const found = resolve(program, name);
    program.later(LOOKUP_MS, 'lookup', () => {
      if (typeof found !== 'string')
        return query.oncomplete(
          0,
          [...found],
          found.map(() => 60),
        );
      program.tell({ type: 'note', text: `cannot resolve ${name}` });
      return query.oncomplete(status(found));
    });
    return 0;
  };
  replace(binding, 'getaddrinfo', ({ program }, query: Query, name: string) =>
    answer(program, query, name, errno),
  );
  const others = Object.getOwnPropertyNames(prototype).filter((name) =>
    /^query(?!A$)|^getHost/.test(name),
  );
  replace(prototype, 'queryA', ({ program }, query: Query, name: string) =>
    answer(program, query, name, (code) => (code === 'EAI_AGAIN' ? 'ETIMEOUT' : 'ENOTFOUND')),
  );
  refuseCalls(prototype, 'the DNS request ', others);
  refuseCalls(binding, 'the DNS request ', ['getnameinfo']);
}
