/**
 * # Which goals need no request
 *
 * A client that keeps writing hides a follower that waits for the next write, and keeps replicas from converging. But
 * "something more is committed" needs that client. A *trial* tells the two apart: a new system runs without faults or
 * clients. A goal that holds late in the trial, with one state as both `now` and `then`, is an *idle* goal.
 */
import type { AnySnapshot } from '../../../refinement/framework/viewRefinement.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { LivenessCheck } from '../../simulator/liveness.ts';
import type { Goals } from './progress.ts';

/** Returns the check that runs the trial, and adds the names of the idle goals to `idle`. */
export function idleTrial(
  goals: Goals,
  takeSnapshot: () => AnySnapshot,
  within: number,
  idle: Set<string>,
): LivenessCheck<AnyMessage> {
  let elapsedMs = 0;
  return {
    property: 'time passes',
    bound: within,
    observe() {},
    elapse(ms) {
      elapsedMs = ms;
      // A system that has just started may meet a goal only because nothing has happened yet.
      if (2 * ms < within) return;
      const snapshot = takeSnapshot();
      for (const [name, goal] of Object.entries(goals)) if (holdsIn(goal, snapshot)) idle.add(name);
    },
    waitsFor: () => (elapsedMs < within && idle.size < Object.keys(goals).length ? ['time'] : []),
  };
}

function holdsIn(goal: Goals[string], snapshot: AnySnapshot): boolean {
  try {
    return goal(snapshot, snapshot);
  } catch {
    // The liveness check reports the error.
    return false;
  }
}
