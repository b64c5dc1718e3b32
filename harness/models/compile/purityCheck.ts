/**
 * # The check that the functions of a description are pure
 *
 * The checkers see only the states of hosts. A module-level variable is invisible to them and survives restarts, so a
 * verdict on a description that uses one is meaningless. Calls are therefore repeated:
 *
 * - immediately, which finds a function that changes what it reads;
 * - for a sample, at the end of the search, which finds a function that reads what another one changes, and a write
 *   into an argument that cannot be frozen, such as a byte array.
 *
 * This is a test and not a proof: state that changes no result in these calls is not found.
 */

import { UsageError } from '../../../impl/support/usageError.ts';
import { formatThrown } from '../../../protocol/framework/described/handlerRunner.ts';
import { difference, show, showBoth } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import { deepCopy, sharedCopy } from '../../simulator/mutation/contents.ts';

/** A call of a function of the description. */
export interface FunctionCall {
  /** Such as `the invariant "one leader"`. */
  readonly name: string;
  readonly input: unknown;
  readonly result: unknown;
  repeat(): unknown;
  /** Repeats the call with copies of the states. */
  readonly repeatWithStates?: ((copy: <T>(value: T) => T) => unknown) | undefined;
  /** Repeats the call with a copy of the message, if it receives one. */
  readonly repeatWithCopy?: (() => unknown) | undefined;
}

/**
 * The first `repeated` calls of each function are repeated immediately, and the first `kept` again at the end. Whenever
 * the number of calls doubles, `keptPerDoubling` more are kept. Only the explorer merges equal states, so only it
 * checks for functions that compare objects by identity.
 */
const EFFORT = {
  explorer: { repeated: 20_000, kept: 256, keptPerDoubling: 16, checksIdentity: true },
  campaign: { repeated: 256, kept: 32, keptPerDoubling: 4, checksIdentity: false },
};

/** After the first `repeated` calls, one call in this many is repeated. */
const SAMPLE_INTERVAL = 32;

const HIDDEN_STATE_ADVICE =
  'A function of a description must depend on its arguments alone, not on variables of its module, real time or '
  + 'random numbers. Keep what a host remembers in its state, and use `choose` for nondeterminism.';
const IDENTITY_ADVICE =
  'It compares objects by identity, as `===`, `includes` and a Set of records do, and a real network delivers a new '
  + 'object each time. Compare fields, or use a number or a string as the key.';
const MUTATION_ADVICE =
  'The functions of a description must not change their arguments, nor the byte arrays in them. Change a copy.';

export class PurityCheck {
  /** The first violation, as a message for the author. */
  violation: string | undefined;
  /** Aspects of pure functions that the explorer cannot check, each as a noun phrase. */
  readonly gaps = new Set<string>();
  readonly #system: string;
  readonly #effort: (typeof EFFORT)['explorer'];
  readonly #samplers = new Map<string, () => number>();
  #savedCalls: { readonly call: FunctionCall; readonly hash: string }[] = [];

  constructor(system: string, checker: keyof typeof EFFORT) {
    this.#system = system;
    this.#effort = EFFORT[checker];
  }

  /**
   * Returns a call counter, which returns the call's number if it should be passed to {@link check}, and otherwise 0.
   */
  samplerOf(name: string): () => number {
    let sampler = this.#samplers.get(name);
    if (sampler === undefined) {
      let calls = 0;
      sampler = () =>
        ++calls <= this.#effort.repeated || calls % SAMPLE_INTERVAL === 0 ? calls : 0;
      this.#samplers.set(name, sampler);
    }
    return sampler;
  }

  check(callNumber: number, call: FunctionCall): void {
    if (this.violation !== undefined) return;
    const { kept, keptPerDoubling } = this.#effort;
    const isSaved =
      callNumber <= kept
      || callNumber % (2 ** (31 - Math.clz32(callNumber)) / keptPerDoubling) === 0;
    if (isSaved) this.#savedCalls.push({ call, hash: hashOfCall(call) });
    this.#compare(call, call.repeat, 'when it is called again', HIDDEN_STATE_ADVICE);
  }

  /** Starts a search. Between two searches, a test may change variables that the description reads. */
  start(): void {
    this.#savedCalls = [];
  }

  /**
   * Ends a search. Throws a UsageError if a function was found not to be pure. The search for gaps takes as long as a
   * short exploration, and they matter only to a verdict without a violation.
   */
  finish(hasViolation = false): void {
    const violation = this.recheck(!hasViolation);
    if (violation !== undefined) throw new UsageError(violation);
  }

  /** Repeats the saved calls. Returns the first violation found so far. */
  recheck(findsGaps = true): string | undefined {
    const { call: changed } =
      this.#savedCalls.find(({ call, hash }) => hashOfCall(call) !== hash) ?? {};
    if (changed !== undefined) {
      this.violation ??= `${this.#system}: a value that ${changed.name} was given or has returned was mutated. ${MUTATION_ADVICE}`;
    }
    for (const { call } of this.#savedCalls) {
      this.#compare(call, call.repeat, 'when it is called again later', HIDDEN_STATE_ADVICE);
      if (findsGaps && this.#effort.checksIdentity && comparesIdentity(call)) {
        this.gaps.add(`the identity of objects, which ${call.name} compares`);
      }
      if (call.repeatWithCopy === undefined) continue;
      this.#compare(call, call.repeatWithCopy, 'for an equal copy of the message', IDENTITY_ADVICE);
    }
    this.#savedCalls = [];
    return this.violation;
  }

  #compare(call: FunctionCall, repeat: () => unknown, when: string, advice: string): void {
    if (this.violation !== undefined) return;
    const second = resultOf(repeat);
    if (!differ(call.result, second)) return;
    const { path = '', expected, actual } = difference(call.result, second) ?? {};
    const [before, after] = showBoth(expected, actual);
    const part = path === '' ? 'it' : path.replace(/^\./, '');
    this.violation =
      `${this.#system}: ${call.name} has a different result ${when}: ${part} is first ${before}, then ${after}. `
      + `It was given ${show(call.input, MAX_INPUT_LENGTH)}. ${advice}`;
  }
}

const MAX_INPUT_LENGTH = 300;

/** An explored state stands for all equal ones. They range from sharing no objects to sharing all that they can. */
const comparesIdentity = ({ result, repeatWithStates: repeat }: FunctionCall): boolean =>
  repeat !== undefined
  && [deepCopy, sharedCopy].some((copy) =>
    differ(
      result,
      resultOf(() => repeat(copy)),
    ),
  );

function resultOf(repeat: () => unknown): unknown {
  try {
    return repeat();
  } catch (thrown) {
    return formatThrown(thrown);
  }
}

// Values that are not plain data are reported where they are used.

function differ(first: unknown, second: unknown): boolean {
  try {
    return !equal(first, second);
  } catch {
    return false;
  }
}

const hashOfCall = ({ input, result }: FunctionCall): string =>
  `${hashOf(input)} ${hashOf(result)}`;

function hashOf(value: unknown): number | undefined {
  try {
    return fingerprint(value).lo;
  } catch {
    return undefined;
  }
}
