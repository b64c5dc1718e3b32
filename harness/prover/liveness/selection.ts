/** # The parts of a proof of liveness that `--only` selects: by an action, a theorem, or the sentence of a line */

import { isAmong } from '../layered/selection.ts';
import type { SubjectLiveness } from '../layered/subject.ts';
import type { SymbolicAction } from '../layered/symbolicProtocol.ts';
import type { LivenessPart } from './formulas.ts';
import type { Obligation } from './obligation.ts';
import { sentencesIn } from './outline.ts';

/** Whether a name is that of a theorem or a line. Their obligations need the steps of all actions. */
export function isSentence(liveness: SubjectLiveness | undefined, name: string): boolean {
  const { theorems = {}, proofs = {} } = liveness ?? {};
  const lines = Object.values(proofs).flatMap(sentencesIn);
  return isAmong([...Object.keys(theorems), ...Object.keys(proofs), ...lines], name);
}

export function selectionOf(
  liveness: SubjectLiveness,
  actions: readonly SymbolicAction[],
  only: readonly string[] | undefined,
) {
  const receivers = actions.filter(({ takesPacket }) => takesPacket).map(({ name }) => name);
  const hasOnlySentences = only?.every((name) => isSentence(liveness, name));
  const selectedIn = (names: readonly string[]) =>
    only?.filter((name) => isAmong(names, name)) ?? [];
  // A theorem is also known by the few words under which its proof is listed.
  const sentencesOf = ({ sentences }: Obligation) => [
    ...sentences,
    ...Object.keys(liveness.proofs).filter((words) => sentences[0]?.includes(words)),
  ];
  return {
    /** False if no part of the obligation can be selected, so that its formulas need not be built. */
    isNeeded: (obligation: Obligation): boolean =>
      !hasOnlySentences || selectedIn(sentencesOf(obligation)).length > 0,
    /** The names in `only` that select a part. An action selects its steps, and what depends on its guard. */
    namesOf({ name, obligation }: LivenessPart): readonly string[] {
      const guards = obligation.range === 'every packet' ? receivers : (obligation.guards ?? []);
      return selectedIn([name, ...guards, ...sentencesOf(obligation)]);
    },
  };
}
