/** # What a change of members may cost while nothing fails. Campaigns of hosts and of servers share these bounds. */

/** One for a successor of the leader, and one for the promises of the new voters. */
export const MAX_BALLOTS = 2;
export const FEW_BALLOTS = `a change of members takes at most ${MAX_BALLOTS} ballots`;
