/** # Behaviours of the explorer's models, as scripts for the stepper */
import { toJson } from '../../impl/framework/json.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import { LOSES } from '../explorer/described/describedModel.ts';
import type { DescribedMove } from '../explorer/described/describedMoves.ts';
import { type ExploreOptions, explore } from '../explorer/engine/breadthFirst.ts';
import type { ViewedStep } from '../explorer/engine/hostsView.ts';
import { actionOf, type Behaviour, type Model } from '../explorer/engine/model.ts';
import { IGNORES } from '../explorer/hosts/hostSteps.ts';
import {
  clauseOf,
  effectOf,
  hashOf,
  type Script,
  type ScriptedStep,
} from './stepper/demonstration.ts';

/** A behaviour, and the violation at its last step. */
export interface Path<State, Label> extends Behaviour<State, Label> {
  readonly violation?: Verdict;
}

const GOAL_REACHED = { failed: 'the goal is not reached' };

/** Searches breadth first for a violation, or for a state in which `isGoal` holds. */
export function shortestPath<State, Label>(
  model: Model<State, Label>,
  isGoal: ((state: State) => boolean) | undefined,
  limits: ExploreOptions,
): { readonly path: Path<State, Label> | undefined; readonly isComplete: boolean } {
  const checkState = model.checkState?.bind(model);
  const search: Model<State, Label> = {
    name: model.name,
    initial: () => model.initial(),
    successors: (state, visit) => model.successors(state, visit),
    ...(model.fingerprint && { fingerprint: model.fingerprint.bind(model) }),
    actionOf: (label) => actionOf(model, label),
    isSame: () => true,
    constraint: (state) => model.constraint?.(state) ?? true,
    checkStep: (state, label, next) => model.checkStep?.(state, label, next),
    checkState: (state) => checkState?.(state) ?? (isGoal?.(state) ? GOAL_REACHED : undefined),
    get work() {
      return model.work ?? 0;
    },
  };
  const { counterexample, bounds } = explore(search, limits);
  const { behaviour, violation } = counterexample ?? {};
  return {
    path: behaviour && {
      ...behaviour,
      violation: violation === GOAL_REACHED ? undefined : violation,
    },
    isComplete: bounds.every(({ bound }) => bound === 'constraint'),
  };
}

/** A step of a host or client, or a loss, with the hosts' states after it. */
interface Viewed {
  readonly step?: ViewedStep;
  readonly lost?: unknown;
  readonly states: readonly unknown[];
  readonly isOptional: true | undefined;
}

export function scriptOf<State, Label>(
  model: Model<State, Label>,
  { initial, steps, violation }: Path<State, Label>,
): Script {
  const { hosts } = model;
  const viewed = steps.flatMap(({ action, label, state }): readonly Viewed[] => {
    // The liveness check wraps its moves.
    const { packet, isBlocked }: Partial<DescribedMove> = Object(label).move ?? Object(label);
    const step = hosts?.stepOf(label);
    const isOptional = action === IGNORES || isBlocked || undefined;
    const context = { states: hosts?.statesOf(state) ?? [], isOptional };
    if (action === LOSES) return [{ lost: packet?.value, ...context }];
    if (step === undefined || (isOptional && packet?.stays === false)) return [];
    // The explorer delivers a collected packet in the step that sends it.
    const arrivals = (step.arrived ?? []).map((arrived) => ({
      ...step,
      who: arrived.dst,
      host: hosts?.protocol.hosts.indexOf(arrived.dst) ?? -1,
      packet: arrived,
      sends: [],
    }));
    return [step, ...arrivals].map((each) => ({ step: each, ...context }));
  });
  const scripted = viewed.map(({ step, lost, states, isOptional }, index): ScriptedStep => {
    if (step === undefined) return { loses: hashOf(lost) };
    const { who, host, action, packet, sends } = step;
    if (host < 0) return { sends: JSON.stringify(toJson(sends[0])) };
    const later = viewed.slice(index + 1).map((each) => each.step);
    const next =
      packet && later.find((each) => each?.packet === packet || each?.sends.includes(packet));
    const duplicates = next && next.packet === packet ? hashOf(packet) : undefined;
    return {
      step: `${who} ${action}`,
      effect: effectOf(step, states[host]),
      duplicates,
      isOptional,
    };
  });
  const hashOfState = (state: State): string => hashOf(hosts?.statesOf(state));
  return {
    initial: Array.from(model.initial(), hashOfState).indexOf(hashOfState(initial)),
    steps: scripted,
    violates: violation && clauseOf(violation),
  };
}
