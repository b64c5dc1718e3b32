/** # Plans which `requests` a behaviour sends, from which client, and when */

import { UsageError } from '../../../impl/support/usageError.ts';
import type { Random } from '../../simulator/random.ts';
import {
  type DeploymentScenario,
  randomOffsets,
  randomStragglerRate,
  type ScenarioCall,
} from '../scenario.ts';
import type { StepInterval } from './orders.ts';
import {
  type ClientTask,
  formatIndex,
  type HttpReply,
  type OutgoingHttpRequest,
  type RequestsDescription,
  type RequestsPart,
} from './requests.ts';

/** How many equal requests a burst sends at once: over three times the default size of common connection pools. */
export const BURST_SIZE = 32;

/** The client that sends `setup` and `after`. Each other client sends one request of `concurrent`. */
const SEQUENTIAL_CLIENT = 'client0';
export const REQUEST_CLIENTS = Array.from(
  { length: BURST_SIZE + 1 },
  (_, index) => `client${index}`,
);

/** A client repeats its request this long after a crash, so that common leases have expired. */
export const RETRY_MS = 31_000;

export const settleOf = ({ settle = 1_000 }: RequestsDescription): number => settle;

/** What `setup` has left is read after this share of `settle`, just before the concurrent requests. */
const SETUP_READ_SHARE = 0.9;

/** About the time of the concurrent requests, from which `eventually` counts. */
const firstSentAt = (requests: RequestsDescription): number =>
  ((requests.setup?.length ?? 0) + 1) * settleOf(requests);

export interface PlannedCall<Task extends ClientTask = ClientTask> {
  readonly client: string;
  /** A round starts when all calls of earlier rounds have ended. A call without a round delays no other client. */
  readonly round?: number;
  readonly wait: number;
  readonly request: Task;
  /** Set only for requests of `concurrent`. */
  readonly call?: ScenarioCall;
}

export type PlannedRequest = PlannedCall<OutgoingHttpRequest>;

export const isRequest = (call: PlannedCall): call is PlannedRequest =>
  typeof call.request !== 'string';

/** Weighted towards two requests, which is enough for a typical race. Four already have 24 serial orders. */
const REQUEST_COUNTS = [2, 2, 2, 2, 2, 2, 3, 3, 3, 4];

/** A request with its outcome. */
export interface HttpExchange extends StepInterval {
  readonly planned: PlannedRequest;
  /** Such as `POST /signup`. */
  readonly name: string;
  readonly reply: HttpReply | undefined;
  /** The step in which the client received the response or gave up. `failure` is the reason for giving up. */
  readonly lastStep: number;
  readonly failure?: string;
  /** The start of the response's body. */
  readonly body?: string | undefined;
}

/** `copies` is the number of copies of the server under these `counts`. */
export function randomRequestScenario(
  random: Random,
  requests: RequestsDescription,
  counts: DeploymentScenario['counts'],
  copies: number,
): DeploymentScenario {
  const latency = random.pick([1, 5, 5]);
  const offsets = randomOffsets(random, random.pick(REQUEST_COUNTS), latency);
  const { concurrent } = requests;
  // A request races with itself more often than with any other.
  const repeated = random.happens(0.25) ? random.below(concurrent.length) : undefined;
  const calls = offsets.map((offset, index) => ({
    client: `client${index + 1}`,
    id: index + 1,
    seed: 0,
    round: 0,
    wait: settleOf(requests) + offset,
    request: { index: repeated ?? random.below(concurrent.length), copy: random.below(copies) },
  }));
  const healsAt = firstSentAt(requests);
  const stragglers = randomStragglerRate(random);
  return { counts, leftOut: [], latency, stragglers, healsAt, endsAt: 0, faults: [], calls };
}

/** The scenario in which `calls` are sent at once, or one after the other if they have a `round` of their own. */
export function scenarioOf(
  requests: RequestsDescription,
  { counts, leftOut }: Pick<DeploymentScenario, 'counts' | 'leftOut'>,
  calls: readonly (Pick<ScenarioCall, 'request'> & Partial<ScenarioCall>)[],
): DeploymentScenario {
  const wait = settleOf(requests);
  const numbered = calls.map((call, index) => ({
    client: `client${index + 1}`,
    id: index + 1,
    seed: 0,
    round: 0,
    wait,
    ...call,
  }));
  const laterWaits = numbered.reduce((sum, call) => sum + (call.round === 0 ? 0 : call.wait), 0);
  const healsAt = firstSentAt(requests) + laterWaits;
  return { counts, leftOut, latency: 1, healsAt, endsAt: 0, faults: [], calls: numbered };
}

/** All calls of a behaviour, by round. `hosts` are the copies of the server. */
export function planOf(
  requests: RequestsDescription,
  { calls, faults, order, burst, advancesSequences, drainMs = 0 }: DeploymentScenario,
  hosts: readonly string[],
  within: number,
): readonly PlannedCall[] {
  const isForeign = ({ request, client }: ScenarioCall): boolean =>
    request === undefined || REQUEST_CLIENTS.indexOf(client) < 1;
  if (faults.some(({ atChoice }) => atChoice === undefined) || calls.some(isForeign))
    throw new UsageError(
      'the failure file is not from a campaign with `requests`; run the campaign again',
    );
  const outgoing = (part: RequestsPart, index: number, copy = 0): OutgoingHttpRequest => {
    // In an order or a burst, a request may have to wait for all the others.
    const turns =
      part === 'concurrent' && (order || burst) ? calls.filter(({ round }) => !round).length : 1;
    if (requests[part]?.[index] !== undefined)
      return { part, index, host: hosts[copy % hosts.length] ?? '', timeoutMs: turns * within };
    throw new UsageError(
      `the failure file sends ${formatIndex({ part, index })}, which no longer exists; run the campaign again`,
    );
  };
  const tasksOf = (part: RequestsPart): readonly ClientTask[] =>
    (requests[part] ?? []).map((_, index) => outgoing(part, index));
  const settle = settleOf(requests);
  const before = [
    ...tasksOf('setup'),
    ...(advancesSequences ? (['advance sequences'] as const) : []),
  ].map((request, round) => ({
    client: SEQUENTIAL_CLIENT,
    round,
    wait: typeof request === 'string' ? 0 : settle,
    request,
  }));
  const concurrent = calls.map((call) => ({
    client: call.client,
    round: before.length + (call.round ?? 0),
    wait: call.wait,
    call,
    request: outgoing('concurrent', call.request?.index ?? 0, call.request?.copy),
  }));
  const lastRound = Math.max(before.length, ...concurrent.map(({ round }) => round));
  const after = ['read contents' as const, ...tasksOf('after')].map((request, index) => ({
    client: SEQUENTIAL_CLIENT,
    round: lastRound + 1 + index,
    wait: index === 0 ? settle + drainMs : 0,
    request,
  }));
  const reading: PlannedCall = {
    client: SEQUENTIAL_CLIENT,
    wait: Math.floor(SETUP_READ_SHARE * settle),
    request: 'read setup',
  };
  return [...before, reading, ...concurrent, ...after];
}
