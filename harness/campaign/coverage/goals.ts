/**
 * # Coverage goals
 *
 * Coverage goals are the corner cases that a protocol was designed to handle. A campaign that never reaches one proves
 * little about it. Each service lists its goals once, with the steps that meet them.
 */
import type { Action, PacketAction } from '../../../protocol/framework/action.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { ProtocolChange } from '../../simulator/mutation/protocolChanges.ts';
import type { GoalWatcher } from '../../simulator/service.ts';

/** A step, without its host's index. */
export type GoalStep<State, Message> = Omit<SystemStep<State, Message>, 'host'>;

/** By action name, a predicate that is true if the step meets the goal. */
export type GoalPredicates<State, Message, Ghost = unknown> = Readonly<
  Record<string, (step: GoalStep<State, Message>, ghost: Ghost) => boolean>
>;

/** The goals of a configuration, by name. `false` marks a goal that is unreachable in it. */
export type StepGoals<State, Message, Ghost = unknown> = Readonly<
  Record<string, false | GoalPredicates<State, Message, Ghost>>
>;

/** Returns a watcher that records which goals a behaviour meets. */
export function watchGoals<State, Message, Ghost>(
  goals: StepGoals<State, Message, Ghost>,
): GoalWatcher<State, Message, Ghost> {
  const met: Record<string, boolean> = {};
  type UnmetGoals = readonly (readonly [
    goal: string,
    isMet: GoalPredicates<State, Message, Ghost>[string],
  ])[];
  const byAction = new Map<string, UnmetGoals>();
  for (const [goal, predicates] of Object.entries(goals)) {
    if (predicates === false) continue;
    met[goal] = false;
    for (const [action, isMet] of Object.entries(predicates)) {
      byAction.set(action, [...(byAction.get(action) ?? []), [goal, isMet]]);
    }
  }
  return {
    step: (step, ghost) => {
      const unmet = byAction.get(step.action);
      if (unmet === undefined || unmet.length === 0) return;
      for (const [goal, isMet] of unmet) met[goal] ||= isMet(step, ghost);
      if (unmet.some(([goal]) => met[goal])) {
        byAction.set(
          step.action,
          unmet.filter(([goal]) => !met[goal]),
        );
      }
    },
    sometimes: () => ({ ...met }),
  };
}

/**
 * Changes a protocol so that the matching steps are disabled, and a goal that only they meet stays unmet. The
 * predicates get no ghost state, because it is unknown until the step is taken.
 */
export const avoiding =
  <State, Message>(
    predicates: GoalPredicates<State, Message, undefined>,
  ): ProtocolChange<State, Message> =>
  (protocol) => ({
    ...protocol,
    actions: protocol.actions.map((action) => {
      const isAvoided = predicates[action.name];
      if (isAvoided === undefined) return action;
      // The cast is safe: actions without a packet are called the same way, with no packet in their input.
      const { guard, step, name } = action as PacketAction<State, Message>;
      const changed = {
        ...action,
        guard: (before: State, input: Parameters<typeof guard>[1]) => {
          const { packet, now } = input;
          const take = () => ({ action: name, before, packet, now, step: step(before, input) });
          return (
            guard(before, input)
            ?? (isAvoided(take(), undefined) ? { failed: 'the step is not avoided' } : undefined)
          );
        },
      };
      return changed as Action<State, Message>;
    }),
  });
