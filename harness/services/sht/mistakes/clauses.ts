/**
 * # Mutations that remove one clause from a guard
 *
 * Lists the invariants that depend on each clause, and the clauses that can safely be removed.
 */
import { clauseDeletions, expectedWithoutClause } from '../../../campaign/generation/mutation.ts';
import { falsifiableClauses } from '../../../simulator/goals/guardClauses.ts';
import { IDLE } from '../../../simulator/idle.ts';
import { CLAUSES, EXEMPT } from '../clauses.ts';
import {
  EXECUTED,
  type ExpectedShtViolation,
  FEW_PEERS,
  killedBy,
  PROGRESS,
  type ShtMutation,
  SPEC_STEP,
  STUCK,
} from './builders.ts';

const THROWS = 'a step ends without an exception';

const NEEDED_FOR: Readonly<Record<string, ExpectedShtViolation>> = {
  'a message is waiting': killedBy([THROWS]),
  'it is of a type that the action processes': killedBy([THROWS, 'S24', 'S28']),
  'no other message is waiting': killedBy(['S4', 'S24', 'S29', SPEC_STEP]),
  'it is the next message from its sender': killedBy('S17'),
  // Such hosts forget no client.
  'its sender is known, or there is room for a new one': {
    clauses: ['S16'],
    options: [
      { hosts: 2, compatible: true, settings: { peers: 2, clients: 6 } },
      { hosts: 2, compatible: false, settings: { peers: 2, clients: 6, maxSeqno: 1_000 } },
    ],
  },
  'few replies to its sender are unacknowledged': killedBy('S20 S27'),
  'no request before it is missing': killedBy(['S17', 'S24', 'S28', SPEC_STEP, EXECUTED]),
  'it acknowledges nothing new': { ...STUCK, clauses: [IDLE, ...PROGRESS] },
  'the message was accepted before': killedBy('S19'),
  'its sender may have been forgotten': { ...STUCK, options: FEW_PEERS },
  'it is not the next message from its sender': { ...STUCK, options: FEW_PEERS },
  'the acknowledgement is new': killedBy('S17'),
  'the acknowledged message was sent': killedBy(['S16', ...PROGRESS], FEW_PEERS),
  'no request is pending': killedBy('S7', FEW_PEERS),
  'a resend period has passed': STUCK,
  'this host owns the key': killedBy(['S5', SPEC_STEP]),
  'this host does not own the key': killedBy('S21 S28'),
  'the value is not too long': killedBy('S15'),
  'there is room for the value': killedBy('S30'),
  'a sequence number is left for the reply': killedBy('S15', { settings: { maxSeqno: 3 } }),
  'the number of delegations is within the limit': {
    clauses: ['S15'],
    options: [true, false].map((compatible) => ({
      hosts: 4,
      compatible,
      settings: { maxDelegations: 5, keys: 4 },
    })),
  },
  'the order is valid': killedBy(['S3', 'S4', 'S15', 'S18', 'S23', 'S28', SPEC_STEP]),
  'the recipient of an order has room': killedBy([THROWS, 'S20']),
  'the sender is a host': killedBy(['S4', 'S5', SPEC_STEP]),
  'the request must be refused': killedBy('S28'),
  'no other action processes it': killedBy('S24 S29'),
};

const LOST = 'the network may lose the packet as well';

/** For each action, the clauses that can safely be removed, and why. */
const NOT_NEEDED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  delegate: { 'there is an order': 'the clause about the recipient implies it' },
  adopt: {
    'it is of a type that the action processes': 'hosts send one another nothing but delegations',
  },
  acceptAgain: {
    'no other message is waiting': 'an acknowledgement may be sent at any time',
    'its sender cannot have been forgotten': 'a client retries until it receives beginAfter',
  },
  sendBeginAfter: { 'no other message is waiting': 'beginAfter may be sent at any time' },
  serve: {
    'it has the latest request of its sender, or a later one':
      'answers that have not arrived may be sent again at any time',
  },
  ignore: {
    'accept does not take the message': LOST,
    'the message was not accepted before': LOST,
    'its sender is not told where to begin': LOST,
    'it is no request for numbers': LOST,
    'serve does not take the message': LOST,
  },
  forgetClients: {
    'the clients exceed their budget': 'clients recover whenever they are forgotten',
  },
  resend: { 'a message to a host is unacknowledged': 'then there is nothing to send' },
  redirect: { 'the value is not too long': 'the owner of the key rejects the value' },
  discard: {
    'a message is waiting': 'then there is nothing to discard',
    'the number of delegations is within the limit': 'then another action processes the message',
  },
  decline: { 'the number of delegations is within the limit': 'a rejection moves no keys' },
  refuse: { 'the number of delegations is within the limit': 'a rejection moves no keys' },
};

export const clauseMutations: readonly ShtMutation[] = clauseDeletions(
  falsifiableClauses(CLAUSES, EXEMPT),
  expectedWithoutClause(NEEDED_FOR, NOT_NEEDED),
);
