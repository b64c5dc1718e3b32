/**
 * # The steps that a violated clause depends on
 *
 * A clause may refer to all hosts, or to the packets sent. To find its causes, as many earlier steps as possible are
 * undone while the same clause still fails. The remaining steps are the causes.
 *
 * Undoing a step means dropping its packets and its state changes.
 */
import { invariantCheck, type NamedInvariants } from '../../refinement/framework/invariantCheck.ts';
import type { GlobalState, SystemRefinement } from '../../refinement/framework/systemRefinement.ts';
import {
  type AnySnapshot,
  snapshotOf,
  type ViewGhost,
} from '../../refinement/framework/viewRefinement.ts';
import { show } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { forAll, type Verdict, type Violation } from '../../spec/framework/verdict.ts';
import { ABSENT, type CellValue, cellAt, changesOf, withCells } from './cells.ts';
import { fieldsOf } from './describedStates.ts';
import { packetAt, takenStepAt } from './explainStep.ts';
import type { BehaviourRecord, RecordedViolation } from './record.ts';

/** A refinement with its type parameters erased. */
export type AnyRefinement = SystemRefinement<unknown, unknown, unknown, unknown>;

/** Every trial replays all steps, which is too slow for longer behaviours. */
const MAX_STEPS = 1_000;

/**
 * Returns the earlier steps that the violated clause depends on, latest first, or `undefined` if they cannot be
 * determined. Only clauses of B3 and B4 can be re-evaluated.
 */
export function causesOf(
  record: BehaviourRecord,
  refinement: AnyRefinement,
): readonly number[] | undefined {
  const stillFails = createTrial(record, refinement);
  const earlier = [...record.steps.keys()].slice(0, record.violation?.step ?? -1);
  return stillFails && findNeeded(earlier.reverse(), stillFails).needed;
}

/**
 * Returns a table of the values that violate an invariant of a description: those that it needs to have changed since
 * the start, each beside its counterparts at the other hosts involved.
 */
export function violatingValues(
  record: BehaviourRecord,
  refinement: AnyRefinement,
): RecordedViolation['values'] {
  const { participants, steps } = record;
  const states = refinement.protocol.hosts.map((_, host) =>
    fieldsOf(
      steps.findLast((step) => step.participant === host)?.after ?? participants[host]?.initial,
    ),
  );
  const stillFails = !states.includes(undefined) && createTrial(record, refinement);
  if (!stillFails) return undefined;
  const changed = states.flatMap((state, host) =>
    leavesOf(fieldsOf(participants[host]?.initial), state).map((leaf) => ({ ...leaf, host })),
  );
  const failsWithout = (undone: Readonly<typeof changed>): boolean =>
    stillFails([], (state, host) =>
      withCells(
        state,
        undone.filter((leaf) => leaf.host === host),
      ),
    );
  // Two values may differ in several parts, of which each order of trials finds one.
  const needed = [changed, changed.toReversed()].flatMap(
    (all) => findNeeded(all, failsWithout).needed,
  );
  const hosts = [...new Set(needed.map(({ host }) => host))].sort((a, b) => a - b);
  const nameOf = (key: unknown): string => (typeof key === 'string' ? key : show(key));
  const leaves = new Map(needed.map((leaf) => [leaf.path.map(nameOf).join('.'), leaf]));
  const rows = Array.from(leaves, ([field, leaf]) => [
    field,
    ...hosts
      .map((host) => cellAt(states[host], leaf))
      .map((value) => (value === ABSENT ? '' : show(value))),
  ]);
  return rows.length === 0 ? undefined : { hosts, rows };
}

/** The innermost parts that differ, with their values in `before`. */
const leavesOf = (
  before: unknown,
  after: unknown,
  path: CellValue['path'] = [],
): readonly CellValue[] =>
  changesOf(before, after).flatMap((cell) =>
    cell.path.length === 0
      ? { path, value: before }
      : leavesOf(cell.before, cell.after, [...path, ...cell.path]),
  );

/** Replaces the fields of a described host, as invariants see them. */
type Alteration = (fields: unknown, host: number) => unknown;

/** Returns a function that tests whether the violation remains, or `undefined` if it cannot be re-evaluated. */
function createTrial(record: BehaviourRecord, refinement: AnyRefinement) {
  const { steps, violation, omitted } = record;
  const end = violation?.step ?? steps.length - 1;
  if (violation === undefined || omitted > 0 || end >= MAX_STEPS) return undefined;
  if (violation.boundary !== 'B3' && violation.boundary !== 'B4') return undefined;
  const violatedClause = clauseOf(violation.reason);
  const replayWithout = createReplay(record, refinement, end);
  const stillFails = (undone: readonly number[], alter?: Alteration): boolean => {
    try {
      const last = replayWithout(new Set(undone));
      const verdict = last && verdictAt(alter ? altered(last, alter) : last, refinement, violation);
      return verdict !== undefined && clauseOf(verdict) === violatedClause;
    } catch {
      // A clause may throw on an unreachable state.
      return false;
    }
  };
  return stillFails([]) ? stillFails : undefined;
}

