/**
 * # Refusals at a boundary
 *
 * If the level above does not allow a step, the refusal says where: at which boundary, which host, which of its
 * steps, which action, which clause failed, and which field differs.
 */
import type { Difference } from '../../spec/framework/difference.ts';
import { showBoth } from '../../spec/framework/difference.ts';
import { explain, type Violation } from '../../spec/framework/verdict.ts';
import type { History } from './linearizability.ts';

/** The boundaries between the levels, and what is compared at each; liveness; and what whole programs must not do. */
export const BOUNDARIES = {
  B0: 'bytes on the wire to messages',
  B1: 'implementation step to protocol step',
  B2: 'order of IO to one atomic step',
  B3: 'protocol system to specification',
  B4: 'packets to specification',
  B5: 'recovery to the restart step of the protocol',
  B6: 'implementation application to specification application',
  B7: 'what clients saw to one order of their calls',
  liveness: 'a fair behaviour to progress',
  runtime: 'a program to what its process may do',
} as const;

export type Boundary = keyof typeof BOUNDARIES;

/** What is compared at a boundary. Whole programs have no protocol. */
export const betweenAt = (boundary: Boundary, level: string): string =>
  boundary === 'B3' && level === 'program' ? 'observations to specification' : BOUNDARIES[boundary];

/** Where in a behaviour a violation occurred. */
export interface StepLocation {
  /** The host, or another participant that acted. */
  readonly host: string;
  /** How many steps of the behaviour were checked before this one. */
  readonly step: number;
  readonly action: string;
  /** What the refusal is about, if that is not the host itself: another host, or a packet. */
  readonly about?: string;
}

export abstract class BoundaryViolation extends Error {
  abstract readonly boundary: Boundary;
  place: StepLocation;
  /** Further lines that help a reader to see why. */
  story: readonly string[] = [];
  /** Other clauses that fail in the same step, in the order in which they are checked. */
  others: readonly string[] = [];
  /** What is compared, if that is not the usual at this boundary. */
  declare between?: string;
  readonly refusal: Violation;
  readonly difference: Difference | undefined;

  constructor(location: StepLocation, refusal: Violation, difference?: Difference) {
    super();
    this.place = location;
    this.refusal = refusal;
    this.difference = difference;
  }

  /** Sets what the refusal is about, and returns it. */
  about(about: string): this {
    this.place = { ...this.place, about };
    return this;
  }

  /** The innermost clause that failed, after the names of those that contain it. */
  get clause(): string {
    const names: string[] = [];
    for (let r: Violation | undefined = this.refusal; r !== undefined; r = r.because?.[0]) {
      names.push(r.failed);
    }
    return names.join(': ');
  }

  override get message(): string {
    const { host, step, action, about } = this.place;
    const isDeadline = this.boundary === 'liveness' && action === 'wait';
    const what = isDeadline ? `the deadline for ${host}` : `${host} ${action}`;
    const where = `${this.boundary} (${this.between ?? BOUNDARIES[this.boundary]}) refuses step ${step}, ${what}`;
    const lines = [where, explain(this.refusal, '  ')];
    if (about !== undefined) lines.push(`    about     ${about}`);
    if (this.difference !== undefined) {
      const { path } = this.difference;
      const [expected, actual] = showBoth(this.difference.expected, this.difference.actual);
      lines.push(`    at        ${path}`, `    expected  ${expected}`, `    actual    ${actual}`);
    }
    return [...lines, ...this.story, ...this.others.map((other) => `    also ✗    ${other}`)].join(
      '\n',
    );
  }
}

/** B0: the implementation reads or writes bytes differently from the wire format. */
export class WireViolation extends BoundaryViolation {
  readonly boundary = 'B0';
  override readonly name = 'WireRefusal';
}

/** B1: a step of a running host that is no step of the protocol. */
export class HostViolation extends BoundaryViolation {
  readonly boundary = 'B1';
  override readonly name = 'HostRefusal';
  /** The state of the host after the step according to the protocol, if it allows the step. */
  readonly after: unknown;

  constructor(
    location: StepLocation,
    refusal: Violation,
    difference?: Difference,
    after?: unknown,
  ) {
    super(location, refusal, difference);
    this.after = after;
  }
}

/** B2: the order of the operations does not make the step atomic. */
export class IoOrderViolation extends BoundaryViolation {
  readonly boundary = 'B2';
  override readonly name = 'IoOrderRefusal';
}

/**
 * B3: a step of the system that is no step of the specification, or a state that breaks an
 * invariant.
 */
export class SystemViolation extends BoundaryViolation {
  readonly boundary = 'B3';
  override readonly name = 'SystemRefusal';
}

/** B4: a packet that contradicts the specification. */
export class PacketViolation extends BoundaryViolation {
  readonly boundary = 'B4';
  override readonly name = 'PacketRefusal';
}

/** B5: a host has started again in a state that its protocol does not allow. */
export class RecoveryViolation extends BoundaryViolation {
  readonly boundary = 'B5';
  override readonly name = 'RecoveryRefusal';
  /** The action whose effect the host has forgotten, if it is known. */
  forgotten: string | undefined;
}

/** B6: a running application does something else than its specification. */
export class ApplicationViolation extends BoundaryViolation {
  readonly boundary = 'B6';
  override readonly name = 'ApplicationRefusal';
}

/** B7: no single machine can have given these replies. */
export class HistoryViolation extends BoundaryViolation {
  readonly boundary = 'B7';
  override readonly name = 'HistoryRefusal';
  /**
   * By their rows in the partition: the call whose reply is refused, the fewest calls that show why, and those
   * that had written what these saw.
   */
  calls:
    | {
        readonly refused: number;
        readonly unexplained: readonly number[];
        readonly writers: readonly number[];
      }
    | undefined;
  /** The whole history, if all of it was checked. */
  history: History | undefined;

  constructor(location: StepLocation, refusal: Violation, story: readonly string[]) {
    super(location, refusal);
    this.story = story;
  }
}

/** Liveness: something did not happen in time. */
export class LivenessViolation extends BoundaryViolation {
  readonly boundary = 'liveness';
  override readonly name = 'LivenessRefusal';
}

/** Runtime: a whole program has ended, hangs, or does what cannot be simulated. */
export class RuntimeViolation extends BoundaryViolation {
  readonly boundary = 'runtime';
  override readonly name = 'RuntimeRefusal';
}
