/**
 * # Checking the symmetry that a part declares
 *
 * Whether a symmetry is sound depends on the part's actions, initial state and size. All three are checked here,
 * because an unsound symmetry would silently skip states.
 */
import type { Acceptor } from '../../../../protocol/rsl/acceptor.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import { startPhase1 } from '../../../../protocol/rsl/proposer.ts';
import { sendHeartbeat } from '../../../../protocol/rsl/replica.ts';
import {
  noteProgress,
  repeat1a,
  repeat2a,
  requestSnapshot,
  requestVotes,
} from '../../../../protocol/rsl/retry.ts';
import { NO_SYMMETRY, type Symmetry } from '../../../explorer/hosts/symmetry.ts';
import type { RslInitialState } from './initialStates.ts';
import { type InstanceSize, parametersOf, replicasOf } from './instance.ts';
import type { RslPart } from './parts.ts';
import { acceptorSymmetry, type Renaming, renamingsFrom, replicaSymmetry } from './symmetry.ts';

/** Actions that couple a replica's acceptor to its other roles, each with the reason. */
const COUPLING_ACTIONS: ReadonlyMap<string, string> = new Map([
  [sendHeartbeat.name, 'the checkpoints that it reports truncate the logs of acceptors'],
  ...[noteProgress, repeat1a, repeat2a, requestVotes, requestSnapshot].map(
    ({ name }) => [name, 'its guard depends on the votes of the local acceptor'] as const,
  ),
]);

/** Acceptors are not symmetric if only some of them have one of these actions. */
const ACCEPTOR_ACTIONS = ['promise', 'repeatPromise', 'vote', 'repeatVotes', 'truncateLog'];

/**
 * Returns the part's symmetry, or none if a mutated protocol starts in a state where it is unsound. Throws if the
 * part's actions or size rule the symmetry out.
 */
export function symmetryOf(
  part: RslPart,
  size: InstanceSize,
  initial?: RslInitialState,
): Symmetry<Message> {
  const problem = whyNotSymmetric(part, size);
  if (problem !== undefined) throw new Error(`${part.name}: ${problem}`);
  const replicas = replicasOf(size);
  const { alike } = part;
  if (alike === 'acceptors') {
    if (initial !== undefined && !areLogsComplete(initial)) return NO_SYMMETRY as Symmetry<Message>;
    return acceptorSymmetry(replicas, renamingsFrom(0, size.replicas));
  }
  const privileged = part.without.map(({ except = () => [] }) => except(size));
  const preservesRoles = (to: Renaming): boolean =>
    [...privileged, part.stopped ?? []].every((indexes) =>
      indexes.every((index) => indexes.includes(to[index] as number)),
    );
  const first = alike === 'followers' ? Math.min(size.ballots, size.replicas) : 0;
  return replicaSymmetry(replicas, renamingsFrom(first, size.replicas).filter(preservesRoles));
}

/** Returns why the declared symmetry is unsound, or `undefined`. */
function whyNotSymmetric(part: RslPart, size: InstanceSize): string | undefined {
  switch (part.alike) {
    case 'acceptors':
      return whyAcceptorsDiffer(part, size);
    case 'replicas':
      return isOmittedEverywhere(part, size, startPhase1.name)
        ? undefined
        : 'replicas are not symmetric if some of them may lead';
    default:
      return undefined;
  }
}

function whyAcceptorsDiffer(part: RslPart, size: InstanceSize): string | undefined {
  const { parameters, stopped = [], votesTo, without } = part;
  if (votesTo === 'leader') return 'a follower decides from the votes of its own acceptor';
  if (size.restarts > 0) return 'a replica restarts with all its roles';
  if (stopped.length > 0) return 'a replica that has stopped has stopped with all its roles';
  if (parametersOf(size, parameters).maxLogLength < size.operations) {
    return 'a log that is shorter than the operations is truncated';
  }
  for (const [action, reason] of COUPLING_ACTIONS) {
    if (!isOmittedEverywhere(part, size, action))
      return `acceptors are not symmetric with ${action}: ${reason}`;
  }
  const partialOmission = without.find(
    ({ actions, except = () => [] }) =>
      except(size).length > 0 && actions.some((action) => ACCEPTOR_ACTIONS.includes(action)),
  );
  return partialOmission && `only some acceptors may ${partialOmission.actions.join(', ')}`;
}

const isOmittedEverywhere = ({ without }: RslPart, size: InstanceSize, action: string): boolean =>
  without.some(
    ({ actions, except = () => [] }) => actions.includes(action) && except(size).length === 0,
  );

/** True if no log is truncated, and no packet in flight can truncate one. */
const areLogsComplete = ({ states, packets }: RslInitialState): boolean =>
  states.every(({ acceptor }) => hasCompleteLog(acceptor))
  && !packets.some(({ msg }) => reportsCheckpoint(msg));

/** True if the acceptor has not truncated its log, and knows of no checkpoint that would. */
export const hasCompleteLog = ({ logTruncationPoint, lastCheckpointed }: Acceptor): boolean =>
  logTruncationPoint === 0 && lastCheckpointed.every((checkpoint) => checkpoint === 0);

/** True if a message implies that some operation has been checkpointed. */
function reportsCheckpoint(msg: Message): boolean {
  switch (msg.type) {
    case 'heartbeat':
      return msg.checkpoint > 0;
    case '1b':
    case 'startingPhase2':
      return msg.logTruncationPoint > 0;
    case 'appStateRequest':
    case 'appStateSupply':
      return true;
    default:
      return false;
  }
}
