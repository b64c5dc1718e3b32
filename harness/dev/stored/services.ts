/**
 * # Services with checked-in fixtures of their on-disk data
 *
 * `format1/` contains, for each service, the servers' test-only keys, their data folders, and their durable state at
 * shutdown. The other folders contain the same for services that need later formats. Every later release must open
 * these files, so they are never changed. A release that writes a new format adds a folder with all services that use
 * it:
 *
 *     npm run stored harness/dev/stored/format7-0.8.0 forgetting undo store
 *
 * A folder whose name ends in a version has the data, the traces, the corpus or an export of that release.
 */

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { CounterService } from '../../../impl/apps/counter.ts';
import { KeyValueService } from '../../../impl/apps/keyValue.ts';
import type { Service, ServiceClass } from '../../../impl/apps/service.ts';
import type { DurableHost } from '../../../impl/framework/durable.ts';
import { toJson } from '../../../impl/framework/json.ts';
import type { HostAdapter, RunningHost } from '../../../impl/framework/runningHost.ts';
import { readServiceIdentity } from '../../../impl/identity/identity.ts';
import { serviceFileText } from '../../../impl/identity/identityText.ts';
import type { LockHost } from '../../../impl/lock/host.ts';
import { runLockServer } from '../../../impl/main/lock/server.ts';
import { runRslServer } from '../../../impl/main/rsl/server.ts';
import { runShtServer } from '../../../impl/main/sht/server.ts';
import { INCREMENT } from '../../../impl/rsl/client/counterClient.ts';
import type { Replica } from '../../../impl/rsl/replica.ts';
import type { Surroundings } from '../../../impl/server/serve.ts';
import type { ServerArguments } from '../../../impl/server/serverArguments.ts';
import type { ShtHost } from '../../../impl/sht/host.ts';
import { StoreService } from '../../../impl/store/machine/store.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { runServer } from '../../models/serve/server.ts';
import { recoverHost } from '../../models/serve/stores.ts';
import { storedLockHost } from '../../services/lock/stores.ts';
import { storedReplica } from '../../services/rsl/stores.ts';
import { storedTableHost } from '../../services/sht/stores.ts';
import type { StoredHost } from '../../traces/data/storedService.ts';
import election from '../testing/checkers/election.ts';
import { ROOT } from '../testing/pages.ts';
import { freePorts } from '../testing/serverProcess.ts';
import { until } from '../testing/servers/transports.ts';

export const SERVERS = [1, 2, 3];

/** How to run a service, recover a host, and extract the host's durable state. */
interface StoredService<Host extends DurableHost = DurableHost> {
  readonly type: string;
  readonly options: readonly string[];
  run(args: ServerArguments, environment: Surroundings): Promise<0 | 1>;
  recover(store: StoredHost): Host;
  /** Returns the durable state as plain values. */
  durableState(host: Host): unknown;
}

const defineService = <Host extends DurableHost>(
  service: StoredService<Host>,
): StoredService<Host> => service;

/** A counter that throws on an empty request, after it has counted it. */
const failingCounter = (counter: Service): Service => ({
  serialize: () => counter.serialize(),
  handleRequest(request) {
    const reply = counter.handleRequest(INCREMENT);
    if (request.length === 0) throw new Error('the request is empty');
    return reply;
  },
});

export const FAILING_COUNTER: ServiceClass = {
  serviceName: 'FailingCounter',
  initialize: () => failingCounter(new CounterService()),
  deserialize: (state) => failingCounter(CounterService.deserialize(state)),
};

const replicas = (service: ServiceClass, ...options: readonly string[]) =>
  defineService<Replica>({
    type: `IronRSL${service.serviceName}`,
    // The default of storebytes= depends on the machine.
    options: [
      'window=8',
      ...options,
      ...(service.limitedTo === undefined ? [] : ['storebytes=1MiB']),
    ],
    run: (args, environment) => runRslServer(service, args, environment),
    recover: (store) => storedReplica(store, service),
    durableState: ({ acceptor, proposer, executor, replayCheck }) => ({
      promised: acceptor.maxBallot,
      started: proposer.maxBallotSent1a,
      logTruncationPoint: acceptor.logTruncationPoint,
      votes: [...acceptor.votes].map(([operation, { ballot, batch }]) => [
        operation,
        ballot,
        batch.bytes,
      ]),
      checkpoint: executor.checkpoint,
      reflected: executor.maxBallotReflected,
      state: executor.app.serialize(),
      replies: [...executor.replyCache].map(([client, { message }]) => [client, message]),
      configurations: executor.configurations,
      forgotten: executor.forgotten || undefined,
      // Otherwise the state that a clean stop has saved would hide a wrong replay.
      correctedAt: replayCheck?.correctedAt || undefined,
    }),
  });

