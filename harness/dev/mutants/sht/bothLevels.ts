/**
 * # Mutants with the same bug in the protocol and the implementation
 *
 * These change basic definitions: being an administrator, owning a range, overlapping. The protocol, the implementation
 * and the invariants each have their own functions for them. If they shared one, all three would be wrong in the same
 * way.
 */

import { MUTATIONS } from '../../../services/sht/mistakes.ts';
import { mutantsOfBothLevels } from '../bothLevels.ts';
import { patch } from '../mutant.ts';
import { CONFIGURATION, HOST, MAP, MESSAGES, MOVING, PEER, RESENDING } from './impl/sourcePaths.ts';

export const bothLevels = mutantsOfBothLevels(MUTATIONS, {
  'takes every client for an administrator': [
    patch(CONFIGURATION, 'this.#administrators?.has(id) ?? true;', "id !== '';"),
  ],
  'takes the name in an order for that of its recipient': [
    patch(CONFIGURATION, 'this.#aliases?.get(name) ?? name;', 'name;'),
  ],
  'looks only at the first key of what it gives': [
    patch(
      MAP,
      'if (current.low >= range.high) break;\n      if (current.owner !== owner) return false;',
      'return current.owner === owner;',
    ),
  ],
  'takes the first key of a range for the last of the one before': [
    patch(MAP, 'this.#ranges[this.indexOf(key)]', 'this.#ranges[this.indexOf(key - 1n)]'),
  ],
  'a map gives an owner the key behind a range, too': [
    patch(
      MAP,
      '    const { high } = range;\n    if (high <= low) return;',
      '    if (range.high <= low) return;\n    const high = range.high < KEY_INF ? range.high + 1n : range.high;',
    ),
  ],
  'takes an order though some of the keys are on the move already': [
    patch(MOVING, "return 'some of the keys are on the move already';", 'return undefined;'),
  ],
  'takes a range from a key to itself for one with keys': [
    patch(MOVING, 'boolean => high <= low;', 'boolean => high < low;'),
    patch(MOVING, '    next === high\n', '    next > high\n'),
  ],
  'does not count the bytes of answers': [
    patch(
      MESSAGES,
      "    case 'reply':\n      return content.value === undefined",
      '      return content.value === undefined',
    ),
  ],
  'skips a number': [
    patch(PEER, 'this.acked + this.unacked.length;', 'this.acked + this.unacked.length + 1;'),
  ],
  'has no number left for any answer': [
    patch(HOST, '< this.constants.parameters.maxSeqno;', '> this.constants.parameters.maxSeqno;'),
  ],
  'resends only the first delegations to a full host': [
    patch(
      RESENDING,
      'isLimited ? parameters.maxResent : Number.POSITIVE_INFINITY',
      'parameters.maxResent',
    ),
  ],
  'is never beyond its budget': [
    patch(HOST, 'this.table.bytes > maxStoreBytes;', 'this.table.bytes < 0;'),
  ],
});
