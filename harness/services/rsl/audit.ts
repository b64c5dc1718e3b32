/**
 * # The audit of running replicas
 *
 * The audit is a sequence of liveness checks that looks for lasting damage after the faults have stopped. It makes no
 * write, because a write would repair much: it reveals a gap, restarts timers and clears caches. It requires that:
 *
 * 1. every pending request ends, and the replicas agree on a view;
 * 2. every member executes all that was decided. The invariants then require equal states;
 * 3. the leader answers a read of each key. The safety checks (B4, B7) require that the replies are current;
 * 4. queues, timers and traffic return to idle, and every voter is ready.
 *
 * Only a leader reads its own state. So in behaviours with *quiet phases*, in which the faults pause for an audit,
 * each replica gets to lead and is read from.
 */

import { IDLE_HEARTBEAT_PERIODS } from '../../../impl/rsl/links.ts';
import type { Replica as RunningReplica } from '../../../impl/rsl/replica.ts';
import { isWaiting } from '../../../impl/rsl/retry.ts';
import { plural } from '../../../impl/support/counts.ts';
import { IDLE } from '../../../protocol/framework/action.ts';
import { type Ballot, isBelow, isSame } from '../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { RslGhost } from '../../../refinement/rsl/ghost.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { PersistentClient } from '../../simulator/clients/requestClient.ts';
import { expectIdle } from '../../simulator/idle.ts';
import type { BoundedLiveness, HealedConditions, LivenessCheck } from '../../simulator/liveness.ts';
import { type CheckSequence, checksFrom, inSequence } from '../../simulator/livenessChain.ts';
import type { RslConfig } from './configuration.ts';
import {
  catchUpBound,
  expectQuiescence,
  formatReplicas,
  hasFixedMembers,
  IMPL_TIMING,
  replyBound,
  requiredReplicas,
} from './liveness.ts';
import { clientProtocolFor, WORKLOADS } from './requests.ts';
import { RSL_WAIVERS } from './waivers.ts';

export const CATCHES_UP = 'without further writes, every member catches up in time';
export const ELECTS = 'without further writes, a leader is elected in time';
const READS = 'without further writes, the leader answers reads in time';

/** Longer than a read takes, so that it is sent once. */
const READ_RETRY_MS = 1_000;

const IDLE_ACTIONS = [IDLE, 'sendHeartbeat', 'onHeartbeat', 'startEpoch'];
/** A timer may wake an idle replica this often for each heartbeat or epoch. */
const STEPS_PER_TIMER = 3;

/** An *orphaned* vote is one that the new leader never learned of. It keeps these actions and backlog items alive. */
const ORPHAN_ACTIONS = ['requestVotes', 'repeatVotes', 'requestSnapshot'];
const ORPHAN_BACKLOG = /retry timer|unfinished vote count/;

type Check = LivenessCheck<Message>;

/** The simulator updates `states` and `monitor` in place, so they always show the current step. */
export interface AuditedService {
  readonly config: RslConfig;
  readonly states: readonly Replica[];
  readonly monitor: { readonly ghost: RslGhost };
}

/** Runs the audit before or after a liveness check that writes; alone in quiet phases and with client libraries. */
export const withAudit = (
  { silent, begin }: BoundedLiveness<Message>,
  service: AuditedService,
): BoundedLiveness<Message> => ({
  silent,
  begin: inSequence(function* (healed) {
    const audit = new Audit(service, healed);
    if (healed.isQuietPhase || service.config.clientLibrary) return yield* audit.checks(healed);
    if (service.config.audit === 'afterWrite')
      return yield* audit.checks(yield* checksFrom(begin(healed)));
    return yield* checksFrom(begin(yield* audit.checks(healed)));
  }),
});

class Audit {
  readonly #service: AuditedService;
  /** Each audit has a client of its own, so its sequence numbers do not depend on earlier audits. */
  readonly #client: EndPoint;
  readonly #members: () => readonly number[];
  #seqno = 0;

