/**
 * # The context of a replica's roles
 *
 * Each action receives the entire replica, but its parameter type lists only the parts that it uses: this base context,
 * the role's own state, and a few fields of other roles. So each role can be read on its own.
 */
import type { Io } from '../framework/io.ts';
import type { Constants } from './constants.ts';
import type { Journal } from './journal.ts';
import type { Membership } from './membership.ts';
import type { ReplicaPolicy } from './policy.ts';

/** The part of a replica that every role may use. */
export interface RoleContext {
  readonly constants: Constants;
  readonly membership: Membership;
  readonly policy?: ReplicaPolicy;
  readonly executor: {
    readonly operationsComplete: number;
    /** The operation of the latest checkpoint, if the replica is durable. */
    readonly checkpoint?: number | undefined;
  };
  /** Present only if the replica is durable. */
  readonly journal: Journal | undefined;
  /** Sends to every member, including this replica, in index order. */
  broadcast(io: Io, bytes: Uint8Array): void;
}

/** Runs an action and returns its name. `Context` is the part of the replica that it uses. */
export type ReplicaAction<Context> = (r: Context, io: Io) => string;
