/**
 * # Why a decided operation can be recovered
 *
 * Proves the guarantees of `../survival.ts`. Its *events* correspond to the decisions and executions of the history
 * `h`. An operation before `h.truncatable` is in the checkpoints of a quorum: see `truncation.ts`. No log has dropped a
 * later operation. So the quorum that has chosen its batch still has those votes, or higher ones for the same batch. A
 * vote is *final* if no other batch is proposed in its ballot or a higher one.
 */
import type { Batch, Operation } from '../../../protocol/rsl/messages.ts';
import {
  added,
  has,
  identical,
  ifType,
  implies,
  isMajority,
  keeps,
} from '../../framework/proof/facts.ts';
import type { AbstractProtocol, Annotations } from '../../framework/proof/layeredProof.ts';
import { type ReplicatedState, votersAt } from '../survival.ts';
import { atMost } from '../values.ts';
import { type History, isReplicaIndex, type Proposal } from './history.ts';
import { isChosen } from './paxos.ts';
import { hasCheckpointFrom } from './truncation.ts';

const isReached = (h: History, state: ReplicatedState): boolean =>
  h.executions.some((execution) => identical(execution.state, state));

const areRecorded = (h: History, events: History['events']): boolean =>
  events.every((event) => ifType(event, 'executed', (event) => isReached(h, event.state)))
  && events.every((event) =>
    ifType(
      event,
      'decided',
      (event) =>
        isReached(h, event.state)
        && h.decisions.some(
          ({ operation, batch }) =>
            operation === event.state.operation && identical(batch, event.batch),
        ),
    ),
  );

const areEvents = (h: History, executions: History['executions']): boolean =>
  executions.every(({ state }) =>
    implies(state.operation !== 0, () => has(h.events, { type: 'executed', state })),
  );

function holdsForMajority(
  h: History,
  state: ReplicatedState,
  holds: (voter: number) => boolean,
): boolean {
  const voters = votersAt(h.setting, state);
  return (
    voters !== undefined && isMajority(voters, (voter) => isReplicaIndex(h, voter) && holds(voter))
  );
}

/** From this ballot on, no other batch is proposed for the operation. */
const isFinal = (h: History, { ballot, operation, batch }: Proposal): boolean =>
  h.proposals.every((other) =>
    implies(other.operation === operation && atMost(ballot, other.ballot), () =>
      identical(other.batch, batch),
    ),
  );

const hasFinalVote = (h: History, voter: number, operation: Operation, batch: Batch): boolean =>
  h.votes.some(
    (vote) =>
      vote.acceptor === voter
      && vote.operation === operation
      && isFinal(h, { ballot: vote.ballot, operation, batch }),
  );

export const recovery: AbstractProtocol<History> & Annotations<History> = {
  rules: {
    'no event is undone': (h, next) => keeps(h.events, next.events),
    'what a replica decides or executes is recorded': (h, next) =>
      areRecorded(next, added(h.events, next.events)),
    'a recorded execution is an event': (h, next) =>
      areEvents(next, added(h.executions, next.executions)),
  },

  lemmas: {},

  invariants: {
    'what a replica decides or executes is recorded': (h) => areRecorded(h, h.events),
    'a recorded execution is an event': (h) => areEvents(h, h.executions),
    'no event has a negative operation': (h) => h.events.every(({ state }) => state.operation >= 0),
    'only replicas vote': (h) => h.votes.every(({ acceptor }) => isReplicaIndex(h, acceptor)),
    'a state has a configuration in force': (h) =>
      h.executions.every(({ state }) => votersAt(h.setting, state) !== undefined),
    'the voters of an operation are those in force before it': (h) =>
      h.electorates.every(({ operation, voters }) =>
        h.executions.every(({ state }) =>
          implies(state.operation === operation, () =>
            identical(votersAt(h.setting, state), voters),
          ),
        ),
      ),
    'from a chosen ballot on, only the decided batch is proposed': (h) =>
      h.decisions.every((decision) =>
        h.proposals.some(
          (chosen) =>
            chosen.operation === decision.operation
            && isChosen(h, chosen)
            && isFinal(h, { ...decision, ballot: chosen.ballot }),
        ),
      ),
    'a majority has final votes for a decided batch': (h) =>
      h.events.every((event) =>
        ifType(event, 'decided', (event) =>
          holdsForMajority(h, event.state, (voter) =>
            hasFinalVote(h, voter, event.state.operation, event.batch),
          ),
        ),
      ),
    'a majority has saved the state at which logs may be truncated': (h) =>
      implies(h.truncatable !== 0, () =>
        h.events.some(
          ({ type, state }) =>
            type === 'executed'
            && state.operation === h.truncatable
            && holdsForMajority(h, state, (voter) => hasCheckpointFrom(h, voter, h.truncatable)),
        ),
      ),
  },

  uses: {
    'decides or executes': [],
    'execution is an event': [],
    'a negative operation': ['decides or executes', 'or the result of a decided batch'],
    'only replicas vote': [],
    'has a configuration in force': [],
    'those in force': ['has a configuration in force', 'named by a state', 'name the same voters'],
    'from a chosen ballot on': [
      'a decided batch is chosen',
      'blocks all lower ones',
      'one set of voters',
    ],
    'has final votes': [
      'decides or executes',
      'only replicas vote',
      'those in force',
      'from a chosen ballot on',
    ],
    'has saved the state': [
      'a checkpoint is a state',
      'after all truncated operations',
      'execution is an event',
      'those in force',
    ],
    'survives all restarts': ['a negative operation', 'has final votes', 'has saved the state'],
    'is truncated from a log': ['has saved the state'],
    "the specification's application state": [
      'has the latest state',
      'decides or executes',
      'execution is an event',
      'or the result of a decided batch',
    ],
    'restored or adopted': [
      'decides or executes',
      'execution is an event',
      'lead to the same state',
    ],
  },
};
