/** # What one behaviour of described programs has exercised, for the gaps of its campaign */
import { type AddCount, type ExerciseCounts, errorKey } from '../search/campaign/gaps.ts';
import type { Run } from './behaviour.ts';
import type { Deployment } from './deployment.ts';
import type { AnyProgram } from './description.ts';
import { FAULTS, type FaultKind } from './scenario.ts';
import { hiddenByStandIns } from './standIns.ts';
import { formatUnknownHost, type MachineOrder, type Step } from './world/messages.ts';

/** A process that lives this long has done work, in milliseconds. */
const WORKING_MS = 1_000;
/** How many characters of an error or a kind of request are kept. */
const MAX_TEXT = 200;
/** An error that no fault has caused explains more, and counts this many times. */
const WITHOUT_FAULT = 100;

/** These faults change nothing unless a packet, a lookup, a write or a session meets them. */
const PASSIVE: readonly FaultKind[] = [
  ...(['cut', 'partition', 'delay', 'split', 'refuse', 'dns'] as const),
  ...(['slowDisk', 'fullDisk', 'disconnect', 'lag'] as const),
];

/** The parts of a description that say what must hold, besides invariants that are queries. */
const CHECKS = ['spec', 'clients', 'requests'];

/** `chosen` are the faults of the command line, if it names any. */
export function exercisedBy(
  deployment: Deployment,
  run: Run,
  chosen: readonly FaultKind[] | undefined,
): ExerciseCounts {
  const exercised: ExerciseCounts = { functions: run.coverage?.functions ?? {} };
  const count: AddCount = (table, subject, amount) => {
    const counts: Record<string, number> = exercised[table] ?? Object.create(null);
    counts[subject] = (counts[subject] ?? 0) + Number(amount);
    exercised[table] = counts;
  };
  const { faults } = deployment.description;
  const firstFault = run.judge.steps.find(({ fault }) => fault)?.time ?? Number.POSITIVE_INFINITY;
  countPrograms(run, firstFault, count);
  countServers(run, count);
  countStatements(deployment, run, count);
  countCalls(run.judge.steps, firstFault, count);
  run.judge.countExercised(count);
  countFaults(deployment, run, chosen ?? faults, count);
  for (const { group, command } of run.order.machines)
    for (const option of command?.startup?.ignored ?? [])
      count('expected', `${option} in NODE_OPTIONS of ${group} was ignored`, 0);
  for (const [index, { group }] of run.order.machines.entries())
    for (const host of run.coverage?.machines[index]?.unknownHosts ?? [])
      count('expected', `${group} ${formatUnknownHost(host)}`, 0);
  for (const text of hiddenByStandIns(run)) count('expected', text, 0);
  if (!hasChecks(deployment)) {
    const text = 'the description has no `spec` and no `clients`, so only crashes and hangs count';
    count('expected', text, 0);
  }
  return exercised;
}

const hasChecks = ({ description, queries }: Deployment): boolean =>
  queries.invariants.length > 0
  || Object.entries(description).some(([part, value]) => CHECKS.includes(part) && value);

/** What the processes of one machine did. */
interface Lives {
  /** When the current process started. */
  since?: number | undefined;
  hasDied: boolean;
  hasWorked: boolean;
}

function countPrograms({ order, judge }: Run, firstFault: number, count: AddCount): void {
  const machines = order.machines.filter(({ client, command }) => command && !client);
  const lives = new Map<string, Lives>();
  for (const { program, time, action, output } of judge.steps) {
    if (action === 'start') lives.set(program, { hasDied: false, hasWorked: false });
    const life = lives.get(program);
    if (life === undefined) continue;
    if (action.endsWith('start')) life.since = time;
    for (const each of output) {
      if (each.type !== 'exit' || each.isAsked) continue;
      life.hasWorked ||= each.code === 0 || time - (life.since ?? time) >= WORKING_MS;
      life.since = undefined;
      if (each.code === 0) continue;
      life.hasDied = true;
      const weight = time < firstFault ? WITHOUT_FAULT : 1;
      count('errors', errorKey(program, each.text.slice(0, MAX_TEXT)), weight);
    }
  }
  const observers = new Set(judge.observations.map(({ program }) => program));
  const end = judge.steps.at(-1)?.time ?? 0;
  for (const machine of machines) {
    const { name } = machine;
    const life = lives.get(name);
    count('required', neverStarted(machine), life !== undefined);
    if (life === undefined) continue;
    // Each copy is judged alone: one that always dies must not hide behind the others.
    const hasWorked = life.hasWorked || end - (life.since ?? end) >= WORKING_MS;
    count('ran', name, 1);
    count('died', name, life.hasDied);
    count('worked', name, hasWorked || observers.has(name));
    if (Number.isFinite(firstFault)) continue;
    count('ranWithoutFaults', name, 1);
    count('diedWithoutFaults', name, life.hasDied);
  }
}