function altered(step: ReplayedStep, alter: Alteration): ReplayedStep {
  const { states, ghost } = step.globalState as GlobalState<unknown, ViewGhost>;
  const {
    hosts,
    ghost: history,
    time,
    settings,
    roles,
  }: AnySnapshot & { roles?: object } = ghost.snapshot;
  const changed = hosts.map((host, index) => ({ ...host, state: alter(host.state, index) }));
  const snapshot = snapshotOf({ settings, roles } as never, changed as never, time, history);
  return { ...step, globalState: { states, ghost: { ...ghost, snapshot } } };
}

const clauseOf = ({ failed, because: [inner] = [] }: Violation): string =>
  inner === undefined ? failed : `${failed}: ${clauseOf(inner)}`;

/** Returns a function that replays the steps up to `end`, with some undone. */
function createReplay(
  record: BehaviourRecord,
  refinement: AnyRefinement,
  end: number,
): (undone: ReadonlySet<number>) => ReplayedStep | undefined {
  const { participants } = record;
  const { hosts } = refinement.protocol;
  const steps = record.steps
    .slice(0, end + 1)
    .map(({ participant, before, after, sent }, index) => ({
      host: participant,
      taken: takenStepAt(record, index),
      writes:
        after === undefined
          ? []
          : changesOf(before, after).map((change) => ({ path: change.path, value: change.after })),
      packets: sent.map((packet) => packetAt(record, packet)),
    }));
  return (undone) => {
    const states = hosts.map((_, host) => participants[host]?.initial);
    let ghost = refinement.begin();
    let last: ReplayedStep | undefined;
    for (const [index, { host, taken, writes, packets }] of steps.entries()) {
      if (undone.has(index)) continue;
      const spec = refinement.spec(ghost);
      const before = states[host];
      if (taken === undefined) {
        for (const packet of packets) ghost = refinement.hear(ghost, packet);
      } else {
        const state = withCells(before, writes);
        ghost = refinement.act(ghost, { ...taken, host, before, step: { state, sends: packets } });
        states[host] = state;
      }
      last = { globalState: { states, ghost }, spec, before, after: states[host], packets };
    }
    return last;
  };
}

/** The global state after a step, and the step's effects. */
interface ReplayedStep {
  readonly globalState: GlobalState<unknown, unknown>;
  /** The specification's state before the step, and that of the host before and after it. */
  readonly spec: unknown;
  readonly before: unknown;
  readonly after: unknown;
  readonly packets: readonly Packet<unknown>[];
}

function verdictAt(
  { globalState, spec, before, after, packets }: ReplayedStep,
  refinement: AnyRefinement,
  {
    boundary,
    reason: { failed: name },
    place: location,
    about = location?.host,
  }: RecordedViolation,
): Verdict {
  const { ghost, states } = globalState;
  if (boundary === 'B4') {
    return forAll(packets, (packet) => refinement.correspondence(packet, ghost));
  }
  const check = <Subject extends readonly unknown[]>(
    invariants: NamedInvariants<Subject> = {},
    ...subject: Subject
  ): Verdict => invariants[name] && invariantCheck({ [name]: invariants[name] })(...subject);
  const host = refinement.protocol.hosts.indexOf(about ?? '');
  const invariantViolation =
    check(refinement.systemInvariants, globalState)
    ?? check(refinement.sampledInvariants, globalState)
    ?? check(refinement.hostInvariants, states[host], globalState, host)
    ?? check(refinement.stepInvariants, before, after)
    ?? check(refinement.restartInvariants, before, after)
    ?? forAll(packets, (packet) => check(refinement.packetInvariants, packet, globalState));
  if (invariantViolation !== undefined) return invariantViolation;
  const specViolation = refinement.next(spec, refinement.spec(ghost));
  return specViolation && { failed: name, because: [specViolation] };
}

/** Undoes as many items as possible, by bisection, while `holds` stays true. The remaining items are needed. */
export function findNeeded<T>(
  items: readonly T[],
  holds: (undone: readonly T[]) => boolean,
): { readonly needed: readonly T[]; readonly undone: readonly T[] } {
  let undone: readonly T[] = [];
  const neededOf = (group: readonly T[]): readonly T[] => {
    if (group.length === 0) return [];
    const candidate = [...undone, ...group];
    if (holds(candidate)) {
      undone = candidate;
      return [];
    }
    if (group.length === 1) return group;
    const half = Math.ceil(group.length / 2);
    return [...neededOf(group.slice(0, half)), ...neededOf(group.slice(half))];
  };
  const needed = neededOf(items);
  return { needed, undone };
}
