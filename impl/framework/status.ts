/** # What a host reports about itself */
import type { EndPoint } from '../../spec/framework/environment.ts';

/** Read by metrics, readiness checks and hellos, between steps. */
export interface Status {
  /** The names that the host's steps may return, so that their metrics can start at 0. */
  readonly actionNames?: readonly string[];
  /** Counters other than action counts, by name, since the host started. */
  readonly counters?: Readonly<Record<string, number>>;
  /** Returns current sizes and progress, by name. */
  gauges?(): Readonly<Record<string, number>>;
  /** Returns why a request to this host would not be answered now. Absent if the host cannot tell. */
  readonly notReadyReason?: (() => string | undefined) | undefined;
  /** The servers with which the host exchanges no messages, in either direction or both. */
  readonly unreachable?: readonly EndPoint[];
  /** Returns the report for administrators. */
  report?(): StatusReport;
}

/** A JSON-serialisable object. Each service adds its own fields. */
export interface StatusReport {
  /** If the membership can change: the indices of the voting servers. */
  readonly members?: { readonly voters: readonly number[] } | undefined;
}