  constructor(service: AuditedService, { live, seed = 0 }: HealedConditions) {
    this.#service = service;
    this.#client = (seed >>> 0).toString(16).padStart(8, '0');
    this.#members = requiredReplicas(live, service.states);
  }

  /** The simulator runs each yielded check until it passes, and resumes with the conditions at that time. */
  *checks(start: HealedConditions): CheckSequence<Message> {
    const { states, config } = this.#service;
    let healed = yield expectQuiescence(states, start, IMPL_TIMING);
    healed = yield this.#expectCaughtUp(healed);
    healed = yield this.#expectLeader(healed);
    healed = yield* this.#readAtLeader(healed);
    const canLoseOne =
      hasFixedMembers(states) && start.live.length > this.#state(0).constants.quorum;
    const terms = config.quietPhases !== undefined && canLoseOne ? start.live.length : 1;
    for (let term = 1; term < terms; term++) {
      // Cut the leader off until another is elected. Then reconnect it, and wait until all follow one leader.
      healed = yield this.#expectLeader(healed, this.#leader());
      healed = yield this.#expectLeader(healed);
      healed = yield* this.#readAtLeader(healed);
    }
    return yield this.#expectIdle(healed);
  }

  #expectCaughtUp(healed: HealedConditions): Check {
    const target = this.#service.monitor.ghost.history.length;
    const progress = (index: number): number => this.#state(index).executor.operationsComplete;
    return this.#check(CATCHES_UP, healed, () =>
      this.#members()
        .filter((index) => progress(index) < target)
        .map((index) => `${this.#name(index)}, at operation ${progress(index)} of ${target}`),
    );
  }

  /** All members must follow one leader, except for `cutOff`, which reaches no other. */
  #expectLeader(healed: HealedConditions, cutOff?: number): Check {
    const isElected = (): boolean =>
      this.#members().length === 0 || this.#leader(cutOff) !== undefined;
    return {
      ...this.#check(ELECTS, healed, () => (isElected() ? [] : ['the election'])),
      faults: { isCut: (from, to) => from !== to && (from === cutOff || to === cutOff) },
    };
  }

  #leader(cutOff?: number): number | undefined {
    const members = this.#members().filter((index) => index !== cutOff);
    return members.find((index) => {
      const { phase, maxBallotSent1a } = this.#state(index).proposer;
      return (
        phase === 2
        && members.every((each) => isSame(this.#state(each).election.view, maxBallotSent1a))
      );
    });
  }

  *#readAtLeader(start: HealedConditions): CheckSequence<Message> {
    const { application } = this.#service.config;
    const leader = this.#leader();
    let healed = start;
    if (leader === undefined) return healed;
    for (const request of WORKLOADS[application].reads) {
      const seqno = ++this.#seqno;
      const msg: Message = { type: 'request', seqno, request, isRead: true };
      const client = new PersistentClient(
        { client: this.#client, seqno, msg },
        [this.#name(leader)],
        clientProtocolFor(application),
        READ_RETRY_MS,
      );
      const isPending = (): boolean =>
        client.answeredBy.size === 0 && this.#members().includes(leader);
      const waitsFor = () => (isPending() ? [`the reply of ${this.#name(leader)}`] : []);
      healed = yield { ...this.#check(READS, healed, waitsFor), client };
    }
    return healed;
  }

  #expectIdle(healed: HealedConditions): Check {
    const { states } = this.#service;
    const { heartbeatPeriod, baselineViewTimeout } = this.#state(0).constants.parameters;
    const windowMs = IDLE_HEARTBEAT_PERIODS * heartbeatPeriod + healed.latency;
    const timers = (periodMs: number): number =>
      STEPS_PER_TIMER * (1 + Math.ceil(windowMs / periodMs));
    const members = this.#members();
    const hasOrphan = (index: number): boolean => hasOrphanedVote(this.#state(index));
    const check = expectIdle({
      hosts: new Map(members.map((index) => [index, this.#name(index)])),
      bound: this.#bound(healed),
      windowMs,
      actions: IDLE_ACTIONS,
      // A replica that was removed may keep sending until it is stopped.
      uncounted: 'ignore',
      maxSteps: states.length * timers(heartbeatPeriod) + timers(baselineViewTimeout),
      backlog: () =>
        this.#members().flatMap((index) =>
          (healed.backlogOf?.(index) ?? [])
            .filter((item) => !(hasOrphan(index) && ORPHAN_BACKLOG.test(item)))
            .map((item) => `${this.#name(index)}'s ${item}`),
        ),
      details: () => formatReplicas(states, healed),
    });
    return {
      ...check,
      observe(host, action, now) {
        const isWaived = ORPHAN_ACTIONS.includes(action) && members.some(hasOrphan);
        if (!isWaived) check.observe(host, action, now);
      },
      // This is the audit's last check.
      waivable: [RSL_WAIVERS.orphanedVote, RSL_WAIVERS.compatibleReplicas],
      waived: () => (members.some(hasOrphan) ? [RSL_WAIVERS.orphanedVote] : []),
    };
  }

  #check(property: string, healed: HealedConditions, waitsFor: Check['waitsFor']): Check {
    const details = () => formatReplicas(this.#service.states, healed);
    return { property, bound: this.#bound(healed), observe: () => {}, waitsFor, details };
  }

  /** The time for an election, and for catching up. */
  #bound(healed: HealedConditions): number {
    const { states, config } = this.#service;
    return (
      replyBound(states, healed, IMPL_TIMING, 0, READ_RETRY_MS)
      + catchUpBound(states.length, IMPL_TIMING, config.parameters, healed)
    );
  }

  #state(index: number): Replica {
    return this.#service.states[index] as Replica;
  }

  #name(index: number): EndPoint {
    return this.#state(index).constants.me;
  }
}

/** True if the replica knows a vote of an earlier view, for an operation that it has not executed. */
function hasOrphanedVote({ acceptor, learner, election, executor }: Replica): boolean {
  const isOrphan = (operation: number, ballot: Ballot): boolean =>
    operation >= executor.operationsComplete && isBelow(ballot, election.view);
  return (
    [...acceptor.votes].some(([operation, { ballot }]) => isOrphan(operation, ballot))
    || [...learner.tallies.keys()].some((operation) => isOrphan(operation, learner.maxBallotSeen))
  );
}

/** In a *round*, each replica leads one view. Timeouts double with each view, so this many rounds mean a livelock. */
const MAX_ROUNDS_OF_VIEWS = 200;

export function watchViews(states: readonly Replica[]): () => string | undefined {
  const round = (): number => Math.max(...states.map(({ election }) => election.view.seqno));
  const first = round();
  return () =>
    round() - first > MAX_ROUNDS_OF_VIEWS
      ? `the view has changed over ${MAX_ROUNDS_OF_VIEWS} times`
      : undefined;
}

/** Describes what a running replica still holds or waits for. */
export function backlogOf(r: RunningReplica): readonly string[] {
  const { proposer, executor, backPressure, membership, constants } = r;
  const { operationsComplete, checkpoint = operationsComplete } = executor;
  const counts = {
    'queued request': proposer.requestQueue.length,
    'undecided proposal': proposer.proposed.size,
    'unfinished vote count': r.learner.tallies.size,
    'fetched decision': r.catchUp.fetched.length,
    'forwarded request': r.forwarded.size,
    'held client': backPressure.held,
    'pending byte': backPressure.total,
    'unsaved operation': operationsComplete - checkpoint,
  };
  const isVoter =
    membership.configurationAt(operationsComplete)?.voters.includes(constants.index) ?? true;
  const notReady = isVoter ? r.status.notReadyReason?.() : undefined;
  return [
    ...Object.entries(counts).flatMap(([noun, count]) => (count === 0 ? [] : plural(count, noun))),
    ...(isWaiting(r) ? ['retry timer'] : []),
    ...(r.retry.isSnapshotPending ? ['wait for a snapshot'] : []),
    ...(notReady === undefined ? [] : [`state "${notReady}"`]),
  ];
}
