/**
 * # What the exploration of a system has to say
 *
 * For a reader, instance by instance and then of all together; and for a program.
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import type { Exploration } from './breadthFirst.ts';
import type { OmittedActions } from './exploration.ts';
import { type InstanceResult, isRefused, NOT_REQUESTED } from './exploreInstance.ts';
import {
  checksReport,
  formatBehaviour,
  formatCompleteness,
  formatOverallCompleteness,
  livenessReport,
  reportJson,
  violationReport,
} from './report.ts';
import { collisionProbability } from './stateTable.ts';

/** What was found in an instance, as lines of text; if a reader knows what it is about, in fewer. */
export function instanceReport(explored: InstanceResult, isKnown = false): string {
  const { instance, model, found, standFor, unmet, notChecked = [] } = explored;
  const { liveness, livenessModel, whyNotLiveness } = explored;
  const { distinctStates, transitions, depth, seconds } = found;
  const saved =
    standFor === undefined || standFor === distinctStates
      ? ''
      : ` (for ${showCount(standFor)}: ${(standFor / distinctStates).toFixed(1)} times as many)`;
  const known = isKnown ? [] : [...instance.about, ...instance.without.map(showOmission)];
  return [
    instance.name,
    ...known.map((line) => `  ${line}`),
    `  ${showCount(distinctStates)} states${saved}, ${showCount(transitions)} steps, ${depth} deep,`
      + ` ${seconds.toFixed(1)} s`,
    `  ${found.complete && notChecked.length > 0 ? 'Nothing was cut.' : formatCompleteness(found)}`,
    ...(notChecked.length > 0 && !isRefused(explored)
      ? [`  Not checked: ${notChecked.join('; ')}.`]
      : []),
    ...(model.warnings ?? []).map((warning) => `  Warning: ${warning}`),
    ...deadlockReport(explored),
    ...(unmet.length > 0 ? [`  Coverage goals that no state meets: ${unmet.join('; ')}.`] : []),
    ...(liveness ? [`  ${livenessReport(livenessModel, liveness)}`] : []),
    ...(whyNotLiveness ? [`  Liveness: not checked, for ${whyNotLiveness}.`] : []),
    ...violationReport(model, found),
  ].join('\n');
}

function deadlockReport({ model, found }: InstanceResult): readonly string[] {
  const { deadlocks, stuck, counterexample } = found;
  if (deadlocks === 0 || counterexample !== undefined) return [];
  const count = `  No step leads from ${showCount(deadlocks)} of the states.`;
  if (stuck === undefined)
    return [`${count} --check-deadlock refuses that, and shows the steps to the first.`];
  return [
    `${count} This is a deadlock, in which messages wait for ever; --check-deadlock refuses it:`,
    ...formatBehaviour(model, stuck),
  ];
}

function showOmission({ actions, because, exceptAt = [] }: OmittedActions): string {
  const kept = exceptAt.length > 0 ? ` (but at ${exceptAt.join(', ')})` : '';
  return `without ${actions.join(', ')}${kept}: ${because}`;
}

/** What counts where instances are summed up: a part of {@link InstanceResult}, and of what a thread tells of it. */
export interface Figures {
  readonly instance: { readonly name: string };
  readonly model: { readonly checks?: readonly string[] };
  readonly found: Pick<
    Exploration<unknown, unknown>,
    'distinctStates' | 'seconds' | 'coverage' | 'bounds'
  > & { readonly counterexample?: unknown };
  readonly standFor: number | undefined;
  readonly liveness: { readonly seconds: number; readonly holds: boolean | undefined } | undefined;
  readonly whyNotLiveness?: string | undefined;
  readonly notChecked?: readonly string[] | undefined;
}

export interface SummaryOptions {
  /** The names of more instances that were not begun, or how many they are. */
  readonly notBegun?: number | readonly string[];
  /** What else is missing, each as a sentence without its end. */
  readonly missing?: readonly string[];
  /** What a reader must know of all reports. */
  readonly note?: string | undefined;
  /** How long all took together, on the clock; by default, the sum of what each took. */
  readonly seconds?: number | undefined;
}

