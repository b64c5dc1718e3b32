/**
 * # What rights guarantee
 *
 * `storeUsers.ts` decides which requests a user may make. This module states what those rules must achieve. It shares no
 * code with them and mentions no type of request, so it also holds for requests that are added later.
 *
 * - **Confidentiality** (noninterference): a reply does not depend on a key that the user may not read.
 * - **Integrity**: a request does not change a key that the user may not write.
 *
 * The store's totals are public: its revision, its number of keys and of times to live, how many timers it has set,
 * whether it is full, which revisions it has forgotten, and where its commits end.
 */
import type { Bytes } from '../framework/bytes.ts';
import { equal } from '../framework/equal.ts';
import { clause, type Verdict } from '../framework/verdict.ts';
import type { Right } from './storeMessages.ts';
import type { StoreState } from './storeState.ts';

/** Executes one request of the user in a state. */
type Execute = (state: StoreState) => { readonly state: StoreState; readonly reply: Bytes };

export function isolation(s: StoreState, rights: readonly Right[], execute: Execute): Verdict {
  const mayWrite = (key: Bytes): boolean => isGranted(rights, 'write', key);
  const mayRead = (key: Bytes): boolean => mayWrite(key) || isGranted(rights, 'read', key);
  const { state: t, reply } = execute(s);
  const withoutSecrets = renamed(s, (key) => (mayRead(key) ? key : disguised(key, rights)));
  return (
    clause(
      'a reply does not depend on a key that the user may not read',
      reply === execute(withoutSecrets).reply,
    )
    ?? clause(
      'a user does not change a key that it may not write',
      [...s.entries.keys(), ...t.entries.keys()].every(
        (key) => mayWrite(key) || equal(stateOfKey(s, key), stateOfKey(t, key)),
      ),
    )
    ?? clause('a user does not change users or rights', equal(s.users, t.users))
  );
}

/** True if a right of this type matches the key, and none with a longer prefix does. */
function isGranted(rights: readonly Right[], type: Right['type'], key: Bytes): boolean {
  const matching = rights.filter(({ prefix }) => key.startsWith(prefix));
  return matching.some(
    (right) =>
      right.type === type && matching.every(({ prefix }) => right.prefix.startsWith(prefix)),
  );
}

const stateOfKey = ({ entries, revisions, time, waiters }: StoreState, key: Bytes) => [
  entries.get(key),
  revisions.stamps.get(key),
  time.timers.get(key),
  time.deadlines.get(key),
  waiters.filter((waiter) => waiter.key === key),
];

/** Another key with the same rights, which no request can name, because its last character is not a byte. */
function disguised(key: Bytes, rights: readonly Right[]): string {
  let byte = 0;
  while (rights.some(({ prefix }) => prefix.startsWith(key + String.fromCharCode(byte)))) byte++;
  return key + String.fromCharCode(byte, 0x100);
}

/** Unlike removing keys, renaming them leaves the totals as they are. */
function renamed(s: StoreState, rename: (key: Bytes) => string): StoreState {
  const renameKeys = <Value>(map: ReadonlyMap<Bytes, Value>) =>
    new Map([...map].map(([key, value]) => [rename(key), value]));
  const kept = new Map(
    [...s.changes.kept].map(([revision, change]) => [
      revision,
      { ...change, key: rename(change.key) },
    ]),
  );
  return {
    ...s,
    entries: renameKeys(s.entries),
    revisions: { ...s.revisions, stamps: renameKeys(s.revisions.stamps) },
    time: { ...s.time, timers: renameKeys(s.time.timers), deadlines: renameKeys(s.time.deadlines) },
    waiters: s.waiters.map((waiter) => ({ ...waiter, key: rename(waiter.key) })),
    changes: { ...s.changes, kept },
  };
}
