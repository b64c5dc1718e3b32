/** # Deliberate bugs in the server code around the hosts, which only campaigns of complete programs exercise */
import type { Patch } from './mutants/mutant.ts';

const TIMEKEEPER = 'impl/store/timekeeper.ts';
const WATCH = 'impl/store/client/storeWatch.ts';
const LOCK = 'impl/store/client/lock.ts';

export const SERVER_BUGS = {
  'a server that waits for its lease takes SIGTERM for a failure': {
    file: 'impl/server/serve.ts',
    find: 'if (error === signal.reason) return 0;',
    replace: '',
  },
  'relayed requests count as those of the server that relays them': {
    file: 'impl/network/relay.ts',
    find: "inboxes.open(client, 'client', NO_BACKPRESSURE)",
    replace: "inboxes.open(server, 'client', NO_BACKPRESSURE)",
  },
  'a replica that is started again does without its backup': {
    file: 'impl/rsl/restoreBackup.ts',
    find: 'manifest?.state === undefined',
    replace: 'manifest === undefined',
  },
  'a restored store goes on from the revision of its backup': {
    file: 'impl/main/rsl/server.ts',
    find: 'extension && BUMP_SUFFIX',
    replace: "''",
  },
  'a scan skips keys that begin with the last one of a part': {
    file: 'impl/resp/listing.ts',
    find: 'Buffer.concat([last, Buffer.of(0)])',
    replace: 'prefixEnd(last)',
  },
  'a Redis command is submitted again when its reply is late': {
    file: 'impl/resp/storeKeyspace.ts',
    find: 'client.request(encodeRequest(request), settlement, {',
    replace: `const again = () => queueMicrotask(() => client.request(encodeRequest(request), settlement));
      client.request(encodeRequest(request), { ...settlement, reject: again }, { timeout: 1000,`,
  },
  'the disk does not wait for its flush': {
    file: 'impl/storage/nodeDisk.ts',
    find: `      done(failure);
    });`,
    replace: '}); setImmediate(done, undefined);',
  },
  'rsl-admin does not wait for servers that start': {
    file: 'harness/commands/cli/operate/rslAdminCommand.ts',
    find: 'await waitUntilServing(administrator, signal);\n    const leaving',
    replace: 'await administrator.survey();\n    const leaving',
  },
} as const satisfies Readonly<Record<string, Patch>>;

/** Bugs in the store's clock, watches and locks. */
export const STORE_BUGS = {
  'time is taken from the wall clock': {
    file: TIMEKEEPER,
    find: 'if (this.#requests.isBusy) return;\n    const now = this.#timers.now();',
    replace: 'if (this.#requests.isBusy) return;\n    const now = Date.now();',
  },
  'time is taken from a client': {
    file: 'impl/store/gate.ts',
    find: 'requiredRole === undefined || requiredRole === role',
    replace: "requiredRole !== 'administrator' || requiredRole === role",
  },
  'a new leader begins at 0': {
    file: TIMEKEEPER,
    find: 'offset: time.now - now,',
    replace: 'offset: -now,',
  },
  'a new leader counts time that it has not seen': {
    file: TIMEKEEPER,
    find: 'offset: time.now - now,',
    replace: 'offset: time.now - now + (time.isStarting ? 0 : MAX_TICK_INTERVAL_MS),',
  },
  'a timer starts at the stale time': {
    file: TIMEKEEPER,
    find: 'const to = Math.floor(now + clock.offset);',
    replace: 'const to = Math.min(due, Math.floor(now + clock.offset));',
  },
  'the leader ticks only once a second': {
    file: TIMEKEEPER,
    find: 'Math.min(now + MAX_TICK_INTERVAL_MS, firstDeadline + 1)',
    replace: 'now + MAX_TICK_INTERVAL_MS',
  },
  'a watcher skips what came while it reconnected': {
    file: WATCH,
    find: 'const reply = (await this.#read(request,',
    replace: `request.since = (await requests.expect('status', { type: 'status' }, NO_TIMEOUT)).revision;
    const reply = (await this.#read(request,`,
  },
  'a watcher gets a change twice': {
    file: WATCH,
    find: 'since = reply.revision;',
    replace: 'since = reply.changes[0]?.revision ?? reply.revision;',
  },
  'a server skips the change that wakes a poll': {
    file: 'impl/store/watchers.ts',
    find: 'Math.max(poll.since, this.#seenRevision)',
    replace: 'Math.max(poll.since, this.#seenRevision + 1)',
  },
  'a holder that slept does not notice': {
    file: LOCK,
    find: 'return !this.signal.aborted;',
    replace: 'queueMicrotask(() => this.signal); return !this.#lost.signal.aborted;',
  },
  'a token does not grow': {
    file: LOCK,
    find: 'lock.#token = revision;',
    replace: 'lock.#token++;',
  },
} as const satisfies Readonly<Record<string, Patch>>;

/** Bugs that need a small limit, an aimed fault, a power cut after a command, or a rebuilt service. */
export const RARE_BUGS = {
  'a snapshot that is written in parts loses a byte': {
    file: 'impl/storage/durableStore.ts',
    find: 'first.subarray(maxBytes)',
    replace: 'first.subarray(maxBytes + 1)',
  },
  'a restored store does not index its keys': {
    file: 'impl/apps/store.ts',
    find: 'for (const key of this.#entries.keys())',
    replace: 'for (const key of [])',
  },
  'backup does not flush its folder': {
    file: 'harness/commands/cli/operate/backupCommand.ts',
    find: 'flushDirectory(dirname(file));',
    replace: '',
  },
  'backup --keep deletes the backups of other servers': {
    file: 'harness/commands/data/backupSeries.ts',
    find: 'series !== id',
    replace: 'series === undefined',
  },
} as const satisfies Readonly<Record<string, Patch>>;
