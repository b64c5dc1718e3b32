/**
 * # The record of a history
 *
 * The data from which views show a client history: the calls, and either a linearization or a minimal set of calls that
 * has none.
 */

export interface HistoryRecord {
  readonly service: string;
  /** The unit of times. Simulated clients have no clock, so their events are counted instead. */
  readonly unit: 'nanoseconds' | 'events';
  /** In order of invocation. */
  readonly calls: readonly ShownCall[];
  /** The result for each group of related calls, such as the calls to one key. */
  readonly partitions: readonly ShownPartition[];
  /** The number of calls left out, because the history is too long or because they were unanswered and read-only. */
  readonly omitted: number;
  /** The report as the command line prints it. */
  readonly message: string;
  /** True if the history had nothing to check. */
  readonly isVacuous?: boolean;
}

export interface ShownCall {
  readonly client: string;
  readonly partition: number;
  /** Relative to the first call shown. */
  readonly invoked: number;
  /** Absent if there was no reply. The call may then have taken effect at any later time, or never. */
  readonly completed?: number | undefined;
  readonly request: string;
  readonly reply?: string | undefined;
}

export interface ShownPartition {
  /** For example the key. Empty if the history is not partitioned. */
  readonly name: string;
  readonly verdict: 'linearizable' | 'refused' | 'undecided';
  /** A linearization, with the state after each call. After a violation, only the prefix that could be linearized. */
  readonly order: readonly { readonly call: number; readonly state: string }[];
  /** A minimal set of calls that cannot be linearized. Empty unless there is a violation. */
  readonly unexplained: readonly number[];
  /** The calls that wrote the values which the unexplained calls read. */
  readonly writers?: readonly number[];
}
