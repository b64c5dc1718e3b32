/**
 * # A replicated service, as a model
 *
 * The model of a part of it, in a size. With a refinement of its own it is the model of a changed
 * protocol.
 */

import { type Ballot, isSame, NO_BALLOT, showBallot } from '../../../../protocol/rsl/ballot.ts';
import type { Batch, Message } from '../../../../protocol/rsl/messages.ts';
import type { Proposer } from '../../../../protocol/rsl/proposer.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { initRetry, type Retry } from '../../../../protocol/rsl/retry.ts';
import { ignore } from '../../../../protocol/rsl/rsl.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import type { Ghost } from '../../../../refinement/rsl/ghost.ts';
import { rslRefinement } from '../../../../refinement/rsl/service.ts';
import { type Application, application } from '../../../../spec/apps/application.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import type { State as Service } from '../../../../spec/replication/service.ts';
import { leavingOut } from '../../../search/explorer/exploration.ts';
import type { PossibleStep } from '../../../search/explorer/hostSteps.ts';
import { SystemModel } from '../../../search/explorer/systemModel.ts';
import type { SystemState } from '../../../search/explorer/systemState.ts';
import type { Transition } from '../../../search/explorer/transition.ts';
import { votesGoToAll, votesGoToLeader } from '../voteRouting.ts';
import {
  isWithin,
  lastBallotOf,
  NOW,
  parametersOf,
  replicasOf,
  type Size,
  showSize,
} from './instance.ts';
import type { Part } from './parts.ts';
import { SetupRun } from './setupRun.ts';
import { symmetryOf } from './symmetryCheck.ts';

const isQuestion = (request: Bytes): boolean => request.startsWith('?');

/**
 * The journal. The application of the explorer's instances: it writes down every request that it is asked, and
 * replies with all that it has written. So two replicas that have executed different requests, or the same in
 * different orders, or one of them twice, have different states and give different replies. A request that begins
 * with a question mark only reads what is written.
 */
export const journal: Application = application<string>({
  name: 'Journal',
  initial: '',
  handle: (written, request) => {
    const state = isQuestion(request) ? written : `${written}${request};`;
    return { state, reply: state };
  },
  reads: isQuestion,
  serialize: (written) => written,
  deserialize: (bytes) => (bytes === '' || bytes.endsWith(';') ? bytes : undefined),
});

export type RslRefinement = SystemRefinement<Replica, Message, Ghost, Service>;
export type RslModel = SystemModel<Replica, Message, Ghost, Service>;
export type RslState = SystemState<Replica, Message, Ghost>;
export type RslMove = Transition<Replica, Message, Ghost>;

/** Of so many states, the laws that take long are asked of one. */
export const SAMPLE_EVERY = 64;

export interface RslModelOptions {
  /** By default, the protocol as it is. */
  readonly refinement?: RslRefinement;
  /** By whose rules it begins; by default, those of the refinement. */
  readonly before?: RslRefinement;
  /** Whether states that differ in names only are one; by default they are. */
  readonly symmetry?: boolean;
  /** Whether what a replica never looks at again is forgotten; by default it is. */
  readonly normal?: boolean;
  readonly separate?: boolean;
}

export function refinementOf(part: Part, size: Size): RslRefinement {
  const { members, parameters, votesTo } = part;
  const refinement = rslRefinement(
    journal,
    replicasOf(size),
    parametersOf(size, parameters),
    members && { founders: size.replicas, administrators: [], ...members },
  );
  const asks = votesTo === 'leader' ? votesGoToLeader : votesGoToAll;
  return { ...refinement, protocol: asks(refinement.protocol) };
}

