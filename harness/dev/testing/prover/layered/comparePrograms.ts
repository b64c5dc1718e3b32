/**
 * # Programs over unbounded collections, against Node
 *
 * A program is interpreted as in a layered proof, for an arbitrary input. Then the input is pinned to a real one. The solver
 * must not refute Node's result. As a control, it should often refute a wrong one.
 */
import { inspect } from 'node:util';
import { runInThisContext } from 'node:vm';
import * as facts from '../../../../../refinement/framework/proof/facts.ts';
import { Log } from '../../../../../spec/framework/log.ts';
import { Annotations } from '../../../../prover/layered/annotations.ts';
import { unlessFailed } from '../../../../prover/layered/checks.ts';
import { LOG } from '../../../../prover/layered/modelled.ts';
import { withHooks } from '../../../../prover/layered/session.ts';
import type { Solver } from '../../../../prover/smt/solver.ts';
import { and, type Bool, not, or } from '../../../../prover/smt/terms.ts';
import {
  type Execution,
  execute,
  mode,
  Unsupported,
  withField,
} from '../../../../prover/symbolic/context.ts';
import { havoc } from '../../../../prover/symbolic/encoding.ts';
import { interpret } from '../../../../prover/symbolic/heap.ts';
import type { Value } from '../../../../prover/symbolic/values.ts';
import { Random } from '../../../../simulator/random.ts';
import { sample } from '../symbolic/comparison.ts';
import { INPUT, type Program, randomProgram } from './loopPrograms.ts';
import { denotes, isRefuted } from './pinning.ts';
import { toySubject } from './toy.ts';

export interface ProgramComparison {
  /** What happened on each input. */
  readonly outcomes: readonly string[];
  readonly disagreement?: string;
}

export const CONTROL = 'a wrong result is refuted';

const VOCABULARY = { ...facts, Log };

/** The source may use the vocabulary of proofs. Its function has the name `run`, by which loops find their invariant. */
const compile = (source: string): ((input: unknown) => unknown) =>
  runInThisContext(
    `'use strict'; (${Object.keys(VOCABULARY)}) => { const run = ${source}; return run; }`,
  )(...Object.values(VOCABULARY));

/** What the contract of `Failure` says if the real code returns this result. */
const returns = ({ result, failures }: Execution<Value>, real: unknown): Bool =>
  failures.reduceRight(
    (rest, { kind, condition }) => {
      if (kind === 'mayThrow') return rest;
      return kind === 'unsupported' ? or(condition, rest) : and(not(condition), rest);
    },
    denotes(result, real),
  );

/** The result with one part changed. */
function wrongResult(real: unknown, random: Random): unknown {
  if (typeof real === 'number') return real + 1;
  if (typeof real === 'boolean') return !real;
  if (!Array.isArray(real) || real.length === 0) return real === undefined ? 0 : undefined;
  const index = random.below(real.length);
  return real.with(index, wrongResult(real[index], random));
}

function outcomeOf(run: () => unknown): { readonly real: unknown } | undefined {
  try {
    return { real: run() };
  } catch {
    return undefined;
  }
}

function interpretOn(input: Value, run: unknown, needsOrder: boolean): Execution<Value> {
  return withField(mode, 'keepsOrder', needsOrder, () => execute(() => interpret(run, input)));
}

export function compareProgram(
  { source, invariant, needsOrder = false }: Program,
  inputs: readonly unknown[],
  solver: Solver,
): Promise<ProgramComparison> {
  const run = compile(source);
  const loops = invariant === undefined ? {} : { run: compile(invariant) as () => boolean };
  const random = new Random(1);
  const subject = toySubject({ proof: { loops }, subject: { unread: [LOG] } });
  const annotations = new Annotations(subject, 'proof');
  const compare = async (): Promise<ProgramComparison> => {
    const symbolic = havoc(INPUT, 'input');
    const execution = interpretOn(symbolic, run, needsOrder);
    const outcomes: string[] = [];
    for (const input of inputs) {
      const refutes = (claim: Bool) => isRefuted(solver, and(denotes(symbolic, input), claim));
      const outcome = outcomeOf(() => run(input));
      const claim = outcome
        ? returns(execution, outcome.real)
        : unlessFailed(execution.failures, false);
      if (await refutes(claim)) {
        const details = inspect({ input, result: outcome ? outcome.real : 'throws' }, { depth: 9 });
        const disagreement = `the solver refutes Node's result:\n${source}\n${invariant ?? ''}\n${details}`;
        return { outcomes, disagreement };
      }
      outcomes.push(outcome ? 'returns' : 'throws');
      if (outcome && (await refutes(returns(execution, wrongResult(outcome.real, random)))))
        outcomes.push(CONTROL);
    }
    return { outcomes };
  };
  return withHooks(annotations, compare).catch((error) => {
    if (error instanceof Unsupported) return { outcomes: ['outside the subset'] };
    throw new Error(source, { cause: error });
  });
}

const INPUTS = 3;

export function compareRandomProgram(seed: number, solver: Solver): Promise<ProgramComparison> {
  const random = new Random(seed);
  const program = randomProgram(random);
  const inputs = Array.from({ length: INPUTS }, () => sample(INPUT, random));
  return compareProgram(program, inputs, solver);
}
