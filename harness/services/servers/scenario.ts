/**
 * # Scenarios of servers
 *
 * How a service is set up, which faults happen, what clients ask and what its operator does. Faults come in episodes,
 * between which the service must recover. Times are in milliseconds.
 */
import { z } from 'zod';
import {
  ANY_SCENARIO,
  drawFaults,
  drawLatency,
  FAULTS,
  type Fault,
  type FaultKind,
  whileStarting,
} from '../../programs/scenario.ts';
import type { Random } from '../../simulation/random.ts';
import {
  CLIENTS,
  COORDINATION,
  COUNTERS,
  KEYS,
  OPERATIONS,
  OPERATOR,
  type Served,
  serverNames,
  TASKS,
  type Task,
  type Way,
} from './served.ts';
import { drawTimed, lastCalls } from './timeScenario.ts';

const call = z.strictObject({
  client: z.string(),
  at: z.number().min(0).max(1e9),
  op: z.enum([...OPERATIONS, ...COORDINATION, ...TASKS, 'probe']),
  key: z.string().max(100).optional(),
  /** Makes the value that it writes unique. */
  id: z.int().min(0),
  /** The value is filled up to this length. */
  bytes: z.int().min(0).max(1e7).optional(),
  /** The time to live of its key or its lock. */
  ttl: z.int().min(1).max(1e9).optional(),
  /** Whether it is made without waiting for the one before. */
  together: z.boolean().optional(),
});

const setup = z.strictObject({
  servers: z.int().min(1).max(26),
  tls: z.boolean(),
  /** Whether servers have `data=` and `trace=`, and one more of their options. */
  data: z.boolean(),
  trace: z.boolean(),
  option: z.string(),
  /** The main module of an earlier release, with which the servers begin. */
  earlier: z.string().optional(),
});

export const scenario = z.strictObject({
  ...ANY_SCENARIO,
  setup,
  calls: z.array(call).max(1_000_000),
});

export type Call = Readonly<z.infer<typeof call>>;
export type Setup = Readonly<z.infer<typeof setup>>;
export type Scenario = Readonly<z.infer<typeof scenario>>;

export interface Wanted {
  readonly kinds: readonly FaultKind[];
  readonly duration: number;
  readonly servers: number | undefined;
  readonly tasks: readonly Task[] | undefined;
  readonly earlier: string | undefined;
}

/** How long an episode of faults is, and how long after its beginning the next one begins. */
export const EPISODE_MS = 6_000;
const PAUSES_MS = [10_000, 40_000, 60_000, 90_000];

/** How long a client waits between two calls on average. Each command starts a process. */
const GAP_MS: Readonly<Record<Way, number>> = {
  ...{ library: 1_500, relay: 1_500, redis: 1_500 },
  ...{ shell: 15_000, monitor: 5_000, stranger: 3_000 },
};

/** Between faults they wait this many times as long. */
const CALM = 3;

/** How many calls a client sometimes makes at once. */
const PIPELINED = 3;

/** Longer than what a connection takes at once. */
const LONG_VALUE = 300_000;

export function drawScenario(random: Random, served: Served, wanted: Wanted): Scenario {
  const { duration, earlier } = wanted;
  const tasks = wanted.tasks ?? served.tasks.filter(() => random.happens(0.3));
  const tls = tasks.includes('replace') || random.happens(0.4);
  const servers = wanted.servers ?? random.pick([3, 3, 3, 3, 4, 5]);
  const trace = served.operations.length === 0 || random.happens(0.8);
  const clients = Object.entries(CLIENTS).filter(([, way]) => served.ways.includes(way));
  const names = serverNames(servers + Number(tasks.includes('replace')));
  // A server without data must never be started again.
  const data = earlier !== undefined || tasks.includes('restore') || random.happens(0.9);
  const kinds = wanted.kinds.filter((kind) => data || !FAULTS[kind].ends);
  const { faults, starts } = drawEpisodes(
    random,
    names,
    clients.map(([name]) => name),
    { kinds, duration },
  );
  // Ticks keep a service busy, and some bugs need an idle one.
  const isTimed = served.type === 'IronRSLStore' && random.happens(0.8);
  const timed = (isTimed ? starts : []).flatMap((start) => {
    const length = Math.min(EPISODE_MS, duration - start);
    return drawTimed(random, { servers: names, kinds, start, length }, faults);
  });
  const healsAt = Math.max(duration, ...faults.map((each) => each.at + each.for));
  const latency = drawLatency(random);
  const draws = new Calls(random, served);
  for (const [client, way] of clients) {
    const gap = (at: number): number => {
      const isCalm =
        at > EPISODE_MS
        && !faults.some((fault) => fault.at - 1_000 < at && at < fault.at + fault.for + 1_000);
      return (1 + random.below(2 * GAP_MS[way])) * (isCalm ? CALM : 1);
    };
    for (let at = gap(0) / 4; at < healsAt; at += gap(at)) draws.add(client, way, at);
    // Bugs show in requests that a fault interrupts.
    for (const { at } of ['library', 'relay', 'redis'].includes(way) ? faults : [])
      if (random.happens(0.4))
        draws.add(client, way, Math.max(0, at - random.below(4 * latency + 2)), true);
    draws.push({ client, at: healsAt, op: 'probe' });
  }
  for (const each of isTimed ? [...timed, ...lastCalls(healsAt)] : []) draws.push(each);
  const upgrades = earlier === undefined ? [] : (['upgrade'] as const);
  for (const op of [...tasks, ...upgrades]) {
    const times = op === 'move' ? 2 + Math.ceil(duration / 20_000) : 1;
    for (let turn = 0; turn < times; turn++) {
      const at = random.below(0.7 * duration);
      draws.push({ client: OPERATOR, at, op });
      if (op !== 'move') faults.push(...drawEarlyEnds(random, names, kinds, at));
    }
  }
  const calls = draws.all.sort((a, b) => a.at - b.at);
  return {
    setup: { servers, tls, data, trace, option: random.pick(served.options), earlier },
    latency,
    healsAt,
    faults,
    calls,
  };
}

