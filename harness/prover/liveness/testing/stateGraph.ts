/**
 * # All reachable states of a small protocol, with the transitions that obligations are about
 *
 * A packet that was sent may arrive at any time. To keep the graph finite, the clock stands still, and a *tick* moves the
 * times in the hosts' states into the past.
 */
import type { Action, Protocol } from '../../../../protocol/framework/action.ts';
import type { HostStep } from '../../../../refinement/framework/proof/layeredProof.ts';
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { cached } from '../../smt/terms.ts';
import { isEnabled, type Position, type Range, type Transition } from '../obligation.ts';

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
  /** The state of each host, as a transition that changes nothing. */
  readonly locals: readonly Transition[];
  /** The packets that hosts have sent. */
  readonly sent: readonly Packet<unknown>[];
  /** Each host with each packet that may arrive. */
  readonly arrivals: readonly Transition[];
  readonly edges: Edge[];
}

export interface Edge {
  readonly to: State;
  /** The step as each host sees it. A tick has none. */
  readonly views: readonly Transition[];
}

export type Ranges = Readonly<Record<Range, readonly Transition[]>>;

function restartOf({ restart }: FiniteSystem['protocol']): readonly Action<unknown, unknown>[] {
  if (restart === undefined) return [];
  const step = (host: unknown) => ({ state: restart(host), sends: [] });
  return [{ name: RESTART, takes: 'nothing', readsClock: false, guard: () => undefined, step }];
}

/** Equal local states, packets and transitions are one object. */
class Search {
  readonly states = new Map<string, State>();
  readonly #system: FiniteSystem;
  readonly #ids = new Map<object, number>();
  readonly #packets = new Map<string, Packet<unknown>>();
  readonly #transitions = new Map<string, Transition>();
  readonly #steps = new Map<Transition, readonly Transition[]>();
  readonly #requests: readonly Packet<unknown>[];

  constructor(system: FiniteSystem) {
    const { protocol, history, requests } = system;
    this.#system = system;
    this.#requests = protocol.hosts.flatMap((dst) =>
      requests.map((msg) => ({ src: 'stranger', dst, msg })),
    );
    const initial = protocol.hosts.map((me) => this.#local(me, protocol.init(me), history));
    this.#state(initial, []);
  }

  expand({ locals, sent, arrivals, edges }: State): void {
    const later = locals.map(({ me, host, history }) =>
      this.#local(me, this.#system.tick(host as never), history),
    );
    edges.push({ to: this.#state(later, sent), views: [] });
    for (const step of [...locals, ...arrivals].flatMap((input) => this.#stepsFrom(input))) {
      const views = locals.map((local) =>
        local.me === step.me ? step : this.#seenBy(local, step),
      );
      const added = (step.own?.step.sends ?? []).map((packet) =>
        cached(this.#packets, JSON.stringify(packet), () => packet),
      );
      const next = views.map(({ after }) => after as Transition);
      edges.push({ to: this.#state(next, [...new Set([...sent, ...added])]), views });
    }
  }

  #idsOf(...objects: readonly object[]): string {
    return objects
      .map((each) => cached(this.#ids, each, () => this.#ids.size))
      .sort()
      .join();
  }

  #state(locals: readonly Transition[], sent: State['sent']): State {
    const arrivalsAt = (local: Position): readonly Transition[] =>
      [...sent, ...this.#requests]
        .filter(({ dst }) => dst === local.me)
        .map((packet) =>
          cached(this.#transitions, this.#idsOf(local, packet), () => this.#input(local, packet)),
        );
    return cached(this.states, this.#idsOf(...locals, ...sent), () => ({
      locals,
      sent,
      arrivals: locals.flatMap(arrivalsAt),
      edges: [],
    }));
  }

  #local(me: EndPoint, host: unknown, history: unknown): Transition {
    const local = { me, host, history };
    const key = JSON.stringify([me, this.#system.keyOf(local)]);
    return cached(this.#transitions, key, () => this.#input(local, undefined));
  }

  #seenBy(local: Transition, { after }: Transition): Transition {
    const key = `${this.#idsOf(local)} sees ${this.#idsOf(after)}`;
    return cached(this.#transitions, key, () => ({
      ...local,
      after: this.#local(local.me, local.host, after.history),
    }));
  }

  #actionsFor(packet: unknown): readonly Action<unknown, unknown>[] {
    return this.#system.protocol.actions.filter(
      ({ takes }) => takes === (packet ? 'packet' : 'nothing'),
    );
  }

  #input(local: Position, packet: Transition['packet']): Transition {
    const input = { ...local, now: this.#system.now, packet };
    const mayTake: Transition['mayTake'] = (names, fits) =>
      this.#actionsFor(packet).some(
        (action) => (names?.includes(action.name) ?? true) && isEnabled(action, input, fits),
      );
    return { ...input, mayTake, own: undefined, choice: undefined, after: local };
  }

  #stepsFrom(input: Transition): readonly Transition[] {
    const { protocol, record, now } = this.#system;
    const { me, host, history } = input;
    const packet = input.packet as Packet<unknown>;
    const stepsOf = (action: Action<unknown, unknown>): readonly Transition[] =>
      [...(action.choices?.(host, now, packet) ?? [undefined])]
        .filter((choice) => action.guard(host, { now, choice, packet }) === undefined)
        .map((choice) => {
          const step = action.step(host, { now, choice, packet });
          const own = { action: action.name, before: host, packet, step };
          const after = this.#local(me, step.state, record(history, own));
          return { ...input, choice, own, after };
        });
    return cached(this.#steps, input, () =>
      [...this.#actionsFor(packet), ...(packet ? [] : restartOf(protocol))].flatMap(stepsOf),
    );
  }
}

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
