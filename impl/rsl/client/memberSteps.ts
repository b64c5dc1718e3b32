/**
 * # Planning a membership change
 *
 * A new server first becomes a *learner*, which fetches a snapshot and follows the log, and then a *voter*. Each
 * transition is one membership command. The next step depends only on the current and the desired members, so any
 * process can resume a change that another one started.
 */

import { serverName } from '../../identity/certSettings.ts';
import { plural } from '../../support/counts.ts';
import { isMajority, isUpToDate, type MemberSurvey, maySwitchOff } from './memberStatus.ts';

/** The indices of the server to add and of the server to remove. */
export interface MembershipGoal {
  readonly joining?: number | undefined;
  readonly leaving?: number | undefined;
}

export type WaitReason =
  /** The new server has to be started. */
  | 'start'
  /** The new server is catching up. */
  | 'state'
  /** A majority of the next voters must be reachable and up to date. */
  | 'majority'
  /** The last change has not taken effect yet. */
  | 'force'
  /** The next voters may still need the server that was removed. */
  | 'hand-over';

export type MembershipStep =
  | {
      readonly type: 'order';
      readonly voters: readonly number[];
      readonly learners: readonly number[];
    }
  | { readonly type: 'wait'; readonly what: WaitReason; readonly voters: readonly number[] }
  | { readonly type: 'done' };

/**
 * The requested change of members is not possible.
 *
 * @executed Not this step, but earlier steps of the change remain.
 * @remedy List the members with `ironfleet rsl-admin show`. Keep at least one voter, and give a joining server a key
 * that was never used.
 * @example
 * if (error instanceof ImpossibleMembersError) console.error('Cannot change the members:', error.message);
 */
export class ImpossibleMembersError extends Error {
  override readonly name = 'ImpossibleMembersError';
}

/** Returns the next step. Throws an {@link ImpossibleMembersError} if the goal cannot be reached. */
export function nextStep(
  cluster: MemberSurvey,
  { joining, leaving }: MembershipGoal,
): MembershipStep {
  const { members, operation, servers, service } = cluster;
  if (members === undefined) return { type: 'wait', what: 'majority', voters: [...servers.keys()] };
  const { voters, learners, from, next } = members;
  const wait = (what: WaitReason, awaited = voters): MembershipStep => ({
    type: 'wait',
    what,
    voters: awaited,
  });
  // Another administrator has just changed the members, and the new service file has not arrived yet.
  if ((service.change?.number ?? 0) < members.number) return wait('force');
  const isLeaving = (index: number) => index === leaving;
  let target = { voters, learners };
  if (joining !== undefined && learners.includes(joining)) {
    if (!isUpToDate(cluster, joining)) return wait('state');
    target = {
      voters: [...voters.filter((index) => !isLeaving(index)), joining],
      learners: learners.filter((index) => index !== joining && !isLeaving(index)),
    };
  } else if (joining !== undefined && !voters.includes(joining)) {
    if (joining !== next) {
      throw new ImpossibleMembersError(
        'the new server was a member before, or another one has joined in the meantime',
      );
    }
    if (servers.get(joining)?.status === undefined) return wait('start');
    target = { voters, learners: [...learners, joining] };
  } else if ([...voters, ...learners].some(isLeaving)) {
    target = {
      voters: voters.filter((index) => !isLeaving(index)),
      learners: learners.filter((index) => !isLeaving(index)),
    };
  } else {
    if (operation < from) return wait('force');
    if (leaving === undefined || maySwitchOff(cluster)) return { type: 'done' };
    // Even if it is gone: until the others have saved the change, they would not survive another failure.
    const isGone = servers.get(leaving)?.problem !== undefined;
    return wait(isGone ? 'force' : 'hand-over');
  }
  if (target.voters.length === 0) {
    throw new ImpossibleMembersError(
      'it is the last member that votes, and a service needs one: add another server first',
    );
  }
  if (operation < from) return wait('force');
  if (!isMajority(target.voters, (index) => isUpToDate(cluster, index))) {
    return wait('majority', target.voters);
  }
  return { type: 'order', ...target };
}

/** Returns a server's display name. */
export const nameOf = (
  { servers, service: { friendlyName: name, serviceType: type } }: MemberSurvey,
  index: number,
): string => servers.get(index)?.server.friendlyName ?? serverName({ name, type }, index + 1);

/** Explains why a server is not up to date, as a phrase that follows its name. */
export function describeLag({ servers, operation }: MemberSurvey, index: number): string {
  const { status, problem = 'is not known' } = servers.get(index) ?? {};
  if (status === undefined) return problem;
  if (status.members === undefined) return 'has no state yet';
  return `is ${plural(operation - status.operation, 'operation')} behind`;
}

/** Describes a wait in one sentence. `voters` are those of the next configuration. */
export function describeWaiting(
  reason: WaitReason,
  cluster: MemberSurvey,
  { joining = -1, leaving = -1 }: MembershipGoal,
  voters: readonly number[],
): string {
  const name = (index: number): string => nameOf(cluster, index);
  switch (reason) {
    case 'start':
      return `${name(joining)} has to be started: it ${describeLag(cluster, joining)}`;
    case 'state':
      return `${name(joining)} is catching up: it ${describeLag(cluster, joining)}`;
    case 'majority': {
      const lagging = voters.filter((index) => !isUpToDate(cluster, index));
      const details = lagging.map((index) => `${name(index)} ${describeLag(cluster, index)}`);
      return `a majority of ${voters.map(name).join(', ')} must be up to date: ${details.join('; ')}`;
    }
    case 'force':
      return 'the change has not taken effect yet';
    case 'hand-over':
      return `${name(leaving)} must keep running until the others have saved all that it knows`;
  }
}
