/** # Deliberate bugs in the server code around the hosts, which only campaigns of complete programs exercise */
import type { Patch } from '../mutants/mutant.ts';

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
    file: 'impl/network/peers/relay.ts',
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
    find: `reject: (error) => settle(errorFromException(error)),
      },
      {`,
    replace: `reject: () => queueMicrotask(() => { this.#inFlight--; this.#submit({ request, reads, done }); }),
      },
      { timeout: 1000,`,
  },
  'each attempt to connect has a look-up of its own': {
    file: 'impl/network/addresses/sharedLookups.ts',
    find: 'LOOKUPS.value.lookUp(host, hints,',
    replace: 'new SharedLookups().lookUp(host, hints,',
  },
  'the disk does not wait for its flush': {
    file: 'impl/storage/nodeDisk.ts',
    find: `      done(failure);
    });`,
    replace: '}); setImmediate(done, undefined);',
  },
  "a client's second and third read time out at once": {
    file: 'impl/rsl/client/client.ts',
    find: "requireBytes('A request', request);",
    replace:
      'this.reads = (this.reads ?? 0) + Number(options.reads === true); if (options.reads && [2, 3].includes(this.reads)) options = { ...options, timeout: 1 };',
  },
  'a client waits before it sends a call': {
    file: 'impl/rsl/client/callMerging.ts',
    find: 'new EndOfTurn(timers, () => this.#send());',
    replace: 'new EndOfTurn(timers, () => void timers.after(200, () => this.#send()));',
  },
  'a service without client keys serves everyone': {
    file: 'impl/server/access.ts',
    find: '(hasClientKeys || !isLoopback(address))',
    replace: 'hasClientKeys',
  },
  'a Redis port without a login serves everyone': {
    file: 'impl/resp/respServer.ts',
    find: 'if (!this.access.admits(connection.peer.host))',
    replace: 'if (false)',
  },
  'rsl-admin does not wait for servers that start': {
    file: 'harness/commands/operate/rslAdminCommand.ts',
    find: 'await waitUntilServing(administrator, signal);\n    const leaving',
    replace: 'await administrator.survey();\n    const leaving',
  },
} as const satisfies Readonly<Record<string, Patch>>;

/** Bugs that make a server or a backup lack acknowledged writes. Some take several patches. */
export const DATA_BUGS = {
  'a marker admits an empty folder': [
    {
      file: 'impl/server/serve.ts',
      find: 'if (!hasHellos || otherServers(transport, settings).length === 0) data',
      replace: 'data',
    },
  ],
  'a server without data= runs in memory': [
    { file: 'impl/server/start.ts', find: '? compatible === true :', replace: '? true :' },
    { file: 'impl/server/start.ts', find: '.requireNoData();', replace: ';' },
  ],
  'a backup is not confirmed by a majority': [
    {
      file: 'impl/server/backupRequests.ts',
      find: 'await confirmation?.confirm()',
      replace: 'true',
    },
  ],
} as const satisfies Readonly<Record<string, readonly Patch[]>>;

