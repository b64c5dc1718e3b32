/**
 * # The search for one order of all calls
 *
 * A depth-first search for a linearization of *atoms*, the parts of calls that take effect at one instant (`model.ts`).
 * Rights and transactions join all keys into one partition, which is too large for a blind search. So the replicas
 * report the key of each revision (the *log*), and the search tries only orders that make these changes. A wrong report
 * cannot hide a violation: the model computes every reply by itself. A new store makes *unnumbered* changes, without a
 * revision. They must precede every call that reads a revision.
 */
import {
  type Change,
  DENIED,
  format,
  isError,
  SessionFault,
  type UnnumberedChange,
} from './history.ts';
import { type Atom, Execution, matches, type State, TOLERANCE_MS } from './model.ts';
import { denialReason, INITIAL_ACCOUNTS } from './rights.ts';
import type { ChangeLog } from './streams.ts';

const MAX_NODES = 30_000;

interface Node {
  readonly state: State;
  /** The atoms that have not taken effect, in the order of their calls. */
  readonly rest: readonly Atom[];
}

const endOf = ({ reply, call }: Atom): number =>
  reply === undefined ? Number.POSITIVE_INFINITY : (call.endStep ?? 0);

/** A node at which the search may be stuck, and its enabled atom whose call ends first. */
interface DeadEnd {
  readonly node: Node;
  readonly atom: Atom;
}

/** The replies of a pipeline arrive in one step, so the number of remaining atoms decides which one is wrong. */
const isFurther = (a: DeadEnd, b: DeadEnd): boolean =>
  (endOf(a.atom) - endOf(b.atom) || b.node.rest.length - a.node.rest.length) > 0;

/** The order within a connection. Pipelined reads may overtake each other when one is sent again. */
const precedes = (earlier: Atom, later: Atom): boolean =>
  earlier.call !== later.call
  && earlier.reply !== undefined
  && (endOf(earlier) <= later.call.startStep
    || [earlier, later].some(({ needs }) => needs?.writes !== undefined))
  // A login does not wait for earlier commands.
  && (later.needs !== undefined || endOf(earlier) <= later.call.startStep);

/** The atoms that may take effect next, sorted by the end of their calls. */
function enabledIn({ rest }: Node): readonly Atom[] {
  const enabled: Atom[] = [];
  const started: Record<string, Atom[]> = {};
  let deadline = Number.POSITIVE_INFINITY;
  for (const atom of rest) {
    if (atom.call.startStep > deadline) break;
    deadline = Math.min(deadline, endOf(atom));
    const earlier = started[atom.connection] ?? [];
    if (!earlier.some((other) => precedes(other, atom))) enabled.push(atom);
    earlier.push(atom);
    started[atom.connection] = earlier;
  }
  return enabled.sort((a, b) => endOf(a) - endOf(b) || 0);
}

/** Executes an atom once for each sequence of results of `Execution.choose`, the model's nondeterministic choice. */
function outcomesOf(atom: Atom, state: State): readonly Outcome[] {
  if (atom.needs && denialReason(state.accounts, atom.user, atom.needs))
    return [{ reply: DENIED, state, changes: [] }];
  const outcomes: Outcome[] = [];
  const sequences: boolean[][] = [[]];
  for (const choices of sequences) {
    let count = 0;
    const store = new Execution(state, () => {
      if (count === choices.length) {
        sequences.push([...choices, true]);
        choices.push(false);
      }
      return choices[count++] === true;
    });
    outcomes.push({ reply: atom.run(store), state: store.state, changes: store.changes });
  }
  return outcomes;
}

type Outcome = Pick<Execution, 'state' | 'changes'> & { readonly reply: ReturnType<Atom['run']> };

export class Linearizer {
  readonly #log: ChangeLog;
  readonly #unnumbered: readonly UnnumberedChange[];
  readonly #maxValueBytes: number;

  /** Changes omit values that are longer than `maxValueBytes`. */
  constructor(
    log: ChangeLog,
    unnumbered: readonly UnnumberedChange[],
    maxValueBytes = Number.POSITIVE_INFINITY,
  ) {
    this.#log = log;
    this.#unnumbered = unnumbered;
    this.#maxValueBytes = maxValueBytes;
  }

