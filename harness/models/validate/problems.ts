/**
 * # Problems in a description
 *
 * Each `check` function returns an error message, or `undefined` if its input is valid.
 */
import { closest } from '../../../impl/support/spelling.ts';
import { show } from '../../../spec/framework/difference.ts';

export type Problem = string | undefined;

export function throwIfProblem(system: string | undefined, problem: Problem): void {
  if (problem !== undefined) throw new TypeError(`${system ?? 'a system'}: ${problem}`);
}

export const firstProblem = <Item>(
  items: readonly Item[],
  check: (item: Item) => Problem,
): Problem => items.reduce<Problem>((problem, item) => problem ?? check(item), undefined);

export const mustBe = (part: string, expected: string, actual: unknown): string =>
  `\`${part}\` must be ${expected}, not ${show(actual, 40)}`;

/** The end of a message that suggests one of the `known` names, if one is close. */
export function didYouMean(name: string, known: readonly string[]): string {
  const suggestion = closest(name, known);
  return suggestion === undefined ? '' : `; did you mean \`${suggestion}\`?`;
}
