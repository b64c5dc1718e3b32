/**
 * # Mutants of both levels
 *
 * A wrong idea of how the service should work: the protocol has it, and the implementation follows the
 * protocol. No comparison of the two levels sees that. Only laws that do not share the idea do, so each
 * such bug is planted in the protocol alone, and in both levels.
 */
import type { Mutation } from '../../search/campaign/mutation.ts';
import { ofProtocol, type Patch, type SystemMutants } from './mutant.ts';

/** `patches` make running hosts follow mistakes of the protocol, by the names of these. */
export const followed = <State, Message>(
  mistakes: readonly Mutation<State, Message>[],
  patches: Readonly<Record<string, readonly Patch[]>>,
): SystemMutants['mutants'] =>
  Object.entries(patches).map(([name, patches]) => {
    const [mutant] = ofProtocol(mistakes.filter((mistake) => mistake.name === name));
    if (mutant === undefined) throw new Error(`the protocol has no mistake "${name}"`);
    return { ...mutant, name: `both levels: ${name}`, level: 'impl', patches };
  });