/** Bugs in the store's clock, watches and locks. */
export const STORE_BUGS = {
  'time is taken from the wall clock': {
    file: TIMEKEEPER,
    find: 'if (this.#requests.isBusy) return;\n    const now = this.#timers.now();',
    replace: 'if (this.#requests.isBusy) return;\n    const now = Date.now();',
  },
  'time is taken from a client': {
    file: 'impl/store/gate.ts',
    find: '(REQUIRED_ROLES.get(tag) ?? role) === role',
    replace: "REQUIRED_ROLES.get(tag) !== 'administrator' || role === 'administrator'",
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
    find: 'const reply = (await this.#requests.askUntilAnswered(request,',
    replace: `request.since = (await requests.expect('status', { type: 'status' }, { timeout: Infinity })).revision;
    const reply = (await this.#requests.askUntilAnswered(request,`,
  },
  'a watcher gets a change twice': {
    file: WATCH,
    find: 'since = reply.revision;',
    replace: 'since = changesIn(reply)[0]?.revision ?? reply.revision;',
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

/** Bugs in the store's client that only the lock clients meet. */
export const RECIPE_BUGS = {
  'a cache publishes half of a commit': {
    file: 'impl/store/client/prefixFollower.ts',
    find: 'for (const change of changes) this.#apply(change);',
    replace:
      'for (const change of changes) { this.#apply(change); this.#revision = change.revision; this.#publishIfComplete(); await new Promise(setImmediate); }',
  },
  'a commit ends with its reply': {
    file: WATCH,
    find: 'open !== undefined && open.revision <= reply.revision',
    replace: 'open !== undefined',
  },
  'a cache publishes its list before its watch has caught up': {
    file: 'impl/store/client/prefixFollower.ts',
    find: 'if (!(await this.#reaches(await store.revision(this.#options)))) return;',
    replace: '',
  },
  'a write ignores its lock': {
    file: 'impl/store/client/storeClient.ts',
    find: 'lock === undefined ? unfenced : fenced(unfenced, lock)',
    replace: 'unfenced',
  },
  'a write checks its lock only before it is sent': {
    file: 'impl/store/client/storeClient.ts',
    find: 'conditions: [...transaction.conditions, condition],',
    replace: '',
  },
} as const satisfies Readonly<Record<string, Patch>>;

/** Bugs that need a small limit, an aimed fault, a power cut after a command, or a rebuilt service. */
export const RARE_BUGS = {
  'a snapshot that is written in parts loses a byte': {
    file: 'impl/storage/durableStore.ts',
    find: 'first.subarray(maxBytes)',
    replace: 'first.subarray(maxBytes + 1)',
  },
  'a restored store does not list its keys': {
    file: 'impl/store/machine/store.ts',
    find: '    return this;',
    replace: '    this.#keyspace.entries.keys = () => [];\n    return this;',
  },
  'backup does not flush its folder': {
    file: 'harness/commands/operate/backupCommand.ts',
    find: 'flushDirectory(dirname(file));',
    replace: '',
  },
  'backup --keep deletes the backups of other servers': {
    file: 'harness/tools/data/backupSeries.ts',
    find: 'series !== prefix',
    replace: 'series === undefined',
  },
} as const satisfies Readonly<Record<string, Patch>>;

/** Bugs that no client notices. The audit finds them, or the comparison of a command's report with the servers. */
export const SILENT_BUGS = {
  'a backup reuses a buffer that is not sent yet': {
    file: 'impl/storage/backup.ts',
    find: 'chunks.next();',
    replace: 'chunks.next((chunks.scratch ??= Buffer.allocUnsafeSlow(64 * 1024)));',
  },
  'a cancelled attempt counts as still connecting': {
    file: 'impl/client/serverLink.ts',
    find: "this.#opening?.fail('brokenHandshake', 'it is no longer needed');",
    replace: "const kept = this.#opening; kept?.fail('brokenHandshake', ''); this.#opening = kept;",
  },
  'each attempt extends the back-off of a name': {
    file: 'impl/network/addresses/sharedLookups.ts',
    find: 'respond([caller], last);',
    replace: 'respond([caller], (name.last = { ...last, endedAt: performance.now() }));',
  },
  'an abandoned login keeps its slot': {
    file: 'impl/resp/logins.ts',
    find: 'if (client.isClosed) return undefined;',
    replace: 'if (client.isClosed) return void this.#pending++;',
  },
  'a reply does not restart the timeout of a half-closed connection': {
    file: 'impl/resp/connection.ts',
    find: '#restartWithdrawalTimer(): void {',
    replace:
      '#restartWithdrawalTimer(): void { if (this.#withdrawalTimer && this.#unanswered > 0) return;',
  },
  'a send queue keeps counting the overhead of a frame': {
    file: 'impl/network/flow/sendQueue.ts',
    find: 'this.#shortBytes -= FRAME_OVERHEAD;',
    replace: '',
  },
  'a client keeps counting the bytes of an answered request': {
    file: 'impl/rsl/client/requestWindow.ts',
    find: 'this.#bytesInFlight -= request.message.length;',
    replace: '',
  },
  'a page that is split loses an entry': {
    file: 'impl/apps/entryPage.ts',
    find: 'this.#starts.length = count + 1;',
    replace: 'this.#starts.length = Math.max(2, count);',
  },
  'all states have the same checksum': {
    file: 'impl/apps/checksum.ts',
    find: 'app.checksumInSteps?.() ?? chunksChecksum(snapshotOf(app))',
    replace: 'chunksChecksum([].values())',
  },
  'one follower drops all packets': {
    file: 'impl/rsl/replica.ts',
    find: 'return receive(this, io);',
    replace: "return this.constants.index === 2 && io.receive() ? 'idle' : receive(this, io);",
  },
  'followers lose their keys': {
    file: 'impl/rsl/replica.ts',
    find: 'return receive(this, io);',
    replace:
      'return this.leads || this.executor.replyCache.size === 0 || (this.executor.app = this.service.initialize()), receive(this, io);',
  },
  'a Redis client counts against maxclients after it has left': {
    file: 'impl/resp/admission.ts',
    find: 'this.#admitted.delete(connection);',
    replace: '',
  },
  'an answered poll is still charged to its client': {
    file: 'impl/store/watchers.ts',
    find: 'this.#counts.delete(client);',
    replace: '{}',
  },
  'each Redis command leaves a timer': {
    file: 'impl/resp/respServer.ts',
    find: 'this.#bufferedBytes += bytes;',
    replace:
      'this.#bufferedBytes += bytes; for (const ms of [1e6, 2e6, 3e6, 4e6]) setTimeout(() => {}, ms).unref();',
  },
  'a store without timers gets ticks': {
    file: TIMEKEEPER,
    find: 'time.size + time.waiters.size > 0',
    replace: 'time.timersSet > 0',
  },
  'a server polls its capacity in a busy loop': {
    file: 'impl/server/capacityWatch.ts',
    find: 'setInterval(poll, POLL_MS)',
    replace: 'setInterval(poll, 4)',
  },
  'keys in transit count as moved': {
    file: 'impl/sht/client/arrange.ts',
    find: 'isDone = false;',
    replace: 'isDone &&= segment.owner === undefined;',
  },
  'members count as changed before the change is in force': {
    file: 'impl/rsl/client/changeMembers.ts',
    find: "if (step.type === 'done')",
    replace: "if (step.type === 'done' || cluster.members?.voters.includes(goal.joining))",
  },
  'rsl-admin does not wait for the new leader': {
    file: 'harness/commands/operate/rslAdminCommand.ts',
    find: 'await administrator.transferLeadership(index, signal);',
    replace: 'administrator.transferLeadership(index, signal).catch(() => {});',
  },
  'a backup has the state of the first one': {
    file: 'impl/rsl/administration.ts',
    find: 'chunks: snapshotOf(r.executor.app)',
    replace:
      'chunks: (r.cached ??= [...{ [Symbol.iterator]: () => snapshotOf(r.executor.app) }]).values()',
  },
  'an import overwrites a key that has a time to live': {
    file: 'harness/tools/transfer/importer.ts',
    find: 'key, ttl: MAX_TTL + 1 }',
    replace: 'key, ttl: 0 }',
  },
  'an export reports another revision': {
    file: 'harness/commands/operate/storeExportCommand.ts',
    find: ' at revision ',
    replace: ' at revision 1',
  },
} as const satisfies Readonly<Record<string, Patch>>;
