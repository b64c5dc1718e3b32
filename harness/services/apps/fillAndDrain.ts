/**
 * # Sequences that fill and drain a store
 *
 * A sequence consists of *sweeps*, which alternately set and delete a run of keys. So the store's entries, timers, lock
 * queues and change log grow over many of its internal pages, and shrink again. Snapshots are read meanwhile. Restores
 * are rare, because they rebuild the structures that a long history may have damaged, and would hide the bug.
 */
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import type { Application } from '../../../spec/apps/application.ts';
import * as tables from '../../../spec/apps/storeMessages.ts';
import type { StoreState } from '../../../spec/apps/storeState.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { distinctValue, sweeps } from '../../simulator/clients/sweeps.ts';
import type { Random } from '../../simulator/random.ts';
import { RESTORE_METHODS, type ServiceEvent } from './guidedEvents.ts';
import { storeRequests } from './storeRequests.ts';

const KEY_COUNTS = [12, 24, 48];
const EVENTS_PER_KEY = 7;
/** Keys share prefixes, and one may be the immediate successor of another. All are UTF-8. */
const KEY_PARTS = ['\0', 'a', 'b', '\xc3\xa9'];
const MAX_KEY_PARTS = 5;
const LONG_KEY_RATES = [0, 0, 0.1];
/** The maximum lengths of values, in pages. A page holds only values of up to an eighth of its size. */
const VALUE_PAGES = [0.02, 0.12, 0.12, 0.3, 2];
const MAX_TTL = 12;
/** The probabilities of other events, for each key of a sweep. */
const RATES = { otherRequest: 0.15, tick: 0.15, snapshot: 0.04, abandon: 0.01, restore: 0.005 };
const CHUNK_RATES = [0.03, 0.3];
const MAX_READ_SNAPSHOTS = 2;

function randomKeys(pageBytes: number, random: Random): readonly Bytes[] {
  const count = random.pick(KEY_COUNTS);
  const longRate = random.pick(LONG_KEY_RATES);
  const keys = new Set<Bytes>();
  while (keys.size < count) {
    const parts = Array.from({ length: random.below(MAX_KEY_PARTS) }, () => random.pick(KEY_PARTS));
    keys.add(parts.join('').padEnd(random.happens(longRate) ? random.below(2 * pageBytes) : 0));
  }
  return [...keys].sort();
}

function* snapshotEvents(chunkRate: number, bytes: number, random: Random): Iterable<ServiceEvent> {
  const chunk = { type: 'readPiece', of: random.below(MAX_READ_SNAPSHOTS) } as const;
  if (random.happens(RATES.snapshot)) yield { type: 'snapshot' };
  if (random.happens(chunkRate)) yield random.pick([chunk, { ...chunk, scratchBytes: bytes }]);
  if (random.happens(RATES.abandon)) yield { ...chunk, abandons: true };
  if (random.happens(RATES.restore))
    yield { type: 'restore', method: random.pick(RESTORE_METHODS) };
}

/** `store` is the store's specification, which tracks the state. Without it, only `set`, `delete` and `get` occur. */
export function fillAndDrain(
  pageBytes: number,
  random: Random,
  store?: Application,
): readonly ServiceEvent[] {
  const keys = randomKeys(pageBytes, random);
  const lengths = [0, 1, 2].map(() => Math.floor(pageBytes * random.pick(VALUE_PAGES)));
  const value = (): Bytes => distinctValue(lengths, random);
  const ttl = (): number => 1 + random.below(MAX_TTL);
  const generate = storeRequests({ keys, values: [value(), value()], lengths: [1, 4] }, random);
  const chunkRate = random.pick(CHUNK_RATES);
  const timerRate = store ? random.pick([0, 0.3, 1]) : 0;
  const waiterRate = store ? random.pick([0, 0, 0.4]) : 0;
  const events: ServiceEvent[] = [];
  let state = store?.initial as StoreState;
  const submitBytes = (request: Bytes): void => {
    events.push({ type: 'ask', request: ofBytes(request) });
    if (store) state = store.handle(state, request).state as StoreState;
  };
  const submit = (request: tables.StoreRequest): void => submitBytes(tables.encodeRequest(request));

  submitBytes(tables.encodeManagement({ type: 'upgrade', version: tables.LATEST_VERSION }));
  for (const sweep of sweeps(keys, random)) {
    if (events.length > EVENTS_PER_KEY * keys.length * (1 + timerRate)) break;
    for (const key of sweep.keys) {
      submit(sweep.isFilling ? { type: 'set', key, value: value() } : { type: 'delete', key });
      if (sweep.isFilling && random.happens(timerRate)) submit({ type: 'expire', key, ttl: ttl() });
      while (sweep.isFilling && random.happens(waiterRate))
        submit({ type: 'enqueue', key, value: value(), ttl: ttl() });
      if (store && random.happens(RATES.otherRequest)) submitBytes(generate(state));
      if (store && random.happens(RATES.tick)) submitBytes(nextTick(state));
      events.push(...snapshotEvents(chunkRate, pageBytes, random));
    }
    if (!store) continue;
    const key = random.pick(keys);
    const since = Math.max(0, state.changes.revision - random.below(keys.length));
    submit({ type: 'range', from: key, to: '', limit: keys.length, keysOnly: false });
    submit({ type: 'changes', prefix: random.pick(['', key]), since });
  }
  for (const key of keys) submit({ type: 'get', key });
  return [...events, { type: 'restore', method: random.pick(RESTORE_METHODS) }];
}

const nextTick = ({ time }: StoreState): Bytes =>
  tables.encodeManagement({ type: 'tick', from: time.now, to: time.now + 1, seen: time.timersSet });