export function rslModel(part: Part, size: Size, options: RslModelOptions = {}): RslModel {
  const { refinement = refinementOf(part, size), separate = false } = options;
  const { symmetry = true, normal = true, before = refinement } = options;
  const beginning = part.begin(new SetupRun(before, NOW), size);
  const nowhere = part.without.filter(({ except = () => [] }) => except(size).length === 0);
  // To ignore a packet changes nothing, and is a step only where such steps are separate.
  const without = separate ? nowhere : [...nowhere, { actions: [ignore.name] }];
  return new SystemModel(leavingOut(refinement, without), {
    name: nameOf(part, size),
    beginning,
    restarts: size.restarts,
    clockReadings: [NOW],
    allows: stepsOf(part, size),
    // Where clients read, a leader looks at its promises to the end.
    ...(normal && !part.later && { normal: (r) => normalForm(r, size) }),
    ...(symmetry && { symmetry: symmetryOf(part, size, beginning) }),
    clients: part.later && (({ states }) => part.later?.(states) ?? []),
    ghost: 'packets',
    countsIdle: false,
    separate,
    sampleEvery: SAMPLE_EVERY,
    showState: ({ hosts, ghost }, moved) =>
      [
        // Where a client has sent something, no host has moved.
        ...(moved?.value === undefined ? hosts : [moved]).map(({ value }) => showReplica(value)),
        ...(ghost ? [showChosen(ghost.value)] : []),
      ].join('; '),
  });
}

/** Whether an instance has a step. */
export function stepsOf(part: Part, size: Size): (step: PossibleStep<Replica, Message>) => boolean {
  const lastBallot = lastBallotOf(size);
  const places = [...replicasOf(size).keys()];
  const stopped = new Set(part.stopped);
  const without = new Map<string, ReadonlySet<number>>();
  for (const { actions, except = () => [] } of part.without) {
    const kept = except(size);
    const lacking = new Set(places.filter((place) => !kept.includes(place)));
    for (const action of actions) without.set(action, lacking);
  }
  return (step) =>
    !stopped.has(step.place)
    && !without.get(step.action)?.has(step.place)
    && isWithin(step, size, lastBallot);
}

export const nameOf = ({ name }: Part, size: Size): string => `rsl, ${name}: ${showSize(size)}`;

// What a replica will never look at again. Two states of a replica that differ only in such things do the same for
// ever, and one stands for both; laws are asked of that one. It is so only in an instance, where clocks stand still
// and what happens is bounded: - a time that has come has come, whichever it is; - of tries it counts only whether
// the next is a first or a second one, and nothing if something has moved since then; - a proposer that leads no
// more, or has proposed all operations there are, needs neither its promises nor to know what clients ask for, until
// it leads again and begins anew.

/** The state that stands for a given one. */
export function normalForm(r: Replica, size: Size): Replica {
  const retry = normalRetry(r);
  const proposer = normalProposer(r.proposer, size);
  const { election, nextHeartbeat } = r;
  const isTimeless = election.epochEnd === 0 && nextHeartbeat === 0;
  if (isTimeless && retry === r.retry && proposer === r.proposer) return r;
  return {
    ...r,
    nextHeartbeat: 0,
    retry,
    election: election.epochEnd === 0 ? election : { ...election, epochEnd: 0 },
    proposer,
  };
}

function normalRetry({ retry, election, executor }: Replica): Retry {
  const hasMoved =
    !isSame(retry.view, election.view) || retry.operation !== executor.operationsComplete;
  if (hasMoved) return isSame(retry.view, NO_BALLOT) ? retry : initRetry();
  if (retry.time === 0 && retry.tries < 2) return retry;
  return { ...retry, time: 0, tries: retry.tries % 2 };
}

function normalProposer(p: Proposer, { operations }: Size): Proposer {
  const isDone = p.phase === 0 || (p.phase === 2 && p.nextOperation >= operations);
  if (!isDone) return p;
  if (p.received1bs.size + p.highestRequested.size + p.requestQueue.length === 0) return p;
  return { ...p, received1bs: new Map(), highestRequested: new Map(), requestQueue: [] };
}

// States of a replicated service, for a reader.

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

/** What has taken effect. */
export const showChosen = ({ history }: Ghost): string =>
  `effective ⟨${[...history.state.executed].map(({ client, seqno }) => `${client}#${seqno}`).join(' ')}⟩`;
