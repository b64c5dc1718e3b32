/**
 * # Hosts of the hash table that lack a clause of a guard
 *
 * By the clause, the invariants that need it; and the clauses without which nothing is wrong.
 */
import { clauseDeletions, expectedWithoutClause } from '../../../search/campaign/mutation.ts';
import { falsifiableClauses } from '../../../simulation/guardClauses.ts';
import { CLAUSES, EXEMPT } from '../clauses.ts';
import { by, FORGETFUL, LANDS, type Refused, type ShtMistake, SPECIFIED, STUCK } from './terms.ts';

const THROWS = 'a step ends without an exception';

const NEEDED_FOR: Readonly<Record<string, Refused>> = {
  'a message is waiting': by([THROWS]),
  'it is of a type that the action processes': by([THROWS, 'S24', 'S28']),
  'no other message is waiting': by(['S4', 'S24', 'S29', SPECIFIED]),
  'it is the next message from its sender': by('S17'),
  // Such hosts forget no client.
  'its sender is known, or there is room for a new one': {
    clauses: ['S16'],
    options: [
      { hosts: 2, compatible: true, settings: { peers: 2, clients: 6 } },
      { hosts: 2, compatible: false, settings: { peers: 2, clients: 6, maxSeqno: 1_000 } },
    ],
  },
  'few replies to its sender are unacknowledged': by('S20 S27'),
  'no request before it is missing': by(['S17', 'S24', 'S28', SPECIFIED]),
  'the message was accepted before': by('S19'),
  'its sender may have been forgotten': { ...STUCK, options: FORGETFUL },
  'it is not the next message from its sender': { ...STUCK, options: FORGETFUL },
  'the acknowledgement is new': by('S17'),
  'the acknowledged message was sent': by(['S16', ...LANDS], FORGETFUL),
  'a resend period has passed': STUCK,
  'this host owns the key': by(['S5', SPECIFIED]),
  'this host does not own the key': by('S21 S28'),
  'the value is not too long': by('S15'),
  'there is room for the value': by('S30'),
  'a sequence number is left for the reply': by('S15', { settings: { maxSeqno: 3 } }),
  'the number of delegations is within the limit': {
    clauses: ['S15'],
    options: [true, false].map((compatible) => ({
      hosts: 4,
      compatible,
      settings: { maxDelegations: 5, keys: 4 },
    })),
  },
  'the order is valid': by(['S3', 'S4', 'S15', 'S18', 'S23', 'S28', SPECIFIED]),
  'the recipient of an order has room': by([THROWS, 'S20']),
  'the sender is a host': by(['S4', 'S5', SPECIFIED]),
  'the request must be refused': by('S28'),
  'no other action processes it': by('S24 S29'),
};

const LOST = 'the network may lose the packet as well';

/** By action, why nothing is wrong without some clauses. */
const NOT_NEEDED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  delegate: { 'there is an order': 'then no recipient of an order has room' },
  adopt: {
    'it is of a type that the action processes': 'hosts send one another nothing but delegations',
  },
  acceptAgain: {
    'no other message is waiting': 'an acknowledgement may be sent at any time',
    'its sender cannot have been forgotten': 'a client asks again until it is told where to begin',
  },
  tellBeginning: { 'no other message is waiting': 'a client may be told at any time' },
  serve: {
    'it has the latest request of its sender, or a later one':
      'answers that have not arrived may be sent again at any time',
  },
  ignore: {
    'accept does not take the message': LOST,
    'the message was not accepted before': LOST,
    'its sender is not told where to begin': LOST,
    'it acknowledges nothing new': LOST,
    'it is no request for numbers': LOST,
    'serve does not take the message': LOST,
  },
  resend: { 'a message to a host is unacknowledged': 'then there is nothing to send' },
  redirect: { 'the value is not too long': 'the owner of the key refuses the value' },
  discard: {
    'a message is waiting': 'then there is nothing to discard',
    'the number of delegations is within the limit': 'then another action processes the message',
  },
  decline: { 'the number of delegations is within the limit': 'a refusal moves no keys' },
  refuse: { 'the number of delegations is within the limit': 'a refusal moves no keys' },
};

export const lacking: readonly ShtMistake[] = clauseDeletions(
  falsifiableClauses(CLAUSES, EXEMPT),
  expectedWithoutClause(NEEDED_FOR, NOT_NEEDED),
);
