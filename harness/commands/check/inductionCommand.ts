/**
 * # The command `ironfleet induction`
 *
 * Tests on random states that no step breaks a system's invariants; see `harness/induction/induction.ts`. A *model* is
 * one small configuration of the system. A *gap* is something left unchecked, and makes the result NOT GREEN.
 */

import { formatCommand } from '../../../impl/support/shellQuote.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { formatBoundary } from '../../../refinement/framework/violation.ts';
import { fullClaim, Induction } from '../../induction/induction.ts';
import { B3 } from '../../induction/invariantTable.ts';
import type { InductionModel } from '../../induction/model.ts';
import { formatCounterexample, formatStatistics, formatSupport } from '../../induction/report.ts';
import { search } from '../../induction/search.ts';
import { shrink } from '../../induction/shrink.ts';
import { supportingInvariants } from '../../induction/supportingInvariants.ts';
import { loadSystem } from '../../registry/load.ts';
import { checkExitCode, formatGaps, type Gap, gapsJson } from '../../traces/gaps.ts';
import { showProgress } from '../output/progress.ts';
import type { StopRequest } from '../thread.ts';

export interface InductionFlags {
  readonly states?: number;
  readonly seed: number;
  readonly only?: string;
  readonly table?: boolean;
  readonly strict: boolean;
  readonly json?: boolean;
}

export interface InductionCommandOptions extends InductionFlags {
  /** The stop request. Each read of `aborted` is also a heartbeat, which shows that the search is not hung. */
  readonly signal: StopRequest;
}

/** Checking this many states takes half a minute or more. */
const DEFAULT_STATES = 10_000;
/** For `--only` and `--table`, which search repeatedly for each invariant. */
const DEFAULT_STATES_PER_SEARCH = 1_500;
const FORGED_PACKETS_PER_STATE = 3;
/** The number of counterexamples to collect before adding an invariant to the hypothesis. */
const COUNTEREXAMPLES_PER_ROUND = 5;

const print = (...lines: readonly string[]): void => {
  process.stdout.write(`${lines.join('\n')}\n`);
};

const printJson = (value: unknown): void => print(JSON.stringify(value));

type Models<State, Message, Ghost, Spec> = readonly InductionModel<State, Message, Ghost, Spec>[];

/** Searches for a counterexample to induction. Returns the exit code. */
export async function inductionCommand(
  nameOrPath: string,
  options: InductionCommandOptions,
): Promise<number> {
  const { name, induction } = await loadSystem(nameOrPath, { hostsOnly: true });
  if (induction === undefined) {
    throw new UsageError(
      `\`induction\` needs lock, rsl, sht or a description from defineSystem; test ${name} with ${formatCommand('campaign', nameOrPath)}`,
    );
  }
  // Reading the signal starts hang detection, so a function that never returns is noticed from here on.
  options.signal.aborted;
  return (await induction()).use((models) =>
    tryInduction(
      models.map((model) => withHeartbeat(model, options.signal)),
      options,
    ),
  );
}

/** Wraps a model to read the stop signal in each state, which serves as a heartbeat. */
const withHeartbeat = <State, Message, Ghost, Spec>(
  model: InductionModel<State, Message, Ghost, Spec>,
  signal: StopRequest,
): InductionModel<State, Message, Ghost, Spec> => ({
  ...model,
  ghostOf(sent, hosts) {
    signal.aborted;
    return model.ghostOf(sent, hosts);
  },
});

function tryInduction<State, Message extends object, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  options: InductionCommandOptions,
): number {
  const invariants = new Induction(models[0] as InductionModel<State, Message, Ghost, Spec>)
    .invariantNames;
  const { only } = options;
  if (only !== undefined && only !== B3 && !invariants.includes(only)) {
    throw new UsageError(
      `there is no invariant ${only}; there are: ${formatInvariants([B3, ...invariants])}`,
    );
  }
  if (only !== undefined) return printDependencies(models, invariants, [only], options);
  return options.table
    ? printDependencies(models, invariants, [B3, ...invariants], options)
    : checkAllInvariants(models, invariants, options);
}

