/** # The counterexamples of the "why" pages, as plain markdown */
import { posix } from 'node:path';
import type { CampaignSettings } from '../../campaign/generation/settings.ts';
import { withDisplayNames } from '../../record/displayNames.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { effectsHeading, formatStepDetails, transcriptOf } from '../../record/transcript.ts';
import { firstViolation } from '../../registry/firstViolation.ts';
import { toMermaid } from '../../reports/export/mermaid.ts';
import type { CounterexampleLink } from './notation.ts';
import { titleOf } from './sources.ts';

/** Runs the equivalent of `npx ironfleet explore` with these arguments. */
export async function findCounterexample(exploreArgs: string): Promise<BehaviourRecord> {
  const [system = '', ...options] = exploreArgs.split(/\s+/);
  const { invariants, ...settings } = parseSettings(options);
  const record = await firstViolation(system, settings, { invariants: invariants !== false });
  if (record === undefined) throw new Error(`no violation was found by: explore ${exploreArgs}`);
  return record;
}

export const counterexamplePage = (
  { page, path, exploreArgs }: CounterexampleLink,
  record: BehaviourRecord,
): string => `# A counterexample

It is explained in [${titleOf(page)}](${posix.relative(posix.dirname(path), page)})

In a clone, \`npx ironfleet explore ${exploreArgs}\` finds it.

\`\`\`text
${withDisplayNames(record).violation?.message}
\`\`\`

${formatSteps(withDisplayNames(record))}

\`\`\`mermaid
${[...toMermaid(withDisplayNames(record))].join('\n')}
\`\`\`
`;

function formatSteps(record: BehaviourRecord): string {
  const steps = transcriptOf(record);
  const header = ['step', 'action', effectsHeading(steps), 'specification'];
  const rows = steps.map((row) => {
    const { label = '', step = label, host, action, clock, spec } = row;
    const time = clock === undefined ? '' : ` at time ${clock}`;
    const after = spec === undefined ? '✗ not allowed' : codeCell(spec);
    return [step, `${host} ${action}${time}`, codeCell(formatStepDetails(row)), after];
  });
  return [header, header.map(() => '---'), ...rows]
    .map((row) => `| ${row.join(' | ')} |`)
    .join('\n');
}

const codeCell = (text: string): string => text && `\`${text.replaceAll('|', '\\|')}\``;

/** Parses options such as `--hosts 3 --durable --no-invariants`. */
export const parseSettings = (options: readonly string[]): CampaignSettings =>
  Object.fromEntries(
    options.flatMap((option, index) => {
      const [, negation, name] = /^--(no-)?(.+)$/.exec(option) ?? [];
      if (name === undefined) return [];
      const value = options[index + 1];
      const isFlag = value === undefined || value.startsWith('--');
      const key = name.replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase());
      return [
        [
          key,
          isFlag ? negation === undefined : Number.isNaN(Number(value)) ? value : Number(value),
        ],
      ];
    }),
  );
