/**
 * # Mutants of both levels
 *
 * These model design errors: the protocol has the bug, and the implementation follows the protocol. Comparing the two
 * levels cannot detect that; only an independent invariant can. Each such bug is therefore injected into the protocol
 * alone, and into both levels.
 */
import type { Mutation } from '../../campaign/generation/mutation.ts';
import { type Patch, protocolMutants, type SystemMutants } from './mutant.ts';

/** `patches` maps the name of a protocol mutation to the patches that make the implementation follow it. */
export const mutantsOfBothLevels = <State, Message>(
  mutations: readonly Mutation<State, Message>[],
  patches: Readonly<Record<string, readonly Patch[]>>,
): SystemMutants['mutants'] =>
  Object.entries(patches).map(([name, patches]) => {
    const [mutant] = protocolMutants(mutations.filter((mutation) => mutation.name === name));
    if (mutant === undefined) throw new Error(`the protocol has no mutation "${name}"`);
    return { ...mutant, name: `both levels: ${name}`, level: 'impl', patches };
  });
