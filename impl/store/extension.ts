/**
 * # What the server of a store does beside its replica
 *
 * It keeps the time, agrees on the version with the other servers, serves watchers and admits users. The replica knows
 * nothing of this: what changes the state reaches it as an ordinary request.
 */
import type { ServiceClass } from '../apps/service.ts';
import { type Store, StoreService } from '../apps/store.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { systemTimers } from '../framework/timers.ts';
import type { ServiceIdentity } from '../identity/identity.ts';
import type { Transport } from '../network/transport.ts';
import type { Replica } from '../rsl/replica.ts';
import type { Extension } from '../server/serve.ts';
import { StoreGate } from './gate.ts';
import { OwnRequests } from './ownRequests.ts';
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
): ((transport: Transport) => Extension) | undefined {
  // Servers that do only what the original does tell each other nothing.
  const isExtended = initialize === StoreService.initialize && !compatible;
  if (clients === undefined || (isExtended && useSsl)) return isExtended ? extensionOf : undefined;
  throw new UsageError(
    `Service ${friendlyName} has Clients, which only a store over TLS can check, and not with compatible=true`,
  );
}

function extensionOf(transport: Transport): Extension {
  let replica: Replica | undefined;
  // A replica that takes over the state of another has a new store.
  const store = () => replica?.executor.app as Store | undefined;
  const leads = (): boolean => replica?.leads === true;
  const isLeaderGone = (): boolean => transport.isGone(replica?.leader ?? '');
  const requests = new OwnRequests(transport);
  const upgrade = new Upgrade(transport, requests, { store, leads });
  const timekeeper = new Timekeeper(requests, { store, leads, isLeaderGone }, systemTimers);
  const watchers = new Watchers(transport, store);
  transport.gate = new StoreGate(transport, store, watchers, () => timekeeper.beforeWrite());
  return {
    opened: (data) => upgrade.opened(data),
    serves(host, print) {
      replica = host as Replica;
      if (transport.service.clients === undefined) print(OPEN);
      upgrade.begin(print);
    },
    afterBatch() {
      upgrade.check();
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
