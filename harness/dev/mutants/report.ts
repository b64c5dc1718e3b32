/** # The mutation report: a row for each mutant, and summaries */

import Table from 'cli-table3';
import { showCount } from '../../../impl/support/counts.ts';
import { formatBoundary } from '../../../refinement/framework/violation.ts';
import type { Mutant } from './mutant.ts';
import type { MutantResult } from './mutantRunner.ts';

/** Returns the mutant's service, and its level if it specifies one. */
export const groupOf = ({ service, level }: Mutant): string =>
  level === undefined ? service : `${service}, level ${level}`;

/** Groups results by service and level, in order of first appearance. */
function byGroup(results: readonly MutantResult[]): ReadonlyMap<string, readonly MutantResult[]> {
  const groups = new Map<string, MutantResult[]>();
  for (const result of results) {
    const group = groupOf(result.mutant);
    const members = groups.get(group);
    if (members === undefined) groups.set(group, [result]);
    else members.push(result);
  }
  return groups;
}

/** Formats one table for each service and level. */
export const formatTables = (results: readonly MutantResult[]): string =>
  [...byGroup(results)]
    .map(([group, members]) => `Mutants of ${group}\n${formatTable(members)}`)
    .join('\n\n');

function formatTable(results: readonly MutantResult[]): string {
  const head = ['', 'mutant', 'killed by', 'clause', 'steps', 'seconds', 'shrunk to', 'explorer'];
  const rows = new Table({
    head,
    style: { head: [], border: [] },
    wordWrap: true,
    colWidths: [3, 34, 13, 46, 11, 9, 11, 10],
  });
  rows.push(...results.map(rowOf));
  return rows.toString();
}

const rowOf = (result: MutantResult): string[] => {
  const { mutant, violation, steps, seconds, length, shortest, complaint } = result;
  return [
    complaint === undefined ? '' : '✗',
    mutant.name,
    (violation && formatBoundary(violation.boundary)) ?? mutant.survives?.class ?? 'survives',
    violation?.clause ?? mutant.survives?.reason ?? '',
    showCount(steps),
    seconds.toFixed(1),
    String(length ?? ''),
    String(shortest ?? ''),
  ];
};

/** `values` must not be empty. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const low = (sorted.length - 1) >> 1;
  const high = sorted.length >> 1;
  return ((sorted[low] as number) + (sorted[high] as number)) / 2;
}

/** Formats statistics on the lengths of the shrunk counterexamples. */
export function formatLengths(results: readonly MutantResult[]): readonly string[] {
  const shrunkLengths = results.flatMap(({ length }) => length ?? []).sort((a, b) => a - b);
  const ratios = results.flatMap(({ length, shortest }) =>
    length === undefined || shortest === undefined ? [] : [length / shortest],
  );
  return [
    ...(shrunkLengths.length === 0
      ? []
      : [
          `shrunk to events: median ${median(shrunkLengths)}, 90th percentile ${percentile90(shrunkLengths)}`,
        ]),
    ...(ratios.length === 0
      ? []
      : [
          `times the explorer's shortest: median ${median(ratios).toFixed(1)}, of ${ratios.length}`,
        ]),
  ];
}

/** The number of steps that a reader can be expected to inspect. */
const MAX_SHOWN_STEPS = 20;

/** Formats how often the reported cause includes the bug, and lists the mutants for which it does not. */
export function formatCauses(results: readonly MutantResult[]): readonly string[] {
  const causes = results.flatMap(({ led, mutant }) => (led ? { ...led, mutant } : []));
  if (causes.length === 0) return [];
  const good = causes.filter(({ holdsBug, steps }) => holdsBug && steps <= MAX_SHOWN_STEPS);
  const others = causes.filter((each) => !good.includes(each));
  return [
    `the reported cause includes the bug, in at most ${MAX_SHOWN_STEPS} steps: ${good.length} of ${causes.length}`,
    ...others.map(
      ({ mutant, steps, holdsBug }) =>
        `  ${holdsBug ? '' : 'not '}in ${steps} steps: ${groupOf(mutant)}, "${mutant.name}"`,
    ),
  ];
}

const percentile90 = (sorted: readonly number[]): number =>
  sorted[Math.ceil(sorted.length * 0.9) - 1] as number;

/** The results of one service at one level. */
export interface MutantSummary {
  /** The service, and the level if it has several. */
  readonly service: string;
  readonly mutants: number;
  /** The number of kills by each boundary. */
  readonly killed: Readonly<Record<string, number>>;
  /** The mutants that survived as expected. */
  readonly survivors: readonly string[];
  /** The time to kill; `of` names the slowest mutant. `undefined` if none was killed. */
  readonly seconds:
    | { readonly median: number; readonly worst: number; readonly of: string }
    | undefined;
}

/** Returns one summary for each service and level, in order of first appearance. */
export const summaries = (results: readonly MutantResult[]): readonly MutantSummary[] =>
  [...byGroup(results)].map(([group, members]) => summaryOf(group, members));

function summaryOf(service: string, results: readonly MutantResult[]): MutantSummary {
  const killed: Record<string, number> = {};
  const kills = results.filter(({ violation }) => violation !== undefined);
  for (const { violation } of kills) {
    const boundary = violation?.boundary ?? '';
    killed[boundary] = (killed[boundary] ?? 0) + 1;
  }
  const [slowest] = kills.toSorted((a, b) => b.seconds - a.seconds);
  return {
    service,
    mutants: results.length,
    killed,
    survivors: results.flatMap(({ mutant, violation }) =>
      violation === undefined && mutant.survives
        ? [`${mutant.name} (${mutant.survives.class})`]
        : [],
    ),
    seconds: slowest && {
      median: median(kills.map(({ seconds }) => seconds)),
      worst: slowest.seconds,
      of: slowest.mutant.name,
    },
  };
}

export function formatSummary(summary: MutantSummary): string {
  const { service, mutants, killed, survivors, seconds } = summary;
  const boundaries = Object.entries(killed).sort(([a], [b]) => (a < b ? -1 : 1));
  const lines = [
    `${service}: ${mutants} mutants, killed by ${boundaries
      .map(([boundary, count]) => `${formatBoundary(boundary)} ${count}`)
      .join(', ')}`,
  ];
  if (seconds !== undefined) {
    const middle = seconds.median.toFixed(1);
    const worst = seconds.worst.toFixed(1);
    lines.push(`  seconds until killed: median ${middle}, worst ${worst} (${seconds.of})`);
  }
  lines.push(...survivors.map((name) => `  survives as expected: ${name}`));
  return lines.join('\n');
}
