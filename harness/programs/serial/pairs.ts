/**
 * # Shrinking a race to two calls
 *
 * Leaving out a call moves all later ones in time, which changes their latencies, and a race is then often lost. So
 * pairs of calls that overlapped are tried alone and started together, which is when most races happen.
 */
import { show } from '../../../spec/framework/difference.ts';
import type { ScenarioShrinker } from '../programs.ts';
import type { DeploymentScenario, ScenarioCall } from '../scenario.ts';
import type { ProgramStep } from '../world/messages.ts';
import { type Interval, overlap } from './orders.ts';

/** Its interval is in steps. */
interface MadeCall extends Interval {
  readonly call: ScenarioCall;
  readonly text: string;
}

const MAX_PAIRS = 6;
/** A pair is tried at this many times, each with other latencies. */
const ATTEMPTS = 2;

function madeCalls(
  calls: readonly ScenarioCall[],
  steps: readonly ProgramStep[],
): readonly MadeCall[] {
  const made = new Map<ScenarioCall, MadeCall>();
  for (const [step, { program, output }] of steps.entries()) {
    for (const each of output) {
      const call = 'call' in each && calls.filter(({ client }) => client === program)[each.call];
      if (!call) continue;
      const known = made.get(call);
      if (known) made.set(call, { ...known, ended: step });
      else if (each.type === 'call')
        made.set(call, { call, text: show(each.value), began: step, ended: steps.length });
    }
  }
  return [...made.values()];
}

/** Pairs with different requests, first those that the refusal names, and then the latest. */
function suspectsIn(made: readonly MadeCall[], causes: readonly number[]): readonly MadeCall[][] {
  const named = (pair: readonly MadeCall[]): number =>
    pair.filter(({ began }) => causes.includes(began)).length;
  const pairs = made
    .flatMap((a, index) =>
      made
        .slice(0, index)
        .filter((b) => b.call.client !== a.call.client && overlap(a, b))
        .map((b) => [b, a]),
    )
    .reverse()
    .sort((a, b) => named(b) - named(a));
  const keys = pairs.map((pair) => JSON.stringify(pair.map(({ text }) => text).sort()));
  return pairs.filter((_, index) => keys.indexOf(keys[index] ?? '') === index).slice(0, MAX_PAIRS);
}

/** `wait` is long enough for the programs to start, in milliseconds. */
export function tryPairs(smaller: ScenarioShrinker<DeploymentScenario>, wait: number): void {
  const { scenario, refusal, run } = smaller;
  const { step } = refusal.place;
  const made = madeCalls(scenario.calls, run.judge.steps).filter(({ began }) => began <= step);
  // A lost update shows only in a later read.
  const reader = made.find(({ ended }) => ended === step);
  const candidates = suspectsIn(made, run.judge.causes).flatMap((pair) =>
    reader === undefined || pair.includes(reader) ? [pair] : [[...pair, reader], pair],
  );
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    for (const candidate of candidates) {
      const calls = candidate.map(({ call }, index) =>
        index < 2 ? { ...call, round: 0, wait: wait + attempt } : { ...call, round: 1, wait: 1 },
      );
      const isSmaller = calls.length < scenario.calls.length;
      const stragglers = attempt === 0 ? 0 : scenario.stragglers;
      if (isSmaller && smaller.try({ calls, stragglers, faults: [] })) return;
    }
  }
}
