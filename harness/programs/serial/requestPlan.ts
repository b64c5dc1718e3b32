/** # Plans which `requests` a behaviour sends, from which client, and when */

import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { Random } from '../../simulation/random.ts';
import {
  type DeploymentScenario,
  randomOffsets,
  randomStragglerRate,
  type ScenarioCall,
} from '../scenario.ts';
import type { StepInterval } from './orders.ts';
import {
  formatIndex,
  type HttpReply,
  type OutgoingHttpRequest,
  type RequestsDescription,
  type RequestsPart,
} from './requests.ts';

/** `client0` sends `setup` and `after`. Each other client sends one request of `concurrent`. */
export const REQUEST_CLIENTS = ['client0', 'client1', 'client2', 'client3', 'client4'] as const;

export const settleOf = ({ settle = 1_000 }: RequestsDescription): number => settle;

export interface PlannedRequest {
  readonly client: string;
  readonly round: number;
  readonly wait: number;
  readonly request: OutgoingHttpRequest;
  /** Set only for requests of `concurrent`. */
  readonly call?: ScenarioCall;
}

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
  const { concurrent, setup = [] } = requests;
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
  // `eventually` counts from about the time of the concurrent requests.
  const healsAt = (setup.length + 1) * settleOf(requests);
  const stragglers = randomStragglerRate(random);
  return { counts, leftOut: [], latency, stragglers, healsAt, endsAt: 0, faults: [], calls };
}

/** All requests of a behaviour, by round. `hosts` are the copies of the server. */
export function planOf(
  requests: RequestsDescription,
  { calls, faults }: DeploymentScenario,
  hosts: readonly string[],
  timeoutMs: number,
): readonly PlannedRequest[] {
  if (faults.length > 0 || calls.some(({ request }) => request === undefined))
    throw new UsageError(
      'the failure file is not from a campaign with `requests`; run the campaign again',
    );
  const outgoing = (part: RequestsPart, index: number, copy = 0): OutgoingHttpRequest => {
    if (requests[part]?.[index] !== undefined)
      return { part, index, host: hosts[copy % hosts.length] ?? '', timeoutMs };
    throw new UsageError(
      `the failure file sends ${formatIndex({ part, index })}, which no longer exists; run the campaign again`,
    );
  };
  const inSequence = (part: RequestsPart, firstRound: number): PlannedRequest[] =>
    (requests[part] ?? []).map((_, index) => ({
      client: REQUEST_CLIENTS[0],
      round: firstRound + index,
      wait: part === 'after' && index > 0 ? 0 : settleOf(requests),
      request: outgoing(part, index),
    }));
  const setup = inSequence('setup', 0);
  const concurrent = calls.map((call) => ({
    client: call.client,
    round: setup.length + (call.round ?? 0),
    wait: call.wait,
    call,
    request: outgoing('concurrent', call.request?.index ?? 0, call.request?.copy),
  }));
  const lastRound = Math.max(setup.length, ...concurrent.map(({ round }) => round));
  return [...setup, ...concurrent, ...inSequence('after', lastRound + 1)];
}
