/** # The checks of a failed proof that do not hold, by condition */

import { showCount } from '../../../impl/support/counts.ts';
import { firstItems } from '../../campaign/firstItems.ts';
import { type CheckResult, quotedArgument } from '../proof/checks.ts';

const MAX_BRIEF_ITEMS = 8;

const MARKS = { fails: '✗', undecided: '?' } as const;
const VERBS = { fails: 'fails for', undecided: 'is undecided for' } as const;

export function formatChecks(checks: readonly CheckResult[], isBrief: boolean): readonly string[] {
  const having = (result: CheckResult['result']) => checks.filter((each) => each.result === result);
  const lines = (['fails', 'undecided'] as const).flatMap((result) =>
    Array.from(
      Map.groupBy(having(result), ({ condition }) => condition),
      ([condition, own]) =>
        `${MARKS[result]} "${condition}" ${VERBS[result]} ${own.map(({ action }) => action).join(', ')}`,
    ),
  );
  const untried = having('not tried');
  const implied = new Set(having('implied').map(({ condition }) => `"${condition}"`));
  const notes = [
    ...Array.from(implied, (name) => `${name} holds if the invariants after it do`),
    ...(untried.length > 0
      ? [
          `${showCount(untried.length)} not tried, of ${[...new Set(untried.map(({ action }) => action))].join(', ')}`,
        ]
      : []),
  ];
  const example = having('undecided').at(-1) ?? having('fails').at(-1);
  const only =
    example && [example.action, example.condition].map((name) => `--only ${quotedArgument(name)}`);
  return [
    '',
    `Checks of an action and a condition that hold: ${showCount(having('holds').length)} of ${showCount(checks.length)}.`,
    ...[...(isBrief ? firstItems(lines, MAX_BRIEF_ITEMS) : lines), ...notes].map(
      (line) => `  ${line}`,
    ),
    ...(only && checks.length > 1
      ? [`To see one check, and give it the solver's full effort: ${only.join(' ')}`]
      : []),
  ];
}