/** Checks that the conjunction of all invariants is inductive. Returns the exit code. */
function checkAllInvariants<State, Message extends object, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  invariants: readonly string[],
  options: InductionCommandOptions,
): number {
  const { states = DEFAULT_STATES, seed, strict, json = false } = options;
  const startedAt = performance.now();
  const progress = showProgress('induction', states, !json);
  const { counterexamples, ...stats } = search(models, fullClaim, {
    seed,
    states,
    enough: 1,
    strange: FORGED_PACKETS_PER_STATE,
    onProgress: ({ states: done, steps }) =>
      progress.update(done, `${done} states, ${steps} steps`),
  });
  progress.stop();
  const seconds = (performance.now() - startedAt) / 1000;
  const lines = counterexamples.flatMap(({ model, counterexample }) => {
    const induction = new Induction(models[model] as InductionModel<State, Message, Ghost, Spec>);
    return formatCounterexample(models, {
      model,
      counterexample: shrink(induction, counterexample),
    });
  });
  const isRefused = lines.length > 0;
  // With an explicit `--states`, the user has accepted a smaller search, so untried actions are not gaps.
  const untried = options.states === undefined ? untriedActions(models, stats.actions) : [];
  const { failureModel } = models[0] ?? {};
  const neverCrashed = failureModel && !Object.hasOwn(stats.actions, RESTART) ? [NO_CRASH] : [];
  const gaps = isRefused ? [] : [...gapsOf(models, states), ...untried, ...neverCrashed];
  if (json) {
    const names = storedActionNames(models[0]?.refinement.protocol.name);
    printJson({
      laws: invariants,
      seed,
      seconds,
      ...(failureModel && { assumptions: [failureModel] }),
      ...stats,
      actions: Object.fromEntries(
        Object.entries(stats.actions).map(([action, counts]) => [names.encode(action), counts]),
      ),
      ...gapsJson(gaps, strict),
      counterexample: isRefused ? lines : null,
    });
  } else {
    print(
      `Hypothesis and conclusion: ${formatInvariants(invariants)}; and ${formatBoundary(B3)} after each step.`,
      ...formatStatistics(models, stats, seconds),
      ...(isRefused ? ['', ...lines] : ['No counterexample to induction was found.']),
      ...formatGaps(gaps, strict),
    );
  }
  return checkExitCode(isRefused, gaps, strict);
}

const NO_CRASH: Gap = {
  text: 'the failure model let no host crash in a sampled state',
  remedy: 'Repair `faults.mayCrash`, or raise --states',
};

/** The models' own gaps, and one more if some model was never sampled: they are sampled in turn, one state each. */
function gapsOf<State, Message, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  states: number,
): readonly Gap[] {
  const unsampled = {
    text: `only ${states} of the ${models.length} small systems were sampled`,
    remedy: 'Raise --states',
  };
  return [
    ...new Set(models.flatMap(({ gaps = [] }) => gaps)),
    ...(states < models.length ? [unsampled] : []),
  ];
}

const untriedActions = <State, Message, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  tried: object,
): readonly Gap[] =>
  [...new Set(models.flatMap(({ requiredActions = [] }) => requiredActions))]
    .filter((action) => !Object.hasOwn(tried, action))
    .map((action) => ({
      text: `no sampled state enables ${action}`,
      remedy: 'Set --states, repair what should enable it, or list it under `impossible`',
    }));

/** An invariant is named by a number or by a sentence. Sentences need a separator. */
const formatInvariants = (invariants: readonly string[]): string =>
  invariants
    .map((each) => formatBoundary(each))
    .join(invariants.some((invariant) => invariant.includes(' ')) ? '; ' : ' ');

/** Prints the invariants that each target depends on and, for a single target, why. Returns the exit code. */
function printDependencies<State, Message extends object, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  invariants: readonly string[],
  targets: readonly string[],
  { states = DEFAULT_STATES_PER_SEARCH, seed, strict, json = false }: InductionCommandOptions,
): number {
  const gaps = gapsOf(models, states);
  let isRefused = false;
  for (const invariant of targets) {
    const support = supportingInvariants(models, invariant, invariants, {
      seed,
      states,
      strange: FORGED_PACKETS_PER_STATE,
      enough: COUNTEREXAMPLES_PER_ROUND,
      onProgress: (hypothesis) => {
        if (!json)
          process.stderr.write(`${invariant} with ${hypothesis.join(' ') || 'nothing'} …\n`);
      },
    });
    const remaining = support.remaining && formatCounterexample(models, support.remaining);
    isRefused ||= remaining !== undefined;
    const explanations = [...support.because].map(
      ([other, counterexample]) => [other, formatCounterexample(models, counterexample)] as const,
    );
    if (json) {
      const { needs, states, steps } = support;
      const reasons = Object.fromEntries(explanations);
      printJson({
        law: invariant,
        needs,
        states,
        steps,
        because: reasons,
        remaining: remaining ?? null,
        ...gapsJson(remaining === undefined ? gaps : [], strict),
      });
      continue;
    }
    print(formatSupport(support));
    for (const [other, lines] of targets.length === 1 ? explanations : []) {
      print('', `${invariant} needs ${other}, because without it:`, ...lines);
    }
    if (remaining !== undefined) print('', ...remaining);
  }
  if (!json && models[0]?.failureModel) print(models[0].failureModel);
  if (!json && !isRefused && gaps.length > 0) print(...formatGaps(gaps, strict));
  return checkExitCode(isRefused, gaps, strict);
}
