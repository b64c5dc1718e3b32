/**
 * # Guard clauses that are exempt from coverage
 *
 * A campaign counts how often each clause disables an action, because a clause that is never false is untested. The
 * clauses listed here cannot be false in a campaign. A test checks this list against real runs.
 */
import {
  clausesOfGuards,
  type Exemption,
  falsifiableClauses,
} from '../../simulator/goals/guardClauses.ts';
import type { Clauses } from '../../simulator/service.ts';
import type { RslConfig } from './configuration.ts';

export const CLAUSES = clausesOfGuards(new URL('../../../protocol/rsl/', import.meta.url));

/** With fixed members, some actions do not exist and some clauses always hold. */
const hasFixedMembers = ({ founders }: RslConfig): boolean => founders === undefined;

/** The actions for reads, each with the clauses that can be false even if there are no reads. */
const READ_ACTIONS: Readonly<Record<string, readonly string[]>> = {
  receiveRead: ['the client asks for no place in the log', 'the request changes nothing'],
  startRound: ['reads wait for a round'],
  confirm: ['the sender is a replica'],
  collectConfirmation: ['the sender is a replica'],
  answerReads: ['a round is under way'],
  giveUpReads: ['reads wait'],
};

/** True if the application has no read-only requests. */
export const hasNoReads = ({ application }: RslConfig): boolean => application === 'counter';

export const EXEMPT: readonly Exemption<RslConfig>[] = [
  ...Object.entries(READ_ACTIONS).flatMap(([action, stillFailing]) =>
    (CLAUSES[action] ?? [])
      .filter((clause) => !stillFailing.includes(clause))
      .map((clause) => ({
        clause,
        action,
        because: 'every request changes the application',
        where: hasNoReads,
      })),
  ),
  {
    clause: 'there is a next round',
    because: 'other counters reach maxInteger first',
  },
  {
    clause: 'it confirms the ballot of the round',
    because: 'the round numbers differ too, unless a restarted replica leads for as many rounds',
  },
  {
    clause: 'a quorum has promised',
    action: 'answerReads',
    because: 'members seldom change during a round',
  },
  {
    clause: 'the message is of the type that the action takes',
    because: 'guards are not evaluated for messages of other types',
  },
  {
    clause: 'this replica knows the members',
    because: 'all replicas know them from the start',
    where: hasFixedMembers,
  },
  {
    clause: 'this replica knows the members',
    action: 'receiveDecisions',
    because: 'a replica that is joining is answered with a snapshot',
  },
  {
    clause: 'it is a first try, or the replica has missed no change of members',
    because: 'the members never change',
    where: hasFixedMembers,
  },
  {
    clause: 'the candidate is a voter',
    because: 'all replicas vote',
    where: hasFixedMembers,
  },
  {
    clause: 'the state says who the members are, if these may change',
    because: 'every state includes the members in that case',
  },
  {
    clause: 'the request is not too long',
    because: 'only requests over 128 MiB are too long, and these are too slow to simulate',
  },
  {
    clause: 'the request is not yet executed, or may be executed again',
    because: 'compatible mode executes duplicates again',
    where: ({ parameters }) => parameters.compatible,
  },
  {
    clause: 'its operation number is within the limit',
    because: 'replicas propose only within their window, which ends at maxInteger',
  },
  {
    clause: 'its operation is not too far ahead',
    because: 'the original counts all votes, and no replica lags if a quorum needs them all',
    where: ({ parameters, replicas }) => parameters.compatible || replicas <= 2,
  },
  {
    clause: 'the mode is compatible',
    because: 'this configuration is compatible',
    where: ({ parameters }) => parameters.compatible,
  },
  {
    clause: 'the leader starts after the operations executed here',
    because: 'no replica broadcasts state requests',
    where: ({ parameters }) => !parameters.compatible,
  },
  {
    clause: 'there is a next view',
    because: 'no view reaches maxInteger',
    where: ({ parameters }) => parameters.maxInteger === Number.MAX_SAFE_INTEGER,
  },
  {
    clause: 'the state includes the reply cache, or the mode is compatible',
    because: 'replicas always send the reply cache outside compatible mode',
  },
  {
    clause: 'its view is the current view',
    because: 'a replica stops proposing when its view changes',
  },
  ...['proposeVoted', 'proposeBatch', 'fillGap', 'startBatchTimer', 'answerReads'].map(
    (action) => ({
      clause: 'a quorum has promised',
      action,
      because: 'a replica proposes only after a quorum has promised',
      where: hasFixedMembers,
    }),
  ),
  {
    clause: 'every promise covers the operation',
    because: 'a proposer starts at the highest truncation point of its promises',
  },
  {
    clause: 'which replies are dropped is a choice only in compatible mode',
    because: 'other modes offer no such choice',
  },
  {
    clause: 'the reply cache is within its limit',
    because: 'only choices within the limit are offered',
  },
  {
    clause: 'a retry period has passed',
    action: 'requestSnapshot',
    because: 'until then there is no replica to choose, so the guard is not evaluated',
  },
];

/** The clauses that can disable an action in this configuration. */
export const clausesFor = (config: RslConfig): Clauses =>
  falsifiableClauses(CLAUSES, EXEMPT, config);
