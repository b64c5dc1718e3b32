/**
 * # What is decided survives
 *
 * The part of RSL's theorem that states that no decided operation is lost. Nothing checks that this statement is the
 * right one, so it calls neither the protocol nor the proof, whose bugs it would share.
 *
 * **Disks.** The guarantees hold in every reachable state, and a replica with a disk may restart at any time. So they also hold
 * right after all of these have restarted, when each has only what the protocol's `restart` leaves. A replica without a disk
 * never restarts, and its memory counts.
 *
 * **Quorums.** Majorities intersect. So if a majority of the voters stores something, every quorum includes a replica
 * that does.
 *
 * **Which voters.** If replicas are fixed, all vote. Otherwise an operation is first kept by its own voters, as votes, and then
 * by the voters of a later operation, as part of their states. Neither group suffices at all times. The old voters truncate their logs
 * once the new ones have checkpoints. And the new voters take over before a majority of them has one.
 *
 * **Compatible replicas** have no disks, and do not compare their windows. One with a smaller window drops votes too early.
 *
 * ## Departures from IronFleet
 *
 * All of this is new. IronFleet's replicas do not restart, and its theorem is only about packets.
 */
import type { Constants } from '../../protocol/rsl/configuration.ts';
import type { ExecutedState } from '../../protocol/rsl/executor.ts';
import type {
  Batch,
  MemberConfiguration,
  Message,
  Operation,
  ReplyCache,
} from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { AppState } from '../../spec/apps/application.ts';
import { has, identical, isMajority } from '../framework/proof/facts.ts';
import type { Conditions, HostStep } from '../framework/proof/layeredProof.ts';
import { below } from './values.ts';

type Setting = Pick<Constants, 'replicas' | 'parameters' | 'members'>;

/** What is the same on all replicas that have executed the operations before `operation`. */
export interface ReplicatedState {
  readonly operation: Operation;
  readonly app: AppState;
  /** Empty for compatible replicas, which do not replicate it. */
  readonly replyCache: ReplyCache;
  readonly forgotten: number;
  readonly configurations: readonly MemberConfiguration[] | undefined;
}

export const replicatedStateOf = ({ parameters }: Setting, e: ExecutedState): ReplicatedState => ({
  operation: e.operationsComplete,
  app: e.app,
  replyCache: parameters.compatible ? new Map() : e.replyCache,
  forgotten: parameters.compatible ? 0 : e.forgotten,
  configurations: e.configurations,
});

/** A replica in this state has decided the batch of its next operation. */
interface Decided {
  readonly type: 'decided';
  readonly state: ReplicatedState;
  readonly batch: Batch;
}

/** A replica has reached this state by executing the batch that it had decided. */
interface Executed {
  readonly type: 'executed';
  readonly state: ReplicatedState;
}

export type SurvivalEvent = Decided | Executed;

export function eventsOf(
  { before: { executor: before }, packet, step }: HostStep<Replica, Message>,
  setting: Setting,
): readonly SurvivalEvent[] {
  const { executor: after } = step.state;
  const state = replicatedStateOf(setting, after);
  const progress = after.operationsComplete - before.operationsComplete;
  const events: SurvivalEvent[] = [];
  if (after.decided !== undefined && (progress !== 0 || !identical(before.decided, after.decided)))
    events.push({ type: 'decided', state, batch: after.decided.batch });
  if (before.decided !== undefined && progress === 1 && packet === undefined)
    events.push({ type: 'executed', state });
  return events;
}

interface System {
  readonly setting: Setting;
  readonly hosts: readonly Replica[];
  readonly events: readonly SurvivalEvent[];
}

/** The voters of the next operation of a state. */
export const votersAt = (
  { replicas, members }: Setting,
  { operation, configurations }: ReplicatedState,
): readonly number[] | undefined =>
  members === undefined
    ? replicas.map((_, index) => index)
    : configurations?.findLast(({ from }) => from <= operation)?.voters;

function holdsForMajority(
  { setting, hosts }: System,
  state: ReplicatedState,
  holds: (voter: Replica) => boolean,
): boolean {
  const voters = votersAt(setting, state);
  return (
    voters !== undefined
    && isMajority(voters, (index) => {
      const voter = hosts[index];
      return voter !== undefined && holds(voter);
    })
  );
}

/** A majority of the voters of a later operation has states that reflect all operations before that one. */
const isInStates = (system: System, operation: Operation): boolean =>
  system.events.some(
    (later) =>
      later.type === 'executed'
      && operation < later.state.operation
      && holdsForMajority(
        system,
        later.state,
        ({ executor }) => executor.operationsComplete >= later.state.operation,
      ),
  );

/** A majority of its voters has votes that are higher than all for other batches. So a quorum's highest vote has the batch. */
const isInLogs = (system: System, { state, batch }: Decided): boolean =>
  holdsForMajority(system, state, (voter) => {
    const vote = voter.acceptor.votes.get(state.operation);
    return (
      vote !== undefined
      && system.hosts.every(({ acceptor }) => {
        const other = acceptor.votes.get(state.operation);
        return (
          other === undefined || identical(other.batch, batch) || below(other.ballot, vote.ballot)
        );
      })
    );
  });

const isOnlyResult = (events: System['events'], state: ReplicatedState): boolean =>
  has(events, { type: 'executed', state })
  && events.every(
    (event) =>
      event.type !== 'executed'
      || event.state.operation !== state.operation
      || identical(event.state, state),
  );

export const survival: Conditions<[now: Omit<System, 'hosts'>, hosts: System['hosts']]> = {
  'unless replicas are compatible, a decided operation survives all restarts: every quorum of voters has its batch as the highest vote, or a state that reflects it':
    (now, hosts) =>
      now.setting.parameters.compatible
      || now.events.every(
        (event) =>
          event.type !== 'decided'
          || isInLogs({ ...now, hosts }, event)
          || isInStates({ ...now, hosts }, event.state.operation),
      ),

  'unless replicas are compatible, an operation is truncated from a log only if every quorum of voters has a state that reflects it':
    (now, hosts) =>
      now.setting.parameters.compatible
      || hosts.every(
        ({ acceptor: { logTruncationPoint } }) =>
          logTruncationPoint <= 0 || isInStates({ ...now, hosts }, logTruncationPoint - 1),
      ),

  'a restored or adopted state is the one that replicas have reached by executing its operations': (
    { setting, events },
    hosts,
  ) =>
    hosts.every(
      ({ executor }) =>
        executor.operationsComplete === 0
        || isOnlyResult(events, replicatedStateOf(setting, executor)),
    ),
};
