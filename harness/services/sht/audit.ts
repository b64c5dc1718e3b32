/**
 * # The audit of the hosts
 *
 * Liveness checks that look for lasting damage once the faults have stopped. A `Stage` starts a chain of such checks,
 * and a *waiver* records that one was skipped. In this order:
 *
 * 1. All moves finish, with no request to help, except those that wait for a full host.
 * 2. A new client reads every key through every host, before any write can repair one.
 * 3. If a host is over its budget, the client deletes all keys. The remaining moves must then finish too.
 * 4. The client writes a key at each owner, and reads it again.
 * 5. The hosts become idle.
 *
 * `callerAudit.ts` adds the checks of client libraries.
 */
import { plural } from '../../../impl/support/counts.ts';
import { isOverBudget } from '../../../protocol/sht/budget.ts';
import { type Host, mayDelegate, maySendTo, ownsKey, peerAt } from '../../../protocol/sht/host.ts';
import type { Key } from '../../../protocol/sht/keys.ts';
import type { Message, Request } from '../../../protocol/sht/messages.ts';
import { canAdmit } from '../../../protocol/sht/senders.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { expectIdle } from '../../simulator/idle.ts';
import type { BoundedLiveness, HealedConditions } from '../../simulator/liveness.ts';
import {
  inStages,
  PASSED,
  type Stage,
  untilWaived,
  waivedIf,
} from '../../simulator/livenessChain.ts';
import { Auditor, batchSizeOf } from './auditor.ts';
import {
  hasUnboundedCounters,
  type ShtConfig,
  type ShtNames,
  safeValueBytes,
} from './configuration.ts';
import { keysOf } from './keys.ts';
import { deliveryBound } from './liveness.ts';
import { SHT_WAIVERS } from './waivers.ts';

export const CLIENTS_SERVED =
  'once the network delivers, all that hosts hand on lands in time, and clients are served';

/** The final reads send about this many messages to each host, at most. */
const MAX_READ_MESSAGES = 24;
/** How long a host may throttle the client for one request. */
const THROTTLE_MS = 50;
/** A request may need three sends: one is told to renumber (`beginAfter`), and one overtakes an acknowledgement. */
const MAX_ATTEMPTS = 3;

/** An idle window outlasts several periods of any timer of a host. */
const IDLE_PERIODS = 4;
/** A timer that was set earlier may still fire, and find nothing to do. */
const MAX_IDLE_STEPS = 2;
/** With small limits, a snapshot of long values takes many thousands of writes. */
const SNAPSHOT_MS = 60_000;

const retryMs = ({ latency, reaction }: HealedConditions): number =>
  2 * latency + reaction + THROTTLE_MS;

/** `moves` expects that all delegations complete. */
export function expectAuditPasses(
  config: ShtConfig,
  { newcomer }: ShtNames,
  states: readonly Host[],
  moves: BoundedLiveness<Message>,
): BoundedLiveness<Message> {
  const requests: Stage<Message> = (healed) => {
    const auditor = new Auditor(newcomer, states, retryMs(healed));
    return inStages(
      readAll(config, auditor, states),
      relieveFullHosts(auditor, states, moves.begin),
      writeAtOwners(config, auditor, states),
    )(healed);
  };
  // Client libraries may still be busy. Their audit ends with this check.
  const idle = config.clientLibrary ? [] : [expectHostsIdle(states, () => [newcomer])];
  const audit = inStages<Message>(moves.begin, requests, ...idle);
  return { silent: moves.silent, begin: untilExhausted(config, states, [newcomer], audit) };
}

/** Expects a reply to each request, which is first sent to the host for which it is listed. */
const expectReplies =
  (
    auditor: Auditor,
    states: readonly Host[],
    requestsFor: (h: Host) => readonly Request[],
  ): Stage<Message> =>
  (healed) => {
    const all = new Set<Request>();
    for (const h of states) {
      for (const request of requestsFor(h)) {
        all.add(request);
        auditor.send(h.constants.me, request);
      }
    }
    // Each redirect leads to a later owner, once all delegations have arrived.
    const visits = all.size * (states.length + 1);
    return {
      property: CLIENTS_SERVED,
      bound: deliveryBound(states, healed) + visits * MAX_ATTEMPTS * retryMs(healed),
      client: auditor,
      observe: () => {},
      waitsFor: () => auditor.waitsFor,
      ...waivedIf(SHT_WAIVERS.turnedAway, () => !allAdmit(states, auditor.name)),
    };
  };

