/** # What the code of a description does with hosts, numbers and words. It selects the facts that candidates may state. */
import { type Expression, isTerm, subterms } from '../../smt/terms.ts';
import { functionsIn } from '../../symbolic/captures.ts';
import type { Hypothesis } from '../obligations.ts';
import type { Run } from '../samples.ts';

export interface Traits {
  readonly isRing: boolean;
  /** True for a ring with numbers that grow beyond the indices of hosts. */
  readonly countsHops: boolean;
  readonly singlesOutFirst: boolean;
  readonly usesIndices: boolean;
  /** The numbers other than 0 with which it compares fields. */
  readonly numbers: readonly number[];
  /** The fields of states and messages with numbers that are too large for the index of a host. */
  readonly beyondIndices: ReadonlySet<string>;
  /** Words that play the same part, such as the values that a leader may propose. */
  readonly interchangeable: ReadonlySet<string>;
}

const MAX_NUMBERS = 3;

function numbersIn({ obligations }: Hypothesis): readonly number[] {
  const goals = obligations
    .flatMap((each) => each.goals)
    .flatMap(({ premise, conclusion }) => [premise, conclusion]);
  const isField = (x: Expression): boolean =>
    isTerm(x) && x.unknown?.read !== undefined && x.args.length > 0;
  const numbers = goals
    .flatMap((each) => subterms(each))
    .filter(({ operator, args }) => (operator === '=' || operator === '<=') && args.some(isField))
    .flatMap(({ args }) => args.filter((arg) => typeof arg === 'number'));
  return [...new Set(numbers)].filter((number) => number > 0).slice(0, MAX_NUMBERS);
}

function fieldsBeyondIndices(runs: readonly Run[]): ReadonlySet<string> {
  const fields = new Set<string>();
  for (const { samples, size } of runs)
    for (const { after, host, sends } of samples.map(({ step }) => step))
      for (const record of [after.hosts[host] ?? {}, ...sends.map(({ msg }) => msg)])
        for (const [name, value] of Object.entries(record))
          if (typeof value === 'number' && value > size) fields.add(name);
  return fields;
}

const fieldNamesIn = (value: unknown): readonly string[] =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).flatMap(([name, field]) => [name, ...fieldNamesIn(field)])
    : [];

/** The words that handlers choose, that name no field, and that the code has only in lists. */
function interchangeableWords(runs: readonly Run[], code: string): ReadonlySet<string> {
  const chosen = runs.flatMap(({ samples }) => samples.flatMap(({ step }) => step.chose));
  const unlisted = code.replace(/\[(?:\s*(?:'[^']*'|"[^"]*")\s*,?){2,}\s*\]/g, '');
  const fields = new Set(runs.flatMap(({ samples }) => fieldNamesIn(samples[0]?.state.hosts)));
  const isMentioned = (word: string): boolean =>
    fields.has(word) || unlisted.includes(`'${word}'`) || unlisted.includes(`"${word}"`);
  return new Set(
    chosen.filter((each) => typeof each === 'string').filter((each) => !isMentioned(each)),
  );
}

export function traitsOf(hypothesis: Hypothesis, runs: readonly Run[]): Traits {
  const routes = runs.flatMap(({ samples, subject: { hosts } }) =>
    samples
      .flatMap(({ step }) => (hosts.length > 2 ? step.sends : []))
      .map(({ src, dst, msg }) => ({
        type: msg.type,
        from: hosts.indexOf(src),
        to: hosts.indexOf(dst),
        size: hosts.length,
      })),
  );
  const byType = [...Map.groupBy(routes, ({ type }) => type).values()];
  const code = functionsIn((runs[0] as Run).subject.code)
    .closures.map(({ source, node }) => source.textOf(node))
    .join('\n');
  const isRing = byType.some((all) => all.every(({ from, to, size }) => to === (from + 1) % size));
  const beyondIndices = fieldsBeyondIndices(runs);
  return {
    isRing,
    countsHops: isRing && beyondIndices.size > 0,
    singlesOutFirst:
      /hosts(?:\[0\]|\.at\(0\)|: \[)|\] = hosts/.test(code)
      || byType.some((all) => all.every(({ from, to }) => from === 0 || to === 0)),
    numbers: numbersIn(hypothesis),
    usesIndices: /\b(?:indexOf|findIndex)\b/.test(code),
    beyondIndices,
    interchangeable: interchangeableWords(runs, code),
  };
}
