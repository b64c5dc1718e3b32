/**
 * # Faults that are aimed at events
 *
 * A request, an answer or a change of role lasts milliseconds, and a fault at a random time seldom falls there. These
 * faults wait for the event. Times are in milliseconds.
 *
 * A fault with `after` waits for an event of a call, given as a regular expression for `MACHINE TEXT`. A fault with
 * `aim` waits for a *probe*, with which the implementation marks a rare state, or for an action of a host. It
 * strikes that machine or the one with which it last exchanged a packet: within the step, after it, or a step later.
 * Probes that are seldom hit are preferred, and so are pairs of probe and fault that the campaign has not tried.
 */
import { POLL_FRAME } from '../../../impl/rsl/pollFrames.ts';
import { randomAimedFault } from '../../programs/aimedFaults.ts';
import { FAULT_KINDS, FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import type { Random } from '../../simulator/random.ts';
import { CLIENTS, OPERATOR, type ServiceDeployment, serverNames } from './deployments.ts';
import { EPISODE_MS, type ServerScenario, type ServerScenarioOptions } from './scenario.ts';
import type { ScheduledCall } from './scheduledCall.ts';

const SERVER = '^server\\d+';

type Events = Readonly<Record<string, string>>;

/** The events of a call. A poll frame is a poll at the client, and its answer at the server. */
const callEventsOf = ({ type, operations }: ServiceDeployment, client: string): Events => ({
  ...(operations.length > 0 && {
    'a request': `^${client} (?:call|sends to)`,
    'the sending of an answer': `${SERVER} sends to ${client}$`,
    'the arrival of an answer': `^${client} reply`,
  }),
  ...(type === 'IronRSLStore' && { 'a poll': `^(?:${client}|server\\d+) ${POLL_FRAME.goal}` }),
});

/** The names of the events of calls at which faults are aimed. */
export const aimsOf = (served: ServiceDeployment): readonly string[] =>
  Object.keys(callEventsOf(served, ''));

/** A power cut is rare, because the server then waits for its lease until the episode is over. */
const SERVER_FAULTS: readonly FaultKind[] = [
  ...(['crash', 'crash', 'crash', 'stop', 'stop', 'stop', 'powerCut'] as const),
  ...(['pause', 'pause', 'partition', 'partition', 'cut', 'reset'] as const),
];
const CLIENT_FAULTS: readonly FaultKind[] = ['reset', 'reset', 'partition', 'pause'];

/** The faults that a probe may trigger on a client. */
const CLIENT_PROBE_FAULTS: readonly FaultKind[] = [
  ...CLIENT_FAULTS,
  'cut',
  'delay',
  'split',
  'halfOpen',
];

/** Every fault that can begin at any time. */
const PROBE_FAULTS = [
  ...SERVER_FAULTS,
  ...FAULT_KINDS.filter(
    (kind) => !SERVER_FAULTS.includes(kind) && !FAULTS[kind].needs && kind !== 'drift',
  ),
];

/** An `after` that fires at the next event of any server, and hits the server that last became the leader. */
export const AT_LEADER = {
  name: 'a step of a server',
  event: SERVER,
  count: 1,
  delay: 0,
  victim: `${SERVER} takes startPhase2`,
};

export const canAim = (kinds: readonly FaultKind[]): boolean =>
  SERVER_FAULTS.some((kind) => kinds.includes(kind));

/** True if a fault waits for a probe. Later generators test this, so that a calm scenario, for one, stays calm. */
export const hasAimedFaults = ({ faults }: ServerScenario): boolean =>
  faults.some(({ aim }) => aim);

interface AimOptions {
  readonly kinds: readonly FaultKind[];
  readonly from: number;
  readonly until: number;
  readonly count: number;
}

/** Returns about `count` faults for the calls and probes before `until`, and one for each task of the operator. */
export function randomAimedFaults(
  random: Random,
  served: ServiceDeployment,
  { setup, calls, latency }: ServerScenario,
  { kinds, from, until, count }: AimOptions,
): readonly Fault[] {
  const servers = serverNames(setup.servers);
  const due = calls.filter(({ at }) => from <= at && at < until);
  const groups = byKind(due);
  const clients = Object.keys(CLIENTS).filter((name) =>
    calls.some(({ client }) => client === name),
  );
  const isPossible = (kind: FaultKind): boolean =>
    kinds.includes(kind) && (setup.data || !FAULTS[kind].mayKill);
  const randomFault = (
    choices: readonly FaultKind[],
    program: string,
    at: number,
    after: Fault['after'],
  ): Fault[] => {
    const possible = choices.filter(isPossible);
    if (possible.length === 0) return [];
    const kind = random.pick(possible);
    const duration = FAULTS[kind].isInstant ? 0 : random.pick([30, 300, 1_200]);
    return [{ kind, program, at, by: 0, for: duration, after }];
  };
  const randomDelay = (): number => (random.happens(0.5) ? 0 : random.below(3 * latency + 1));

  const aimAtProbe = (at: number): Fault[] => {
    const possible = PROBE_FAULTS.filter(isPossible);
    if (possible.length === 0) return [];
    const kind = random.pick(possible);
    const victims = [...servers, ...(CLIENT_PROBE_FAULTS.includes(kind) ? clients : [])];
    // Some probes fire only in an election or a restart. Terminating the leader causes both.
    const cause = random.happens(0.4)
      ? randomFault(['stop', 'crash'], random.pick(servers), at, AT_LEADER)
      : [];
    return [...cause, randomAimedFault(random, kind, victims, at)];
  };

  const aimAtCall = (): Fault[] => {
    const { client, at, op } = random.pick(random.pick(groups));
    const [name, event] = random.pick(Object.entries(callEventsOf(served, client)));
    // A lock, a watch, a scan or a transaction is a sequence of different requests.
    const isOneRequest = op !== 'scan' && served.operations.some((each) => each === op);
    const after = {
      name,
      event,
      count: 1 + random.below(isOneRequest ? 1 : random.pick([2, 4, 10])),
      delay: randomDelay(),
    };
    // The fault hits the client, all servers at once, or the server that last sent to the client or began to lead.
    if (random.happens(0.4)) return randomFault(CLIENT_FAULTS, client, at, after);
    if (name === 'the arrival of an answer' && random.happens(0.3))
      // The fault is drawn once, without a program, and copied to each server.
      return randomFault(['crash', 'powerCut'], '', at, after).flatMap((fault) =>
        servers.map((program) => ({ ...fault, program })),
      );
    const victim = `${SERVER} ${random.pick([`sends to ${client}$`, 'takes startPhase2'])}`;
    return randomFault(SERVER_FAULTS, random.pick(servers), at, { ...after, victim });
  };

  const randomTime = (): number => from + random.below(0.8 * (until - from));
  return [
    ...Array.from({ length: count }, () =>
      groups.length > 0 && random.happens(0.35) ? aimAtCall() : aimAtProbe(randomTime()),
    ),
    ...due.map(({ client, at }) => (client === OPERATOR ? aimAtProbe(at) : [])),
  ].flat();
}

/** Groups calls by protocol and operation, so that a rare kind is hit as often as a frequent one. */
function byKind(calls: readonly ScheduledCall[]): readonly (readonly ScheduledCall[])[] {
  const groups = new Map<string, ScheduledCall[]>();
  for (const call of calls) {
    const protocol = CLIENTS[call.client];
    if (protocol === undefined || call.op === 'probe') continue;
    const kind = `${protocol} ${call.library?.op ?? call.op}`;
    groups.set(kind, [...(groups.get(kind) ?? []), call]);
  }
  return [...groups.values()];
}

/** Aimed faults come in one episode of each such period, so that the service has to recover in between. */
const AIM_INTERVAL_MS = 90_000;

export function withAimedFaults(
  random: Random,
  served: ServiceDeployment,
  base: ServerScenario,
  { kinds, duration }: ServerScenarioOptions,
): ServerScenario {
  // Random faults often stop the service, and then there are few events to aim at.
  const isOnlyAimed = random.happens(0.4);
  // These are already aimed, at a start or a probe, or affect only a clock.
  const isAlwaysKept = ({ kind, fromStart, aim }: Fault) =>
    fromStart || aim || kind === 'jump' || kind === 'drift';
  const faults = base.faults.filter((fault) => !isOnlyAimed || isAlwaysKept(fault));
  for (let from = 0; from < duration; from += AIM_INTERVAL_MS) {
    const until = Math.min(duration, from + EPISODE_MS);
    const count = Math.ceil((until - from) / (isOnlyAimed ? 750 : 2_000));
    faults.push(...randomAimedFaults(random, served, base, { kinds, from, until, count }));
  }
  return { ...base, faults };
}
