/**
 * # Suggested invariants
 *
 * Nothing in this folder is trusted. Its result is source text, which is compiled, added to the system, and proved
 * like invariants that were written by hand.
 */

import { setImmediate } from 'node:timers/promises';
import { plural } from '../../../impl/support/counts.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { keyOfState, newPackets } from '../../induction/systemState.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { configurationOf } from '../../models/compile/roles.ts';
import { Random } from '../../simulator/random.ts';
import { proveSubject } from '../proof/induction.ts';
import { establishTypes } from '../proof/inductiveTypes.ts';
import type { Undecided } from '../proof/outcome.ts';
import { Queries } from '../proof/queries.ts';
import { initialStates, sampleSteps } from '../proof/samples.ts';
import { withTerms } from '../proof/withTerms.ts';
import type { Solver } from '../smt/solver.ts';
import { cached } from '../smt/terms.ts';
import { allowsPairs, describedSubject } from '../systems/described.ts';
import type { AnyPacket } from '../systems/subject.ts';
import { hasPassed } from '../verdict/proveInTurn.ts';
import { Checker, snapshotIn } from './checker.ts';
import { type Clause, MAX_LITERALS, Pool, pairsOf } from './pool.ts';
import { type DeadEnd, Search } from './search.ts';
import { compile, descriptionSource, listed, TABLES } from './source.ts';
import { type Template, type Topology, templatesOf } from './templates.ts';

interface Selected {
  readonly hosts: number;
  readonly settings: Readonly<Record<string, SettingValue>>;
}

interface SuggestOptions {
  readonly solver: Solver;
  /** A factor for the limits of the search and of the solver. */
  readonly effort?: number | undefined;
  onProgress?(note: string): void;
}

type Failure = Pick<Undecided, 'message' | 'hint'>;
/** With the `source`, all selected configurations were proved. */
export type Suggestion = { readonly source: string } | Failure;

const BEHAVIOURS = 80;
const CHECKED_STEPS = 4_000;
/** The pool sees about this many packets of a configuration's behaviours, each with one state. */
const MAX_PACKETS = 30_000;
const MAX_PAIRS = 100_000;
const MAX_ROUNDS = 400;
/** With the proofs before and after it, a hopeless search ends within two minutes. */
const MAX_SEARCH_MS = 75_000;
/** A query of the search gets this share of the solver's limit, so that it cannot outlast the search by much. */
const QUERY_EFFORT = 0.25;
const MAX_CONFIGURATIONS = 16;
const BY_HAND = 'Write an invariant that excludes the counterexample, then try --suggest again.';

function sampled(system: CompiledSystem, { hosts, settings }: Selected, behaviours?: number) {
  const subject = describedSubject(system, hosts, settings);
  const configuration = configurationOf(system, subject.hosts, settings);
  return { subject, configuration, samples: sampleSteps(subject, behaviours) };
}
type Sampled = ReturnType<typeof sampled>;

function topologyOf(system: CompiledSystem, runs: readonly Sampled[]): Topology {
  const routes = new Map<string, { from: number; to: number; size: number }[]>();
  for (const {
    configuration: { hosts, roles },
    samples,
  } of runs) {
    for (const { src, dst, msg } of roles ? [] : samples.flatMap(({ step }) => step.sends))
      cached(routes, msg.type, () => []).push({
        from: hosts.indexOf(src),
        to: hosts.indexOf(dst),
        size: hosts.length,
      });
  }
  const byType = [...routes.values()];
  const networks = runs.map(({ subject }) => subject.channels);
  const order = networks.some((each) => each?.isInOrder) ? 'ordered' : 'unordered';
  return {
    pairs:
      !system.strangers && networks.every((each) => allowsPairs(system, each === undefined))
        ? order
        : 'none',
    isRing: byType.some((all) => all.every(({ from, to, size }) => to === (from + 1) % size)),
    hasLeader: byType.some((all) => all.every(({ from, to }) => from === 0 || to === 0)),
  };
}

async function acceptSamples(
  pool: Pool,
  { subject, configuration, samples }: Sampled,
): Promise<void> {
  const seen = new Map<string, AnyPacket[]>();
  const changes = samples.flatMap(({ state, step: { hasThrown, host, after, sends } }) =>
    hasThrown
      ? []
      : after.hosts[host] === state.hosts[host] && after.ghost === state.ghost
        ? { ...after, packets: sends }
        : after,
  );
  const states = [...initialStates(subject), ...changes].flatMap((state) => {
    const key = keyOfState({ hosts: [state.hosts, state.ghost], sent: [] });
    const packets = newPackets(seen.get(key) ?? [], state.packets);
    if (packets.length === 0 && seen.has(key)) return [];
    cached(seen, key, () => []).push(...packets);
    return { ...state, packets };
  });
  const share = MAX_PACKETS / states.reduce((sum, { packets }) => sum + packets.length, 1);
  const random = new Random(1);
  for (const state of states) {
    pool.accept(
      pool.rowsOf(
        snapshotIn(configuration, state),
        state.packets.filter(() => random.happens(share)),
      ),
    );
    await setImmediate();
  }
}

/** Only a step that sends a packet makes new pairs. */
function acceptPairs(pool: Pool, { subject, samples }: Sampled): void {
  const sending = samples.flatMap(({ step }) =>
    step.sends.length > 0 && !step.hasThrown ? step : [],
  );
  const share = MAX_PAIRS / sending.reduce((sum, { after }) => sum + after.packets.length ** 2, 1);
  const random = new Random(1);
  for (const { after } of sending) {
    if (random.happens(share))
      pool.accept(pool.rowsOf(undefined, [], pairsOf(subject, after.packets)));
  }
}

