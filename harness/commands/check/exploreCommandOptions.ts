/** The options of `ironfleet explore`, as parsed and as passed to the search. */
import type { StopRequest } from '../thread.ts';

export interface ExploreFlags {
  readonly liveness: boolean;
  readonly invariants: boolean;
  readonly checkDeadlock?: boolean;
  readonly allowDeadlock?: boolean;
  readonly checkOrder?: boolean;
  readonly skipFaults?: boolean;
  readonly strict: boolean;
  readonly maxStates?: number;
  readonly maxLivenessStates?: number;
  readonly maxSeconds?: number | undefined;
  readonly maxMemory?: number;
  readonly jobs: number;
  readonly verbose?: boolean;
  readonly json?: boolean;
  readonly report?: string;
  readonly export?: string;
}

export interface ExploreCommandOptions extends ExploreFlags {
  readonly maxStates: number;
  readonly maxMemory: number;
  /** The options as they were typed, without the default limits. */
  readonly typed: ExploreFlags;
  /** Stops the search, which then reports its results so far. */
  readonly signal: StopRequest;
}