  /** Throws a {@link SessionFault} if there is no order. Returns false if the search is too long. */
  check(all: readonly Atom[]): boolean {
    // An unanswered atom matters only if it may change the state: a write, or an administrator's request.
    const rest = all.filter(
      ({ reply, needs, user }) =>
        reply !== undefined || (needs ? needs.writes?.length : user === undefined),
    );
    const numbers = new Map(rest.map((atom, index) => [atom, index]));
    const state = {
      hasRevisions: this.#unnumbered.length === 0,
      revision: 0,
      entries: {},
      accounts: INITIAL_ACCOUNTS,
      watches: {},
    };
    const stack = [{ state, rest }] as Node[];
    const seen = new Set<string>();
    let furthest: DeadEnd | undefined;
    for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
      const node = this.#afterReads(top);
      const enabled = enabledIn(node);
      const [atom] = enabled;
      if (atom?.reply === undefined) return true;
      const { hasRevisions, revision, entries, watches } = node.state;
      // A call cannot follow a change that the replicas made only after its reply.
      if ((this.#log[revision - 1]?.step ?? 0) > endOf(atom)) continue;
      const key = JSON.stringify([
        ...[revision, Object.entries(entries).sort(), Object.entries(watches).sort()],
        ...[hasRevisions, node.rest.length, enabled.map((each) => numbers.get(each))],
      ]);
      if (seen.has(key)) continue;
      if (seen.add(key).size > MAX_NODES) return false;
      if (hasRevisions && (!furthest || isFurther({ node, atom }, furthest)))
        furthest = { node, atom };
      const next = enabled.flatMap((each) =>
        this.#statesAfter(each, node.state)
          .filter((after) => each.reply !== undefined || after !== node.state)
          .map((after) => ({ state: after, rest: node.rest.filter((other) => other !== each) })),
      );
      // The store's own steps: a key expires, or the store begins to number its changes.
      const internal = hasRevisions
        ? this.#afterExpiry(node)
        : [{ ...node, state: { ...node.state, hasRevisions: true } }];
      stack.push(...[...next, ...internal].reverse());
    }
    throw furthest && this.#faultOf(furthest.atom, furthest.node);
  }

  #statesAfter(atom: Atom, state: State): readonly State[] {
    if (atom.readsRevision && !state.hasRevisions) return [];
    return outcomesOf(atom, state)
      .filter(({ reply }) => atom.reply === undefined || matches(reply, atom.reply))
      .filter(({ changes }) => changes.every((change) => this.#isLogged(change)))
      .map((outcome) => outcome.state);
  }

  #isLogged({ revision, type, key, value }: Change): boolean {
    if (revision === 0)
      return this.#unnumbered.some((each) => each.key === key && each.value === value);
    const logged = this.#log[revision - 1];
    const reported = value && value.length > this.#maxValueBytes ? null : value;
    return (
      logged?.type === type && logged.key === key && [undefined, reported].includes(logged.value)
    );
  }

  /** An atom that changes no state can take effect as soon as its reply is right, without losing an order. */
  #afterReads({ state, rest }: Node): Node {
    const reads = enabledIn({ state, rest }).filter(
      (atom) =>
        atom.reply !== undefined
        && (!atom.needs?.writes?.length || isError(atom.reply))
        && this.#statesAfter(atom, state).includes(state),
    );
    if (reads.length === 0) return { state, rest };
    return this.#afterReads({ state, rest: rest.filter((atom) => !reads.includes(atom)) });
  }

  #afterExpiry({ state, rest }: Node): readonly Node[] {
    const next = this.#log[state.revision];
    const store = new Execution(state, () => false);
    if (next?.type !== 'expired' || store.ttl(next.key) > TOLERANCE_MS) return [];
    store.delete(next.key, next.type);
    return [{ state: store.state, rest }];
  }

  #unexplainedChange({ state, rest }: Node): readonly string[] {
    const next = this.#log[state.revision];
    if (next === undefined || next.type === 'expired') return [];
    return rest.some(
      ({ call, needs }) => call.startStep <= next.step && needs?.writes?.includes(next.key),
    )
      ? []
      : [
          `but       no pending call writes "${next.key}": one was executed twice, or despite its error`,
        ];
  }

  #faultOf(atom: Atom, node: Node): SessionFault {
    const { call } = atom;
    const { state } = node;
    const [{ reply, changes = [] } = {}] = outcomesOf(atom, state);
    const show = (list: readonly Change[]): string =>
      format(list.map(({ type, key, value }) => `${type} ${key} ${value ?? ''}`.trim()));
    const logged = this.#log.slice(state.revision, state.revision + changes.length + 1);
    const others = enabledIn(node).filter((each) => each !== atom && each.needs?.writes?.length);
    return new SessionFault(
      atom.clause,
      [call.endStep, call.startStep],
      [
        `call      ${atom.text}`,
        `actual    ${format(atom.reply)}`,
        `expected  ${format(reply)}, with the changes ${show(changes)}`,
        `state     ${format(state.entries).replaceAll(',"ttl":null', '')} at revision ${state.revision}`,
        `next      the replicas made the changes ${show(logged)}`,
        ...this.#unexplainedChange(node),
        ...others.slice(0, 4).map((each) => `pending   ${each.call.client}: ${each.text}`),
      ],
    );
  }
}
