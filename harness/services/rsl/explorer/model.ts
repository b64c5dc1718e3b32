/**
 * # The explorer's model of the replicated service
 *
 * Builds the model of one *part* (a subset of the actions with an initial state; see `parts.ts`) at one size. Pass a
 * different refinement to explore a mutated protocol.
 */

import { type Ballot, isSame, NO_BALLOT, showBallot } from '../../../../protocol/rsl/ballot.ts';
import type { Batch, Message } from '../../../../protocol/rsl/messages.ts';
import type { Proposer } from '../../../../protocol/rsl/proposerState.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { initRetry, type Retry } from '../../../../protocol/rsl/retry.ts';
import { ignore } from '../../../../protocol/rsl/rsl.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import type { RslGhost } from '../../../../refinement/rsl/ghost.ts';
import { rslRefinement } from '../../../../refinement/rsl/service.ts';
import { type Application, application } from '../../../../spec/apps/application.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import type { State as Service } from '../../../../spec/replication/service.ts';
import { withoutActions } from '../../../explorer/exploration.ts';
import type { PossibleStep } from '../../../explorer/hosts/hostSteps.ts';
import { SystemModel } from '../../../explorer/hosts/systemModel.ts';
import type { SystemState } from '../../../explorer/hosts/systemState.ts';
import type { Transition } from '../../../explorer/hosts/transition.ts';
import { votesGoToAll, votesGoToLeader } from '../voteRouting.ts';
import {
  type InstanceSize,
  isWithin,
  lastBallotOf,
  NOW,
  parametersOf,
  replicasOf,
  showSize,
} from './instance.ts';
import type { RslPart } from './parts.ts';
import { SetupRun } from './setupRun.ts';
import { symmetryOf } from './symmetryCheck.ts';

const isRead = (request: Bytes): boolean => request.startsWith('?');

/**
 * The application of all explored instances. It appends each request to its state and replies with that state. So
 * replicas that have executed different requests, a different order, or a duplicate differ in their states and replies.
 * A request that starts with `?` is read-only.
 */
export const journal: Application = application<string>({
  name: 'Journal',
  initial: '',
  handle: (log, request) => {
    const state = isRead(request) ? log : `${log}${request};`;
    return { state, reply: state };
  },
  reads: isRead,
  serialize: (log) => log,
  deserialize: (bytes) => (bytes === '' || bytes.endsWith(';') ? bytes : undefined),
});

export type RslRefinement = SystemRefinement<Replica, Message, RslGhost, Service>;
export type RslModel = SystemModel<Replica, Message, RslGhost, Service>;
export type RslState = SystemState<Replica, Message, RslGhost>;
export type RslMove = Transition<Replica, Message, RslGhost>;

/** Expensive invariants are checked in one of this many states. */
export const SAMPLE_EVERY = 64;

export interface RslModelOptions {
  /** Default: the unmutated protocol. */
  readonly refinement?: RslRefinement;
  /** The protocol of the setup run. Default: `refinement`. */
  readonly before?: RslRefinement;
  /** Whether to merge states that differ only in names. Default: true. */
  readonly symmetry?: boolean;
  /** Whether to reduce replicas to their `normalForm`. Default: true. */
  readonly normal?: boolean;
  /** Whether each stuttering step is a transition of its own, as the liveness check needs. Default: false. */
  readonly separate?: boolean;
}

export function refinementOf(part: RslPart, size: InstanceSize): RslRefinement {
  const { members, parameters, votesTo } = part;
  const refinement = rslRefinement(
    journal,
    replicasOf(size),
    parametersOf(size, parameters),
    members && { founders: size.replicas, administrators: [], ...members },
  );
  const routeVotes = votesTo === 'leader' ? votesGoToLeader : votesGoToAll;
  return { ...refinement, protocol: routeVotes(refinement.protocol) };
}

export function rslModel(
  part: RslPart,
  size: InstanceSize,
  options: RslModelOptions = {},
): RslModel {
  const { refinement = refinementOf(part, size), separate = false } = options;
  const { symmetry = true, normal = true, before = refinement } = options;
  const initial = part.begin(new SetupRun(before, NOW), size);
  const omittedEverywhere = part.without.filter(
    ({ except = () => [] }) => except(size).length === 0,
  );
  // Ignoring a packet is a stuttering step, which is modelled only with `separate`.
  const without = separate ? omittedEverywhere : [...omittedEverywhere, { actions: [ignore.name] }];
  return new SystemModel(withoutActions(refinement, without), {
    name: nameOf(part, size),
    beginning: initial,
    restarts: size.restarts,
    clockReadings: [NOW],
    allows: stepFilter(part, size),
    // With reads, a leader keeps using its promises, so the normal form does not apply.
    ...(normal && !part.later && { normal: (r) => normalForm(r, size) }),
    ...(symmetry && { symmetry: symmetryOf(part, size, initial) }),
    clients: part.later && (({ states }) => part.later?.(states) ?? []),
    ghost: 'packets',
    countsIdle: false,
    separate,
    sampleEvery: SAMPLE_EVERY,
    showState: ({ hosts, ghost }, moved) =>
      [
        // If a client took the step, no host has moved.
        ...(moved?.value === undefined ? hosts : [moved]).map(({ value }) => showReplica(value)),
        ...(ghost ? [showChosen(ghost.value)] : []),
      ].join('; '),
  });
}

