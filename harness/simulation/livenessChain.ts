/** # Combining chains of liveness checks */
import {
  checksFrom,
  type HealedConditions,
  inSequence,
  type LivenessCheck,
  PASSED,
} from './liveness.ts';
import type { Waiver } from './waivers.ts';

/** Starts a chain of checks. */
export type Stage<Payload> = (healed: HealedConditions) => LivenessCheck<Payload>;

/** Starts each stage when the entire chain of the previous one has passed. */
export const inStages = <Payload>(...stages: readonly Stage<Payload>[]): Stage<Payload> =>
  inSequence(function* (start) {
    let healed = start;
    for (const stage of stages) healed = yield* checksFrom(stage(healed));
    return healed;
  });

/** Runs a chain until a waiver applies, and skips the rest. Once `applies` is true, it must stay so. */
export function untilWaived<Payload>(
  waiver: Waiver,
  applies: () => boolean,
  stage: Stage<Payload>,
): Stage<Payload> {
  return (healed) => {
    if (applies()) return { ...PASSED, waived: () => [waiver] };
    const check = stage(healed);
    return {
      ...check,
      waitsFor: () => (applies() ? [] : check.waitsFor()),
      waived: () => [...(check.waived?.() ?? []), ...(applies() ? [waiver] : [])],
      ...(check.after && { after: untilWaived(waiver, applies, check.after) }),
    };
  };
}
