/** # Gives a sample of a proof's conditions to cvc5, so that a bug in Z3 does not go unnoticed */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const TIME_LIMIT_MS = 10_000;
/** cvc5 does not check its own limit in every phase. */
const KILL_AFTER_MS = 3 * TIME_LIMIT_MS;

/** cvc5 replies `unsupported` to an option that only Z3 has. */
const ANSWER = /^(?:unsupported\n)*(sat|unsat|unknown)\n$/;

/** Returns `sat`, `unsat`, `unknown`, or an error message. */
function runCvc5(file: string, ...flags: readonly string[]): string {
  const args = [`--tlimit-per=${TIME_LIMIT_MS}`, ...flags, file];
  const { error, stdout, stderr } = spawnSync('cvc5', args, {
    encoding: 'utf8',
    timeout: KILL_AFTER_MS,
    killSignal: 'SIGKILL',
  });
  if (error) return Object(error).code === 'ETIMEDOUT' ? 'unknown' : String(error);
  return ANSWER.exec(stdout)?.[1] ?? `no answer: ${stdout}${stderr}`;
}

/** The files of conditions that Z3 has proved, in an order that depends on the seed alone. */
function shuffledConditions(folder: string, seed: number): readonly string[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith('.unsat.smt2'))
    .map((name) => ({ name, rank: createHash('sha256').update(`${seed} ${name}`).digest() }))
    .sort((a, b) => a.rank.compare(b.rank))
    .map(({ name }) => join(folder, name));
}

export interface Confirmation {
  readonly sampled: number;
  readonly confirmed: number;
  readonly failures: readonly string[];
}

/** `folder` has the files of `prove --smt`. */
export function confirmSample(folder: string, seed: number, count: number): Confirmation {
  const sample = shuffledConditions(folder, seed).slice(0, count);
  const failures: string[] = [];
  let confirmed = 0;
  for (const file of sample) {
    const first = runCvc5(file);
    const answer = first === 'unknown' ? runCvc5(file, '--enum-inst') : first;
    if (answer === 'unsat') confirmed++;
    else if (answer !== 'unknown') failures.push(`${file}: ${answer}`);
  }
  if (confirmed === 0) failures.push('no condition was confirmed');
  return { sampled: sample.length, confirmed, failures };
}
