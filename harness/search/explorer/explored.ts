/**
 * # An instance, explored
 *
 * All its states, and whether what should happen does happen in the end. For the latter every state is
 * kept, so it is asked only where all states are known and there are not too many.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { exploreInAllOrders } from './allOrders.ts';
import type { Exploration, ExploreOptions } from './breadthFirst.ts';
import type { ExploredInstance, LivenessQuestion } from './exploration.ts';
import { checkLiveness, type LivenessResult } from './liveness.ts';
import type { Model } from './model.ts';

export interface InstanceOptions extends ExploreOptions {
  readonly liveness?: boolean;
  /** Whether invariants are checked, and not only what the specification promises; by default they are. */
  readonly invariants?: boolean;
  /** Whether equal states whose Sets, Maps or records iterate in different orders are kept apart from the start. */
  readonly keepOrder?: boolean | undefined;
}

export interface Explored<State = unknown, Label = unknown> {
  readonly instance: ExploredInstance<State, Label>;
  readonly model: Model<State, Label>;
  readonly found: Exploration<State, Label>;
  /** For how many states those that were found stand, where that is known. */
  readonly standFor: number | undefined;
  /** Coverage goals that no state has met. */
  readonly unmet: readonly string[];
  readonly liveness: LivenessResult<State, Label> | undefined;
  /** The model that was asked, which tells its behaviours. */
  readonly livenessModel: Model<State, Label>;
  /** Why liveness was not checked, where the instance has a question about it. */
  readonly whyNotLiveness: string | undefined;
  /** What was not checked besides, each as a noun phrase. */
  readonly notChecked?: readonly string[];
}

export function exploreInstance<State, Label>(
  instance: ExploredInstance<State, Label>,
  {
    liveness: wanted = true,
    invariants = true,
    keepOrder = false,
    ...options
  }: InstanceOptions = {},
): Explored<State, Label> {
  const { liveness } = instance;
  const modelOf = (keepsOrder: boolean) => instance.model({ invariants, keepsOrder });
  const { model, found, keepsOrder, gap } = exploreInAllOrders(modelOf, options, keepOrder);
  const { whyNotLiveness = liveness && whyNotAsk(found, liveness) } = instance;
  const reason = wanted ? whyNotLiveness : NOT_WANTED;
  const { maxSeconds = Number.POSITIVE_INFINITY, signal } = options;
  const question = reason === undefined ? liveness?.ask({ invariants, keepsOrder }) : undefined;
  const limits = {
    maxStates: liveness?.maxStates ?? 0,
    maxSeconds: maxSeconds - found.seconds,
    signal,
  };
  return {
    instance,
    model,
    found,
    standFor: model.standFor,
    unmet: model.unmet ?? [],
    liveness: question && checkLiveness(...question, limits),
    livenessModel: question?.[0] ?? model,
    whyNotLiveness: liveness || instance.whyNotLiveness ? reason : undefined,
    notChecked: [
      ...(instance.notChecked ?? []),
      ...(model.notChecked ?? []),
      ...(gap === undefined ? [] : [gap]),
      ...(options.refuseDeadlocks && instance.simulated?.timesOf ? [DEADLOCKS_IN_TIME] : []),
      ...(invariants ? [] : ['invariants (--no-invariants)']),
    ],
  };
}

const DEADLOCKS_IN_TIME = 'deadlocks, because with `clocks` time can always pass';

export const NOT_WANTED = 'it was not asked for';

function whyNotAsk(
  { counterexample, complete, bounds, distinctStates }: Exploration<unknown, unknown>,
  { maxStates }: Pick<LivenessQuestion<unknown, unknown>, 'maxStates'>,
): string | undefined {
  if (counterexample !== undefined) return 'what was found is reason enough to refuse';
  // Beyond a constraint of its own, a system owes nothing.
  if (!complete && bounds.some(({ bound }) => bound !== 'constraint')) {
    return 'not all states are known';
  }
  if (distinctStates <= maxStates) return undefined;
  return `more than ${showCount(maxStates)} states are too many to keep; try something smaller`;
}

/** Whether something was refused. */
export const isRefused = ({
  found,
  liveness,
}: {
  readonly found: { readonly counterexample?: unknown };
  readonly liveness?: { readonly holds: boolean | undefined } | undefined;
}): boolean => found.counterexample !== undefined || liveness?.holds === false;
