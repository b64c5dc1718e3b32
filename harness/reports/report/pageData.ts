/**
 * # The data embedded in a report page
 *
 * A behaviour record as JSON, with the source comments on the names in it. The page's script reads it.
 */
import type { HistoryRecord } from '../../record/history.ts';
import type {
  BehaviourRecord,
  Participant,
  RecordedPacket,
  RecordedStep,
  RecordedViolation,
} from '../../record/record.ts';

/** A value as JSON; maps and logs are objects and lists. */
export type PageValue =
  null | boolean | number | string | readonly PageValue[] | { readonly [key: string]: PageValue };

/** A change at one path in a value. `before` is absent for an addition, and `after` for a removal. */
export interface ValueChange {
  readonly path: readonly string[];
  readonly before?: PageValue;
  readonly after?: PageValue;
}

export interface PageData {
  readonly behaviour?: PageBehaviour | undefined;
  readonly history?: HistoryRecord | undefined;
}

export interface PageBehaviour
  extends Pick<
    BehaviourRecord,
    | 'system'
    | 'level'
    | 'source'
    | 'mistake'
    | 'faults'
    | 'omitted'
    | 'healed'
    | 'cycle'
    | 'connections'
    | 'statements'
  > {
  readonly participants: readonly PageParticipant[];
  readonly steps: readonly PageStep[];
  readonly packets: readonly PagePacket[];
  /** The specification before the first step. Absent if the system has none to show. */
  readonly initial?: { readonly state: PageValue; readonly text: string } | undefined;
  readonly violation?: PageViolation | undefined;
  /**
   * The causes of the violation, each with its causal distance. Causes up to the distance `near` are shown by default.
   */
  readonly led: {
    readonly distances: readonly (readonly [step: number, distance: number])[];
    readonly near: number;
  };
  readonly notes: SourceNotes;
  /** If present, all other steps are folded at first. */
  readonly shown?: readonly number[] | undefined;
}

export interface PageParticipant extends Omit<Participant, 'initial'> {
  readonly initial?: PageValue;
}

export interface PageStep
  extends Omit<RecordedStep, 'before' | 'after' | 'spec' | 'choice' | 'chose' | 'waitsFor'> {
  /** The URL fragment that selects the step. */
  readonly anchor: string;
  readonly choice?: PageValue;
  /** The choices and updates of a described system's step, as text. */
  readonly effects?: readonly string[];
  /** The changes to the host's state. For a violating step, the changes that the protocol would make. */
  readonly changes: readonly ValueChange[];
  /** True if the host's state after the step is unknown. */
  readonly isOpen?: boolean;
  /** The changes to the specification's state. `specText` is the new state as text, if that changed. */
  readonly specChanges: readonly ValueChange[];
  readonly specText?: string | undefined;
}

export interface PagePacket extends Omit<RecordedPacket, 'message' | 'fate'> {
  /** A packet is 'in flight' if the behaviour is still running and it may yet arrive. */
  readonly fate?: RecordedPacket['fate'] | 'in flight';
  /** The type of the message, if it has one. */
  readonly type?: string | undefined;
}

export interface PageViolation {
  readonly step?: number | undefined;
  readonly boundary?: string | undefined;
  /** The name of the boundary, such as `linearizability`. */
  readonly between?: string | undefined;
  /** The boundary as it is shown, such as `B7 (linearizability)`. */
  readonly boundaryLabel?: string | undefined;
  /** The violated clause, preceded by the clauses that contain it. */
  readonly clauses: readonly string[];
  /** Further details, such as the expected value, as lines of text. */
  readonly facts: string;
  readonly values?: RecordedViolation['values'];
  /** The source of the clause. */
  readonly note?: SourceNote | undefined;
}

/** Source excerpts and comments, by name. */
export interface SourceNotes {
  /** Each action's source in the protocol, and in the implementation. */
  readonly actions: Readonly<Record<string, readonly SourceNote[]>>;
  /** Fields and message types have only their comments. */
  readonly fields: Readonly<Record<string, string>>;
  readonly messages: Readonly<Record<string, string>>;
}

/** A source excerpt, with its comment. */
export interface SourceNote {
  readonly text?: string | undefined;
  readonly file: string;
  /** The number of the first line that is shown. */
  readonly line: number;
  readonly lines: readonly string[];
  /** The index in `lines` of the line to highlight. */
  readonly marked: number;
}
