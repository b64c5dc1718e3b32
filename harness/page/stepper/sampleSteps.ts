/** # A fixed sample of a system's steps, to compare two builds of one description */
import { show } from '../../../spec/framework/difference.ts';
import { fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import { Random } from '../../simulator/random.ts';
import { NO_MUTATION, type SteppedSystem } from './steppedSystem.ts';
import { Stepper } from './stepper.ts';

const STEPS_PER_RULE = 40;

/** Takes a seeded random walk with each rule. Returns a line for each state, and for each step that is enabled in it. */
export function sampleSteps(system: SteppedSystem): readonly string[] {
  const lines: string[] = [];
  const random = new Random(1);
  for (const rule of [NO_MUTATION, ...system.mutations.map(([name]) => name)]) {
    const stepper = new Stepper(system, rule);
    for (let count = 0; count < STEPS_PER_RULE; count++) {
      const { hosts, specification } = stepper;
      lines.push(`the state is ${show([hosts, specification])} ${show(fingerprint(hosts))}`);
      const choices = stepper.choices();
      for (const { who, action, sends, violation } of choices) {
        const effect = violation ? `violates\n${explain(violation, '  ')}` : `sends ${show(sends)}`;
        lines.push(`${who} takes ${action}, which ${effect}`);
      }
      if (choices.length === 0) break;
      const choice = choices[random.below(choices.length)];
      if (choice !== undefined) stepper.take(choice);
    }
  }
  return lines;
}
