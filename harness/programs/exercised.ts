/**
 * # Counts what one behaviour exercised, so that its campaign can report coverage gaps
 *
 * `count(table, subject, amount)` adds to a counter that is summed over the campaign. In the tables `required`,
 * `expected` and `notes`, the subject is a message that is reported if its sum stays 0. See
 * `../campaign/coverage/gaps.ts`.
 */

import { type AddCount, type ExerciseCounts, errorKey } from '../campaign/coverage/gaps.ts';
import { countUnseenStates } from './databases/queryGaps.ts';
import type { ResolvedDescription } from './description.ts';
import type { ProgramsRun } from './programSystem.ts';
import { FAULTS, type FaultKind } from './scenario.ts';
import { hiddenByStandIns } from './standIns.ts';
import { formatUnknownHost, type MachineConfig, type ProgramStep } from './worldMessages.ts';

/** A process that lives this long is assumed to have done useful work. */
const WORKING_MS = 1_000;
const MAX_TEXT_LENGTH = 200;
/** Weight of an error that occurs before any fault, since such an error is more informative. */
const FAULTLESS_WEIGHT = 100;

/** These faults have no effect unless they hit a packet, a lookup, a write or a session. */
const PASSIVE_FAULTS: readonly FaultKind[] = [
  ...(['cut', 'partition', 'delay', 'split', 'refuse', 'dns'] as const),
  ...(['slowDisk', 'fullDisk', 'disconnect', 'lag'] as const),
];

/** The keys of a description that define properties to check, apart from query invariants. */
const PROPERTY_KEYS = ['spec', 'clients', 'requests'];

/** `chosen` lists the faults selected on the command line, if any. */
export function exercisedBy(
  deployment: ResolvedDescription,
  run: ProgramsRun,
  chosen: readonly FaultKind[] | undefined,
): ExerciseCounts {
  const functions = run.coverage?.functions ?? {};
  const exercised: ExerciseCounts = { functions };
  const count: AddCount = (table, subject, amount) => {
    const counts: Record<string, number> = exercised[table] ?? Object.create(null);
    counts[subject] = (counts[subject] ?? 0) + Number(amount);
    exercised[table] = counts;
  };
  const { requests, faults = requests && [] } = deployment.description;
  const firstFaultAt =
    run.checker.steps.find(({ fault }) => fault)?.time ?? Number.POSITIVE_INFINITY;
  countPrograms(run, firstFaultAt, count);
  countServers(run, count);
  countStatements(deployment, run, count);
  countUnseenStates(run.worldConfig.machines, run.checker.steps, count);
  countCalls(run.checker.steps, firstFaultAt, count);
  run.checker.countExercised(count, functions);
  countFaults(deployment, run, chosen ?? faults, count);
  for (const { group, command } of run.worldConfig.machines)
    for (const option of command?.startup?.ignored ?? [])
      count('notes', `${option} in NODE_OPTIONS of ${group} was ignored`, 0);
  for (const [index, { group }] of run.worldConfig.machines.entries())
    for (const host of run.coverage?.machines[index]?.unknownHosts ?? [])
      count('notes', `${group} ${formatUnknownHost(host)}`, 0);
  for (const text of [...hiddenByStandIns(run), ...run.checker.limitations(run.worldConfig)])
    count('notes', text, 0);
  if (!hasChecks(deployment)) {
    const text = 'the description has no `spec` and no `clients`, so only crashes and hangs count';
    count('notes', text, 0);
  }
  return exercised;
}

const hasChecks = ({ description, queries }: ResolvedDescription): boolean =>
  queries.invariants.length > 0
  || Object.entries(description).some(([part, value]) => PROPERTY_KEYS.includes(part) && value);

/** Summary of the successive processes on one machine. */
interface ProcessHistory {
  /** When the current process started. */
  startedAt?: number | undefined;
  hasDied: boolean;
  hasWorked: boolean;
}

function countPrograms(
  { worldConfig, checker }: ProgramsRun,
  firstFaultAt: number,
  count: AddCount,
): void {
  const machines = worldConfig.machines.filter(({ client, command }) => command && !client);
  const histories = new Map<string, ProcessHistory>();
  for (const { program, time, action, output } of checker.steps) {
    if (action === 'start') histories.set(program, { hasDied: false, hasWorked: false });
    const history = histories.get(program);
    if (history === undefined) continue;
    if (action.endsWith('start')) history.startedAt = time;
    for (const each of output) {
      if (each.type !== 'exit' || each.wasStopRequested) continue;
      history.hasWorked ||= each.code === 0 || time - (history.startedAt ?? time) >= WORKING_MS;
      history.startedAt = undefined;
      if (each.code === 0) continue;
      history.hasDied = true;
      const weight = time < firstFaultAt ? FAULTLESS_WEIGHT : 1;
      count('errors', errorKey(program, each.text.slice(0, MAX_TEXT_LENGTH)), weight);
    }
  }
  const observers = new Set(checker.observations.map(({ program }) => program));
  const end = checker.steps.at(-1)?.time ?? 0;
  for (const machine of machines) {
    const { name } = machine;
    const history = histories.get(name);
    count('required', neverStarted(machine), history !== undefined);
    if (history === undefined) continue;
    // Copies are counted separately, so that healthy ones do not mask one that always dies.
    const hasWorked = history.hasWorked || end - (history.startedAt ?? end) >= WORKING_MS;
    count('ran', name, 1);
    count('died', name, history.hasDied);
    count('worked', name, hasWorked || observers.has(name));
    if (Number.isFinite(firstFaultAt)) continue;
    count('ranWithoutFaults', name, 1);
    count('diedWithoutFaults', name, history.hasDied);
  }
}

