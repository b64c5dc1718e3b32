/**
 * # The record of a behaviour
 *
 * One type for simulated behaviours, traces of real servers and the explorer's counterexamples. Every view is built
 * from it, regardless of its source: the terminal transcript, the HTML page and the exported files.
 *
 * Values are those of the protocol and the specification. They are immutable, so a record shares them instead of
 * copying. Steps, packets and participants are referred to by their index in the record's lists.
 */

import type { StepLocation } from '../../refinement/framework/violation.ts';
import type { Difference } from '../../spec/framework/difference.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import type { HostFault, LinkFault } from '../simulator/faults/faults.ts';
import type { Level } from '../simulator/simulatedLevel.ts';

export interface BehaviourRecord {
  readonly system: string;
  readonly level: Level;
  readonly source: 'simulation' | 'trace' | 'explorer' | 'prover';
  /** The configuration under which the behaviour ran, if any. */
  readonly config?: unknown;
  /** The name of the mistake that `--wrong` has planted in the protocol, if any. */
  readonly mistake?: string | undefined;
  /** The hosts in the order of the configuration, and then clients and strangers that sent something. */
  readonly participants: readonly Participant[];
  /** In execution order. For traces, in a causally consistent order. */
  readonly steps: readonly RecordedStep[];
  readonly packets: readonly RecordedPacket[];
  readonly faults: readonly RecordedFault[];
  /** Only if the behaviour has real database servers. Statements are in the order in which they were received. */
  readonly connections?: readonly RecordedConnection[] | undefined;
  readonly statements?: readonly RecordedStatement[] | undefined;
  /** The specification's state before the first step. */
  readonly initial: RecordedSpec;
  /** How many earlier steps were left out, because the behaviour is too long to keep. */
  readonly omitted: number;
  /** The first step after the network healed. Progress is required from here on. */
  readonly healed?: number | undefined;
  /** The first step of a cycle that repeats for ever. */
  readonly cycle?: number | undefined;
  /** The violation, if any. */
  readonly violation?: RecordedViolation | undefined;
}

export interface Participant {
  readonly name: string;
  /** A connection is a participant only in views that draw a lane for it: see `withConnectionLanes`. */
  readonly kind: 'host' | 'client' | 'administrator' | 'stranger' | 'connection';
  /** A host's state before its first step. */
  readonly initial?: unknown;
}

/** The specification's state and its display text. */
export interface RecordedSpec {
  readonly state: unknown;
  readonly text: string;
}

/** An atomic step of a host, or a packet that a client or stranger sent. */
export interface RecordedStep {
  readonly participant: number;
  /** The step number used in violations: the count of host steps checked before it. */
  readonly number?: number | undefined;
  /** Replaces the number for a program step without visible effects: `12.1` is the first such step after step 12. */
  readonly label?: string | undefined;
  /** The line of user code at which a program step resumed, as `file:line`. */
  readonly source?: string | undefined;
  /** For a database server's step: its connection, and the connections whose locks it starts to wait for. */
  readonly connection?: number | undefined;
  readonly waitsFor?: readonly number[] | undefined;
  /** Absent unless a host took the step. */
  readonly action?: string | undefined;
  /** The action's nondeterministic choice. */
  readonly choice?: unknown;
  /** The chosen values, if `choice` only identifies them. */
  readonly chose?: readonly unknown[] | undefined;
  /** The reading of the host's clock, if the step read it. */
  readonly clock?: number | undefined;
  /** The time, if known: virtual in the simulator, the machine's in traces. */
  readonly time?: number | undefined;
  readonly received?: number | undefined;
  readonly sent: readonly number[];
  /**
   * The host's protocol state before and after the step. For a violating step, `after` is the state that the protocol
   * expects, if the action is enabled at all.
   */
  readonly before?: unknown;
  readonly after?: unknown;
  /** Short descriptions of the implementation's IO operations, in order. */
  readonly io?: readonly string[] | undefined;
  /** Descriptions of a program's effects other than receiving and sending. The lines that it printed are in `io`. */
  readonly output?: readonly string[] | undefined;
  /** The specification's state after the step. Absent for a violating step. */
  readonly spec?: RecordedSpec | undefined;
  /** The step's changes to the `ghost` of a description, formatted. */
  readonly ghost?: string | undefined;
  /** A free-form annotation. */
  readonly note?: string | undefined;
  /** How the step would differ without the planted mistake. Absent if it would not. */
  readonly mistake?: string | undefined;
  /** The inputs that determined the step's effect. */
  readonly dependsOn: readonly Dependency[];
}