export const STORED_SERVICES = {
  lock: defineService<LockHost>({
    type: 'IronLock',
    options: ['hold=20ms'],
    run: runLockServer,
    recover: storedLockHost,
    durableState: ({ held, epoch }) => ({ held, epoch }),
  }),
  counter: replicas(CounterService),
  /** A user's service: its log has checksums and a saved state. */
  own: replicas({
    serviceName: 'Counter',
    initialize: () => new CounterService(),
    deserialize: CounterService.deserialize,
  }),
  /** A user's service with failed calls, which were undone. */
  undo: replicas(FAILING_COUNTER),
  /** Its reply cache has evicted clients, and its log has requests that were skipped as forgotten. */
  forgetting: replicas(CounterService, 'cachedreplies=2'),
  kv: replicas(KeyValueService),
  /** With users, times to live and changes. */
  store: replicas(StoreService),
  /** A store of version 4, with waiters for a lock in its snapshot and in its log. */
  queues: replicas(StoreService),
  /** A store of version 5, with calls that share a request in its log. */
  merged: replicas(StoreService),
  /** A store of version 6, with revisions of keys, commits and deadlines in its snapshot and in its log. */
  revisions: replicas(StoreService),
  /** With an administrator, who has changed the members. */
  members: replicas(CounterService),
  sht: defineService<ShtHost>({
    type: 'IronSHT',
    // A host that exceeds storebytes= stops acknowledging delegations.
    options: ['storebytes=2KiB', 'delegationkeys=2', 'underway=2', 'peers=5'],
    run: runShtServer,
    recover: storedTableHost,
    durableState: ({
      table,
      delegationMap,
      orders,
      peers,
      forgotten,
      received,
      numDelegations,
    }) => ({
      table: [...table].toSorted(([a], [b]) => (a < b ? -1 : 1)),
      ranges: delegationMap.ranges,
      orders,
      peers: [...peers].map(([id, { accepted, acked, unacked }]) => [id, accepted, acked, unacked]),
      forgotten,
      received,
      numDelegations,
    }),
  }),
  /** A described system. Its state has values of all kinds. */
  election: defineService<HostAdapter<RunningHost>>({
    type: 'Election',
    options: [],
    run({ serviceFile, privateKeyFile, options }, environment) {
      if (election.serving === undefined)
        throw new Error('the election system has no implementation');
      return runServer(election.serving, [serviceFile, privateKeyFile, ...options], environment);
    },
    recover: (store) => recoverHost(election.compiled as CompiledSystem, store),
    durableState: ({ state: { votes: _, ...durable } }) => toJson(durable),
  }),
};

export type StoredServiceName = keyof typeof STORED_SERVICES;
export const STORED_SERVICE_NAMES = Object.keys(STORED_SERVICES) as readonly StoredServiceName[];

export const STORED = join(ROOT, 'harness', 'dev', 'stored');

/** All fixtures, one for each service and format. */
export const FIXTURES = readdirSync(STORED)
  .filter((file) => file.startsWith('format'))
  .flatMap((format) =>
    STORED_SERVICE_NAMES.map((name) => ({ format, name, directory: join(STORED, format, name) })),
  )
  .filter(({ directory }) => existsSync(directory));
export type StoredFixture = (typeof FIXTURES)[number];

/** Converts a value to plain JSON, with bytes in base64 and bigints as strings. */
export const toPlainJson = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_, item) => {
      if (typeof item === 'bigint') return `${item}`;
      // A Buffer has already been converted by its `toJSON`.
      const bytes =
        item?.type === 'Buffer' ? item.data : item instanceof Uint8Array ? item : undefined;
      return bytes === undefined ? item : Buffer.from(bytes).toString('base64');
    }),
  );

export const filesOf = (directory: string, server: number) => ({
  service: join(directory, 'service.txt'),
  key: join(directory, `server${server}.private.txt`),
  data: join(directory, `server${server}.data`),
  expectedState: join(directory, `server${server}.remembered.txt`),
  trace: join(directory, `server${server}.trace`),
});

/** Runs the servers of a fixture in this process, on free ports. */
export class StoredServers {
  readonly serviceFile: string;
  readonly #abortController = new AbortController();
  readonly #exitCodes: readonly Promise<0 | 1>[];
  #printed: string[];

  private constructor(
    name: StoredServiceName,
    directory: string,
    ports: readonly number[],
    isTraced: boolean,
  ) {
    const { options, run } = STORED_SERVICES[name];
    const service = readServiceIdentity(filesOf(directory, 1).service);
    const servers = service.servers.map((server, index) => ({
      ...server,
      host: '127.0.0.1',
      port: ports[index] ?? 0,
    }));
    this.serviceFile = join(directory, 'running.service.txt');
    writeFileSync(this.serviceFile, serviceFileText({ ...service, servers }));
    this.#printed = SERVERS.map(() => '');
    this.#exitCodes = SERVERS.map((server, index) => {
      const { key, data, trace } = filesOf(directory, server);
      const output = new Writable({
        write: (chunk, _, done) => {
          this.#printed[index] += `${chunk}`;
          done();
        },
      });
      const serverOptions = [`data=${data}`, 'addr=127.0.0.1', `port=${ports[index]}`];
      if (isTraced) serverOptions.push(`trace=${trace}`);
      return run(
        {
          serviceFile: this.serviceFile,
          privateKeyFile: key,
          options: [...options, ...serverOptions],
        },
        { stdout: output, stderr: output, signal: this.#abortController.signal },
      );
    });
  }

  static async start(
    name: StoredServiceName,
    directory: string,
    isTraced = false,
  ): Promise<StoredServers> {
    const servers = new StoredServers(name, directory, await freePorts(SERVERS.length), isTraced);
    const ready = until(() => servers.printed.every((text) => text.includes('[[READY]]')));
    // Rejects if a server fails to start.
    await Promise.race([ready, ...servers.#exitCodes]);
    return servers;
  }

  /** The output of each server. */
  get printed(): readonly string[] {
    return this.#printed;
  }

  async stop(): Promise<readonly (0 | 1)[]> {
    this.#abortController.abort();
    return Promise.all(this.#exitCodes);
  }
}
