/** # Mutants of the application implementations, killed at B6 unless B0 fails first */
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../mutant.ts';

const COUNTER = 'impl/apps/counter.ts';
const KEY_VALUE = 'impl/apps/keyValue.ts';
const ENTRIES = 'impl/apps/entryMap.ts';
const FIELDS = 'impl/apps/fields.ts';
const SPEC = 'spec/apps/keyValue.ts';

const REPLY = 'the reply is that of the application';
const STATE = 'the state is that of the application';
const RESTORED = 'the deserialized state is the serialized one';
/** Some sequences begin in a restored state. */
const INITIAL = 'the initial state is that of the application';
const SNAPSHOT = 'a snapshot is the state at the time of the call';
const RESTORABLE = 'every valid state can be deserialized';
const REJECTS_INVALID = 'deserialize refuses bytes that are not a state';

/** The test driver without replicas, which dominate a campaign's running time. */
const ALONE = 'applications alone';

/** A small byte budget, and a reply cache that holds all clients, so that B7 is checked. */
const FULL = {
  compatible: false,
  settings: { application: 'kv', storeBytes: 304, cachedReplies: 255, clients: 6 },
} as const;

type AppMutant = ServiceMutant & Partial<Pick<ServiceMutant, 'caughtBy'>>;

const counter: readonly AppMutant[] = [
  ...bugsIn(COUNTER, killedBy(REPLY), {
    'replies with the previous count': [
      [
        '    if (isIncrement(request)) {\n',
        '    const before = this.serialize();\n    if (isIncrement(request)) {\n',
      ],
      ['    }\n    return this.serialize();', '    }\n    return before;'],
    ],
  }),
  ...bugsIn(COUNTER, killedBy('a service does not change bytes that it has returned'), {
    'writes every reply into the same bytes': [
      ['const bytes = new Uint8Array(BYTES);', 'const bytes = THE_BYTES;'],
      ['const BYTES = 8;', 'const BYTES = 8;\nconst THE_BYTES = new Uint8Array(8);'],
    ],
  }),
];

const keyValue: readonly AppMutant[] = [
  ...bugsIn(
    'impl/apps/entryPage.ts',
    killedBy([REPLY, STATE, SNAPSHOT, 'serialize throws no error']),
    {
      'keeps the long values that have left a split page': [
        'this.#external = this.#external?.slice(0, count);',
        '',
      ],
    },
  ),
  ...bugsIn(KEY_VALUE, killedBy(REPLY), {
    'replies to a delete as if it were a set': [
      '? DELETE_FOUND : DELETE_NOT_FOUND',
      '? SET_SUCCESS : DELETE_NOT_FOUND',
    ],
  }),
  ...bugsIn(ENTRIES, killedBy([REPLY, STATE]), {
    'keeps the value that was set first': [
      'const previous = values.lengthOf(encoded);\n',
      'const previous = values.lengthOf(encoded);\n    if (previous !== undefined) return true;\n',
    ],
  }),
  ...bugsIn(ENTRIES, killedBy([STATE, RESTORED]), {
    'serialises entries in reverse order': [
      '[...this.keys()].sort()',
      '[...this.keys()].reverse()',
    ],
  }),
  ...bugsIn(KEY_VALUE, killedBy(REPLY, {}, ALONE), {
    'measures values in bytes': [
      '(value.length > valueLength && exceedsLength(bytesOf(value), valueLength))',
      'value.length > valueLength',
    ],
  }),
  ...bugsIn(KEY_VALUE, killedBy([REPLY, STATE, RESTORED], {}, ALONE), {
    'decodes keys as Latin-1': [
      `    const key = bytes.toString('utf8', 2 * LENGTH_BYTES, keyEnd);
    const value =`,
      `    const key = bytes.toString('latin1', 2 * LENGTH_BYTES, keyEnd);
    const value =`,
    ],
    'drops the byte order mark of a value': [
      'const value = readUtf8(bytes, keyEnd + LENGTH_BYTES);',
      "const value = readUtf8(bytes, keyEnd + LENGTH_BYTES).replace(/^\\xef\\xbb\\xbf/, '');",
    ],
  }),
];

