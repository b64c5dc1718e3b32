/**
 * # The fastest quorum
 *
 * A leader needs only a quorum of votes. So it sends a proposal immediately to the replicas that voted first on the
 * previous operation. The others get several proposals together a few milliseconds later, which saves CPU time on both
 * sides. If a fast replica stops answering, another one completes the quorum and replaces it.
 */
import type { FlowControl } from '../framework/io.ts';
import type { Membership } from './membership.ts';

interface QuorumContext {
  readonly proposer: { fastestQuorum: ReadonlySet<number> };
  readonly membership: Membership;
}

/** True if the first entries of `voters` are exactly the replicas in `fastest`. */
function isStillFastest(fastest: ReadonlySet<number>, voters: ReadonlySet<number>): boolean {
  let remaining = fastest.size;
  for (const voter of voters) {
    if (remaining-- === 0) return true;
    if (!fastest.has(voter)) return false;
  }
  return remaining === 0;
}

/** Called when an operation is decided. `voters` is in order of arrival. */
export function updateFastestQuorum(
  { proposer, membership }: QuorumContext,
  operation: number,
  voters: ReadonlySet<number>,
): void {
  if (
    isStillFastest(proposer.fastestQuorum, voters)
    && membership.isQuorum(operation, proposer.fastestQuorum)
  )
    return;
  const fastest = new Set<number>();
  for (const voter of voters) {
    fastest.add(voter);
    if (membership.isQuorum(operation, fastest)) break;
  }
  proposer.fastestQuorum = fastest;
}

/** Lets the network delay the latest proposal to replicas outside the fastest quorum. */
export function deferSendsToOthers({
  proposer: { fastestQuorum },
  membership,
  flow,
}: QuorumContext & { readonly flow: FlowControl }): void {
  if (flow.letWait === undefined || fastestQuorum.size === 0) return;
  for (const other of membership.others) {
    if (!fastestQuorum.has(membership.indices.get(other) ?? -1)) flow.letWait(other);
  }
}
