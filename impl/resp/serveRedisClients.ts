/**
 * # The server as a client of its own service
 *
 * To execute Redis commands, a server acts as a client. Requests to itself go straight to its inbox. Requests to other
 * servers, such as the leader, use ordinary client connections.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { proofFor } from '../client/clientKey.ts';
import { InProcessLink } from '../client/inProcessLink.ts';
import type { ClientNetwork, NetworkListener } from '../client/network.ts';
import { ServerLinks } from '../client/serverLinks.ts';
import { awakeTimers } from '../framework/pauses.ts';
import { Knob, Limit } from '../framework/probes.ts';
import type { Timers } from '../framework/timers.ts';
import {
  DEFAULT_USER,
  type PrivateIdentity,
  type ServiceIdentity,
  userNameOf,
} from '../identity/identity.ts';
import { isLocalhost, isLoopback } from '../identity/networks.ts';
import { transientIdentity } from '../identity/transientIdentity.ts';
import type { Transport } from '../network/transport.ts';
import { RslClient } from '../rsl/client/client.ts';
import { ShtClient } from '../sht/client/client.ts';
import { StoreClient } from '../store/client/storeClient.ts';
import { ChangesForgottenError } from '../store/client/storeWatch.ts';
import { StoreUsers } from '../store/users.ts';
import { UsageError } from '../support/usageError.ts';
import type { ForgottenEvents, KeyEvent, KeyspaceOwner, StoreFeatures } from './keyspace.ts';
import { KeyValueKeyspace } from './keyValueKeyspace.ts';
import type { RedisUser, RespSettings } from './options.ts';
import { RespServer } from './respServer.ts';
import { ShtKeyspace } from './shtKeyspace.ts';
import { type StoreClients, StoreKeyspace } from './storeKeyspace.ts';

type NetworkFactory = (listener: NetworkListener) => ClientNetwork;

/** A replica accepts about this many concurrent requests per client; more would only wait. */
const MAX_IN_FLIGHT = new Knob(1024, {
  name: 'respLibraryInFlight',
  scope: 'replicaServer',
  small: [1, 2],
});

/** The number of clients for writes besides `writer`; see {@link StoreClients.singles}. */
const TRANSACTION_CLIENTS = 2;

/** Commands are merged after the input of all connections has been read. */
const MERGING_TIMERS: Timers = { ...awakeTimers, soon: (callback) => void setImmediate(callback) };

/** How long subscribers wait for this server's replica to catch up with the leader, and how often they check; in milliseconds. */
const CATCH_UP_MS = new Limit(10_000, {
  name: 'catchUpMs',
  scope: 'rejections',
  small: [0, 50],
  goal: 'a server gives up waiting for the keys of forgotten changes',
});
const CHECK_MS = 50;

/** Each call of `connect` prepares the network of one more client of the service, with an identity of its own. */
type OpenKeyspace = (
  connect: () => Promise<NetworkFactory>,
  service: ServiceIdentity,
  forgottenEvents: ForgottenEvents | undefined,
) => Promise<KeyspaceOwner>;

const KEYSPACES: Readonly<Record<string, OpenKeyspace>> = {
  async IronRSLStore(connect, service, forgottenEvents) {
    const clients = await storeClients(connect);
    // With `compatible=true`, the server has no extension for the store, so there are no watches or times to live.
    if (forgottenEvents === undefined) return new StoreKeyspace(clients);
    const hasUsers = service.clients !== undefined;
    return new StoreKeyspace(clients, featuresOf(clients.reader, hasUsers, forgottenEvents));
  },
  IronRSLKV: async (connect) => new KeyValueKeyspace(await storeClients(connect)),
  async IronSHT(connect, service) {
    const endPoints = service.servers.map(({ endPoint }) => endPoint);
    const options = { inFlight: MAX_IN_FLIGHT.value };
    return new ShtKeyspace(ShtClient.over(endPoints, await connect(), awakeTimers, options));
  },
};

