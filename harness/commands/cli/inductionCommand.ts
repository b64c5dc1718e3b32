/** # `ironfleet induction`: what it does once its options are known. */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { everything, Induction } from '../../search/induction/induction.ts';
import { B3 } from '../../search/induction/laws.ts';
import type { Model } from '../../search/induction/model.ts';
import { figures, tellFound, tellSupport } from '../../search/induction/report.ts';
import { search } from '../../search/induction/search.ts';
import { shrink } from '../../search/induction/shrink.ts';
import { supportingInvariants } from '../../search/induction/supportingInvariants.ts';
import { loadSystem } from '../../system/load.ts';
import type { InductionCommandOptions } from './induction.ts';
import { showProgress } from './progress.ts';
import type { Stop } from './thread.ts';

/** So many take half a minute or more. */
const STATES = 10_000;
/** For each invariant, again and again. */
const STATES_EACH = 1_500;
const STRANGE = 3;
/** How many counterexamples are looked at before an invariant joins the hypothesis. */
const ENOUGH = 5;

const print = (...lines: readonly string[]): void => {
  process.stdout.write(`${lines.join('\n')}\n`);
};

const printJson = (value: unknown): void => print(JSON.stringify(value));

type Models<State, Message, Ghost, Spec> = readonly Model<State, Message, Ghost, Spec>[];

/** Gives the exit code. */
export async function inductionCommand(
  nameOrPath: string,
  options: InductionCommandOptions,
): Promise<number> {
  const { name, induction } = await loadSystem(nameOrPath);
  if (induction === undefined) {
    throw new UsageError(
      `${name} has no \`packetInvariants\`, or remembers the past, so no invariants can be inductive; `
        + `try all states of a few hosts: ironfleet explore ${nameOrPath}`,
    );
  }
  // If a function never returns from here on, that is noticed.
  options.signal.aborted;
  return (await induction()).use((models) =>
    tryInduction(
      models.map((model) => looking(model, options.signal)),
      options,
    ),
  );
}

/** The same model, which looks at a signal for each state. */
const looking = <State, Message, Ghost, Spec>(
  model: Model<State, Message, Ghost, Spec>,
  signal: Stop,
): Model<State, Message, Ghost, Spec> => ({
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
  const laws = new Induction(models[0] as Model<State, Message, Ghost, Spec>).numbers;
  const { only } = options;
  if (only !== undefined && only !== B3 && !laws.includes(only)) {
    throw new UsageError(`there is no invariant ${only}; there are: ${B3} ${laws.join(' ')}`);
  }
  if (only !== undefined) return table(models, laws, [only], options);
  return options.table ? table(models, laws, [B3, ...laws], options) : all(models, laws, options);
}

/** Whether all invariants together are inductive. */
function all<State, Message extends object, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  laws: readonly string[],
  { states = STATES, seed, json = false }: InductionCommandOptions,
): number {
  const started = performance.now();
  const progress = showProgress('induction', states, !json);
  const { counterexamples, ...found } = search(models, everything, {
    seed,
    states,
    enough: 1,
    strange: STRANGE,
    onProgress: ({ states: done, steps }) =>
      progress.update(done, `${done} states, ${steps} steps`),
  });
  progress.stop();
  const seconds = (performance.now() - started) / 1000;
  const told = counterexamples.flatMap(({ model, counterexample }) => {
    const induction = new Induction(models[model] as Model<State, Message, Ghost, Spec>);
    return tellFound(models, { model, counterexample: shrink(induction, counterexample) });
  });
  const notChecked = [...new Set(models.flatMap((model) => model.notChecked ?? []))];
  if (json) {
    printJson({
      laws,
      seed,
      seconds,
      ...found,
      notChecked,
      counterexample: told.length > 0 ? told : null,
    });
  } else {
    print(
      `Hypothesis and conclusion: ${listOf(laws)}; and ${B3} after each step.`,
      ...figures(models, found, seconds),
      ...(told.length > 0 ? ['', ...told] : ['No counterexample to induction was found.']),
      ...(told.length > 0 ? [] : notChecked.map((gap) => `Not checked: ${gap}.`)),
    );
  }
  return told.length > 0 ? 1 : 0;
}

/** Invariants go by a number, or by a sentence. */
const listOf = (laws: readonly string[]): string =>
  laws.join(laws.some((law) => law.includes(' ')) ? '; ' : ' ');

/** Which others some invariants need; of a single one, also why. */
function table<State, Message extends object, Ghost, Spec>(
  models: Models<State, Message, Ghost, Spec>,
  all: readonly string[],
  asked: readonly string[],
  { states = STATES_EACH, seed, json = false }: InductionCommandOptions,
): number {
  let exitCode = 0;
  for (const law of asked) {
    const support = supportingInvariants(models, law, all, {
      seed,
      states,
      strange: STRANGE,
      enough: ENOUGH,
      onProgress: (sofar) => {
        if (!json) process.stderr.write(`${law} with ${sofar.join(' ') || 'nothing'} …\n`);
      },
    });
    const remaining = support.remaining && tellFound(models, support.remaining);
    if (remaining !== undefined) exitCode = 1;
    const because = [...support.because].map(
      ([other, found]) => [other, tellFound(models, found)] as const,
    );
    if (json) {
      const { needs, states, steps } = support;
      const reasons = Object.fromEntries(because);
      printJson({ law, needs, states, steps, because: reasons, remaining: remaining ?? null });
      continue;
    }
    print(tellSupport(support));
    for (const [other, told] of asked.length === 1 ? because : []) {
      print('', `${law} needs ${other}, for without it:`, ...told);
    }
    if (remaining !== undefined) print('', ...remaining);
  }
  return exitCode;
}