const neverStarted = ({ group, after }: MachineOrder): string =>
  `${group} never started${after === undefined ? '' : ` (\`after\` makes it wait until ${after} listens on a port)`}`;

function countServers({ order, judge, coverage }: Run, count: AddCount): void {
  for (const [index, { name, database }] of order.machines.entries()) {
    if (database === undefined || !judge.steps.some(({ program }) => program === name)) continue;
    const [text, hasListened] = [`${name} never listened`, coverage?.machines[index]?.hasListened];
    count('servers', name, 1);
    count('required', text, hasListened === true);
    for (const line of hasListened ? [] : judge.lastLines(name, 1))
      count('errors', errorKey(text, `it printed last: ${line.slice(0, MAX_TEXT)}`), 1);
  }
}

/** Queries on data that no program has touched hold for no reason. A replica may be there only to take over. */
function countStatements({ programs, queries }: Deployment, { judge }: Run, count: AddCount): void {
  const used = new Set<string>();
  for (const { program, output } of judge.steps) {
    if (output.some((each) => each.type === 'wire' && each.event.type === 'statement'))
      used.add(programs[program]?.database?.replicaOf ?? program);
  }
  for (const [name, { database }] of Object.entries(programs)) {
    if (database === undefined || database.replicaOf !== undefined) continue;
    const text = `no program sent a statement to ${name} (its host name is ${name})`;
    count(queries.on(name).length > 0 ? 'required' : 'expected', text, used.has(name));
  }
}

function countCalls(steps: readonly Step[], firstFault: number, count: AddCount): void {
  const kinds = new Map<string, string>();
  for (const { program, time, output } of steps) {
    for (const each of output) {
      if (!('call' in each)) continue;
      const id = `${program} ${each.call}`;
      if (each.type === 'call') kinds.set(id, kindOf(each.value).slice(0, MAX_TEXT));
      const kind = kinds.get(id) ?? '';
      count('calls', kind, each.type === 'call');
      count('replies', kind, each.type === 'reply');
      if (each.type !== 'failure') continue;
      const isFaultless = time < firstFault;
      count('threwWithoutFaults', kind, isFaultless);
      const key = errorKey(kind, each.text.slice(0, MAX_TEXT));
      count('errors', key, isFaultless ? WITHOUT_FAULT : 1);
    }
  }
}

/** Parts of a request that lie deeper, and longer strings, are taken for data. */
const [MAX_DEPTH, MAX_WORD] = [2, 32];

/** A request without its numbers, such as `{op: "put", key: "k#", value: #}`. */
function kindOf(value: unknown, depth = 0): string {
  if (typeof value === 'number' || typeof value === 'bigint') return '#';
  if (typeof value === 'string') {
    const text = value.replace(/\d+/g, '#');
    return JSON.stringify(text.length > MAX_WORD ? `${text.slice(0, MAX_WORD)}…` : text);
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

/** Why a kind of fault cannot happen to these programs. */
function obstacleTo(kind: FaultKind, programs: readonly AnyProgram[]): string | undefined {
  const { ends, needs } = FAULTS[kind];
  if (ends && !programs.some(({ crashes }) => crashes)) return 'no program has `crashes: true`';
  if (needs === 'databases' && !programs.some(({ database }) => database))
    return 'no program is a postgres(), redis() or mariadb()';
  if (needs === 'replicas' && !programs.some(({ database }) => database?.replicaOf))
    return 'no database has `replicaOf`';
  return undefined;
}

function countFaults(
  { programs }: Deployment,
  { judge: { steps }, coverage }: Run,
  chosen: readonly FaultKind[] | undefined,
  count: AddCount,
): void {
  const hasPackets = steps.some(({ sent }) => sent.length > 0);
  const effective = steps
    .flatMap(({ fault }) => fault?.kind ?? [])
    .filter((kind) =>
      PASSIVE.includes(kind)
        ? coverage?.faults.includes(kind)
        : hasPackets || !FAULTS[kind].hasPeer,
    );
  if (chosen === undefined) {
    count('expected', 'no fault took effect', effective.length);
    return;
  }
  const obstacles = chosen.map((kind) => obstacleTo(kind, Object.values(programs)));
  const impossible = chosen.filter((_, index) => obstacles[index] !== undefined);
  for (const obstacle of new Set(obstacles.flatMap((each) => each ?? []))) {
    const kinds = chosen.filter((_, index) => obstacles[index] === obstacle);
    const text = `${kinds.join(', ')} cannot happen (${obstacle})`;
    count(impossible.length === chosen.length ? 'required' : 'expected', text, 0);
  }
  for (const kind of chosen.filter((each) => !impossible.includes(each)))
    count('faults', kind, effective.includes(kind));
}