async function storeClients(connect: () => Promise<NetworkFactory>): Promise<StoreClients> {
  const client = async (): Promise<RslClient> =>
    RslClient.over(await connect(), MERGING_TIMERS, { inFlight: MAX_IN_FLIGHT.value });
  const singles = Array.from({ length: TRANSACTION_CLIENTS }, client);
  const [reader, writer, ...others] = await Promise.all([client(), client(), ...singles]);
  return { reader, writer, singles: others };
}

function featuresOf(
  client: RslClient,
  hasUsers: boolean,
  forgottenEvents: ForgottenEvents,
): StoreFeatures {
  const store = new StoreClient(client);
  const users = new StoreUsers(client);
  return {
    get version() {
      return client.storeVersion;
    },
    watch: (since, signal) => keyEvents(store, forgottenEvents, since, signal),
    login: hasUsers ? (name, password) => users.login(name, password) : undefined,
  };
}

/**
 * Yields the changes after `revision`. If the store no longer has some of them, `forgottenEvents` may supply their keys
 * once this server's replica has caught up. That suffices, because notifications need no values.
 */
async function* keyEvents(
  store: StoreClient,
  forgottenEvents: ForgottenEvents,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<KeyEvent, void> {
  for (let since = revision; ;) {
    try {
      for await (const change of store.watch({ since, signal })) {
        since = change.revision;
        yield change;
      }
      return;
    } catch (error) {
      if (!(error instanceof ChangesForgottenError)) throw error;
      let events = forgottenEvents(since);
      for (
        let waited = 0;
        events === undefined && !CATCH_UP_MS.isReachedBy(waited);
        waited += CHECK_MS
      ) {
        await sleep(CHECK_MS, undefined, { signal, ref: false });
        events = forgottenEvents(since);
      }
      const last = events?.at(-1);
      if (last === undefined) throw error;
      yield* events ?? [];
      since = last.revision;
    }
  }
}

/** Serves Redis clients of the server with this transport. Throws as {@link RespServer.open} does. */
export const serveRedisClients = async (
  settings: RespSettings,
  transport: Transport,
  me: PrivateIdentity,
  warn: (line: string) => void,
  { forgottenEvents, hasPasswords }: LocalStore = {},
): Promise<RespServer> => {
  const user = hasPasswords && localUserOf(transport.servers.service);
  const localUser = user && (() => (hasPasswords() ? undefined : user));
  const keys = await openKeyspace(transport, me, forgottenEvents);
  return RespServer.open({ ...settings, localUser }, keys, warn);
};

/** What this server's replica knows, if it is a store. */
interface LocalStore {
  readonly forgottenEvents?: ForgottenEvents;
  hasPasswords?(): boolean;
}

/** The user whose key a client would take by itself, if the whole service is on this machine. */
function localUserOf({ servers, clients }: ServiceIdentity): RedisUser | undefined {
  const user = clients?.find((each) => userNameOf(each) === DEFAULT_USER);
  const isLocal = servers.every(({ host }) => isLoopback(host) || isLocalhost(host));
  return user && isLocal ? { name: DEFAULT_USER, key: user.endPoint } : undefined;
}

/** Throws a {@link UsageError} if Redis clients cannot use such a service. */
async function openKeyspace(
  transport: Transport,
  server: PrivateIdentity,
  forgottenEvents: ForgottenEvents | undefined,
): Promise<KeyspaceOwner> {
  const { service } = transport.servers;
  const open = KEYSPACES[service.serviceType];
  if (open === undefined) {
    throw new UsageError(
      `resp= cannot be used with a service of type ${service.serviceType}: Redis clients can use `
        + `${Object.keys(KEYSPACES).join(', ')}`,
    );
  }
  return open(
    async () => {
      const me = await transientIdentity(service);
      const proof = proofFor(service, me, server);
      return (listener) =>
        new ServerLinks(
          service,
          me,
          awakeTimers,
          listener,
          undefined, // No log.
          // The link to this server stays in the process. The others get the default, a connection.
          ({ endPoint }, index, onServiceFile) =>
            endPoint === server.endPoint
              ? new InProcessLink(
                  transport.clients,
                  me.endPoint,
                  index,
                  awakeTimers,
                  listener,
                  onServiceFile,
                )
              : undefined,
          { proof, isServerClient: true },
        );
    },
    service,
    forgottenEvents,
  );
}