/** What was found in all instances together, as lines of text. */
export function summary(
  all: readonly Figures[],
  { notBegun = 0, missing = [], note, seconds: onTheClock }: SummaryOptions = {},
): string {
  const states = sum(all, ({ found }) => found.distinctStates);
  const stand = sum(all, ({ found, standFor = found.distinctStates }) => standFor);
  const live = sum(all, ({ liveness }) => liveness?.seconds ?? 0);
  const seconds = onTheClock ?? sum(all, ({ found }) => found.seconds);
  const chance = sum(all, ({ found }) => collisionProbability(found.distinctStates));
  const coverage = coverageOf(all);
  const taken = coverage.filter(([, times]) => times > 0);
  const width = Math.max(0, ...taken.map(([action]) => action.length));
  const never = coverage.filter(([, times]) => times === 0).map(([action]) => action);
  const checks = [...new Set(all.flatMap(({ model }) => model.checks ?? []))];
  const refused = all.filter(isRefused).map(nameOf);
  const cut = all.filter(({ found }) => found.bounds.length > 0);
  const more = stand === states ? '' : ` for ${showCount(stand)}`;
  const together =
    `All together: ${showCount(states)} states${more} in ${duration(seconds)},`
    + ` ${showCount(states / Math.max(seconds, 1e-9))} states/s;`
    + (onTheClock === undefined ? ` liveness took ${duration(live)} more.` : ' liveness included.');
  return [
    ...(all.length > 1 ? [together] : []),
    ...taken.map(
      ([action, times]) => `  ${action.padEnd(width)}  ${showCount(times).padStart(12)}`,
    ),
    ...(never.length > 0 ? [`Never taken: ${never.join(', ')}.`] : []),
    ...(checks.length > 0 ? [checksReport(checks)] : []),
    ...(note ? [note] : []),
    `The probability of a fingerprint collision is ${chance.toExponential(0)}.`,
    refused.length > 0
      ? `REFUSED in ${refused.join('; ')}.`
      : formatOverallCompleteness(cut.map(nameOf), notBegun, [
          ...notDecided(all),
          ...gapsOf(all),
          ...missing,
        ]),
  ].join('\n');
}

const nameOf = ({ instance }: Figures): string => instance.name;

/** Where it is not known whether what should happen does happen, though all states are known. */
function notDecided(all: readonly Figures[]): readonly string[] {
  const open = all.filter(({ found, liveness, whyNotLiveness }) =>
    whyNotLiveness === undefined
      ? liveness !== undefined && liveness.holds === undefined
      : whyNotLiveness !== NOT_REQUESTED
        && found.bounds.every(({ bound }) => bound === 'constraint'),
  );
  return [
    ...(open.length > 0 ? [`liveness was not decided in ${open.map(nameOf).join('; ')}`] : []),
    ...(all.some((each) => each.whyNotLiveness === NOT_REQUESTED)
      ? ['liveness was not checked']
      : []),
  ];
}

function gapsOf(all: readonly Figures[]): readonly string[] {
  const gaps = [...new Set(all.flatMap(({ notChecked = [] }) => notChecked))];
  return gaps.length > 0 ? [`not checked: ${gaps.join('; ')}`] : [];
}

const duration = (seconds: number): string => `${seconds.toFixed(seconds < 10 ? 1 : 0)} s`;

const sum = (all: readonly Figures[], of: (explored: Figures) => number): number =>
  all.reduce((total, explored) => total + of(explored), 0);

/** How often each action was taken, in all instances together. */
function coverageOf(all: readonly Figures[]): (readonly [action: string, times: number])[] {
  const total = new Map<string, number>();
  for (const { found } of all) {
    for (const [action, times] of Object.entries(found.coverage)) {
      total.set(action, (total.get(action) ?? 0) + times);
    }
  }
  return [...total];
}

/**
 * What was found, for a program: one object that JSON can hold. What is said of the only instance of a
 * system stands beside the list as well.
 */
export const systemReportJson = (all: readonly InstanceResult[], notBegun = 0) =>
  jsonOfAll(all, all.map(instanceJson), notBegun);

/** The same, of instances that were put into words already. */
export function jsonOfAll<Instance extends object>(
  all: readonly Figures[],
  instances: readonly Instance[],
  notBegun: number | readonly string[] = 0,
) {
  const [count, names] =
    typeof notBegun === 'number' ? [notBegun, undefined] : [notBegun.length, notBegun];
  return {
    ...(instances.length + count === 1 && instances[0]),
    instances,
    coverage: Object.fromEntries(coverageOf(all)),
    refused: all.some(isRefused),
    ...(count > 0 && { notBegun: count, ...(names && { notExplored: names }) }),
  };
}

export const instanceJson = ({
  instance,
  model,
  found,
  standFor,
  unmet,
  liveness,
  livenessModel,
  whyNotLiveness,
  notChecked = [],
}: InstanceResult) => ({
  ...instance.json,
  standFor: standFor ?? null,
  unmet,
  notChecked,
  warnings: model.warnings ?? [],
  without: instance.without.map(({ actions, because, exceptAt = [] }) => ({
    actions,
    because,
    exceptAt,
  })),
  ...reportJson(model, found, liveness, livenessModel),
  ...(whyNotLiveness !== undefined && { liveness: { holds: null, reason: whyNotLiveness } }),
});
