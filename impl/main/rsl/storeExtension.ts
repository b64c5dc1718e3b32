/**
 * # The store's server extension
 *
 * Runs beside the replica. It advances the store's time, negotiates the request version with the other servers, serves
 * watchers and authenticates users. The replica is unaware of it: every state change arrives as an ordinary request.
 */
import type { Service, ServiceClass } from '../../apps/service.ts';
import { systemTimers } from '../../framework/timers.ts';
import type { ServiceIdentity } from '../../identity/identity.ts';
import type { Transport } from '../../network/transport.ts';
import { distrustReason } from '../../rsl/distrust.ts';
import type { Replica } from '../../rsl/replica.ts';
import type { ServerExtension } from '../../server/serverSettings.ts';
import { DeadlineHold } from '../../store/deadlineHold.ts';
import { StoreGate } from '../../store/gate.ts';
import { LocalRequests } from '../../store/localRequests.ts';
import { StoreService, type StoreStateMachine } from '../../store/machine/store.ts';
import { Readiness } from '../../store/readiness.ts';
import { StoreSetup } from '../../store/setup.ts';
import { Timekeeper } from '../../store/timekeeper.ts';
import { Upgrade } from '../../store/upgrade.ts';
import { Watchers } from '../../store/watchers.ts';
import { UsageError } from '../../support/usageError.ts';

/**
 * Returns the extension's factory, or `undefined` for other services. Throws a {@link UsageError} if the service cannot
 * have the `version` of the option `storeversion=`.
 */
export function storeExtension(
  { initialize }: ServiceClass,
  { compatible }: { readonly compatible: boolean },
  version?: number,
): ((transport: Transport, restored?: string) => ServerExtension) | undefined {
  // Servers in compatible mode exchange no hellos.
  const isExtended = initialize === StoreService.initialize && !compatible;
  if (version !== undefined && !isExtended) {
    throw new UsageError(
      'storeversion= is only for a service of type IronRSLStore, and not with compatible=true',
    );
  }
  return isExtended
    ? (transport, restored) => createExtension(transport, restored, version)
    : undefined;
}

/** Throws a {@link UsageError} if the state from a backup has users, which the service would ignore. */
export function requireUsersKept(state: Service, { clients, friendlyName }: ServiceIdentity): void {
  if (clients !== undefined || (state as StoreStateMachine).users.enrolled === '') return;
  throw new UsageError(
    `The backup has users, and service ${friendlyName} has none, so every client could read and change all keys. `
      + 'Create the service with clients= and admins=',
  );
}

/** `restored` is the value of the option `restored=`. */
function createExtension(
  transport: Transport,
  restored?: string,
  version?: number,
): ServerExtension {
  let replica: Replica | undefined;
  let starts: readonly string[] | undefined;
  // Looked up each time, because adopting a snapshot replaces the store object.
  const store = () => replica?.executor.app as StoreStateMachine | undefined;
  const leads = (): boolean => replica?.leads === true;
  const isLeaderGone = (): boolean => transport.flow.isGone(replica?.traffic.leader ?? '');
  const requests = new LocalRequests(transport.clients);
  const setup = new StoreSetup(transport.servers.service, restored);
  const upgrade = new Upgrade(transport, requests, { store, leads }, setup, version);
  const readiness = new Readiness(
    transport,
    requests,
    setup,
    () => replica,
    () => upgrade.isImminent,
  );
  const isTrusted = (): boolean => replica !== undefined && distrustReason(replica) === undefined;
  const servedStore = () => (readiness.isServing && isTrusted() ? store() : undefined);
  const currentStore = () => (readiness.isCurrent ? store() : undefined);
  const hold = new DeadlineHold(requests, readiness, () => replica);
  transport.clients.paceWith(hold);
  const isAwaited = (): boolean => hold.isWaitingForTick;
  const timekeeper = new Timekeeper(
    requests,
    { store, leads, isLeaderGone, isAwaited, beforeTick: () => hold.expireAwaitedKeys() },
    systemTimers,
  );
  const watchers = new Watchers(transport, servedStore);
  const beforeWrite = (): void => timekeeper.beforeWrite();
  transport.clients.useGate(
    new StoreGate(transport.servers, currentStore, watchers, beforeWrite, setup),
  );
  return {
    opened(data) {
      upgrade.opened(data);
      starts = data.starts;
    },
    serves(host, print) {
      replica = host as Replica;
      // The start ids are on disk by now.
      if (starts !== undefined) transport.announce.starts(starts);
      setup.warn = print;
      upgrade.begin(print);
      readiness.check();
      hold.check();
    },
    afterBatch() {
      upgrade.check();
      readiness.check();
      hold.check();
      timekeeper.check();
      watchers.check();
    },
    minCachedReplies: () => store()?.minCachedReplies,
    hasPasswords: () =>
      store()
        ?.users.byKey.values()
        .some(({ password }) => password !== '') === true,
    forgottenEvents(since) {
      const changes = store()?.changes;
      return changes && since < changes.forgotten ? changes.forgottenEvents(since) : undefined;
    },
    close() {
      replica = undefined;
      for (const part of [requests, upgrade, timekeeper, watchers]) part.close();
    },
  };
}
