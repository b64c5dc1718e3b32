/**
 * # The proof of the sharded hash table
 *
 * For any hosts, each with any parameters, `protocol/sht` keeps every key in exactly one place, and its gets and sets
 * refine the one table of `spec/sht/service.ts`. `refinement/framework/proof/layeredProof.ts` explains the method. Read the modules
 * in this order:
 *
 * 1. `../statement.ts`: what is proved
 * 2. `history.ts`: the state of the abstract protocol
 * 3. `ownership.ts`: how keys move
 * 4. `execution.ts`: how requests take effect
 * 5. `record.ts`: which abstract step each action of a host is
 * 6. `link.ts`: what hosts know and what packets say
 * 7. `abstraction.ts`: the state of the specification
 * 8. `theorems.ts`: where each key is
 *
 * Look these up when you need them:
 *
 * - `carriers.ts`: the last delegation of each key
 * - `delegationMap.ts`: the contracts of the delegation map
 * - `loops.ts`: loop invariants
 * - `unackedBytes.ts`: the size of the unacknowledged messages
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/RefinementProof/{InvProof,RefinementProof}.i.dfy`, which have one invariant of all hosts and
 * packets instead of two layers. New are chunks, batches, forgotten clients, restarts, and that a request takes effect at
 * most once.
 */
import type { ServiceProof } from '../../framework/proof/statement.ts';
import type { ShtTypes } from '../statement.ts';
import { abstraction, abstractionLoops, type Ghost } from './abstraction.ts';
import { carrierContracts } from './carriers.ts';
import { delegationMapContracts, delegationMapLoops } from './delegationMap.ts';
import { execution } from './execution.ts';
import type { History } from './history.ts';
import { hostInvariants, packetInvariants } from './link.ts';
import { loops, packingContract } from './loops.ts';
import { ownership } from './ownership.ts';
import { record } from './record.ts';
import { theorems } from './theorems.ts';
import { bytesContracts, bytesLoops } from './unackedBytes.ts';

export const shtProof: ServiceProof<History, Ghost, ShtTypes> = {
  abstraction,
  theorems,
  rules: { ...ownership.rules, ...execution.rules },
  lemmas: { ...ownership.lemmas, ...execution.lemmas },
  invariants: { ...ownership.invariants, ...execution.invariants },
  record,
  hostInvariants,
  packetInvariants,
  loops: { ...loops, ...delegationMapLoops, ...abstractionLoops, ...bytesLoops },
  needOrder: ['assign', 'mergeAdjacent'],
  contracts: {
    ...bytesContracts,
    ...carrierContracts,
    ...delegationMapContracts,
    packAnswers: packingContract,
    // The solver cannot count the keys, but must know that all guards get the same result.
    fitsOneDelegation: { reads: ['constants.parameters', 'table'] },
  },
  uses: {
    'only hosts execute': [],
    'request was received from': [],
    'effect at most once': [],
    'no host claims': [],
    'at most one delegation': [],
    'every key is claimed': [],
    'in flight has the values': [],
    'the ghost state advances': ['order of their times'],
    'order of their times': [],
    'has every execution': ['effect at most once'],
    'numbers increase': ['effect at most once'],
    '`next`': ['only hosts execute', 'has every execution', 'numbers increase'],
    '`correspondence`': [
      'order of their times',
      'request was received from',
      'has every execution',
    ],
    'no two hosts': [],
    'every key survives': ['every key is claimed'],
    'each such copy': [],
  },
  usesRules: {
    'the ghost state advances': ['log only grows', 'clock is later'],
    'has every execution': ['log only grows', 'clock is later'],
    'numbers increase': ['log only grows'],
    '`next`': ['log only grows', 'clock is later', 'key then has', 'only the sets of a step'],
  },
};
