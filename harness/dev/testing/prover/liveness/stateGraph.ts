/**
 * # All reachable states of a small protocol, with the transitions that obligations are about
 *
 * A packet that was sent may arrive at any time. To keep the graph finite, the clock stands still, and a *tick* moves the
 * times in the hosts' states into the past.
 *
 * An obligation is about one host, so the graph has each step once for each host. If `a` takes a step, `a` sees a
 * `Transition` with `own`, and `b` sees one in which only the history changes. An *input* is a transition without a step.
 */
import type { Action, Protocol } from '../../../../../protocol/framework/action.ts';
import type { HostStep } from '../../../../../refinement/framework/proof/layeredProof.ts';
import { RESTART } from '../../../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../../../spec/framework/environment.ts';
import {
  isEnabled,
  type Position,
  type Range,
  type Transition,
} from '../../../../prover/liveness/obligation.ts';
import { cached } from '../../../../prover/smt/terms.ts';

export interface FiniteSystem {
  readonly protocol: Protocol<unknown, unknown>;
  readonly history: unknown;
  record(history: unknown, step: HostStep<unknown, unknown>): unknown;
  /** The parts that change, as JSON data. */
  keyOf(local: Position): unknown;
  readonly now: number;
  tick(host: never): unknown;
  /** The messages of a stranger. */
  readonly requests: readonly unknown[];
}

export interface State {
  /** For each host, its state as an input without a packet. */
  readonly locals: readonly Transition[];
  /** The packets that hosts have sent. */
  readonly sent: readonly Packet<unknown>[];
  /** An input for each packet that may arrive. */
  readonly arrivals: readonly Transition[];
  readonly edges: Edge[];
}

export interface Edge {
  readonly to: State;
  /** The step as each host sees it. A tick has none. */
  readonly views: readonly Transition[];
}

export type Ranges = Readonly<Record<Range, readonly Transition[]>>;

const MAX_STATES = 400;

/** The initial state comes first. Returns `undefined` if there are too many. */
export function statesOf(system: FiniteSystem): readonly State[] | undefined {
  const search = new Search(system);
  for (const state of search.states.values()) {
    if (search.states.size > MAX_STATES) return undefined;
    search.expand(state);
  }
  return [...search.states.values()];
}

/** The transitions of a part of the graph. */
export function rangesOf(
  states: readonly State[],
  edges: readonly Edge[] = states.flatMap((state) => state.edges),
): Ranges {
  const distinct = <Item>(items: readonly Item[]): readonly Item[] => [...new Set(items)];
  const first = states[0]?.locals ?? [];
  const locals = distinct(states.flatMap((state) => state.locals));
  const views = distinct(edges.flatMap((edge) => edge.views));
  const sent = distinct(states.flatMap((state) => state.sent));
  return {
    'the initial state': first,
    'every state': locals,
    'every packet': distinct(states.flatMap((state) => state.arrivals)),
    'every sent packet': sent.flatMap((packet) => first.map((local) => ({ ...local, packet }))),
    'its own steps': views.filter(({ own }) => own !== undefined),
    'all steps': [...locals, ...views],
  };
}

/** Equal packets and transitions are one object, so that each is evaluated once, and a state is a set of objects. */
class Search {
  readonly states = new Map<string, State>();
  readonly #system: FiniteSystem;
  readonly #ids = new Map<object, number>();
  readonly #interned = new Map<string, unknown>();
  readonly #steps = new Map<Transition, readonly Transition[]>();

