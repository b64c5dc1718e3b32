/** # Mutations of the lock that delete one clause of a guard */
import type { Host, Message } from '../../../../protocol/lock/host.ts';
import {
  clauseDeletions,
  expectedWithoutClause,
  type Mutation,
} from '../../../campaign/generation/mutation.ts';
import { clausesOfGuards } from '../../../simulator/goals/guardClauses.ts';

const STUCK = {
  caughtBy: 'liveness',
  clauses: ['once the network delivers, every host comes to accept in time'],
} as const;

/** The violation expected when each clause is deleted. */
const NEEDED_FOR: Readonly<Record<string, Omit<Mutation<Host, Message>, 'name' | 'change'>>> = {
  'the host holds the lock': { clauses: ['L1', 'L2'] },
  'a retry period has passed': STUCK,
  'the sender is a host': { clauses: ['L3', 'L4'] },
  'the epoch is later than its own': { clauses: ['L3', 'L4', 'L6'] },
  'the epoch is its own': {
    caughtBy: 'B4',
    clauses: [
      'epochs count from one',
      'the epoch has begun',
      'the sender of locked held the lock in that epoch',
    ],
  },
  'the sender is the successor': STUCK,
  'the epoch is the one offered': STUCK,
};

const NEXT_CLAUSE = 'the last clause of the guard implies it';
const LOST = 'the network may lose the packet as well';

/** The clauses that can safely be deleted, by action, each with the reason. */
const NOT_NEEDED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  grant: { 'there is a next epoch': 'the specification has no last epoch' },
  offer: { 'an offer is unanswered': 'then no retry period has passed' },
  accept: {
    'the packet is a transfer': NEXT_CLAUSE,
    'the host does not hold the lock': 'no later epoch is offered before the holder grants it',
  },
  answer: {
    'offers are repeated': 'otherwise there is no such action',
    'the packet is a transfer': NEXT_CLAUSE,
    'the sender is a host': 'the message that the host sends is still true',
  },
  confirm: {
    'the packet is a locked message': NEXT_CLAUSE,
    'an offer is unanswered': 'then the step changes nothing',
  },
  ignore: {
    'accept does not take the packet': LOST,
    'answer does not take the packet': LOST,
    'confirm does not take the packet': LOST,
  },
};

export const clauseMutations: readonly Mutation<Host, Message>[] = clauseDeletions(
  clausesOfGuards(new URL('../../../../protocol/lock/', import.meta.url)),
  expectedWithoutClause(NEEDED_FOR, NOT_NEEDED),
);
