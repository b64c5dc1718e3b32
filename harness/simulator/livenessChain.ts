/**
 * # Combining chains of liveness checks
 *
 * A *chain* is a `LivenessCheck` and its successors: when a check has passed, its `after` creates the next one from the
 * conditions at that time, such as the hosts' clocks. A *sequence* is a chain written as a generator. A *waiver* is a
 * named reason to skip a check; see `waivers.ts`.
 */
import type { HealedConditions, LivenessCheck } from './liveness.ts';
import type { Waiver } from './waivers.ts';

/** Yields checks, and is resumed with the conditions after each. Returns the last conditions. */
export type CheckSequence<Payload> = Generator<
  LivenessCheck<Payload>,
  HealedConditions,
  HealedConditions
>;

/** A check that passes at once, and ends its chain. */
export const PASSED: LivenessCheck<never> = {
  property: 'nothing more is required',
  bound: 0,
  observe: () => {},
  waitsFor: () => [],
};

/** Returns a function that begins the checks of a sequence, each after the previous has passed. */
export const inSequence =
  <Payload>(sequence: (healed: HealedConditions) => CheckSequence<Payload>) =>
  (start: HealedConditions): LivenessCheck<Payload> => {
    const checks = sequence(start);
    const next = (healed: HealedConditions): LivenessCheck<Payload> => {
      const { done, value } = checks.next(healed);
      return done ? PASSED : { ...value, after: next };
    };
    return next(start);
  };

/** A check and those after it, as a sequence. `adapt` changes the conditions that they see. */
export function* checksFrom<Payload>(
  check: LivenessCheck<Payload>,
  adapt = (healed: HealedConditions) => healed,
): CheckSequence<Payload> {
  const healed = yield check;
  return check.after === undefined ? healed : yield* checksFrom(check.after(adapt(healed)), adapt);
}

/** Starts a chain of checks. */
export type Stage<Payload> = (healed: HealedConditions) => LivenessCheck<Payload>;

/** Starts each stage when the entire chain of the previous one has passed. */
export const inStages = <Payload>(...stages: readonly Stage<Payload>[]): Stage<Payload> =>
  inSequence(function* (start) {
    let healed = start;
    for (const stage of stages) healed = yield* checksFrom(stage(healed));
    return healed;
  });

/** The fields of a check that is waived if `isWaived` returns true at its end. */
export const waivedIf = (waiver: Waiver, isWaived: () => boolean) => ({
  waivable: [waiver],
  waived: (): readonly Waiver[] => (isWaived() ? [waiver] : []),
});

/**
 * Runs a chain until `applies` returns true, and then skips the rest under the waiver. Once `applies` is true, it must
 * stay so. The whole chain is counted once, as applied or as waived.
 */
export function untilWaived<Payload>(
  waiver: Waiver,
  applies: () => boolean,
  stage: Stage<Payload>,
): Stage<Payload> {
  return (healed) => {
    if (applies()) return { ...PASSED, waived: () => [waiver] };
    const check = stage(healed);
    const waitsFor = () => (applies() ? [] : check.waitsFor());
    if (check.after)
      return { ...check, waitsFor, after: untilWaived(waiver, applies, check.after) };
    return {
      ...check,
      waitsFor,
      waivable: [...(check.waivable ?? []), waiver],
      waived: () => [...(check.waived?.() ?? []), ...(applies() ? [waiver] : [])],
    };
  };
}