/** Returns a predicate for the steps that the instance allows. */
export function stepFilter(
  part: RslPart,
  size: InstanceSize,
): (step: PossibleStep<Replica, Message>) => boolean {
  const lastBallot = lastBallotOf(size);
  const indexes = [...replicasOf(size).keys()];
  const stopped = new Set(part.stopped);
  const without = new Map<string, ReadonlySet<number>>();
  for (const { actions, except = () => [] } of part.without) {
    const exempt = except(size);
    const omittedAt = new Set(indexes.filter((index) => !exempt.includes(index)));
    for (const action of actions) without.set(action, omittedAt);
  }
  return (step) =>
    !stopped.has(step.place)
    && !without.get(step.action)?.has(step.place)
    && isWithin(step, size, lastBallot);
}

export const nameOf = ({ name }: RslPart, size: InstanceSize): string =>
  `rsl, ${name}: ${showSize(size)}`;

/**
 * Clears the data that a replica will never read again. States that differ only in such data behave identically, so one
 * represents them all, and invariants are checked on that one. This is sound only in an instance, which is bounded and
 * has fixed clocks:
 *
 * - All expired deadlines are equivalent.
 * - Only the parity of the retry count matters, and not even that after progress.
 * - A proposer that no longer leads, or has proposed all operations, does not need its promises or queued requests. It
 *   starts afresh when it leads again.
 */
export function normalForm(r: Replica, size: InstanceSize): Replica {
  const retry = normalRetry(r);
  const proposer = normalProposer(r.proposer, size);
  const { election, nextHeartbeat } = r;
  const hasNoDeadlines = election.epochEnd === 0 && nextHeartbeat === 0;
  if (hasNoDeadlines && retry === r.retry && proposer === r.proposer) return r;
  return {
    ...r,
    nextHeartbeat: 0,
    retry,
    election: election.epochEnd === 0 ? election : { ...election, epochEnd: 0 },
    proposer,
  };
}

function normalRetry({ retry, election, executor }: Replica): Retry {
  const hasProgressed =
    !isSame(retry.view, election.view) || retry.operation !== executor.operationsComplete;
  if (hasProgressed) return isSame(retry.view, NO_BALLOT) ? retry : initRetry();
  if (retry.time === 0 && retry.tries < 2) return retry;
  return { ...retry, time: 0, tries: retry.tries % 2 };
}

function normalProposer(p: Proposer, { operations }: InstanceSize): Proposer {
  const isDone = p.phase === 0 || (p.phase === 2 && p.nextOperation >= operations);
  if (!isDone) return p;
  if (p.received1bs.size + p.highestRequested.size + p.requestQueue.length === 0) return p;
  return { ...p, received1bs: new Map(), highestRequested: new Map(), requestQueue: [] };
}

// Formatting of states for reports.

const showBatch = (batch: Batch): string =>
  `[${batch.map(({ client, seqno }) => `${client}#${seqno}`).join(' ')}]`;

const showVote = (ballot: Ballot, batch: Batch): string =>
  `${showBallot(ballot)} ${showBatch(batch)}`;

/** Such as `b leads 1.1 (phase 1), promised 1.1, voted {0: 1.0 [c0#1]}`. */
export function showReplica(r: Replica): string {
  const { constants, proposer, election, acceptor, executor } = r;
  const votes = [...acceptor.votes].map(
    ([operation, { ballot, batch }]) => `${operation}: ${showVote(ballot, batch)}`,
  );
  const promises = proposer.phase === 1 ? `, ${proposer.received1bs.size} promises` : '';
  const leads = `leads ${showBallot(proposer.maxBallotSent1a)} (phase ${proposer.phase}${promises})`;
  const { suspectors } = election;
  return [
    `${constants.me} ${proposer.phase > 0 ? leads : `in view ${showBallot(election.view)}`}`,
    ...(suspectors.size > 0 ? [`suspected by ${suspectors.size}`] : []),
    ...(acceptor.maxBallot.seqno > 0 ? [`promised ${showBallot(acceptor.maxBallot)}`] : []),
    ...(votes.length > 0 ? [`voted {${votes.join(', ')}}`] : []),
    ...(acceptor.logTruncationPoint > 0 ? [`log from ${acceptor.logTruncationPoint}`] : []),
    ...(executor.operationsComplete > 0 ? [`executed ${executor.operationsComplete}`] : []),
  ].join(', ');
}

/** Formats the requests that have taken effect. */
export const showChosen = ({ history }: RslGhost): string =>
  `effective ⟨${[...history.state.executed].map(({ client, seqno }) => `${client}#${seqno}`).join(' ')}⟩`;
