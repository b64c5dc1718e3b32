/**
 * # The clauses of the hosts' guards that never refuse anything
 *
 * A campaign counts how often each clause refuses an action: for all that the campaign knows, one that
 * never does may as well not be there. These cannot, which a test compares with what happens.
 */
import {
  clausesOfGuards,
  type Exemption,
  falsifiableClauses,
} from '../../simulation/guardClauses.ts';
import type { Clauses } from '../../simulation/service.ts';
import { forgets, isEndless, leastStoreBytes, type ShtConfig } from './configuration.ts';

export const CLAUSES = clausesOfGuards(new URL('../../../protocol/sht/', import.meta.url));

/** No behaviour writes as many bytes. */
const MANY_BYTES = 2_000;

const isCompatible = ({ parameters }: ShtConfig): boolean => parameters.compatible;
const isAlone = ({ hosts }: ShtConfig): boolean => hosts === 1;

export const EXEMPT: readonly Exemption<ShtConfig>[] = [
  {
    clause: 'the message is of the type that the action takes',
    because: 'no action is asked about messages of other types',
  },
  { clause: 'the mode is not compatible', because: 'there is no such action then' },
  {
    clause: 'the acknowledged message was sent',
    because: 'the original takes every acknowledgement',
    where: isCompatible,
  },
  {
    clause: 'its sender is known, or there is room for a new one',
    because: 'a host makes room by forgetting clients',
    where: forgets,
  },
  ...[
    'its sender cannot have been forgotten',
    'its sender is not told where to begin',
    'it is not the next message from its sender',
  ].map((clause) => ({
    clause,
    because: 'no client is forgotten',
    where: (shape: ShtConfig) => !forgets(shape),
  })),
  {
    clause: 'it is no request for numbers',
    because: 'the original does not know how',
    where: isCompatible,
  },
  {
    clause: 'a sequence number is left for the reply',
    because: 'no behaviour comes to the last number',
    where: ({ parameters }) => parameters.maxSeqno === Number.MAX_SAFE_INTEGER,
  },
  {
    clause: 'the number of delegations is within the limit',
    because: 'no host takes part in so many',
    where: ({ parameters }) => parameters.maxDelegations === Number.MAX_SAFE_INTEGER,
  },
  {
    clause: 'the number of delegations is within the limit',
    action: 'delegate',
    because: 'an order is taken only where a delegation may follow, and the others under way count',
    where: (shape) => isEndless(shape) || isAlone(shape),
  },
  {
    clause: 'the value is not too long',
    because: 'no behaviour has such a long value',
    where: ({ parameters, lastHost = parameters }) =>
      Math.min(parameters.maxValueBytes, lastHost.maxValueBytes) > MANY_BYTES,
  },
  {
    clause: 'there is room for the value',
    because: 'no behaviour fills the store',
    where: (shape) => leastStoreBytes(shape) > MANY_BYTES,
  },
  {
    clause: 'the value is not too long',
    action: 'redirect',
    because: 'a host alone has all keys',
    where: isAlone,
  },
  {
    clause: 'a sequence number is left for the reply',
    action: 'redirect',
    because: 'a host alone has all keys',
    where: isAlone,
  },
  {
    clause: 'this host owns the key',
    because: 'a host alone has all keys',
    where: isAlone,
  },
  {
    clause: 'the recipient of an order has room',
    because: 'a host alone takes no order',
    where: isAlone,
  },
  {
    clause: 'a resend period has passed',
    because: 'a host alone waits for no other',
    where: isAlone,
  },
];

/** What the original does not do at all. */
const NEW: readonly string[] = [
  'tellBeginning',
  'tellNumbers',
  'delegate',
  'tellStatus',
  'decline',
  'refuse',
  'serve',
];

/** The clauses that may refuse something in a configuration. */
export const clausesFor = (config: ShtConfig): Clauses => ({
  ...falsifiableClauses(CLAUSES, EXEMPT, config),
  ...(config.parameters.compatible && Object.fromEntries(NEW.map((action) => [action, []]))),
});