function drawEpisodes(
  random: Random,
  servers: readonly string[],
  clients: readonly string[],
  { kinds: all, duration }: Pick<Wanted, 'kinds' | 'duration'>,
): { faults: Fault[]; starts: number[] } {
  const [faults, starts]: [Fault[], number[]] = [[], []];
  for (let start = 0; start < duration; start += random.pick(PAUSES_MS)) {
    starts.push(start);
    const choices = { clients, duration: Math.min(EPISODE_MS, duration - start) };
    const span = Math.ceil(choices.duration * random.pick([0.3, 1, 1]));
    const draw = (kinds: readonly FaultKind[]): Fault[] =>
      drawFaults(random, { all: servers, mortal: servers }, { ...choices, kinds }, span);
    // Most code around the hosts is for starting and ending, so each episode has some of that.
    const ends = draw(all.filter((kind) => FAULTS[kind].ends)).slice(0, 3);
    for (const fault of [...draw(all), ...ends].sort((a, b) => a.at - b.at)) {
      const victims = FAULTS[fault.kind].ends && random.happens(0.2) ? servers : [fault.program];
      faults.push(...victims.map((program) => ({ ...fault, program, at: start + fault.at })));
    }
  }
  return { faults, starts };
}

/** The first start of a server in a task, with a backup or another release, happens only once. So it is often cut short. */
function drawEarlyEnds(
  random: Random,
  servers: readonly string[],
  all: readonly FaultKind[],
  at: number,
): Fault[] {
  const kinds = all.filter((kind) => kind === 'crash' || kind === 'powerCut');
  return servers
    .filter(() => kinds.length > 0 && random.happens(0.3))
    .map((program) => ({
      kind: random.pick(kinds),
      program,
      at,
      for: 100,
      by: 0,
      ...whileStarting(random),
    }));
}

class Calls {
  readonly all: Call[] = [];
  readonly #random: Random;
  readonly #served: Served;
  readonly #hasLongValues: boolean;

  constructor(random: Random, served: Served) {
    [this.#random, this.#served, this.#hasLongValues] = [random, served, random.happens(0.2)];
  }

  push(call: Omit<Call, 'id'>): void {
    this.all.push({ ...call, at: Math.floor(call.at), id: this.all.length + 1 });
  }

  /** One call, or several at once. Only an increment shows that it was executed twice, so many are `atRisk`. */
  add(client: string, way: Way, at: number, atRisk = false): void {
    const random = this.#random;
    if (way === 'monitor' || way === 'stranger') {
      this.push({ client, at, op: 'probe' });
      return;
    }
    const operations = this.#served.operations.filter(
      (op) => way !== 'shell' || op === 'get' || op === 'set' || op === 'scan',
    );
    const count = way !== 'shell' && random.happens(0.15) ? PIPELINED : 1;
    for (let turn = 0; turn < count; turn++) {
      const counts = atRisk && operations.includes('increment') && random.happens(0.4);
      const op = counts ? 'increment' : random.pick(operations);
      const isLong = op === 'set' && way !== 'shell' && this.#hasLongValues && random.happens(0.05);
      this.push({
        ...{ client, at, op },
        ...(op !== 'scan' && { key: random.pick(op === 'increment' ? COUNTERS : KEYS) }),
        ...(isLong && { bytes: LONG_VALUE }),
        ...(turn > 0 && { together: true }),
      });
    }
  }
}
