/** # Which of the `requests` a behaviour sends, from which client, and when */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { Random } from '../../simulation/random.ts';
import {
  type DeploymentScenario,
  randomOffsets,
  randomStragglerRate,
  type ScenarioCall,
} from '../scenario.ts';
import { formatIndex, type Part, type Requests } from './requests.ts';
import type { Sending } from './send.ts';

/** The first sends `setup` and `after`, and each of the others one of `concurrent`. */
export const REQUEST_CLIENTS = ['client0', 'client1', 'client2', 'client3', 'client4'] as const;

export const settleOf = ({ settle = 1_000 }: Requests): number => settle;

export interface PlannedRequest {
  readonly client: string;
  readonly round: number;
  readonly wait: number;
  readonly request: Sending;
  /** Only for one of `concurrent`. */
  readonly call?: ScenarioCall;
}

/** Most races need two requests, and four have 24 serial orders. */
const SIZES = [2, 2, 2, 2, 2, 2, 3, 3, 3, 4];

/** `copies` is how many copies of the server there are with these `counts`. */
export function drawRequests(
  random: Random,
  requests: Requests,
  counts: DeploymentScenario['counts'],
  copies: number,
): DeploymentScenario {
  const latency = random.pick([1, 5, 5]);
  const offsets = randomOffsets(random, random.pick(SIZES), latency);
  const { concurrent, setup = [] } = requests;
  // A request races with itself more often than with any other.
  const repeated = random.happens(0.25) ? random.below(concurrent.length) : undefined;
  const calls = offsets.map((offset, index) => ({
    ...{ client: `client${index + 1}`, id: index + 1, seed: 0, round: 0 },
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
  requests: Requests,
  { calls, faults }: DeploymentScenario,
  hosts: readonly string[],
  timeoutMs: number,
): readonly PlannedRequest[] {
  if (faults.length > 0 || calls.some(({ request }) => request === undefined))
    throw new UsageError('the failure file is not one of `requests`; run the campaign again');
  const sending = (part: Part, index: number, copy = 0): Sending => {
    if (requests[part]?.[index] !== undefined)
      return { part, index, host: hosts[copy % hosts.length] ?? '', timeoutMs };
    throw new UsageError(
      `the failure file sends ${formatIndex({ part, index })}, which is no longer there; run the campaign again`,
    );
  };
  const inSequence = (part: Part, firstRound: number): PlannedRequest[] =>
    (requests[part] ?? []).map((_, index) => ({
      ...{ client: REQUEST_CLIENTS[0], round: firstRound + index },
      wait: part === 'after' && index > 0 ? 0 : settleOf(requests),
      request: sending(part, index),
    }));
  const setup = inSequence('setup', 0);
  const concurrent = calls.map((call) => ({
    ...{ client: call.client, round: setup.length + (call.round ?? 0), wait: call.wait, call },
    request: sending('concurrent', call.request?.index ?? 0, call.request?.copy),
  }));
  const lastRound = Math.max(setup.length, ...concurrent.map(({ round }) => round));
  return [...setup, ...concurrent, ...inSequence('after', lastRound + 1)];
}
