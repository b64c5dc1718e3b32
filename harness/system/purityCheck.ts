/**
 * # The check that the functions of a description are pure
 *
 * The checkers see the states of hosts and nothing else. State that a function keeps in its module is in no state, and
 * no restart clears it, so a verdict on such a description means nothing. Calls are therefore repeated:
 *
 * - at once, which finds a function that changes what it reads;
 * - for a sample, at the end of the search, which finds a function that reads what another one changes, and a write
 *   into an argument that cannot be frozen, such as a byte array.
 *
 * This is a test and not a proof: state that changes no result in these calls is not found.
 */
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { formatThrown } from '../../protocol/framework/described/handlerRunner.ts';
import { difference, show, showBoth } from '../../spec/framework/difference.ts';
import { equal } from '../../spec/framework/equal.ts';
import { fingerprint } from '../../spec/framework/support/fingerprint.ts';

/** A call of a function of the description. */
export interface FunctionCall {
  /** Such as `the invariant "one leader"`. */
  readonly name: string;
  readonly input: unknown;
  readonly result: unknown;
  repeat(): unknown;
  /** Repeats the call with a copy of the states in which no two parts are the same object. */
  readonly repeatUnshared?: (() => unknown) | undefined;
  /** Repeats the call with a copy of the message, if it receives one. */
  readonly repeatWithCopy?: (() => unknown) | undefined;
}

/**
 * Of each function, the first `repeated` calls are repeated at once and the first `kept` also at the end. Whenever the
 * number of calls doubles, `keptPerDoubling` more are kept. Only the explorer takes equal states for one, so only it
 * looks for functions that compare the objects in them.
 */
const EFFORT = {
  explorer: { repeated: 20_000, kept: 256, keptPerDoubling: 16, checksIdentity: true },
  campaign: { repeated: 256, kept: 32, keptPerDoubling: 4, checksIdentity: false },
};

/** Of the later calls, one in this many is repeated at once. */
const INTERVAL = 32;

const HIDDEN_STATE =
  'A function of a description must depend on its arguments alone, not on variables of its module, real time or '
  + 'random numbers. Keep what a host remembers in its state, and use `choose` for what is left open.';
const IDENTITY =
  'It compares objects by identity, as `===`, `includes` and a Set of records do, and a real network delivers a new '
  + 'object each time. Compare fields, or use a number or a string as the key.';
const MUTATION =
  'The functions of a description must not change their arguments, nor the byte arrays in them. Change a copy.';

export class PurityCheck {
  /** The first violation, as a message for the author. */
  violation: string | undefined;
  /** What the explorer cannot check of functions that are pure, each as a noun phrase. */
  readonly gaps = new Set<string>();
  readonly #system: string;
  readonly #effort: (typeof EFFORT)['explorer'];
  readonly #samplers = new Map<string, () => number>();
  #kept: { readonly call: FunctionCall; readonly hash: string }[] = [];

  constructor(system: string, checker: keyof typeof EFFORT) {
    this.#system = system;
    this.#effort = EFFORT[checker];
  }

  /** Returns a function that counts a call. It returns the call's number if {@link check} wants it, and otherwise 0. */
  samplerOf(name: string): () => number {
    let sampler = this.#samplers.get(name);
    if (sampler === undefined) {
      let calls = 0;
      sampler = () => (++calls <= this.#effort.repeated || calls % INTERVAL === 0 ? calls : 0);
      this.#samplers.set(name, sampler);
    }
    return sampler;
  }

  check(number: number, call: FunctionCall): void {
    if (this.violation !== undefined) return;
    const { kept, keptPerDoubling } = this.#effort;
    const isKept =
      number <= kept || number % (2 ** (31 - Math.clz32(number)) / keptPerDoubling) === 0;
    if (isKept) this.#kept.push({ call, hash: hashOfCall(call) });
    this.#compare(call, call.repeat, 'when it is called again', HIDDEN_STATE);
  }

  /** Starts a search. Between two searches, a test may change variables that the description reads. */
  start(): void {
    this.#kept = [];
  }

  /** Ends a search. Throws a UsageError if a function was found not to be pure. */
  finish(): void {
    const violation = this.recheck();
    if (violation !== undefined) throw new UsageError(violation);
  }

  /** Repeats the calls that were kept. Returns the violation, if there is one by now. */
  recheck(): string | undefined {
    const { call: changed } = this.#kept.find(({ call, hash }) => hashOfCall(call) !== hash) ?? {};
    if (changed !== undefined) {
      this.violation ??= `${this.#system}: a value that ${changed.name} was given or has returned was mutated. ${MUTATION}`;
    }
    for (const { call } of this.#kept) {
      this.#compare(call, call.repeat, 'when it is called again later', HIDDEN_STATE);
      const unshared = this.#effort.checksIdentity && call.repeatUnshared;
      if (unshared && differ(call.result, resultOf(unshared))) {
        this.gaps.add(`the identity of objects, which ${call.name} compares`);
      }
      if (call.repeatWithCopy === undefined) continue;
      this.#compare(call, call.repeatWithCopy, 'for an equal copy of the message', IDENTITY);
    }
    this.#kept = [];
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
      + `It was given ${show(call.input, MAX_SHOWN)}. ${advice}`;
  }
}

const MAX_SHOWN = 300;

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
