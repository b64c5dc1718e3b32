/** # The sentences of a proof of liveness, and where they stand */
import { existsSync, readFileSync } from 'node:fs';
import type { Line, Proof } from '../../../refinement/framework/liveness/proof.ts';
import { locationOf } from '../layered/checks.ts';
import type { Obligation, Untyped } from './obligation.ts';

/** The proof within a line. It is empty if the line needs none. */
export function nestedProofOf(line: Line<Untyped>): Proof<Untyped> {
  if ('otherwise' in line) return line.otherwise;
  return 'proof' in line ? line.proof : {};
}

export const sentencesIn = (proof: Proof<Untyped>): readonly string[] =>
  Object.entries(proof).flatMap(([sentence, line]) => [
    sentence,
    ...sentencesIn(nestedProofOf(line)),
  ]);

/** A line may have no function of its own. So this finds its sentence, near a function whose location is known. */
export function locateLine({ sentences, near }: Obligation): string | undefined {
  const location = near && locationOf(near);
  const [, file, nearLine] = /^(.*):(\d+)$/.exec(location ?? '') ?? [];
  if (file === undefined || !existsSync(file)) return location;
  const distanceOf = (line: number): number => Math.abs(line - Number(nearLine));
  const [nearest] = readFileSync(file, 'utf8')
    .split('\n')
    .flatMap((text, index) => (text.includes(String(sentences.at(-1))) ? index + 1 : []))
    .sort((a, b) => distanceOf(a) - distanceOf(b));
  return nearest === undefined ? location : `${file}:${nearest}`;
}
