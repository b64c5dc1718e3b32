/**
 * # The axioms for sorting and counting, against Node
 *
 * The functions below are interpreted for an arbitrary array with one number for each host. Then the array is pinned to a real
 * one. The solver must not refute what Node computes, and should refute the opposite.
 */
import { isMajority } from '../../../../../refinement/framework/proof/facts.ts';
import { Annotations } from '../../../../prover/layered/annotations.ts';
import { Hosts } from '../../../../prover/layered/hosts.ts';
import { majorityAxiom } from '../../../../prover/layered/majorities.ts';
import { withHooks } from '../../../../prover/layered/session.ts';
import { arrayOf, INTEGER } from '../../../../prover/layered/shorthands.ts';
import type { Solver } from '../../../../prover/smt/solver.ts';
import { and, type Bool, eq, not } from '../../../../prover/smt/terms.ts';
import { execute } from '../../../../prover/symbolic/context.ts';
import { havoc } from '../../../../prover/symbolic/encoding.ts';
import { interpret } from '../../../../prover/symbolic/heap.ts';
import type { Collection } from '../../../../prover/symbolic/values.ts';
import { denotes, isRefuted } from './pinning.ts';
import { toySubject } from './toy.ts';

type Numbers = readonly number[];
type Computation = (numbers: Numbers, hosts: readonly unknown[]) => unknown;

const descending = (numbers: Numbers): Numbers => [...numbers].sort((a, b) => b - a);

export const majorityReaches = (
  numbers: Numbers,
  hosts: readonly unknown[],
  bound: number,
): boolean =>
  isMajority(
    hosts.map((_, index) => index),
    (index) => (numbers[index] ?? 0) >= bound,
  );

/** Whether a majority reaches the element that lies `offset` positions after the median. */
const reachesMedian =
  (offset: number): Computation =>
  (numbers, hosts) =>
    majorityReaches(
      numbers,
      hosts,
      descending(numbers)[Math.floor(numbers.length / 2) + offset] ?? 0,
    );

const COMPUTATIONS: Readonly<Record<string, Computation>> = {
  descending,
  ascending: (numbers) => numbers.toSorted((a, b) => a - b),
  'a majority reaches the median': reachesMedian(0),
  'a majority reaches the element before it': reachesMedian(-1),
};

export interface SortingComparison {
  /** The computations and inputs for which the solver refutes Node's result. */
  readonly disagreements: readonly string[];
  /** Those for which it allows another result. */
  readonly undetermined: readonly string[];
}

/** Runs a check with any number of hosts, and any array of integers. */
export function withAnyNumbers<Result>(
  check: (numbers: Collection, hosts: Hosts) => Promise<Result>,
  axiom = majorityAxiom,
): Promise<Result> {
  const hosts = new Hosts();
  const annotations = new Annotations(toySubject(), 'proof', (...sized) => axiom(hosts, ...sized));
  return withHooks(annotations, () =>
    check(havoc(arrayOf(INTEGER), 'numbers') as Collection, hosts),
  );
}

export const compareSorting = (
  inputs: readonly Numbers[],
  solver: Solver,
): Promise<SortingComparison> =>
  withAnyNumbers(async (numbers, hosts) => {
    const disagreements: string[] = [];
    const undetermined: string[] = [];
    for (const [name, compute] of Object.entries(COMPUTATIONS)) {
      const { result } = execute(() => interpret(compute, numbers, hosts.names));
      for (const input of inputs) {
        const refutes = (claim: Bool) =>
          isRefuted(solver, and(denotes(numbers, input), eq(hosts.count, input.length), claim));
        const agrees = denotes(result, compute(input, input));
        if (await refutes(agrees)) disagreements.push(`${name}: [${input}]`);
        if (!(await refutes(not(agrees)))) undetermined.push(`${name}: [${input}]`);
      }
    }
    return { disagreements, undetermined };
  });
