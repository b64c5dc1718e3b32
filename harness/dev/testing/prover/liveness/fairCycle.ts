/**
 * # The explorer's counterexample to a theorem of liveness
 *
 * This restates refinement/framework/liveness/theorem.ts as conditions of fairness, and shares no code with the rules. It
 * allows more in one respect: a packet or a choice that the protocol refuses need not occur. So a theorem that is true
 * only because no behaviour is fair has a counterexample, too.
 */
import type {
  Assumption,
  Liveness,
  Theorem,
} from '../../../../../refinement/framework/liveness/theorem.ts';
import type { Model } from '../../../../explorer/engine/model.ts';
import { checkLiveness } from '../../../../explorer/liveness/liveness.ts';
import type { Constants, Transition, Untyped } from '../../../../prover/liveness/obligation.ts';
import { cached } from '../../../../prover/smt/terms.ts';
import { type Edge, type Ranges, rangesOf, type State } from './stateGraph.ts';

/** One infinite behaviour: all its transitions, and those that it repeats for ever. */
export type Behaviour = Readonly<Record<'whole' | 'cycle', Ranges>>;

/** A fair cycle grants each key that it demands. Sending a packet demands its key, and receiving it grants that. */
interface Keys {
  readonly demands: readonly string[];
  readonly grants: readonly string[];
}

const concerns = (at: string | undefined, { me }: Transition, c: Constants): boolean =>
  at === undefined || c[at] === me || (at === 'live' && c.isLive(me));

/**
 * The keys of a live host's state (`isIdle`), of a packet that may arrive there, or of its step.
 *
 * | Key          | Demanded by                       | Granted by                                                   |
 * | ------------ | --------------------------------- | ------------------------------------------------------------ |
 * | a packet     | sending it to a live host         | receiving it, or a state in which no action takes it         |
 * | a fair group | every state                       | its actions, or a state in which it is disabled or may wait  |
 * | `receives`   | every state                       | receiving such a packet, or a state where no action takes it |
 * | `takesTurns` | a step that could choose the peer | a step that chooses the peer                                 |
 */
function keysOf(
  t: Transition,
  fairness: Liveness<Untyped>['fairness'],
  { assumes }: Theorem<Untyped>,
  c: Constants,
): Keys {
  const { me, host, own, packet } = t;
  const demands: string[] = [];
  const grants: string[] = [];
  const add = (key: string, isDemanded: boolean, isGranted: boolean): void => {
    if (isDemanded) demands.push(`${me} ${key}`);
    if (isGranted) grants.push(`${me} ${key}`);
  };
  const isIdle = own === undefined && packet === undefined;
  const isReceived = packet !== undefined && (own !== undefined || !t.mayTake());
  if (isReceived) grants.push(JSON.stringify(packet));
  for (const sent of own?.step.sends ?? [])
    if (c.isLive(sent.dst)) demands.push(JSON.stringify(sent));
  for (const [sentence, { at, actions, when }] of Object.entries(fairness)) {
    const isDisabled = isIdle && (when?.(host, c) === false || !t.mayTake(actions));
    add(sentence, isIdle && concerns(at, t, c), own ? actions.includes(own.action) : isDisabled);
  }
  for (const [sentence, { at, receives, takesTurns: turns }] of Object.entries(assumes)) {
    if (!concerns(at, t, c)) continue;
    if (receives) add(sentence, isIdle, isReceived && receives(packet, c));
    if (turns === undefined || turns.action !== own?.action) continue;
    for (const peer of c.hosts.filter(c.isLive)) {
      const fits = (choice: never): boolean => turns.chooses(choice, peer);
      const isOffered = turns.isEligible(host, peer) && t.mayTake([turns.action], fits);
      add(`${sentence} ${peer}`, isOffered, fits(t.choice as never));
    }
  }
  return { demands, grants };
}

/** The assumptions, and that the goal is missed. */
function constraintsOf({
  assumes,
  goal: { once = false, state, step, ...hosts },
}: Theorem<Untyped>): readonly Assumption<Untyped>[] {
  const isMissed: Assumption<Untyped> = {
    ...hosts,
    always: once,
    state: (...args) => !state?.(...args),
    step: (...args) => !step?.(...args),
  };
  return [...Object.values(assumes), isMissed];
}

function satisfies(constraints: readonly Assumption<Untyped>[], t: Transition, c: Constants) {
  return constraints.every(({ at, state, step, constants }) => {
    if (constants?.(c) === false) return false;
    if (!concerns(at, t, c)) return true;
    if (state?.(t.after.host, c) === false) return false;
    return t.own === undefined || step?.({ ...t.own, choice: t.choice }, c) !== false;
  });
}

export function findCounterexample(
  states: readonly State[],
  { fairness, theorems }: Liveness<Untyped>,
  c: Constants,
): Behaviour | undefined {
  const [theorem] = Object.values(theorems) as [Theorem<Untyped>];
  const late = constraintsOf(theorem);
  const always = late.filter((constraint) => constraint.always);
  const stateAt = (index: number) => states[index] as State;
  const indices = new Map(states.map((state, index) => [state, index]));
  const keys = new Map<Transition | Edge, Keys>();
  // A step also has the keys of its state. Ticks never stop, so no behaviour evades those.
  const keysOfStep = (from: State, edge: Edge): Keys => {
    const all = [...from.locals, ...from.arrivals, ...edge.views]
      .filter(({ me }) => c.isLive(me))
      .map((t) => cached(keys, t, () => keysOf(t, fairness, theorem, c)));
    return {
      demands: all.flatMap((each) => each.demands),
      grants: all.flatMap((each) => each.grants),
    };
  };
  const model: Model<number, readonly [from: State, edge: Edge]> = {
    name: 'toy',
    initial: () => (stateAt(0).locals.every((t) => satisfies(always, t, c)) ? [0] : []),
    successors(index, visit) {
      for (const edge of stateAt(index).edges)
        if (edge.views.every((t) => satisfies(always, t, c)))
          visit([stateAt(index), edge], indices.get(edge.to) as number);
    },
    actionOf: () => 'step',
  };
  // The explorer seeks a fair cycle without a goal state or progress. Here that is one in which all of `late` holds.
  const { lasso } = checkLiveness(model, {
    name: 'the theorem',
    isGoal: (index) => !stateAt(index).locals.every((t) => satisfies(late, t, c)),
    isProgress: (_, [, edge]) => !edge.views.every((t) => satisfies(late, t, c)),
    weakFairness: ([, edge]) => (edge.views.length === 0 ? 'tick' : undefined),
    asksFor: ([from, edge]) => cached(keys, edge, () => keysOfStep(from, edge)).demands,
    grants: ([from, edge]) => cached(keys, edge, () => keysOfStep(from, edge)).grants,
  });
  if (lasso === undefined) return undefined;
  const cycle = lasso.cycle.map(({ label }) => label[1]);
  const whole = [...lasso.stem.steps.map(({ label }) => label[1]), ...cycle];
  const targetsOf = (edges: readonly Edge[]) => edges.map(({ to }) => to);
  return {
    whole: rangesOf([stateAt(0), ...targetsOf(whole)], whole),
    cycle: rangesOf(targetsOf(cycle), cycle),
  };
}
