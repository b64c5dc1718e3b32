/**
 * # Dependencies between steps
 *
 * Actions are pure functions, so a step can be replayed in a different state. A *cell* is a field of a host's state, or
 * an entry of a map or set (`cells.ts`). The record shows which steps wrote each cell, and its earlier values. First,
 * as many cells as possible are reset to their initial values without changing the step's effect. Then, for each
 * remaining cell, writes are undone from the latest backwards. The step depends on the first write that cannot be
 * undone.
 *
 * A step's effect is the packets that it sent and the values that it wrote. For a step that the protocol does not
 * allow, the effect is the guard clause that fails.
 */
import { choicesOf, guardOf, stepOf } from '../../protocol/framework/steps.ts';
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { AnyProtocol } from '../simulator/mutation/protocolChanges.ts';
import { isTerminationClause } from '../simulator/supervision/stepTimeout.ts';
import { type AnyRefinement, causesOf, findNeeded, violatingValues } from './causes.ts';
import {
  type Cell,
  type CellChange,
  type CellValue,
  cellAt,
  changesOf,
  isSame,
  withCells,
} from './cells.ts';
import { explainStep, takenStepAt } from './explainStep.ts';
import { findLostStep } from './findLostStep.ts';
import { withMistakeMarked } from './plantedMistake.ts';
import type { BehaviourRecord, Dependency, RecordedStep, RecordedViolation } from './record.ts';

/** The analysis is slow, so it covers at most this many steps. */
const MAX_STEPS = 1_000;
/**
 * Limits the analysed steps times the length of the behaviour, since each analysis takes time in proportion to that.
 */
const MAX_WORK = 10_000_000;

/**
 * Returns the record with `dependsOn` filled in: first for the steps that led to the violation, then for the latest
 * others. With `refinement`, it also finds the causes of a clause that refers to all hosts. It marks the steps of a
 * planted mistake, too.
 */
export function withDependencies(
  record: BehaviourRecord,
  protocol: AnyProtocol,
  refinement?: AnyRefinement,
): BehaviourRecord {
  const { steps, violation } = record;
  const analysis = new DependencyAnalysis(record, protocol, refinement);
  const { byStep, violationDependencies } = analysis;
  analysis.analyse(steps.map((_, index) => steps.length - 1 - index));
  const marked = withMistakeMarked(record, protocol);
  return {
    ...marked,
    steps: marked.steps.map((step, index) => ({ ...step, dependsOn: byStep.get(index) ?? [] })),
    ...(violation && {
      violation: {
        ...violation,
        values: refinement && violatingValues(record, refinement),
        ...(violation.step === undefined && { dependsOn: violationDependencies }),
      },
    }),
  };
}

/**
 * Returns all steps that the violation depends on, transitively, including those that only enabled others. Stops after
 * `MAX_STEPS`.
 */
export const neededSteps = (
  record: BehaviourRecord,
  protocol: AnyProtocol,
  refinement?: AnyRefinement,
): ReadonlySet<number> =>
  new Set(new DependencyAnalysis(record, protocol, refinement).byStep.keys());

const stepsOf = (dependencies: readonly Dependency[]): readonly number[] =>
  dependencies.flatMap(({ steps }) => steps);

/** Returns true if a step has the same effect in another state. Its guard is evaluated only if `checksGuard`. */
type SameEffectCheck = (state: unknown, checksGuard: boolean) => boolean;

class DependencyAnalysis {
  readonly #record: BehaviourRecord;
  readonly #protocol: AnyProtocol;
  readonly #refinement: AnyRefinement | undefined;
  /** Indexed by participant. */
  readonly #writes: readonly CellWrites[];
  /** The violation's dependencies in addition to those of the violating step. */
  readonly violationDependencies: readonly Dependency[];
  /** The results so far. The constructor fills in the steps that led to the violation. */
  readonly byStep = new Map<number, readonly Dependency[]>();

  constructor(record: BehaviourRecord, protocol: AnyProtocol, refinement?: AnyRefinement) {
    this.#record = record;
    this.#refinement = refinement;
    this.#protocol = protocol;
    this.#writes = record.participants.map(() => new CellWrites());
    for (const [index, { participant, before, after }] of record.steps.entries()) {
      if (before === undefined || after === undefined) continue;
      for (const change of changesOf(before, after)) this.#writes[participant]?.add(index, change);
    }
    const { violation } = record;
    this.violationDependencies = violation ? this.#analyseViolation(violation) : [];
    const { step } = violation ?? {};
    this.analyse([...(step === undefined ? [] : [step]), ...stepsOf(this.violationDependencies)]);
  }