  constructor(system: FiniteSystem) {
    const { protocol, history } = system;
    this.#system = system;
    const initial = protocol.hosts.map((me) => this.#local(me, protocol.init(me), history));
    this.#state(initial, []);
  }

  /** Adds the edges that leave a state, and the states that they reach. */
  expand(state: State): void {
    state.edges.push(this.#tickEdge(state));
    for (const input of [...state.locals, ...state.arrivals])
      for (const step of cached(this.#steps, input, () => this.#stepsFrom(input)))
        state.edges.push(this.#stepEdge(state, step));
  }

  #tickEdge({ locals, sent }: State): Edge {
    const later = locals.map(({ me, host, history }) =>
      this.#local(me, this.#system.tick(host as never), history),
    );
    return { to: this.#state(later, sent), views: [] };
  }

  #stepEdge({ locals, sent }: State, step: Transition): Edge {
    const views = locals.map((local) => (local.me === step.me ? step : this.#seenBy(local, step)));
    const added = (step.own?.step.sends ?? []).map((each) => this.#intern(each, () => each));
    const next = views.map(({ after }) => after as Transition);
    return { to: this.#state(next, [...new Set([...sent, ...added])]), views };
  }

  #stepsFrom(input: Transition): readonly Transition[] {
    const { protocol, record, now } = this.#system;
    const { me, host, history } = input;
    const packet = input.packet as Packet<unknown>;
    const steps: Transition[] = [];
    for (const action of [...actionsFor(protocol, packet), ...(packet ? [] : restartOf(protocol))])
      for (const choice of action.choices?.(host, now, packet) ?? [undefined]) {
        if (action.guard(host, { now, choice, packet }) !== undefined) continue;
        const step = action.step(host, { now, choice, packet });
        const own = { action: action.name, before: host, packet, step };
        const after = this.#local(me, step.state, record(history, own));
        steps.push({ ...input, choice, own, after });
      }
    return steps;
  }

  #seenBy(observer: Transition, { after }: Transition): Transition {
    return this.#intern(['view', this.#idOf(observer), this.#idOf(after)], () => ({
      ...observer,
      after: this.#local(observer.me, observer.host, after.history),
    }));
  }

  #state(locals: readonly Transition[], sent: State['sent']): State {
    const ids = [...locals, ...sent].map((each) => this.#idOf(each));
    return cached(this.states, ids.sort().join(), () => {
      const arrivals = locals.flatMap((local) => this.#arrivalsAt(local, sent));
      return { locals, sent, arrivals, edges: [] };
    });
  }

  #arrivalsAt(local: Position, sent: State['sent']): readonly Transition[] {
    const requests = this.#intern(['requests', local.me], () =>
      this.#system.requests.map((msg) => ({ src: 'stranger', dst: local.me, msg })),
    );
    return [...sent.filter(({ dst }) => dst === local.me), ...requests].map((packet) => {
      const key = ['arrival', this.#idOf(local), this.#idOf(packet)];
      return this.#intern(key, () => inputOf(this.#system, local, packet));
    });
  }

  #local(me: EndPoint, host: unknown, history: unknown): Transition {
    const key = ['local', me, this.#system.keyOf({ me, host, history })];
    return this.#intern(key, () => inputOf(this.#system, { me, host, history }));
  }

  /** Returns one object for all keys with the same JSON. */
  #intern<Result>(key: object, create: () => Result): Result {
    return cached(this.#interned, JSON.stringify(key), create) as Result;
  }

  #idOf(object: object): number {
    return cached(this.#ids, object, () => this.#ids.size);
  }
}

function inputOf(system: FiniteSystem, local: Position, packet?: Packet<unknown>): Transition {
  const input = { ...local, now: system.now, packet };
  const mayTake: Transition['mayTake'] = (names, fits) =>
    actionsFor(system.protocol, packet).some(
      (action) => (names?.includes(action.name) ?? true) && isEnabled(action, input, fits),
    );
  return { ...input, mayTake, own: undefined, choice: undefined, after: local };
}

const actionsFor = ({ actions }: FiniteSystem['protocol'], packet: unknown) =>
  actions.filter(({ takes }) => takes === (packet ? 'packet' : 'nothing'));

function restartOf({ restart }: FiniteSystem['protocol']): readonly Action<unknown, unknown>[] {
  if (restart === undefined) return [];
  const step = (host: unknown) => ({ state: restart(host), sends: [] });
  return [{ name: RESTART, takes: 'nothing', readsClock: false, guard: () => undefined, step }];
}
