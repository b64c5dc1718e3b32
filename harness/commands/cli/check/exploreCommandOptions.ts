/** The options of `ironfleet explore`, as parsed and as passed to the search. */
import type { StopRequest } from '../thread.ts';

export interface ExploreFlags {
  readonly liveness: boolean;
  readonly invariants: boolean;
  readonly checkDeadlock?: boolean;
  readonly checkOrder?: boolean;
  readonly maxStates: number;
  readonly maxSeconds?: number | undefined;
  readonly maxMemory?: number;
  readonly jobs: number;
  readonly verbose?: boolean;
  readonly json?: boolean;
  readonly report?: string;
  readonly export?: string;
}

export interface ExploreCommandOptions extends ExploreFlags {
  readonly maxMemory: number;
  /** Stops the search, which then reports its results so far. */
  readonly signal: StopRequest;
}
