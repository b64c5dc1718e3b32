/**
 * # Scenarios of servers
 *
 * A scenario defines the setup of a service, the faults, the clients' calls and the operator's tasks. Faults occur in
 * episodes, between which the service must recover. `workloads.ts` generates scenarios. Times are in milliseconds.
 */

import { z } from '../../../impl/zod.ts';
import { ANY_SCENARIO, type FaultKind } from '../../programs/scenario.ts';
import { smallLimits } from '../../simulator/smallLimits.ts';
import type { OperatorTask } from './deployments.ts';
import { keysField } from './randomKeys.ts';
import { type ScheduledCall, scheduledCall } from './scheduledCall.ts';
import { sessionSetup } from './sessions/actions.ts';

const setup = z.strictObject({
  servers: z.int().min(1).max(26),
  tls: z.boolean(),
  keys: keysField,
  /** Whether servers keep their data on disk. */
  data: z.boolean(),
  trace: z.boolean(),
  /** One additional server option, such as `window=8`. */
  option: z.string(),
  /** The main module of the last release, with which the servers begin. */
  earlier: z.string().optional(),
  /** The mutation of the protocol with which the traces are compared. */
  wrong: z.string().optional(),
  /** The limits that are lowered. Even if empty, this turns on the comparison of hosts in `twins/hostTwin.ts`. */
  limits: smallLimits.optional(),
  /** Whether the first servers' keys are in a read-only folder, so that no data marker can be written beside them. */
  hasReadOnlyKeys: z.boolean().optional(),
  /** Whether the operator cuts the power after commands. */
  cutsPower: z.boolean().optional(),
  /** True if there is no fault, so that pauses are bounded. */
  calm: z.boolean().optional(),
  /** Further server options, which the operator puts into a file. */
  tuning: z.array(z.string()).optional(),
  /** How clients log in. By default they do not. */
  sessions: sessionSetup.optional(),
  /** Keeps the stranger out of a service without users: by `allow=`, or by client keys. See `access.ts`. */
  admits: z.enum(['networks', 'keys']).optional(),
  /** The lock clients that connect with `relay`. */
  relayed: z.array(z.string()).optional(),
  /** Set if the operator checks the reports of commands, and audits the servers. They must stay idle for `idleMs`. */
  audit: z.strictObject({ idleMs: z.int().min(1).max(10_000) }).optional(),
  /** Whether the audit resets all connections before the last calls. */
  resetsAgain: z.boolean().optional(),
  /** The client that writes a value of this length after the audit. */
  lastWrite: z.strictObject({ client: z.string(), bytes: z.int().min(0).max(1e7) }).optional(),
  /** The number of the bulk client's keys, and the lengths from which it draws those of its values. */
  bulk: z
    .strictObject({ keys: z.int().min(1).max(10_000), lengths: z.array(z.int().min(0).max(1e7)) })
    .optional(),
  /** True in the scenarios of `brief.ts`, whose servers have only the ports that a client uses. */
  isBrief: z.boolean().optional(),
});

export const scenario = z.strictObject({
  ...ANY_SCENARIO,
  setup,
  calls: z.array(scheduledCall).max(1_000_000),
  /** The seed of a request sequence with which the state machine is also checked alone (B6). */
  applicationSeed: z.int().optional(),
});

export type ServerSetup = Readonly<z.infer<typeof setup>>;
export type ServerScenario = Readonly<z.infer<typeof scenario>>;

export interface ServerScenarioOptions {
  readonly kinds: readonly FaultKind[];
  readonly duration: number;
  readonly servers: number | undefined;
  readonly tasks: readonly OperatorTask[] | undefined;
  readonly earlier: string | undefined;
  /** The factor by which clients call more often than by default. */
  readonly pace?: number;
}

export const nextId = (calls: readonly ScheduledCall[]): number =>
  1 + calls.reduce((max, { id }) => Math.max(max, id), 0);

/** The length of a fault episode. */
export const EPISODE_MS = 6_000;
