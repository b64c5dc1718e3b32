/**
 * # The proof of the sharded hash table
 *
 * For any hosts, each with any parameters, `protocol/sht` keeps every key in exactly one place, and its gets and sets
 * refine the one table of `spec/sht/service.ts`. `refinement/framework/proof/layeredProof.ts` explains the method. Read the modules
 * in this order:
 *
 * 1. `theorems.ts`: what is proved
 * 2. `history.ts`: the state of the abstract protocol
 * 3. `ownership.ts`: how keys move
 * 4. `execution.ts`: how requests take effect
 * 5. `record.ts`: which abstract step each action of a host is
 * 6. `link.ts`: what hosts know and what packets say
 * 7. `specification.ts`: why the history is a state of the specification
 *
 * Look these up when you need them:
 *
 * - `keys.ts`: the quantifier over keys
 * - `contents.ts`: the contents of messages, by type
 * - `carriers.ts`: the last delegation of each key
 * - `delegationMap.ts`: the contracts of the delegation map
 * - `loops.ts`: loop invariants
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/RefinementProof/{InvProof,RefinementProof}.i.dfy`, which have one invariant of all hosts and
 * packets instead of two layers. New are chunks, batches, forgotten clients, restarts, and that a request takes effect at
 * most once.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import type { LayeredProof } from '../../framework/proof/layeredProof.ts';
import { carrierContracts } from './carriers.ts';
import { delegationMapContracts, delegationMapLoops } from './delegationMap.ts';
import { execution } from './execution.ts';
import type { History } from './history.ts';
import { hostInvariants, packetInvariants } from './link.ts';
import { loops, packingContract } from './loops.ts';
import { ownership } from './ownership.ts';
import { record } from './record.ts';
import { specificationLoops } from './specification.ts';
import { theorems } from './theorems.ts';

export { initialHistory } from './history.ts';

export const shtProof: LayeredProof<History, Host, Message> = {
  theorems,
  rules: { ...ownership.rules, ...execution.rules },
  lemmas: { ...ownership.lemmas, ...execution.lemmas },
  invariants: { ...ownership.invariants, ...execution.invariants },
  record,
  hostInvariants,
  packetInvariants,
  loops: { ...loops, ...delegationMapLoops, ...specificationLoops },
  contracts: {
    ...carrierContracts,
    ...delegationMapContracts,
    packAnswers: packingContract,
    indexOfTime: {},
  },
  uses: {
    'only hosts execute': [],
    'request was received from': [],
    'a get returns': ['only hosts execute', 'only executed sets'],
    'only executed sets': [],
    'effect at most once': [],
    'no two hosts': [],
    'no host claims': [],
    'at most one delegation': [],
    'every key is claimed': [],
    'a host has the values of the one': [],
    'in flight has the values': [],
    'reachable state': [
      'only hosts execute',
      'a get returns',
      'only executed sets',
      'effect at most once',
    ],
    'every reply': ['request was received from', 'effect at most once'],
  },
};
