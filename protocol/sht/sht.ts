/**
 * # The sharded hash table
 *
 * Hosts share one table. Each key has an owner, the host that answers for it. An administrator can command a host to
 * move a range of its keys to another host while clients use the table.
 *
 * This module lists all actions of a host. What they do is in the other files, to be read in this order:
 *
 * 1. `keys.ts`: keys, and ranges of keys
 * 2. `delegationMap.ts`: which host owns which keys
 * 3. `singleDelivery.ts`: how messages arrive once and in order
 * 4. `messages.ts`: what hosts and clients send to each other
 * 5. `host.ts`: the state of a host
 * 6. `receiving.ts`: accepts and acknowledges messages, and repeats them
 * 7. `requests.ts`: answers clients that get and set keys
 * 8. `moving.ts`: how ranges move, and why no key is lost
 * 9. `budget.ts`: what a host does when its table is full
 * 10. `forgetting.ts`: how a host forgets clients without executing a request twice
 * 11. `status.ts`: reports the status, and why a request is rejected
 * 12. `batchedRequests.ts`: executes and answers several requests in one step
 * 13. `restart.ts`: what survives a crash
 *
 * Look these up when you need them:
 *
 * - `configuration.ts`: the constants and parameters of a host
 * - `senders.ts`: helpers to define actions that receive a message
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/LiveSHT/Scheduler.i.dfy`, where actions take turns. With the parameter `compatible`, hosts do
 * only what IronFleet's do, so a service may have both.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { Action, LocalAction, Protocol } from '../framework/action.ts';
import { serve } from './batchedRequests.ts';
import {
  configurationErrors,
  type Parameters,
  parametersOf,
  type ShtConfiguration,
} from './configuration.ts';
import { forgetClients } from './forgetting.ts';
import { clearPending, type Host, initHost, mayDelegate } from './host.ts';
import { describe, type Message } from './messages.ts';
import { adopt, delegate, shard } from './moving.ts';
import {
  accept,
  acceptAgain,
  ignore,
  onAck,
  resend,
  sendBeginAfter,
  sendSeqnos,
} from './receiving.ts';
import { get, redirect, set } from './requests.ts';
import { restartHost } from './restart.ts';
import { decline, refuse, sendStatus } from './status.ts';

/** The actions that process a pending message. */
const PROCESSING_ACTIONS = [get, set, redirect, shard, adopt, sendStatus, refuse];

/** True if the pending message moves keys, but the delegation limit is reached. */
function isStuck(h: Host): boolean {
  const type = h.received?.msg.content.type;
  return (type === 'shard' || type === 'delegate') && !mayDelegate(h);
}

/**
 * Drops a pending message that no other action processes. A message that moves keys is kept if the delegation limit is
 * reached.
 */
export const discard: LocalAction<Host, Message> = {
  name: 'discard',
  takes: 'nothing',
  readsClock: false,
  persists: true,
  guard: (h, input) =>
    clause('a message is waiting', h.received !== undefined)
    ?? clause('the number of delegations is within the limit', !isStuck(h))
    ?? clause(
      'no other action processes it',
      PROCESSING_ACTIONS.every((action) => action.guard(h, input) !== undefined),
    ),
  step: (h) => ({ state: clearPending(h), sends: [] }),
};

/** The actions of IronFleet's hosts. */
const COMPATIBLE_ACTIONS: readonly Action<Host, Message>[] = [
  accept,
  acceptAgain,
  onAck,
  ignore,
  get,
  set,
  redirect,
  shard,
  adopt,
  discard,
  resend,
];

const ACTIONS: readonly Action<Host, Message>[] = [
  ...COMPATIBLE_ACTIONS,
  delegate,
  sendBeginAfter,
  sendSeqnos,
  sendStatus,
  decline,
  refuse,
  serve,
  forgetClients,
];

/**
 * The protocol of the hosts in a configuration. Throws a RangeError with the reasons if the configuration or the
 * parameters are not valid.
 */
export function sht(
  configuration: ShtConfiguration,
  parameters: Parameters,
): Protocol<Host, Message> {
  const { misconfigured, durable, ...shared } = configuration;
  const parametersFor = (host: EndPoint) => parametersOf(configuration, parameters, host);
  const parameterSets = [parameters, ...[...(misconfigured?.keys() ?? [])].map(parametersFor)];
  const errors = new Set(parameterSets.flatMap((each) => configurationErrors(configuration, each)));
  if (errors.size > 0) throw new RangeError([...errors].join('; '));
  return {
    name: 'sht',
    hosts: configuration.hosts,
    actions: parameters.compatible ? COMPATIBLE_ACTIONS : ACTIONS,
    init: (me) => initHost({ ...shared, me, parameters: parametersFor(me) }),
    ...(durable && { restart: restartHost }),
    describe,
  };
}
