/**
 * # Shrinking a race to two calls
 *
 * Removing a call shifts all later calls in time and changes their latencies, so the race often disappears. Instead,
 * each pair of overlapping calls is tried alone, with both starting together, which is when races are likeliest.
 */

import { show } from '../../spec/framework/difference.ts';
import type { ScenarioShrinker } from './programSystem.ts';
import { overlap, type StepInterval } from './races/orders.ts';
import type { DeploymentScenario, ScenarioCall } from './scenario.ts';
import type { ProgramStep } from './worldMessages.ts';

interface ExecutedCall extends StepInterval {
  readonly call: ScenarioCall;
  readonly text: string;
}

const MAX_PAIRS = 6;
/** Number of start times tried per pair. Each produces different latencies. */
const ATTEMPTS = 2;

function executedCalls(
  calls: readonly ScenarioCall[],
  steps: readonly ProgramStep[],
): readonly ExecutedCall[] {
  const executed = new Map<ScenarioCall, ExecutedCall>();
  for (const [step, { program, output }] of steps.entries()) {
    for (const each of output) {
      const call = 'call' in each && calls.filter(({ client }) => client === program)[each.call];
      if (!call) continue;
      const started = executed.get(call);
      if (started) executed.set(call, { ...started, endStep: step });
      if (started || each.type !== 'call') continue;
      executed.set(call, { call, text: show(each.value), startStep: step, endStep: steps.length });
    }
  }
  return [...executed.values()];
}

/**
 * Returns overlapping pairs, deduplicated by their requests. Pairs among the violation's causes come first, then the
 * latest.
 */
function candidatePairs(
  executed: readonly ExecutedCall[],
  causes: readonly number[],
): readonly ExecutedCall[][] {
  const causeCount = (pair: readonly ExecutedCall[]): number =>
    pair.filter(({ startStep }) => causes.includes(startStep)).length;
  const pairs = executed
    .flatMap((a, index) =>
      executed
        .slice(0, index)
        .filter((b) => b.call.client !== a.call.client && overlap(a, b))
        .map((b) => [b, a]),
    )
    .reverse()
    .sort((a, b) => causeCount(b) - causeCount(a));
  const keys = pairs.map((pair) => JSON.stringify(pair.map(({ text }) => text).sort()));
  return pairs.filter((_, index) => keys.indexOf(keys[index] ?? '') === index).slice(0, MAX_PAIRS);
}

/** `wait` is long enough for the programs to start, in milliseconds. */
export function tryPairs(shrinker: ScenarioShrinker<DeploymentScenario>, wait: number): void {
  const { scenario, violation, run } = shrinker;
  const { step } = violation.place;
  const executed = executedCalls(scenario.calls, run.checker.steps).filter(
    ({ startStep }) => startStep <= step,
  );
  // A lost update shows only in a later read.
  const reader = executed.find(({ endStep }) => endStep === step);
  const candidates = candidatePairs(executed, run.checker.causes).flatMap((pair) =>
    reader === undefined || pair.includes(reader) ? [pair] : [[...pair, reader], pair],
  );
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    for (const candidate of candidates) {
      const calls = candidate.map(({ call }, index) =>
        index < 2 ? { ...call, round: 0, wait: wait + attempt } : { ...call, round: 1, wait: 1 },
      );
      const isSmaller = calls.length < scenario.calls.length;
      const stragglers = attempt === 0 ? 0 : scenario.stragglers;
      if (isSmaller && shrinker.try({ calls, stragglers, faults: [] })) return;
    }
  }
}
