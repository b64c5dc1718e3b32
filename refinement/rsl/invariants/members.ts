/**
 * # Membership changes
 *
 * The voters of an operation are fixed `maxLogLength` operations before it, and no replica leads or decides before it
 * knows them. By R22, all replicas know the same members after the same operations. R2, R5, R6, R15 and R24 are about
 * majorities of these members.
 *
 * ## Departures from IronFleet
 *
 * All of this is new. In IronFleet the replicas are fixed.
 */
import type { MemberConfiguration } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { everyReplica, implies, type RslInvariants } from './terms.ts';

/** The configuration of the next operation that a replica executes; `undefined` while it is joining. */
export const configurationInForce = ({
  executor,
}: Pick<Replica, 'executor'>): MemberConfiguration | undefined =>
  executor.configurations?.findLast(({ from }) => from <= executor.operationsComplete);

export const members: RslInvariants = {
  /** A leader proposes an operation only if it knows who votes on it. */
  R35: everyReplica(['proposer', 'executor'], ({ proposer, executor }, { setting }) =>
    forAll(proposer.proposed.keys(), (operation) =>
      clause(
        'a leader has executed what is a window before its proposals',
        setting.members === undefined
          || operation < executor.operationsComplete + setting.parameters.maxLogLength,
      ),
    ),
  ),

  /** A replica that is joining neither leads nor decides. */
  R36: everyReplica(['proposer', 'executor', 'catchUp'], ({ proposer, executor, catchUp }) => {
    const isJoining = executor.configurations?.length === 0;
    return (
      clause('a replica that is joining does not lead', implies(isJoining, proposer.phase === 0))
      ?? clause(
        'a replica that is joining decides nothing',
        implies(isJoining, executor.decided === undefined && catchUp.fetched.length === 0),
      )
    );
  }),
};
