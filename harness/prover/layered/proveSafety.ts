/** # Safety passes if every annotation is used, every obligation is proved, and no contradiction is found */
import { locationOf } from './checks.ts';
import { findCounterexample } from './counterexample.ts';
import type { Unproved } from './discharge.ts';
import { type Passed, type Tentative, undecided, unproved } from './failure.ts';
import type { OnProgress } from './progress.ts';
import type { Reading } from './reading.ts';
import { isSelected } from './selection.ts';

const HINTS = {
  unproved:
    'If it is true, add what the host must know for it, give a new loop an invariant, or raise --effort.',
  annotation: 'If the function has a new name, use it in the proof. Otherwise remove the entry.',
  contradiction:
    'If it is an action that can never be taken, remove it. If it receives a new message, add that to the wire format.',
};

function failureOf({ subject, system }: Reading, { part, goal, failure }: Unproved): Tentative {
  const obligation = {
    part: part.name,
    partLocation: part.locate?.(),
    condition: goal.name,
    conditionLocation: goal.locate?.(),
  };
  const steps = (part.steps?.() ?? []).map(({ locate, ...step }) => ({
    ...system.variables,
    ...step,
    condition: goal.name,
    location: locate?.(),
  }));
  return {
    ...unproved(obligation, failure?.kind === 'unsupported' ? failure.hint : HINTS.unproved),
    search: (solver, effort) =>
      findCounterexample(subject, { steps, call: part.call }, solver, effort),
  };
}

/**
 * An action that can never be taken, or a part with contradictory premises, would be proved whatever it does. Parts with
 * one name, such as all theorems, are reported only if each of them is contradictory.
 */
async function findVacuous({ actions, parts, discharger }: Reading) {
  const nontrivial = parts.filter(({ goals }) => goals.some(({ holds }) => holds !== true));
  for (const name of new Set([...actions, ...nontrivial.map((part) => part.name)])) {
    const cases = parts.filter((part) => part.name === name);
    let isPossible = false;
    for (const part of cases) isPossible ||= !(await discharger.isVacuous(part));
    if (isPossible) continue;
    const message = `The premises of ${name} contradict each other.`;
    return undecided('contradiction', message, HINTS.contradiction, cases[0]?.locate?.());
  }
  return undefined;
}

export async function proveSafety(
  reading: Reading,
  only: readonly string[] | undefined,
  onProgress: OnProgress,
): Promise<Passed | Tentative> {
  const actions = reading.actions.filter((name) => !only || only.includes(name));
  const parts = reading.parts.filter((part) => !only || isSelected(part, only));
  const first = await reading.discharger.checkAll(parts, (done, { name }) =>
    onProgress(done, name),
  );
  const failure = first && failureOf(reading, first);
  // The parts that `only` leaves out may use an annotation.
  const [unused] = only ? [] : reading.unused;
  if (unused !== undefined) {
    const location = locationOf(unused.near ?? reading.subject.proof.record);
    return {
      ...failure,
      ...undecided('annotation', `${unused.message}.`, HINTS.annotation, location),
    };
  }
  if (failure) return failure;
  const contradiction = await findVacuous({ ...reading, actions, parts });
  const checked = parts.map(({ name }) => name);
  const known = reading.parts.map(({ name }) => name);
  return contradiction ?? { verdict: 'passed', checked, known };
}
