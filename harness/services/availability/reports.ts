/** # What the scripts report to the checker */

/** The value of a call. */
export interface TimedCall {
  /** A task is the operator's, such as a restart. */
  readonly op: 'get' | 'set' | 'connect' | 'task';
  /** The size of the value, or the data that a task has to copy between servers. */
  readonly bytes: number;
  /** `followers` is for a client that does not reach the leader. */
  readonly route: 'direct' | 'followers' | 'redis';
}

/** The operator has caused something that clients may notice. */
export interface Disruption {
  readonly type: 'disruption';
  /** Deadlines of calls count from this much later. */
  readonly recoveryMs: number;
  /** True if the leader is about to stop or to be removed. */
  readonly endsTerm: boolean;
}

export type Report =
  | Disruption
  /** For this time, nothing is wrong and the links are idle. */
  | { readonly type: 'calm'; readonly durationMs: number }
  /** The leader that a disruption has announced is gone, and has a successor. */
  | { readonly type: 'handedOver' };

export const REPORT = 'availability';
