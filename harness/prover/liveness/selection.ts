/** # The parts of a proof of liveness that `--only` selects: by an action, a theorem, or the sentence of a line */

import { isAmong } from '../layered/selection.ts';
import type { SubjectLiveness } from '../layered/subject.ts';
import type { SymbolicAction } from '../layered/symbolicProtocol.ts';
import type { LivenessPart } from './formulas.ts';
import type { Obligation } from './obligation.ts';
import { sentencesIn } from './outline.ts';

/** The actions of which the obligation demands that one is enabled. */
export const guardsIn = ({ demands }: Obligation): readonly string[] =>
  /^(.*) is enabled$/.exec(demands)?.[1]?.split(' or ') ?? [];

/** Whether it names a theorem or a line. Their obligations need the steps of all actions. */
export function isSentence(liveness: SubjectLiveness | undefined, name: string): boolean {
  const { theorems = {}, proofs = {} } = liveness ?? {};
  const lines = Object.values(proofs).flatMap(sentencesIn);
  return isAmong([...Object.keys(theorems), ...Object.keys(proofs), ...lines], name);
}

/** The names of its line, of the enclosing ones, and of the theorem. */
export const sentencesOf = (
  { proofs }: SubjectLiveness,
  { sentences }: Obligation,
): readonly string[] => [
  ...sentences,
  ...Object.keys(proofs).filter((words) => sentences[0]?.includes(words)),
];

/** An action selects its steps, and the obligations that depend on its guard. */
export function namesOf(
  liveness: SubjectLiveness,
  actions: readonly SymbolicAction[],
  { name, obligation }: LivenessPart,
): readonly string[] {
  const receivers = actions.filter(
    ({ takesPacket }) => takesPacket && obligation.range === 'every packet',
  );
  return [
    name,
    ...receivers.map((action) => action.name),
    ...guardsIn(obligation),
    ...sentencesOf(liveness, obligation),
  ];
}
