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

/** Who may be elected. When the members change, the leader needs the promises of the new ones. */
export type Candidates = 'none' | 'leader' | 'any';

export type Report =
  /** Clients may notice a fault. Deadlines of calls count from its recovery. */
  | { readonly type: 'disruption'; readonly recoveryMs: number }
  /** For this time, nothing is wrong and the links are idle. */
  | { readonly type: 'calm'; readonly durationMs: number }
  /** A change of members begins, or the last one is over. */
  | { readonly type: 'change'; readonly isOver: boolean }
  | { readonly type: 'elections'; readonly candidates: Candidates };

export const REPORT = 'availability';
