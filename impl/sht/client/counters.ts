/** # Session counters */

/** All counters are totals since the client started. */
export const zeroCounters = () => ({
  answers: 0,
  /** Answers that matched no request. Included in `answers`. */
  strays: 0,
  repeatedAnswers: 0,
  /** Answers that arrived out of order. */
  gaps: 0,
  malformed: 0,
  /** Retries after a timeout or a missing answer. */
  retries: 0,
  /** Retransmitted requests. */
  resent: 0,
  connectionsLost: 0,
});

export type HostSessionCounters = ReturnType<typeof zeroCounters>;
