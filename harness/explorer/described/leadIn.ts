/**
 * # A model that starts after given steps
 *
 * A search from a scenario starts after the scenario's steps, its *lead-in*. The simulator has taken those steps, and
 * this module finds them in the explorer's model. The two number their choices differently, so steps are matched by
 * their results.
 */
import { UsageError } from '../../../impl/support/usageError.ts';
import { nextTick, TICK } from '../../../protocol/framework/described/discreteTime.ts';
import type { HandlerHostState } from '../../../protocol/framework/described/handlerRunner.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { Behaviour, BehaviourStep } from '../engine/model.ts';
import type { DescribedModel, DescribedOptions, DescribedState } from './describedModel.ts';
import type { DescribedMove } from './describedMoves.ts';

/** A step of a host, or of a client if `host` is -1. */
export interface TakenStep {
  readonly host: number;
  readonly action: string;
  readonly packet: Packet<unknown> | undefined;
  /** The host's state afterwards. The record of a violating restart has none. */
  readonly state?: unknown;
  readonly sends: readonly Packet<unknown>[];
  readonly chose?: readonly unknown[] | undefined;
  /** The true time, or 0 without `clocks`. */
  readonly time: number;
}

type Step = BehaviourStep<DescribedState, DescribedMove>;

/** The option of a model that starts after these steps. */
export const startingAfter = (
  taken: readonly TakenStep[],
): Pick<DescribedOptions, 'startsAfter'> => ({
  startsAfter: (model, initial) => followSteps(model, initial, taken),
});

/** Returns the behaviour up to the first state with a violation. Throws a UsageError if the model lacks a step. */
function followSteps(
  model: DescribedModel,
  initial: DescribedState,
  taken: readonly TakenStep[],
): Behaviour<DescribedState, DescribedMove> {
  const steps: Step[] = [];
  const current = (): DescribedState => steps.at(-1)?.state ?? initial;
  for (const wanted of taken) {
    for (let isDone = false; !isDone;) {
      if (model.checkState(current()) !== undefined) return { initial, steps };
      const [step, isWanted] = nextStep(model, current(), wanted);
      if (step !== undefined) steps.push(step);
      isDone = isWanted;
    }
  }
  return { initial, steps };
}

/** Returns the wanted step, if the model needs one, or else a tick or a loss that must precede it. */
function nextStep(
  model: DescribedModel,
  s: DescribedState,
  wanted: TakenStep,
): readonly [step: Step | undefined, isWanted: boolean] {
  const { host, action, packet, sends, time } = wanted;
  const steps: Step[] = [];
  model.successors(s, (label, state) => steps.push({ action: label.action, label, state }));
  const { ghost, states } = model.wholeOf(s);
  if (ghost.world.time < time || nextTick(states).isUrgent)
    return [steps.find((step) => step.action === TICK), false];
  if (action === TICK) return [undefined, true];
  const [sent] = sends;
  if (host < 0 && sent) return [model.clientStep(s, sent as Packet<AnyMessage>), true];
  const { state } = (wanted.state ?? {}) as Partial<HandlerHostState>;
  const matching = steps.filter(
    ({ label }) =>
      label.before.place === host
      && label.action === action
      && equal(label.packet?.value, packet && plain(packet))
      && (state === undefined || equal(label.after.value.state, state))
      && equal(
        label.sends.map(({ value }) => value),
        sends.map(plain),
      ),
  );
  const step = matching.find(({ label }) => equal(label.chose, wanted.chose)) ?? matching[0];
  if (step !== undefined) return [step, true];
  // In an ordered channel, the wanted packet can arrive only after the earlier ones are lost.
  const isOvertaking = s.inFlight.all.some(
    ({ value, stays }) => !stays && packet && equal(value, plain(packet)),
  );
  const loss = steps.find(
    ({ label }) =>
      label.before.place < 0
      && label.packet?.value.src === packet?.src
      && label.packet?.value.dst === packet?.dst,
  );
  if (isOvertaking && loss) return [loss, false];
  const isStutter = sends.length === 0 && equal(s.hosts[host]?.value.state, state);
  if (isStutter && action !== RESTART) return [undefined, true];
  const reason =
    'ticks' in (states[0] ?? {})
      ? ': its time passes in whole ticks, with clocks at their extreme rates'
      : '';
  throw new UsageError(
    `the explorer cannot take the scenario's step ${action} of ${s.hosts[host]?.value.me}${reason}`,
  );
}

const plain = ({ src, dst, msg }: Packet<unknown>): Packet<unknown> => ({ src, dst, msg });