function readAll(config: ShtConfig, auditor: Auditor, states: readonly Host[]): Stage<Message> {
  const maxKeys = MAX_READ_MESSAGES * Math.min(...states.map(batchSizeOf));
  const stride = Math.ceil(config.keys / maxKeys);
  const gets = keysOf(config.keys)
    .filter((_, index) => index % stride === 0)
    .map((key): Request => ({ type: 'get', key }));
  return inStages(
    expectReplies(auditor, states, () => gets),
    () => ({ ...PASSED, ...waivedIf(SHT_WAIVERS.sampledKeys, () => stride > 1) }),
  );
}

/** Deletes all keys while a host is over its budget. It repeats, because keys in flight may fill a host again. */
function relieveFullHosts(
  auditor: Auditor,
  states: readonly Host[],
  moves: Stage<Message>,
): Stage<Message> {
  const deleteAll = expectReplies(auditor, states, ({ table }) =>
    [...table].map(([key]) => ({ type: 'set', key, value: undefined })),
  );
  const relieve: Stage<Message> = (healed) =>
    states.some(isOverBudget) && allAdmit(states, auditor.name)
      ? inStages(deleteAll, moves, relieve)(healed)
      : PASSED;
  return inStages(moves, relieve);
}

const writeAtOwners = (config: ShtConfig, auditor: Auditor, states: readonly Host[]) =>
  expectReplies(auditor, states, (h) => {
    const key = ownedKeys(config, h).at(-1);
    if (key === undefined) return [];
    return [
      { type: 'set', key, value: acceptedValue(config, 'n') },
      { type: 'get', key },
    ];
  });

/** Expects that hosts stop working, and keep no answers for the clients that `clientsOf` names. */
export const expectHostsIdle =
  (states: readonly Host[], clientsOf: (h: Host) => readonly EndPoint[]): Stage<never> =>
  (healed) => {
    // Moves to a host that could not be relieved are retried for ever.
    if (states.some(isOverBudget)) return { ...PASSED, waived: () => [SHT_WAIVERS.turnedAway] };
    const { hosts, parameters } = (states[0] as Host).constants;
    const windowMs = IDLE_PERIODS * Math.max(parameters.resendPeriod, retryMs(healed));
    return expectIdle({
      hosts: new Map(hosts.entries()),
      bound: deliveryBound(states, healed) + windowMs + SNAPSHOT_MS,
      windowMs,
      actions: ['idle'],
      maxSteps: MAX_IDLE_STEPS,
      backlog: () =>
        states
          .flatMap((h, index) => [
            ...unackedBy(h, [...hosts, ...clientsOf(h)]),
            ...(healed.backlogOf?.(index) ?? []).map((item) => `${h.constants.me}'s ${item}`),
          ])
          .slice(0, 1),
    });
  };

const unackedBy = (h: Host, peers: readonly EndPoint[]): readonly string[] =>
  peers.flatMap((peer) => {
    const { length } = peerAt(h, peer).unacked;
    const messages = plural(length, 'message');
    return length > 0 ? `${h.constants.me}'s wait for ${peer} to acknowledge ${messages}` : [];
  });

export const allAdmit = (states: readonly Host[], client: EndPoint): boolean =>
  states.every((h) => canAdmit(h, client));

export const ownedKeys = ({ keys }: ShtConfig, h: Host): readonly Key[] =>
  keysOf(keys).filter((key) => ownsKey(h, key));

/** Shortens a value until every host must accept it. If a host may be full, only a deletion is certain to fit. */
export function acceptedValue(config: ShtConfig, value: string): string | undefined {
  const maxBytes = safeValueBytes(config);
  return maxBytes >= 0 ? value.slice(0, maxBytes) : undefined;
}

/** Runs a stage until a host lacks a delegation for a move, or a sequence number for a host or one of `clients`. */
export function untilExhausted<Payload>(
  config: ShtConfig,
  states: readonly Host[],
  clients: readonly EndPoint[],
  stage: Stage<Payload>,
): Stage<Payload> {
  if (hasUnboundedCounters(config)) return untilWaived(SHT_WAIVERS.exhausted, () => false, stage);
  const peers = [...states.map(({ constants }) => constants.me), ...clients];
  const isExhausted = (h: Host): boolean => {
    const pending = h.received?.msg.content.type;
    const hasMove = h.orders.length > 0 || pending === 'shard' || pending === 'delegate';
    return (hasMove && !mayDelegate(h)) || peers.some((peer) => !maySendTo(h, peer));
  };
  return untilWaived(SHT_WAIVERS.exhausted, () => states.some(isExhausted), stage);
}
