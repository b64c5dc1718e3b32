/** # Proofs that succeed because they say nothing */
import { closest } from '../../../impl/support/spelling.ts';
import { and, type Bool, implies, not } from '../smt/terms.ts';
import { expectsAbsence, type FieldRead, isWrittenIn, keySetOf } from '../symbolic/fieldReads.ts';
import type { Subject } from '../systems/subject.ts';
import { type Hypothesis, type Obligation, sufficient } from './obligations.ts';
import type { Undecided } from './outcome.ts';
import type { Queries } from './queries.ts';
import type { SystemTypes } from './samples.ts';
import { packetGoals } from './validation.ts';

/**
 * Finds a field that the code reads and never finds. The state of a host, a packet and the like always have the same
 * fields, so only code that expects a missing one may ask. Other records may have optional fields.
 */
export function findMisspelling(
  reads: Iterable<FieldRead>,
  { subject, types }: { subject: Pick<Subject, 'fixedFields' | 'messages'>; types: SystemTypes },
): Undecided | undefined {
  const states = types.hosts.map((type) =>
    type.kind === 'record' ? type.fields.map(([name]) => name) : [],
  );
  const fixed = new Set([...states, ...subject.fixedFields].map(keySetOf));
  const declared = JSON.stringify(subject.messages);
  for (const read of reads) {
    if (read.isFound) continue;
    const { name, source, node, seen } = read;
    const isKnown = declared.includes(`${JSON.stringify(name)}:`) || isWrittenIn(source, name);
    const isOptional = [...seen.keys()].every((keys) => fixed.has(keys))
      ? isKnown && expectsAbsence(read)
      : isKnown || expectsAbsence(read);
    if (isOptional) continue;
    const fields = [...new Set([...seen.values()].flat())];
    const meant = closest(name, fields);
    return {
      verdict: 'undecided',
      cause: 'vacuous',
      message: `The field \`${name}\` is always \`undefined\` here, because no such record has it.`,
      hint: meant
        ? `Did you mean \`${meant}\`?`
        : `The fields are: ${fields.join(', ') || 'none'}.`,
      location: source.locate(node),
    };
  }
  return undefined;
}

/** Returns the conditions that hold in every state and step of the inferred types, whatever the invariants say. */
export async function findTautologies(
  names: readonly string[],
  hypothesis: Hypothesis,
  obligations: readonly Obligation[],
  queries: Queries,
): Promise<readonly string[]> {
  const goals = [...packetGoals(hypothesis), ...obligations.flatMap((each) => each.goals)];
  const tautologies: string[] = [];
  for (const name of names) {
    const claims: readonly Bool[] = [
      ...hypothesis.invariants.filter((each) => each.name === name).map(sufficient),
      ...goals
        .filter((each) => each.name === name)
        .map(({ premise, conclusion }) => implies(premise, conclusion)),
    ];
    if (await queries.refutes(name, true, not(and(...claims)), 2, 'validation'))
      tautologies.push(name);
  }
  return tautologies;
}
