/** # For the verdict: the conditions of SHT's proof, named by table and some words, that imply numbered invariants */
import { invariants } from '../../../refinement/sht/invariants.ts';
import { type NumberedInvariants, numbersOf, type Premise } from './numberedInvariants.ts';

const CHANNELS: readonly Premise[] = [
  ['lemmas', 'only delegations that were sent are accepted'],
  ['hostInvariants', 'counts the delegations that it has sent'],
  ['hostInvariants', 'counts the delegations that it has accepted'],
];

const WELL_FORMED: Premise = ['hostInvariants', 'the delegation map is well formed'];

const CLAIMS: readonly Premise[] = [
  ...CHANNELS,
  WELL_FORMED,
  ['hostInvariants', 'claims exactly the keys that it owns'],
  ['hostInvariants', 'the pending message is the last one accepted'],
  ['hostInvariants', 'a pending message from a host is a delegation'],
];

export const shtNumbered: NumberedInvariants = {
  numbers: numbersOf(invariants),
  derivations: {
    S1: { from: [WELL_FORMED] },
    S4: {
      from: [
        ...CLAIMS,
        ['lemmas', 'the last delegation of a key was sent'],
        ['hostInvariants', 'unacknowledged messages have no gaps'],
        ['hostInvariants', 'the unacknowledged messages are true'],
      ],
    },
    S13: { from: CHANNELS },
    S26: { from: CLAIMS },
  },
};
