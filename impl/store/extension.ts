/**
 * # What the server of a store does beside its replica
 *
 * It keeps the time, agrees on the version with the other servers, serves watchers and admits users. The replica knows
 * nothing of this: what changes the state reaches it as an ordinary request.
 */
import { randomBytes } from 'node:crypto';
import type { ServiceClass } from '../apps/service.ts';
import { StoreService, type StoreStateMachine } from '../apps/store.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { systemTimers } from '../framework/timers.ts';
import type { ServiceIdentity } from '../identity/identity.ts';
import type { Transport } from '../network/transport.ts';
import type { Replica } from '../rsl/replica.ts';
import type { ServerExtension } from '../server/serve.ts';
import { StoreGate } from './gate.ts';
import { OwnRequests } from './ownRequests.ts';
import { Readiness } from './readiness.ts';
import { Setup } from './setup.ts';
import { Timekeeper } from './timekeeper.ts';
import { Upgrade } from './upgrade.ts';
import { Watchers } from './watchers.ts';

const OPEN =
  'This service has no users: every client that reaches a server may read and change all keys';

/** Nothing for other services. Throws a {@link UsageError} if the service has users, and cannot check them. */
export function storeExtension(
  { initialize }: ServiceClass,
  { clients, useSsl, friendlyName }: ServiceIdentity,
  { compatible }: { readonly compatible: boolean },
): ((transport: Transport, restored?: string) => ServerExtension) | undefined {
  // Servers that do only what the original does tell each other nothing.
  const isExtended = initialize === StoreService.initialize && !compatible;
  if (clients === undefined || (isExtended && useSsl)) return isExtended ? extensionOf : undefined;
  throw new UsageError(
    `Service ${friendlyName} has Clients, which only a store over TLS can check, and not with compatible=true`,
  );
}

/** `restored` is the value of the option `restored=`. */
function extensionOf(transport: Transport, restored?: string): ServerExtension {
  let replica: Replica | undefined;
  let starts: readonly string[] | undefined;
  // A replica that takes over the state of another has a new store.
  const store = () => replica?.executor.app as StoreStateMachine | undefined;
  const leads = (): boolean => replica?.leads === true;
  const isLeaderGone = (): boolean => transport.isGone(replica?.leader ?? '');
  const requests = new OwnRequests(transport);
  const setup = new Setup(transport.service, restored);
  const upgrade = new Upgrade(transport, requests, { store, leads }, setup);
  const readiness = new Readiness(transport, requests, setup, () => replica);
  const servedStore = () => (readiness.isServing ? store() : undefined);
  const currentStore = () => (readiness.isCurrent ? store() : undefined);
  const timekeeper = new Timekeeper(requests, { store, leads, isLeaderGone }, systemTimers);
  const watchers = new Watchers(transport, servedStore);
  transport.gate = new StoreGate(transport, currentStore, watchers, () => timekeeper.beforeWrite());
  return {
    opened(data) {
      upgrade.opened(data);
      starts = data.addStart(randomBytes(4).toString('hex'));
    },
    serves(host, print) {
      replica = host as Replica;
      // They are on disk by now.
      if (starts !== undefined) transport.starts = starts;
      if (transport.service.clients === undefined) print(OPEN);
      setup.warn = print;
      upgrade.begin(print);
      readiness.check();
    },
    afterBatch() {
      upgrade.check();
      readiness.check();
      timekeeper.check();
      watchers.check();
    },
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
