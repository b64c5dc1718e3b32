/**
 * # Mutants of a specification
 *
 * Each makes one clause false. A default campaign of the correct protocol must then report that clause; otherwise the
 * specification has a clause that no checker enforces.
 */
import { ALLOWED } from '../../../refinement/framework/systemMonitor.ts';
import { clausesOfSource } from '../testing/checkers/clauses.ts';
import { patch, type SystemMutants } from './mutant.ts';

export const falseClauses = (file: string): SystemMutants['mutants'] =>
  clausesOfSource(file).map((clause) => ({
    name: `specification: "${clause}" is false`,
    level: 'protocol',
    clauses: [clause, `${ALLOWED}: ${clause}`],
    patches: [patch(file, `'${clause}',`, `'${clause}', false,`)],
  }));
