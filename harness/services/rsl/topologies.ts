/**
 * # Topologies of a network that half works
 *
 * The faults that stay during the availability check. Replicas are named by their indices.
 */
import { quorumOf } from '../../../protocol/rsl/configuration.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { LastingFaults } from '../../simulator/liveness.ts';
import type { Random } from '../../simulator/random.ts';

export interface Replicas {
  /** The number of replicas, and those that have not stopped for ever. */
  readonly count: number;
  readonly live: readonly number[];
  readonly voters: readonly number[];
}

export interface Topology extends Replicas, LastingFaults {
  readonly name: string;
  /** The only replica that the client reaches. */
  readonly contact: number;
}

const SLOW_DISK_RATE = 0.25;
const SLOW_FLUSH_MS = 600;
/** The probability that all replicas that do not vote are cut off. */
const ONLY_VOTERS_RATE = 0.5;

export const liveVoters = ({
  live,
  voters,
}: Pick<Replicas, 'live' | 'voters'>): readonly number[] =>
  live.filter((index) => voters.includes(index));

export function isQuorumConnected(topology: Topology, replica: number): boolean {
  const { voters, isCut } = topology;
  const live = liveVoters(topology);
  const linked = live.filter((other) => !isCut(replica, other) && !isCut(other, replica));
  return live.includes(replica) && linked.length >= quorumOf(voters.length);
}

export const allLinksWork = (replicas: Replicas): Topology => ({
  ...replicas,
  name: 'all links work',
  contact: liveVoters(replicas)[0] ?? 0,
  isCut: () => false,
});

type Cuts = LastingFaults['isCut'];

/** Cuts each direction of each link with this probability. */
function randomCuts(random: Random, count: number, probability: number): Cuts {
  const cuts = Array.from({ length: count * count }, () => random.happens(probability));
  return (from, to) => cuts[from * count + to] === true;
}

/** Each scenario cuts links, given the leader and the replica that the client reaches. */
const SCENARIOS: Readonly<
  Record<string, (random: Random, count: number, leader: number, contact: number) => Cuts>
> = {
  'quorum loss': (_, __, ___, contact) => (from, to) => from !== contact && to !== contact,
  'constrained election': (_, __, leader, contact) => (from, to) =>
    from === leader || to === leader || (from !== contact && to !== contact),
  chained: (_, __, leader, contact) => (from, to) =>
    (from === leader && to === contact) || (from === contact && to === leader),
  'a follower is cut off from the leader': (random, count, leader) => {
    const follower = random.below(count);
    return (from, to) =>
      (from === leader && to === follower) || (from === follower && to === leader);
  },
  'a silent zone': (random, count, leader) => {
    const zone = [leader, random.below(count)];
    return (from, to) => zone.includes(from) !== zone.includes(to);
  },
  'the leader receives nothing': (_, __, leader) => (_from, to) => to === leader,
  'one-way partitions': (random, count) => randomCuts(random, count, 1 / 3),
};

/** A topology in which the contact is quorum-connected. If the live replicas are a bare majority, few links can be cut. */
export function randomTopology(random: Random, replicas: Replicas, leader: number): Topology {
  const { count, live, voters } = replicas;
  const hasOnlyVoters = voters.length < count && random.happens(ONLY_VOTERS_RATE);
  const isCutOff = (replica: number): boolean => hasOnlyVoters && !voters.includes(replica);
  const slowDisk = random.happens(SLOW_DISK_RATE)
    ? { host: random.pick([leader, ...live]), flushMs: SLOW_FLUSH_MS }
    : undefined;
  for (;;) {
    const [name, scenario] = random.pick(Object.entries(SCENARIOS));
    const contact = random.pick(live);
    const cuts = scenario(random, count, leader, contact);
    const isCut: Cuts = (from, to) =>
      from !== to && (cuts(from, to) || isCutOff(from) || isCutOff(to));
    const topology = { ...replicas, name, contact, isCut, slowDisk };
    if (isQuorumConnected(topology, contact)) return topology;
  }
}

/** A topology in which most links are cut, so that elections fail or do not last. */
export function outage(random: Random, replicas: Replicas): Topology {
  const cuts = randomCuts(random, replicas.count, 1 / 2);
  const isCut: Cuts = (from, to) => from !== to && cuts(from, to);
  return { ...replicas, name: 'an outage', contact: random.pick(liveVoters(replicas)), isCut };
}

/** Describes a topology in the lines of a report. */
export function formatTopology(topology: Topology, names: readonly EndPoint[]): readonly string[] {
  const { name, contact, count, live, voters, isCut, slowDisk } = topology;
  const cuts = live.flatMap((from) =>
    live.filter((to) => isCut(from, to)).map((to) => `${names[from]}→${names[to]}`),
  );
  return [
    `    faults    ${name}; the client reaches only ${names[contact]}`,
    ...(voters.length < count
      ? [`    voters    ${voters.map((index) => names[index]).join(' ')}`]
      : []),
    ...(cuts.length > 0 ? [`    cut       ${cuts.join(' ')}`] : []),
    ...(slowDisk
      ? [`    disk      ${names[slowDisk.host]} flushes in ${slowDisk.flushMs} ms`]
      : []),
  ];
}