/** Bugs in the byte budget. */
const budget: readonly AppMutant[] = [
  ...bugsIn(ENTRIES, killedBy([REPLY, RESTORABLE], {}, ALONE), {
    'rejects an entry that fits exactly': [
      '+ growth > this.#stateBytes',
      '+ growth >= this.#stateBytes',
    ],
  }),
  ...bugsIn(ENTRIES, killedBy([REPLY, REJECTS_INVALID], {}, ALONE), {
    'ignores the overhead of an entry': [
      '+ growth > this.#stateBytes',
      '+ growth - ENTRY_BYTES > this.#stateBytes',
    ],
    'loses its budget when it is restored': [
      'deserialize: (state) => runToCompletion(create()',
      'deserialize: (state) => runToCompletion(create(Number.POSITIVE_INFINITY)',
    ],
  }),
  ...bugsIn(SPEC, killedBy([REPLY, STATE, RESTORABLE, REJECTS_INVALID], {}, ALONE), {
    'is specified to count keys only': [
      '+ ofUtf8(key).length + ofUtf8(value).length',
      '+ ofUtf8(key).length',
    ],
  }),
  ...bugsIn(SPEC, killedBy(REPLY, {}, ALONE), {
    'is specified to be full for new keys only': [
      'return storeFits(after, limits)',
      'return store.has(key) || storeFits(after, limits)',
    ],
  }),
];

/** Bugs in states that are transferred incrementally. */
const snapshots: readonly AppMutant[] = [
  ...bugsIn(ENTRIES, killedBy([RESTORED, INITIAL], {}, ALONE), {
    'restores only what it reads in the first step': [
      'while (offset < bytes.length) {\n        offset = this.#read',
      'if (offset < bytes.length) {\n        offset = this.#read',
    ],
  }),
];

/** Bugs in both the implementation and the specification, which only the clients' history exposes (B7). */
const sharedWithSpec: readonly AppMutant[] = [
  {
    name: 'seems full with a single key in it, and is specified so',
    clauses: ['a store is not full that held more before or after'],
    patches: [
      patch(
        KEY_VALUE,
        '    return this.#entries.put(key, value) ? SET_SUCCESS',
        `    const { size } = this.#entries;
    if (key === 'x' && size === 1 && this.#entries.get(key) === undefined) return SET_FAILURE;
    return this.#entries.put(key, value) ? SET_SUCCESS`,
      ),
      patch(
        SPEC,
        'return storeFits(after, limits)\n',
        "return storeFits(after, limits) && (key !== 'x' || store.size !== 1 || store.has(key))\n",
      ),
    ],
  },
];

const forApplication = (
  application: string,
  mutants: readonly AppMutant[],
): readonly ServiceMutant[] =>
  mutants.map((mutant) => ({
    caughtBy: 'B6',
    options: { settings: { application } },
    ...mutant,
  }));

const STORE = 'impl/store/machine/store.ts';
const OPERATIONS = 'impl/store/machine/storeOperations.ts';
const KEYSPACE = 'impl/store/machine/keyspace.ts';
const STORE_SNAPSHOT = 'impl/store/machine/storeSnapshot.ts';
const TIME = 'impl/store/machine/storeTime.ts';
const PAGES = 'impl/apps/pagedMap.ts';

const THROWS = 'handleRequest throws no error';

const SETTINGS = { settings: { application: 'store' } };