  /** Finds the dependencies of these steps, transitively. */
  analyse(indices: Iterable<number>): void {
    const { byStep, violationDependencies } = this;
    const pending = new Set(indices);
    const maxSteps = Math.min(MAX_STEPS, MAX_WORK / this.#record.steps.length);
    for (const index of pending) {
      if (byStep.size >= maxSteps) return;
      if (byStep.has(index)) continue;
      const dependencies = this.#analyseStep(index);
      byStep.set(
        index,
        index === this.#record.violation?.step
          ? [...dependencies, ...violationDependencies]
          : dependencies,
      );
      for (const earlier of stepsOf(dependencies)) pending.add(earlier);
    }
  }

  #analyseViolation(violation: RecordedViolation): readonly Dependency[] {
    const { step: index, place: { host = '' } = {}, about } = violation;
    const { participants, steps, packets } = this.#record;
    if (index === undefined) {
      const client = participants.findIndex(({ name, kind }) => kind === 'client' && name === host);
      const reply = packets.findLast(({ to, sentBy }) => to === client && sentBy !== undefined);
      if (reply?.sentBy !== undefined) return [{ steps: [reply.sentBy] }];
    }
    const causes = this.#refinement && causesOf(this.#record, this.#refinement);
    if (causes !== undefined) return causes.length === 0 ? [] : [{ steps: causes }];
    // Fall back to the latest changes to the specification and to the hosts that the clause refers to.
    const end = index ?? steps.length;
    const latest = [
      this.#findLastStep(end, (step, before) => step.spec !== before?.spec),
      ...participants.map(({ name }, each) => {
        if (index !== undefined && name !== about) return undefined;
        return this.#findLastStep(
          end,
          ({ participant, before, after }) => participant === each && before !== after,
        );
      }),
    ];
    const latestSteps = new Set(latest.flatMap((step) => step ?? []));
    return [
      ...this.#lostWrites(violation),
      ...(latestSteps.size === 0 ? [] : [{ steps: [...latestSteps].sort((a, b) => b - a) }]),
    ];
  }

  /** For a failed recovery, returns the step that wrote the lost value, or else the host's latest write. */
  #lostWrites({ step: index = -1, difference }: RecordedViolation): readonly Dependency[] {
    const { steps } = this.#record;
    const violatingStep = steps[index];
    const lost = violatingStep && difference && findLostStep(steps, violatingStep, difference);
    if (lost !== undefined) return [{ field: lost.field, steps: [steps.indexOf(lost.step)] }];
    if (violatingStep?.action !== RESTART) return [];
    const [[latest] = []] = this.#writes[violatingStep.participant]?.before(index) ?? [];
    return latest ? [{ field: latest.field, steps: [latest.step] }] : [];
  }

  /** Returns the last step before `end` that satisfies `predicate`, which also receives the preceding step. */
  #findLastStep(
    end: number,
    predicate: (step: RecordedStep, before: RecordedStep | undefined) => boolean,
  ): number | undefined {
    const { steps } = this.#record;
    for (let index = end - 1; index >= 0; index--) {
      if (predicate(steps[index] as RecordedStep, steps[index - 1])) return index;
    }
    return undefined;
  }

  #analyseStep(index: number): readonly Dependency[] {
    const step = this.#record.steps[index];
    return step === undefined
      ? []
      : [...this.#packetDependencies(step), ...this.#fieldDependencies(step, index)];
  }

  /** A step depends on the send of the packet that it received or replayed. */
  #packetDependencies({ received, sent: [first = -1] }: RecordedStep): readonly Dependency[] {
    const { packets } = this.#record;
    const sentBy = packets[received ?? packets[first]?.repeats ?? -1]?.sentBy;
    return sentBy === undefined ? [] : [{ steps: [sentBy] }];
  }

  #fieldDependencies(step: RecordedStep, index: number): readonly Dependency[] {
    const hasSameEffect = this.#sameEffectCheck(index);
    if (hasSameEffect === undefined) return [];
    const writes = this.#writes[step.participant]?.before(index) ?? [];
    const isSameWithout = (undone: readonly CellWrite[], checksGuard = true): boolean => {
      try {
        return hasSameEffect(withCells(step.before, undone), checksGuard);
      } catch {
        // An action may throw on an unreachable state.
        return false;
      }
    };
    // A write holds the value that it overwrote, so applying a cell's earliest write restores its initial value.
    const earliestWrites = (cells: typeof writes) => cells.flatMap((cell) => cell.at(-1) ?? []);
    const { needed, undone: others } = findNeeded(writes, (cells) =>
      isSameWithout(earliestWrites(cells)),
    );
    let undone = earliestWrites(others);
    const fields = new Map<string, { readonly steps: Set<number>; onlyGuard: boolean }>();
    for (const cell of needed) {
      const neededIndex = cell.findIndex((write) => !isSameWithout([...undone, write]));
      const write = cell.at(neededIndex) ?? cell[0];
      const later = cell[neededIndex - 1];
      if (later !== undefined) undone = [...undone, later];
      const { field, step: writer } = write;
      const entry = fields.get(field) ?? { steps: new Set(), onlyGuard: true };
      entry.steps.add(writer);
      entry.onlyGuard &&= isSameWithout([...undone.filter((each) => each !== later), write], false);
      fields.set(field, entry);
    }
    for (const [{ field, step: restart }, forgotten] of this.#resetByRestart(
      writes,
      isSameWithout,
    )) {
      const entry = fields.get(field) ?? { steps: new Set(), onlyGuard: false };
      entry.steps.add(restart);
      if (forgotten !== undefined) entry.steps.add(forgotten.step);
      entry.onlyGuard = false;
      fields.set(field, entry);
    }
    return [...fields].map(([field, { steps, onlyGuard }]) => ({
      field,
      steps: [...steps].sort((a, b) => b - a),
      ...(onlyGuard && { onlyGuard }),
    }));
  }

  /**
   * Returns the cells whose reset by a restart changed or enabled the step. Such a cell may hold its initial value, yet
   * the restart is a cause. In each list, the restart's write is followed by the write that it erased.
   */
  #resetByRestart(
    writes: readonly (readonly [CellWrite, ...CellWrite[]])[],
    isSameWithout: (undone: readonly CellWrite[]) => boolean,
  ): readonly (readonly [CellWrite, ...CellWrite[]])[] {
    const resetCells = writes.filter(([{ step }]) => this.#record.steps[step]?.action === RESTART);
    return findNeeded(resetCells, (cells) => isSameWithout(cells.map(([latest]) => latest))).needed;
  }

  /** Returns `undefined` if the step is not an action of the protocol. */
  #sameEffectCheck(index: number): SameEffectCheck | undefined {
    const { violation } = this.#record;
    // Replaying this step would not terminate, so assume that it depends on everything.
    if (index === violation?.step && isTerminationClause(violation.reason.failed))
      return () => false;
    const taken = takenStepAt(this.#record, index);
    const action = this.#protocol.actions.find(({ name }) => name === taken?.action);
    if (taken === undefined || action === undefined) return undefined;
    const { before, packet, now = 0 } = taken;
    const input = { packet, now };
    const explained = explainStep(this.#protocol, taken);
    if (explained === undefined) {
      const failedClauseIn = (state: unknown): string | undefined => {
        const [first] = choicesOf(action, state, input);
        return guardOf(action, state, input, first)?.failed;
      };
      const clause = failedClauseIn(before);
      return (state) => failedClauseIn(state) === clause;
    }
    const { step } = explained;
    const writes = changesOf(before, step.state);
    const isIdle = writes.length === 0 && step.sends.length === 0;
    return (state, checksGuard) => {
      if (checksGuard && guardOf(action, state, input, explained.choice) !== undefined)
        return false;
      const replayed = stepOf(action, state, input, explained.choice);
      // A no-op depends on the cells that kept the host from acting.
      if (isIdle && changesOf(state, replayed.state).length > 0) return false;
      return (
        equal(replayed.sends, step.sends)
        && writes.every(
          (write) =>
            isSame(cellAt(replayed.state, write), write.after)
            && !isSame(cellAt(state, write), write.after),
        )
      );
    };
  }
}

/** A step's write to a cell. `value` is the value that was overwritten. */
export interface CellWrite extends Cell, CellValue {
  readonly step: number;
}

interface CellNode {
  readonly writes: CellWrite[];
  readonly children: Map<unknown, CellNode>;
}

/** The write history of each cell of a host's state. */
export class CellWrites {
  readonly #root: CellNode = { writes: [], children: new Map() };

  /** Records a write. Must be called in step order. */
  add(step: number, { path, field, before: value }: CellChange): void {
    let node = this.#root;
    for (const key of path) {
      const next = node.children.get(key) ?? { writes: [], children: new Map() };
      node.children.set(key, next);
      node = next;
    }
    node.writes.push({ path, field, value, step });
  }

  /** Returns each cell's writes before `step`, latest first. The most recently written cell is first. */
  before(step: number): readonly (readonly [CellWrite, ...CellWrite[]])[] {
    const cells: [CellWrite, ...CellWrite[]][] = [];
    const visit = ({ writes, children }: CellNode, since: number): void => {
      const [last, ...earlier] = writes
        .filter((write) => since < write.step && write.step < step)
        .reverse();
      if (last !== undefined) cells.push([last, ...earlier]);
      for (const node of children.values()) visit(node, last?.step ?? since);
    };
    visit(this.#root, -1);
    return cells.sort(([a], [b]) => b.step - a.step);
  }
}
