/**
 * # Verification conditions as files, for other solvers
 *
 * A file's name ends with Z3's answer. The files `*.unsat.smt2` make up the proof.
 */
import { createHash } from 'node:crypto';
import { readdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder } from '../../../impl/storage/makeFolder.ts';
import { unlinkIfExists } from '../../../impl/storage/removePath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { checkCommand, type Solver } from '../smt/solver.ts';

const OWN_FILE = /\.[0-9a-f]{12}\.(?:unsat|sat|unknown)\.smt2$/;
const MAX_NAME_LENGTH = 150;

/** Removes the files of earlier runs, which would pass for parts of this proof. */
export const prepareSmtFolder = (folder: string): void =>
  writingTo(folder, () => {
    makeFolder(folder);
    for (const name of readdirSync(folder)) if (OWN_FILE.test(name)) unlinkSync(join(folder, name));
  });

/** Wraps a solver to write each query of the proof. The file exists even if the solver never answers. */
export const withSmtFiles = (solver: Solver, folder: string, title: string): Solver => ({
  name: solver.name,
  jobs: solver.jobs,
  close: () => solver.close(),
  async check(query) {
    if (query.purpose !== 'proof') return solver.check(query);
    const label = `${title}: ${query.label}`.replace(/\s+/g, ' ');
    const text = `; ${label}\n; The condition holds if the answer is unsat.\n(set-logic ALL)\n${query.script}\n${checkCommand(query)}\n`;
    const hash = createHash('sha256').update(text).digest('hex').slice(0, 12);
    const stem = join(folder, `${label.replace(/\W+/g, '-').slice(0, MAX_NAME_LENGTH)}.${hash}`);
    writingTo(folder, () => writeFileSync(`${stem}.unknown.smt2`, text));
    const answer = await solver.check(query);
    writingTo(folder, () => {
      unlinkIfExists(`${stem}.unknown.smt2`);
      writeFileSync(`${stem}.${answer.status}.smt2`, text);
    });
    return answer;
  },
});

function writingTo(folder: string, write: () => void): void {
  try {
    write();
  } catch (error) {
    throw new UsageError(
      `could not write the conditions to ${folder}: ${(error as Error).message}`,
    );
  }
}
