/** # The messages by which servers compare their results and their code. */
import { endPoint } from '../framework/endPoints.ts';
import { array, type CodecValue, taggedUnion, tuple, u64 } from '../framework/marshal.ts';

export const COMPARISON_MESSAGE = taggedUnion({
  compareReplies: { operation: u64 },
  /** Replies are compared in such a round, too. */
  compareStates: { operation: u64 },
  replies: { from: u64, to: u64, checksum: u64 },
  /** A state is the result of all operations before `to`, so `from` is 0. */
  states: { from: u64, to: u64, checksum: u64 },
  /** The sender may be silent for this long. 0 ends the pause. */
  pause: { ms: u64 },
  /** The sender has started, and its state has not been compared since. */
  requestStates: {},
  /** A majority has disagreed with this server before this operation. Repeated for those that have restarted. */
  outvoted: { server: endPoint, operation: u64 },
  /** See `impl/main/rsl/codeChange.ts`. */
  codeReport: {
    status: u64,
    isCandidate: u64,
    isPartial: u64,
    /** The code that has produced the sender's state, and since which operation. */
    code: u64,
    from: u64,
    /** The sender's next operation. */
    operation: u64,
    /** It has not voted for, or not executed, any operation from this one on. */
    voted: u64,
    executed: u64,
  },
  /** See `stateConfirmation.ts`. */
  requestLogEnd: { round: u64 },
  logEnd: { round: u64, operation: u64 },
  /** Precedes each report of changed code that waits. */
  waitReport: { isUnproven: u64, absences: array(tuple({ server: endPoint, voted: u64 })) },
});

export type ComparisonMessage = CodecValue<typeof COMPARISON_MESSAGE>;
