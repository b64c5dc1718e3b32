/** # A behaviour, saved and replayed as a scenario */
import { UsageError } from '../../../impl/support/usageError.ts';
import { IDLE } from '../../../protocol/framework/action.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { violationKey } from '../../campaign/behaviour/failure.ts';
import type { System } from '../../models/system.ts';
import { type ComparedBehaviour, finalStatesOf } from './comparedBehaviour.ts';
import { Disagreement } from './disagreement.ts';

/** A client whose requests have no `id` may take a duplicate of an old reply for its answer, and leave its call open. */
const ABANDONS_CALL = /line:\d+: client\d+ sends \w+\((?![^)]*\bid\b)/;

/** The scenario must end with the same verdict, and in the same states. Returns the outcome. */
export function replayAsScenario(
  { scenarios, compiled }: System,
  { config, level, schedule, record, violation }: ComparedBehaviour,
): string {
  if (record.steps.every(({ action }) => action === IDLE)) return 'a behaviour has no steps';
  let text: string | undefined;
  try {
    text = scenarios?.save({ config, level, schedule, module: 'system.ts' });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const hasStranger = record.participants.some(({ kind }) => kind === 'stranger');
    if (hasStranger && error.message.includes('strangers')) return 'a scenario refuses strangers';
    if (ABANDONS_CALL.test(error.message)) return 'a scenario refuses an abandoned call';
    throw new Disagreement(`a behaviour is no scenario: at the level ${level}, ${error.message}`);
  }
  const { outcome, problem } = scenarios?.replay(text ?? '', {}) ?? {};
  const verdicts = [violation, outcome?.violation].map((each) => each && violationKey(each));
  if (verdicts[0] !== verdicts[1] || (violation === undefined && problem !== undefined))
    throw new Disagreement(
      `a scenario has another verdict: ${problem} for ${verdicts[0]}\n${text}`,
    );
  const states = [record, outcome?.record].map((each) => each && finalStatesOf(each));
  // A scenario leaves out the clock readings that its verdict does not need.
  if (violation === undefined && !compiled?.clocks && !equal(states[0], states[1]))
    throw new Disagreement(`a scenario ends in other states: ${show(states, 2_000)}\n${text}`);
  return `a ${violation ? 'violating' : 'green'} behaviour of the ${level} is a scenario`;
}