/** An input of a step, and the earlier steps that produced it, latest first. */
export interface Dependency {
  /** A field of the host's state, such as `proposer.promises`; absent for the packet. */
  readonly field?: string | undefined;
  readonly steps: readonly number[];
  /** True if only the step's guard depended on it, not the step's effect. */
  readonly onlyGuard?: boolean | undefined;
}

export interface RecordedPacket {
  readonly from: number;
  /** A participant's index, or the name of a receiver that took no step. */
  readonly to: number | string;
  /** The protocol's message. Malformed bytes are represented by a special message. */
  readonly message: unknown;
  readonly text: string;
  /** The sending step. Absent if it is unknown or was omitted. */
  readonly sentBy?: number | undefined;
  /** The steps that received it: none, one, or several if it was duplicated. */
  readonly receivedBy: readonly number[];
  /** Why the network did not deliver it, if known. */
  readonly fate?: 'lost' | 'cut off' | undefined;
  /** The original packet, if this is a stranger's replay. */
  readonly repeats?: number | undefined;
  /** True if a stranger fabricated it. */
  readonly forged?: boolean | undefined;
}

/** A connection of a program to a database server. */
export interface RecordedConnection {
  /** `server` and `peer` are participant indices. */
  readonly server: number;
  readonly peer: number;
  /** The server's connections are numbered from 1. */
  readonly number: number;
  /** The kind of the server, such as `redis`. */
  readonly kind?: string | undefined;
}

/** An SQL statement or a Redis command. */
export interface RecordedStatement {
  readonly connection: number;
  readonly text: string;
  readonly parameters: readonly string[];
  /** A shortened one-line form, with the parameters filled in. */
  readonly summary: string;
  /** Whether it only sets a session up or tests it, such as `SET NAMES utf8` or `PING`. */
  readonly isSetup: boolean;
  /** The step that sent it, and the server's step that received it. */
  readonly sentBy: number | undefined;
  readonly step: number;
  /** The user's line that sent it, as `file:line`, and the client whose request it serves, if they are known. */
  readonly source?: string | undefined;
  readonly client?: number | undefined;
  /** One entry per lock wait, with the connections that held the locks. */
  readonly waits: readonly { readonly step: number; readonly holders: readonly number[] }[];
  readonly result?: RecordedResult | undefined;
}

export interface RecordedResult {
  readonly step: number;
  readonly text: string;
  readonly outcome: 'ok' | 'error' | 'commit' | 'rollback' | 'skipped';
}

/** A fault that is not specific to one packet, or a disk event. */
export interface RecordedFault {
  readonly kind:
    | LinkFault
    | HostFault
    | 'host restarted'
    | 'clock set'
    | 'disk flushed'
    | 'disk failed';
  /** The host, or a link's source and destination. */
  readonly participants: readonly number[];
  /** The fault started before step `before` and ended before step `until`, which is absent if it never ended. */
  readonly before: number;
  readonly until?: number | undefined;
}

export interface DifferingTable {
  /** With the name of its server, such as `db.orders`. */
  readonly table: string;
  /** Empty if the number of rows differs. */
  readonly columns: readonly string[];
}

export interface RecordedViolation {
  /** The violating step. Absent if no single step is at fault, as in a liveness violation. */
  readonly step?: number | undefined;
  /** The location of the violation: the host, its action, and the step number. */
  readonly place?: Pick<StepLocation, 'host' | 'action' | 'step'> | undefined;
  /** The boundary, such as `B3`. User-defined explorer models may have none. */
  readonly boundary?: string | undefined;
  /** The failed clause, nested in its enclosing clauses. */
  readonly reason: Violation;
  /** The other host or the packet that the clause refers to, if any. */
  readonly about?: string | undefined;
  readonly difference?: Difference | undefined;
  /** The fields that violate an invariant. Each row has a field's name, and its value at each of the hosts. */
  readonly values?:
    | { readonly hosts: readonly number[]; readonly rows: readonly (readonly string[])[] }
    | undefined;
  /** For a race between requests: the tables that differ from those of the closest serial order. */
  readonly differing?: readonly DifferingTable[] | undefined;
  /** Other steps involved. If there is no violating step, the latest relevant ones. */
  readonly dependsOn?: readonly Dependency[] | undefined;
  /** The violation as the command line prints it. */
  readonly message: string;
}