const neverStarted = ({ group, after }: MachineConfig): string =>
  `${group} never started${after === undefined ? '' : ` (\`after\` makes it wait until ${after} listens on a port)`}`;

function countServers({ worldConfig, checker, coverage }: ProgramsRun, count: AddCount): void {
  for (const [index, { name, database }] of worldConfig.machines.entries()) {
    if (database === undefined || !checker.steps.some(({ program }) => program === name)) continue;
    const text = `${name} never listened`;
    const hasListened = coverage?.machines[index]?.hasListened;
    count('servers', name, 1);
    count('required', text, hasListened === true);
    for (const line of hasListened ? [] : checker.lastLines(name, 1))
      count('errors', errorKey(text, `it printed last: ${line.slice(0, MAX_TEXT_LENGTH)}`), 1);
  }
}

/**
 * Queries hold vacuously on data that no program has touched. A replica may be only a standby, so it needs no
 * statements.
 */
function countStatements(
  { programs, queries }: ResolvedDescription,
  { checker }: ProgramsRun,
  count: AddCount,
): void {
  const used = new Set<string>();
  for (const { program, output } of checker.steps) {
    if (output.some((each) => each.type === 'wire' && each.event.type === 'statement'))
      used.add(programs[program]?.database?.replicaOf ?? program);
  }
  for (const [name, { database }] of Object.entries(programs)) {
    if (database === undefined || database.replicaOf !== undefined) continue;
    const text = `no program sent a statement to ${name} (its host name is ${name})`;
    count(queries.forServer(name).length > 0 ? 'required' : 'expected', text, used.has(name));
  }
}

function countCalls(steps: readonly ProgramStep[], firstFaultAt: number, count: AddCount): void {
  const kinds = new Map<string, string>();
  for (const { program, time, output } of steps) {
    for (const each of output) {
      if (!('call' in each)) continue;
      const id = `${program} ${each.call}`;
      if (each.type === 'call') kinds.set(id, kindOf(each.value).slice(0, MAX_TEXT_LENGTH));
      const kind = kinds.get(id) ?? '';
      count('calls', kind, each.type === 'call');
      count('replies', kind, each.type === 'reply');
      if (each.type !== 'failure') continue;
      const isFaultless = time < firstFaultAt;
      count('threwWithoutFaults', kind, isFaultless);
      const key = errorKey(kind, each.text.slice(0, MAX_TEXT_LENGTH));
      count('errors', key, isFaultless ? FAULTLESS_WEIGHT : 1);
    }
  }
}

/** Deeper parts of a request count as payload, and are left out of its kind. */
const MAX_DEPTH = 2;
/** The rest of a longer string counts as payload, too. */
const MAX_STRING_LENGTH = 32;

/** A request without its numbers, such as `{op: "put", key: "k#", value: #}`. */
function kindOf(value: unknown, depth = 0): string {
  if (typeof value === 'number' || typeof value === 'bigint') return '#';
  if (typeof value === 'string') {
    const text = value.replace(/\d+/g, '#');
    return JSON.stringify(
      text.length > MAX_STRING_LENGTH ? `${text.slice(0, MAX_STRING_LENGTH)}…` : text,
    );
  }
  if (typeof value !== 'object' || value === null) return String(value);
  if (depth >= MAX_DEPTH || ArrayBuffer.isView(value)) return '…';
  if (Array.isArray(value))
    return `[${[...new Set(value.map((each) => kindOf(each, depth + 1)))].join(', ')}]`;
  const fields = Object.entries(value).map(
    ([name, each]) => `${name.replace(/\d+/g, '#')}: ${kindOf(each, depth + 1)}`,
  );
  return `{${fields.join(', ')}}`;
}

/** Returns why this kind of fault cannot happen to these programs, or `undefined` if it can. */
function whyImpossible(
  kind: FaultKind,
  { description, programs: byName }: ResolvedDescription,
): string | undefined {
  const { mayKill, needs } = FAULTS[kind];
  const programs = Object.values(byName);
  // The server of `requests` may always be killed.
  if (mayKill && !description.requests && !programs.some(({ crashes }) => crashes))
    return 'no program has `crashes: true`';
  if (needs === 'databases' && !programs.some(({ database }) => database))
    return 'no program is a postgres(), redis() or mariadb()';
  if (needs === 'replicas' && !programs.some(({ database }) => database?.replicaOf))
    return 'no database has `replicaOf`';
  return undefined;
}

function countFaults(
  deployment: ResolvedDescription,
  { checker: { steps }, coverage }: ProgramsRun,
  chosen: readonly FaultKind[] | undefined,
  count: AddCount,
): void {
  const hasPackets = steps.some(({ sent }) => sent.length > 0);
  const effective = steps
    .flatMap(({ fault }) => fault?.kind ?? [])
    .filter((kind) =>
      PASSIVE_FAULTS.includes(kind)
        ? coverage?.faults.includes(kind)
        : hasPackets || !FAULTS[kind].hasPeer,
    );
  if (chosen === undefined) {
    count('notes', 'no fault took effect', effective.length);
    return;
  }
  const reasons = chosen.map((kind) => whyImpossible(kind, deployment));
  const impossible = chosen.filter((_, index) => reasons[index] !== undefined);
  for (const reason of new Set(reasons.flatMap((each) => each ?? []))) {
    const kinds = chosen.filter((_, index) => reasons[index] === reason);
    const text = `${kinds.join(', ')} cannot happen (${reason})`;
    count(impossible.length === chosen.length ? 'required' : 'expected', text, 0);
  }
  for (const kind of chosen.filter((each) => !impossible.includes(each)))
    count('faults', kind, effective.includes(kind));
}
