/**
 * # Coverage goals
 *
 * The corner cases for which a protocol was made as it is. A campaign in which one of them never
 * happened proves little about it. A service lists its goals once, with the steps that meet them.
 */
import type { Action, PacketAction } from '../../../protocol/framework/action.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { Change } from '../../simulation/changes.ts';
import type { Watcher } from '../../simulation/service.ts';

/** A step, without the place of its host. */
export type Taken<State, Message> = Omit<SystemStep<State, Message>, 'host'>;

/** By action, whether a step meets the goal. */
export type MetBy<State, Message, Ghost = unknown> = Readonly<
  Record<string, (taken: Taken<State, Message>, ghost: Ghost) => boolean>
>;

/** The goals of a configuration; false where it cannot meet one. */
export type Goals<State, Message, Ghost = unknown> = Readonly<
  Record<string, false | MetBy<State, Message, Ghost>>
>;

/** Looks for goals in a behaviour. */
export function watchFor<State, Message, Ghost>(
  goals: Goals<State, Message, Ghost>,
): Watcher<State, Message, Ghost> {
  const met: Record<string, boolean> = {};
  type Open = readonly (readonly [goal: string, isMet: MetBy<State, Message, Ghost>[string]])[];
  const byAction = new Map<string, Open>();
  for (const [goal, steps] of Object.entries(goals)) {
    if (steps === false) continue;
    met[goal] = false;
    for (const [action, isMet] of Object.entries(steps)) {
      byAction.set(action, [...(byAction.get(action) ?? []), [goal, isMet]]);
    }
  }
  return {
    step: (act, ghost) => {
      const open = byAction.get(act.action);
      if (open === undefined || open.length === 0) return;
      for (const [goal, isMet] of open) met[goal] ||= isMet(act, ghost);
      if (open.some(([goal]) => met[goal])) {
        byAction.set(
          act.action,
          open.filter(([goal]) => !met[goal]),
        );
      }
    },
    sometimes: () => ({ ...met }),
  };
}

/**
 * A protocol whose hosts take no such step: a goal that only these meet stays unmet. What a step means
 * for the system is not known before it is taken.
 */
export const avoiding =
  <State, Message>(steps: MetBy<State, Message, undefined>): Change<State, Message> =>
  (protocol) => ({
    ...protocol,
    actions: protocol.actions.map((action) => {
      const isAvoided = steps[action.name];
      if (isAvoided === undefined) return action;
      // Actions without a packet are called in the same way: their input has none.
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
