/** # Behaviours of the protocol, replayed in the page's stepper in the way that a page stores them */
import { equal } from '../../../spec/framework/equal.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import type { ExploredInstance } from '../../explorer/exploration.ts';
import { type DescribedPath, follow, modelOf, settingsOf } from '../../page/demonstrator.ts';
import { scriptOf, shortestPath } from '../../page/scripts.ts';
import { clauseOf } from '../../page/stepper/demonstration.ts';
import { describedSystem } from '../../page/stepper/describedSystem.ts';
import { Stepper } from '../../page/stepper/stepper.ts';
import { type ComparedBehaviour, finalStatesOf, isOfPacketInvariant } from './comparedBehaviour.ts';
import { Disagreement } from './disagreement.ts';
import type { Untyped } from './naiveHost.ts';

/** Of a behaviour without a violating step, only so many steps are replayed. */
const MAX_STEPS = 150;

/** The stepper must offer each step of a campaign's behaviour, and reach the same verdict. Returns the outcome. */
export function replayInStepper(
  { compiled }: Untyped,
  instance: ExploredInstance,
  { record, violation }: ComparedBehaviour,
): string {
  // No step violates liveness.
  const expected = violation?.boundary === 'liveness' ? undefined : violation?.reason;
  const steps = expected ? record.steps : record.steps.slice(0, MAX_STEPS);
  const model = modelOf(instance);
  const path = follow(model, { ...record, steps });
  if (path !== undefined) play(compiled, instance, model, path);
  if (compiled.clocks) return 'the stepper has only whole ticks';
  if (path === undefined) throw new Disagreement("the stepper's model lacks a step: of a campaign");
  const [wanted, found] = [expected, path.violation].map((each) => each && headOf(each));
  if (wanted === found)
    return `the stepper repeats a ${expected ? 'violating' : 'green'} behaviour`;
  const states = path.steps.at(-1)?.state.hosts.map(({ value }) => value.state);
  if (wanted && found && equal(states, finalStatesOf(record)))
    return 'the last step violates two properties';
  if (path.violation && isOfPacketInvariant(compiled, path.violation))
    return 'only the stepper checks packets in every state';
  throw new Disagreement(`the stepper has another verdict: ${found} for ${wanted}`);
}

/** The violated property, without its details. */
const headOf = (violation: Violation): string | undefined => clauseOf(violation).split(': ')[0];

/** The stepper must repeat the explorer's path to a violation, or else to the last of so many states. */
export function replayExploredPath(
  { compiled }: Untyped,
  instance: ExploredInstance,
  states: number,
): string {
  const model = modelOf(instance);
  let visited = 0;
  const { path } = shortestPath(model, () => ++visited === states, { maxStates: 2 * states });
  if (path === undefined) return 'the explorer has few states';
  play(compiled, instance, model, path);
  return `the stepper repeats a path of the explorer${compiled.clocks ? ', with ticks' : ''}`;
}

function play(
  compiled: Untyped,
  instance: ExploredInstance,
  model: ReturnType<typeof modelOf>,
  path: DescribedPath,
): void {
  const settings = settingsOf(instance);
  const system = describedSystem(compiled, []);
  const [rule] = system.mutations.find(([name]) => name === settings['wrong']) ?? [];
  const stepper = new Stepper(system, rule, settings);
  try {
    stepper.replay(scriptOf(model, path)).at(-1)?.();
    stepper.behaviour();
  } catch (error) {
    throw new Disagreement(`the stepper does not repeat a path: ${error}`);
  }
}
