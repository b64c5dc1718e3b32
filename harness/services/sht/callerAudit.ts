/**
 * # The audit of the hash table's client libraries
 *
 * Extends the liveness checks that follow the faults (`audit.ts`) to *callers*: simulated programs that use the real
 * client library. Pending calls must end before any new request is made. After the hosts' audit, each open client reads
 * and writes at each owner, and then libraries and hosts become idle. Availability is checked last, because its faults
 * stay.
 */
import type { ShtClient } from '../../../impl/sht/client/client.ts';
import { AnswerLostError } from '../../../impl/sht/client/errors.ts';
import { getRequest } from '../../../impl/sht/client/messages.ts';
import type { Host } from '../../../protocol/sht/host.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { LibrarySettings } from '../../campaign/generation/clientLibrary.ts';
import type { SimulatedCaller } from '../../simulator/clients/caller.ts';
import {
  type AuditRound,
  expectLibrariesIdle,
  expectServedAgain,
} from '../../simulator/clients/callerAudit.ts';
import { expectRequestsComplete } from '../../simulator/clients/callers.ts';
import type { HealedConditions } from '../../simulator/liveness.ts';
import { inStages, type Stage, untilWaived } from '../../simulator/livenessChain.ts';
import { acceptedValue, allAdmit, expectHostsIdle, ownedKeys, untilExhausted } from './audit.ts';
import type { Availability } from './availability.ts';
import { fitsAllPeers, forgetsClients, type ShtConfig, type ShtNames } from './configuration.ts';
import { SHT_WAIVERS } from './waivers.ts';
import { encodeRequest } from './workload.ts';

/** The maximum number of retry periods spent on one host, given the client's back-off. */
const MAX_RETRIES = 32;

export interface AuditedCallers {
  readonly config: ShtConfig;
  readonly library: LibrarySettings;
  readonly names: ShtNames;
  readonly all: readonly SimulatedCaller<ShtClient>[];
  readonly availability: Availability | undefined;
}

/**
 * A `Stage` returns a liveness check, whose `after` is the rest of its chain. The first check of `hostAudit` waits for
 * moves, and must send no request. The callers' checks go before and after the rest.
 */
export function withCallerAudit(
  callers: AuditedCallers,
  states: readonly Host[],
  hostAudit: Stage<Uint8Array>,
): Stage<Uint8Array> {
  const { config, names, all, availability } = callers;
  const boundOf = (healed: HealedConditions): number => callBound(callers, healed);
  const callsEnd = expectRequestsComplete(all, { hosts: names.hosts, silent: 0, boundOf }).begin;
  const librariesIdle: Stage<never> = (healed) => expectLibrariesIdle(all, boundOf(healed));
  const pendingCalls = inStages(callsEnd, librariesIdle);
  const newCalls = inStages<never>(
    expectOwnersServe(callers, states),
    librariesIdle,
    expectHostsIdle(states, (h) => [names.newcomer, ...acknowledging(callers, h)]),
    ...(availability ? [(healed: HealedConditions) => availability.begin(states, healed)] : []),
  );
  const clients = [names.newcomer, ...all.map(({ name }) => name)];
  return untilExhausted(config, states, clients, (healed) => {
    const moves = hostAudit(healed);
    return {
      ...moves,
      after: inStages<Uint8Array>(
        untilTurnedAway(callers, states, pendingCalls),
        ...(moves.after ? [moves.after] : []),
        untilTurnedAway(callers, states, newCalls),
      ),
    };
  });
}

/**
 * The clients that must acknowledge all answers of `h`. There are none if `h` owns no key, since the audit calls only
 * owners. Its last acknowledgement may then stay lost: unlike TCP, this network loses packets on an open connection.
 */
const acknowledging = ({ config, all }: AuditedCallers, h: Host): readonly EndPoint[] =>
  ownedKeys(config, h).length === 0
    ? []
    : all.filter(({ isActive }) => isActive).map(({ name }) => name);

/** Skips the rest of `stage` once a host has no capacity for an open client, and cannot forget another to admit it. */
function untilTurnedAway(
  { config, all }: AuditedCallers,
  states: readonly Host[],
  stage: Stage<never>,
): Stage<never> {
  if (fitsAllPeers(config) || forgetsClients(config)) return stage;
  const applies = () => all.some(({ name, isClosed }) => !isClosed && !allAdmit(states, name));
  return untilWaived(SHT_WAIVERS.turnedAway, applies, stage);
}

/** The time limit for the pending calls of a client, or for a new one, in milliseconds. */
function callBound(
  { config, library, all }: AuditedCallers,
  { latency, reaction }: HealedConditions,
): number {
  const roundTrip = 3 * latency + reaction;
  // A host may accept one request at a time, and the next only when it is resent.
  const unsettled = Math.max(...all.map(({ client }) => client.unsettled));
  return (
    (config.hosts + 1) * (MAX_RETRIES * library.retry + roundTrip)
    + unsettled * (2 * library.retry + roundTrip)
  );
}

const expectOwnersServe =
  (callers: AuditedCallers, states: readonly Host[]): Stage<never> =>
  (healed) => {
    const { config, all } = callers;
    const rounds = all.flatMap((caller, index) =>
      caller.isActive ? roundsOf(config, caller, index, states) : [],
    );
    return expectServedAgain(rounds, {
      bound: callBound(callers, healed),
      // Each host that has forgotten the client may cost it one answer.
      mayFail: (error, attempt) =>
        error instanceof AnswerLostError && forgetsClients(config) && attempt <= config.hosts,
    });
  };

/** A read and a write at each owner. Then as many reads as a small queue holds, which fail if capacity has leaked. */
function roundsOf(
  config: ShtConfig,
  caller: SimulatedCaller,
  index: number,
  states: readonly Host[],
): readonly AuditRound[] {
  const value = acceptedValue(config, `audit ${caller.name}`);
  const rounds = states.flatMap((h) => {
    const keys = ownedKeys(config, h);
    const key = keys[index % keys.length];
    if (key === undefined) return [];
    const requests = [getRequest(key), encodeRequest({ type: 'set', key, value })];
    const remark = `for key ${key}, which ${h.constants.me} owns`;
    // Either call could repair what blocks the other, so callers differ in which comes first.
    const ordered = index % 2 === 0 ? requests : requests.toReversed();
    return ordered.map((request) => ({ caller, requests: [request], remark }));
  });
  const { maxRequests = Number.POSITIVE_INFINITY, maxRequestBytes = Number.POSITIVE_INFINITY } =
    config.clientLimits ?? {};
  const length = Math.min(maxRequests, Math.floor(maxRequestBytes / getRequest(0n).length));
  if (!Number.isFinite(length)) return rounds;
  const requests = Array.from({ length }, () => getRequest(0n));
  return [...rounds, { caller, requests, remark: 'for as many gets as its queue holds' }];
}
