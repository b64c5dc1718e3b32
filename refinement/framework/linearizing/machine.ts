/**
 * # The sequential model
 *
 * The state machine against which calls are linearized. A model represents states and operations as numbers; equal ones
 * have equal numbers. An *operation* is a request together with its reply, or with the fact that it was unanswered. An
 * unanswered operation is legal in every state.
 */

/** The result of `step` if the request would get a different reply in that state. */
export const ILLEGAL = -1;

/** Marks the absence of a state. */
export const NO_STATE = -1;

export interface SequentialMachine {
  /** The initial state, at least 0. */
  readonly initial: number;

  /**
   * Representatives of all states that no operation of a history requires: for each such state, one of these has the
   * same legal operations with the same results. Empty if none are known.
   */
  readonly others: readonly number[];

  /** Applies an operation. Returns the next state, which is at least 0, or `ILLEGAL`. */
  step(state: number, op: number): number;

  /** True if the operation is read-only: it changes nothing in any state in which it is legal. */
  observes(op: number): boolean;

  /**
   * Whether `op` may be legal only because `earlier` took effect at some time before. A false positive costs time; a
   * false negative is a bug.
   */
  enables(earlier: number, op: number): boolean;

  /** The state that the operation *requires*: the only one in which it is legal. Otherwise `NO_STATE`. */
  wants(op: number): number;

  /** True if each operation that requires no state is legal in every state. */
  readonly hasExactWants?: boolean;

  /**
   * The state that the operation *produces* from every state in which it is legal; `NO_STATE` if that depends on the
   * previous state.
   */
  gives(op: number): number;

  /**
   * Whether `other` is reachable from `state` by any number of operations that do not overwrite. For example, an
   * append-only list may become any list of which it is a prefix. A false positive costs time; a false negative is a
   * bug. Without this function, every state may become every other.
   */
  mayBecome?(state: number, other: number): boolean;

  /** Returns the unanswered operation with the same request. */
  forget(op: number): number;

  /**
   * Returns a replacement for an unanswered operation whose resulting state no call requires. The more operations share
   * a replacement, the better. Used only if all operations overwrite or are read-only.
   */
  anonymous(op: number): number;

  /** Formats a state, for reports and for estimating which states are close to each other. */
  showState?(state: number): string;
}

/** The answers of a machine of which only `step` is known. With these, a search tries every order. */
export const BLACK_BOX: Omit<SequentialMachine, 'initial' | 'step'> = {
  others: [],
  observes: () => false,
  enables: () => true,
  wants: () => NO_STATE,
  gives: () => NO_STATE,
  forget: (op) => op,
  anonymous: (op) => op,
};

/**
 * True if each operation is read-only or *overwrites*, that is, produces the same state from any state. An append does
 * not overwrite, nor does an unanswered compare-and-set, because their results depend on earlier calls.
 */
export const allOverwrite = (machine: SequentialMachine, ops: readonly number[]): boolean =>
  ops.every((op) => machine.observes(op) || machine.gives(op) !== NO_STATE);

/** A machine that can format its requests, replies and states. */
export interface PrintableMachine extends SequentialMachine {
  showRequest(op: number): string;
  showReply(op: number): string;
  showState(state: number): string;
}