export const store: readonly ServiceMutant[] = [
  ...bugsIn(PAGES, killedBy([REPLY, STATE], {}, ALONE), {
    'store: skips the first key of each further page in a range': [
      '      index = 0;',
      '      index = 1;',
    ],
  }),
  ...bugsIn(PAGES, killedBy(SNAPSHOT, {}, ALONE), {
    'store: deletes a key that a snapshot has yet to read': [
      'this.#remove(this.#seekForChange(key),',
      'this.#soughtKey = undefined;\n    this.#remove(this.#page(this.#pageIndex),',
    ],
  }),
  ...bugsIn(OPERATIONS, killedBy([REPLY, THROWS], SETTINGS), {
    'store: executes operations whatever the value is': [
      "if (condition.type === 'is') return isSameValue(current, condition.value);",
      "if (condition.type === 'is') return current !== undefined;",
    ],
  }),
  ...bugsIn(OPERATIONS, killedBy(REPLY, {}, ALONE), {
    'store: lists one entry more than requested': [
      'entries.length >= Math.min(limit, rangeEntries)',
      'entries.length > Math.min(limit, rangeEntries)',
    ],
    'store: reports more entries at the end of a range': [
      "if (to !== '' && key >= to) break;",
      "if (to !== '' && key >= to) more = true;\n      if (more) break;",
    ],
  }),
  ...bugsIn(OPERATIONS, killedBy([REPLY, STATE, SNAPSHOT], {}, ALONE), {
    'store: leaves a part of a failed transaction behind': ['      undo(keyspace, undoLog);\n', ''],
    'store: rolls changes back in the wrong order': ['undoLog.toReversed()', 'undoLog'],
  }),
  ...bugsIn(STORE, killedBy([REPLY, STATE], SETTINGS), {
    'store: executes a new request before the upgrade': [
      'decodeRequest(bytes, this.version)',
      'decodeRequest(bytes)',
    ],
    'store: does not check the rights in the second branch': [
      'isAllowed(request.user, request.request)',
      'isAllowed(request.user, { ...request.request, otherwise: [] })',
    ],
  }),
  ...bugsIn('impl/store/machine/storeUsers.ts', killedBy([REPLY, STATE], {}, ALONE), {
    'store: checks only the first key of a range': ['while (key < to)', 'while (false)'],
    'store: lets the shortest prefix win': [
      'right.prefix.length > longest.prefix.length',
      'right.prefix.length < longest.prefix.length',
    ],
    'store: admits the key of a removed user': ['this.#byKey.delete(key);', ''],
  }),
  ...bugsIn(STORE_SNAPSHOT, killedBy([REPLY, STATE, SNAPSHOT], {}, ALONE), {
    'store: forgets timers in a snapshot': [
      'recordChunks(store, keyspace, concatenate(timers))',
      'recordChunks(store, keyspace, [])',
    ],
  }),
  ...bugsIn(OPERATIONS, killedBy([REPLY, STATE, SNAPSHOT], {}, ALONE), {
    'store: keeps the timer of a key that is set again': [
      'return keyspace.overwrite(key, operation.value);',
      'return keyspace.write(key, operation.value, STORED);',
    ],
    'store: notifies watchers of the writes of a failed transaction': [
      'keyspace.uncommitted = new UncommittedChanges();',
      '',
    ],
  }),
  ...bugsIn(OPERATIONS, killedBy(REPLY, {}, ALONE), {
    'store: compares only the first 64 bytes of values': [
      'isSameValue(current, condition.value)',
      'current?.length === condition.value.length && isSameValue(current.slice(0, 64), condition.value.slice(0, 64))',
    ],
    'store: executes only the first operation of the second branch': [
      'holds ? operations : otherwise)',
      'holds ? operations : otherwise.slice(0, 1))',
    ],
    'store: reports for every failed transaction that its conditions held': [
      "{ type: 'aborted', holds, index",
      "{ type: 'aborted', holds: true, index",
    ],
  }),
  {
    ...killedBy(REPLY, {}, ALONE),
    name: 'store: does not count restored timers that run',
    patches: [
      patch(STORE, '  version = 1;', '  version = 1;\n  uncounted = 0;'),
      patch(
        STORE,
        'expiring = this.time.size;',
        'expiring = Math.max(0, this.time.size - this.uncounted);',
      ),
      patch(
        STORE_SNAPSHOT,
        '        time.set(key, timer.type',
        "        if (timer.type === 'running') store.uncounted++;\n        time.set(key, timer.type",
      ),
    ],
  },
  ...bugsIn(KEYSPACE, killedBy([REPLY, STATE, SNAPSHOT, RESTORED], {}, ALONE), {
    'store: gives all keys of a transaction one revision': [
      ' + (this.uncommitted?.count ?? 0) + 1',
      ' + 1',
    ],
    'store: does not count the removal of a timer': [
      '    this.#countTimerChange(key, value);\n    return true;',
      '    return true;',
    ],
    'store: ends a commit after each change': ['changes.revision > this.committed', 'false'],
    'store: keeps the timers of a deleted prefix': [
      'isBulk ? [time, time.deadlines] : []',
      'isBulk ? [time.deadlines] : []',
    ],
  }),
  ...bugsIn(OPERATIONS, killedBy([REPLY, STATE, SNAPSHOT, RESTORED], {}, ALONE), {
    'store: accepts a later revision in a condition': [
      '?.revision === condition.revision',
      '?.revision <= condition.revision',
    ],
    'store: leaves a prefix deleted when its transaction fails': ['undoLog?.push(deleted);', ''],
  }),
  ...bugsIn(FIELDS, killedBy(REPLY, {}, ALONE), {
    'store: treats equal values of a megabyte as different': [
      "(typeof a !== 'string' || typeof b !== 'string')",
      'typeof a !== typeof b',
    ],
  }),
  ...bugsIn(TIME, killedBy([REPLY, STATE, SNAPSHOT, RESTORED], {}, ALONE), {
    'store: counts a stale tick': ['from !== this.now || ', ''],
    'store: starts a timer at the time before the tick': [
      'this.start(to, seen)',
      'this.start(from, seen)',
    ],
    'store: starts timers that a tick has not seen': ['if (number <= seen) ', ''],
    'store queue: never expires a waiter': ['this.waiters.start(to, seen);', ''],
  }),
  ...bugsIn(
    'impl/store/machine/storeQueues.ts',
    killedBy([REPLY, STATE, SNAPSHOT, RESTORED], {}, ALONE),
    {
      'store queue: serves the last waiter first': [
        'this.#byKey.get(key)?.values().next().value',
        '[...(this.#byKey.get(key)?.values() ?? [])].pop()',
      ],
      'store queue: moves a renewed waiter to the end': [
        'this.#byKey.set(waiter.key, ',
        'queue.delete(waiter.value);\n    this.#byKey.set(waiter.key, ',
      ],
      'store queue: reports the turn of a future ticket': [' || ticket > this.#time.timersSet', ''],
    },
  ),
  ...bugsIn(STORE_SNAPSHOT, killedBy([REPLY, STATE, SNAPSHOT, RESTORED], {}, ALONE), {
    'store queue: is missing from snapshots': ['keyspace.queues.snapshot(),', ''],
  }),
  ...bugsIn(
    'impl/store/machine/storeLocks.ts',
    killedBy([REPLY, STATE, SNAPSHOT, RESTORED], {}, ALONE),
    {
      'store queue: hands over a key without a timer': [
        '=== STORED) keyspace.setExpiry(key, { timer })',
        '=== STORED) continue',
      ],
      'store queue: hands over keys in order of deletion': [
        '.sort((a, b) => a.ticket - b.ticket)',
        '',
      ],
    },
  ),
].map((mutant) => ({ caughtBy: 'B6', ...mutant }));

export const applications: readonly ServiceMutant[] = [
  ...forApplication('counter', counter),
  ...forApplication('kv', [...keyValue, ...budget, ...snapshots]),
  ...store,
  ...forApplication('kv', sharedWithSpec).map((mutant) => ({
    ...mutant,
    caughtBy: 'B7' as const,
    options: FULL,
  })),
];