function violationIn({ samples, subject }: Sampled): Failure | undefined {
  for (const { step } of samples.slice(0, CHECKED_STEPS)) {
    const [violated] = step.violations();
    if (violated)
      return {
        message: `A random behaviour of ${plural(subject.hosts.length, 'host')} violates "${violated.condition}", so no invariant can help.`,
        hint: 'Correct the system or the condition. In a proof, timeouts may happen at any time.',
      };
  }
  return undefined;
}

function explain(
  deadEnd: DeadEnd,
  templates: readonly Template[],
  counterexamples: number,
): Failure {
  const facts = templates.reduce((sum, { atoms }) => sum + atoms.length, 0);
  const subjects = templates.flatMap(({ types, variables }) => [
    ['hosts', 'packets', 'pairs of packets'][types.length] as string,
    ...variables.flatMap(({ isMember, noun = '' }) => (isMember ? noun : [])),
  ]);
  const tried = `It tried clauses of up to ${MAX_LITERALS} out of ${plural(facts, 'fact')} about ${listed(subjects)}, on ${plural(counterexamples, 'counterexample')} to induction.`;
  return deadEnd === 'limit'
    ? {
        message: `The search has reached its limit. ${tried}`,
        hint: `${BY_HAND} Or raise --effort.`,
      }
    : {
        message: `The search cannot keep ${deadEnd.label} from violating "${deadEnd.violated}". ${tried}`,
        hint: `The system may be wrong, or need ghost state. ${BY_HAND}`,
      };
}

async function findSource(
  system: CompiledSystem,
  selected: readonly Selected[],
  { solver, effort = 1, onProgress }: SuggestOptions,
): Promise<Suggestion> {
  const deadline = performance.now() + Math.max(1, effort) * MAX_SEARCH_MS;
  const queries = new Queries(solver, effort);
  const runs = [];
  for (const each of selected) {
    onProgress?.(`sampling behaviours of ${plural(each.hosts, 'host')}`);
    const run = sampled(system, each, BEHAVIOURS);
    const hypothesis =
      violationIn(run) ?? (await establishTypes(run.subject, run.samples, queries));
    if ('message' in hypothesis) return hypothesis;
    runs.push({ ...run, hypothesis, types: hypothesis.types });
  }
  // A larger system refutes clauses that hold only because there are few hosts.
  const last = selected.at(-1) as Selected;
  const larger = system.sizes
    .filter((size) => size > last.hosts && size <= 2 * last.hosts)
    .slice(0, 1)
    .map((hosts) => sampled(system, { ...last, hosts }));
  const all = [...runs, ...larger.filter((run) => violationIn(run) === undefined)];
  const templates = templatesOf(system, runs, topologyOf(system, all));
  const pool = new Pool(templates);
  for (const run of all) {
    await acceptSamples(pool, run);
    acceptPairs(pool, run);
  }
  const shortQueries = new Queries(solver, effort * QUERY_EFFORT);
  const checkers = runs.map(
    ({ configuration, hypothesis }) => new Checker(configuration, hypothesis, pool, shortQueries),
  );
  let count = 0;
  const check = async (clauses: readonly Clause[]) => {
    onProgress?.(`${plural(clauses.length, 'clause')} after ${plural(count++, 'counterexample')}`);
    for (const checker of checkers) {
      const step = await checker.counterexample(clauses);
      if (step) return step;
    }
    return undefined;
  };
  let rounds = 0;
  const search = new Search(
    pool,
    check,
    () => rounds++ < effort * MAX_ROUNDS && performance.now() < deadline,
  );
  const result = await search.run();
  if ('deadEnd' in result) return explain(result.deadEnd, templates, search.counterexamples);
  const taken = Object.keys({
    ...system.invariants,
    ...system.packetInvariants,
    ...system.pairInvariants,
  });
  return { source: descriptionSource(result.clauses, taken) };
}

/** The description's own entries come last, so none can be replaced. */
function withSource(system: CompiledSystem, source: string): CompiledSystem {
  const added = compile<CompiledSystem>(`{${source}}`);
  const tables = TABLES.filter((name) => added[name]).map((name) => [
    name,
    { ...added[name], ...system[name] },
  ]);
  return { ...system, ...Object.fromEntries(tables) };
}

/** Looks for invariants with which all `selected` configurations can be proved. Those with few hosts come first. */
export async function suggest(
  system: CompiledSystem,
  selected: readonly Selected[],
  options: SuggestOptions,
): Promise<Suggestion> {
  if (selected.length > MAX_CONFIGURATIONS)
    return {
      message: `The search covers at most ${MAX_CONFIGURATIONS} configurations.`,
      hint: 'Fix --hosts or some settings.',
    };
  const found = await withTerms(() => findSource(system, selected, options));
  if (!('source' in found)) return { message: found.message, hint: found.hint };
  const extended = withSource(system, found.source);
  for (const { hosts, settings } of selected) {
    const outcome = await proveSubject(() => describedSubject(extended, hosts, settings), {
      ...options,
      onProgress: (done, total) =>
        options.onProgress?.(
          `proving them for ${plural(hosts, 'host')}: ${done} of ${total} checks`,
        ),
    });
    if (hasPassed(outcome)) continue;
    const { message, hint } =
      outcome.verdict === 'undecided'
        ? outcome
        : { message: `A step still violates "${outcome.condition}".`, hint: BY_HAND };
    return {
      message: `The invariants that the search found could not be proved. ${message}`,
      hint,
    };
  }
  return found;
}
