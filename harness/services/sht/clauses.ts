/**
 * # Guard clauses that are exempt from coverage
 *
 * A campaign counts how often each clause disables an action, because a clause that never does is untested. The clauses
 * below can never be false, which a test confirms against actual runs.
 */
import {
  clausesOfGuards,
  type Exemption,
  falsifiableClauses,
} from '../../simulator/goals/guardClauses.ts';
import type { Clauses } from '../../simulator/service.ts';
import {
  forgetsClients,
  hasUnboundedCounters,
  minStoreBytes,
  type ShtConfig,
} from './configuration.ts';

export const CLAUSES = clausesOfGuards(new URL('../../../protocol/sht/', import.meta.url));

/** No behaviour writes this many bytes. */
const MANY_BYTES = 2_000;

const isCompatible = ({ parameters }: ShtConfig): boolean => parameters.compatible;
const isSingleHost = ({ hosts }: ShtConfig): boolean => hosts === 1;

export const EXEMPT: readonly Exemption<ShtConfig>[] = [
  {
    clause: 'the message is of the type that the action takes',
    because: 'an action is never evaluated for messages of other types',
  },
  { clause: 'the mode is not compatible', because: 'the action does not exist in compatible mode' },
  {
    clause: 'the acknowledged message was sent',
    because: 'the original accepts every acknowledgement',
    where: isCompatible,
  },
  {
    clause: 'its sender is known, or there is room for a new one',
    because: 'a host frees capacity by forgetting clients',
    where: forgetsClients,
  },
  ...[
    'its sender cannot have been forgotten',
    'its sender is not told where to begin',
    'it is not the next message from its sender',
  ].map((clause) => ({
    clause,
    because: 'no client is forgotten',
    where: (config: ShtConfig) => !forgetsClients(config),
  })),
  {
    clause: 'it is no request for numbers',
    because: 'the original has no such request',
    where: isCompatible,
  },
  {
    clause: 'a sequence number is left for the reply',
    because: 'no behaviour exhausts the sequence numbers',
    where: ({ parameters }) => parameters.maxSeqno === Number.MAX_SAFE_INTEGER,
  },
  {
    clause: 'the number of delegations is within the limit',
    because: 'no host reaches the limit',
    where: ({ parameters }) => parameters.maxDelegations === Number.MAX_SAFE_INTEGER,
  },
  {
    clause: 'the number of delegations is within the limit',
    action: 'delegate',
    because: 'a command is accepted only if a delegation may follow, counting those in flight',
    where: (config) => hasUnboundedCounters(config) || isSingleHost(config),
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
    where: (config) => minStoreBytes(config) > MANY_BYTES,
  },
  {
    clause: 'the value is not too long',
    action: 'redirect',
    because: 'a single host owns all keys',
    where: isSingleHost,
  },
  {
    clause: 'a sequence number is left for the reply',
    action: 'redirect',
    because: 'a single host owns all keys',
    where: isSingleHost,
  },
  {
    clause: 'this host owns the key',
    because: 'a single host owns all keys',
    where: isSingleHost,
  },
  {
    clause: 'the recipient of an order has room',
    because: 'a single host accepts no shard command',
    where: isSingleHost,
  },
  {
    clause: 'a resend period has passed',
    because: 'a single host has no other host to resend to',
    where: isSingleHost,
  },
];

/** Actions that the original does not have. */
const EXTENSION_ACTIONS: readonly string[] = [
  'sendBeginAfter',
  'sendSeqnos',
  'delegate',
  'sendStatus',
  'decline',
  'refuse',
  'serve',
  'forgetClients',
];

/** The clauses that can disable an action in a configuration. */
export const clausesFor = (config: ShtConfig): Clauses => ({
  ...falsifiableClauses(CLAUSES, EXEMPT, config),
  ...(config.parameters.compatible
    && Object.fromEntries(EXTENSION_ACTIONS.map((action) => [action, []]))),
});
