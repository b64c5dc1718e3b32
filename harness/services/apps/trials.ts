/**
 * # What the applications are asked when they are checked
 *
 * Texts as anyone may send them, as UTF-8 and as bytes that are none; and counters that have
 * already counted so far that a number of 32, 53 or 64 bits is about to end.
 */
import fc from 'fast-check';
import { CounterService } from '../../../impl/apps/counter.ts';
import { KeyValueService } from '../../../impl/apps/keyValue.ts';
import type { ServiceClass } from '../../../impl/apps/service.ts';
import { StoreService, storesWithin } from '../../../impl/apps/store.ts';
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import type { Application } from '../../../spec/apps/application.ts';
import { counter, INCREMENT } from '../../../spec/apps/counter.ts';
import { ENTRY_BYTES, keyValue, keyValueWithin } from '../../../spec/apps/keyValue.ts';
import { store, storeWithin } from '../../../spec/apps/store.ts';
import { encodeManagement, encodeRequest } from '../../../spec/apps/storeMessages.ts';
import { LONGEST_TTL } from '../../../spec/apps/storeTime.ts';
import { type Bytes, i32, u64 } from '../../../spec/framework/bytes.ts';
import type { Arbitrary } from '../../search/campaign/arbitrary.ts';
import { storeMessages } from './storeArbitraries.ts';

/** A service that runs, the application that it is meant to be, and what makes sense to ask. */
export interface Trial {
  readonly service: ServiceClass;
  readonly application: Application;
  readonly requests: Arbitrary<Uint8Array>;
}

const TEXT: fc.Arbitrary<Bytes> = fc.oneof(
  fc.constantFrom('a', 'b', 'c', 'ab'),
  fc
    .string({ unit: 'grapheme', maxLength: 3 })
    .map((text) => String.fromCharCode(...new TextEncoder().encode(text))),
  fc.constantFrom(
    '\xef\xbb\xbfa',
    '\xef\xbf\xbd',
    '\xff',
    '\xed\xa0\x80',
    '\xf0\x90\x80',
    '\xe2\x82',
  ),
  fc.uint8Array({ maxLength: 6 }).map((bytes) => String.fromCharCode(...bytes)),
);

export const field = (bytes: Bytes): Bytes => i32(bytes.length) + bytes;

const KEY_VALUE_REQUESTS = fc
  .oneof(
    TEXT.map((key) => i32(1) + field(key)),
    fc.tuple(TEXT, TEXT).map(([key, value]) => i32(2) + field(key) + field(value)),
    TEXT.map((key) => i32(3) + field(key)),
  )
  .map(ofBytes);

export const COUNTER: Trial = {
  service: CounterService,
  application: counter,
  requests: fc.constant(ofBytes(INCREMENT)),
};

/** A counter that has counted so far. */
export function counterFrom(count: bigint): Trial {
  const begun = ofBytes(u64(count));
  const service: ServiceClass = {
    serviceName: CounterService.serviceName,
    initialize: () => CounterService.deserialize(begun),
    deserialize: CounterService.deserialize,
  };
  return { ...COUNTER, service, application: { ...counter, initial: count } };
}

/** Counters whose numbers end soon. */
export const FAR_COUNTERS: readonly Trial[] = [32n, 53n, 64n].map((bits) =>
  counterFrom(2n ** bits - 2n),
);

export const KEY_VALUE: Trial = {
  service: KeyValueService,
  application: keyValue,
  requests: KEY_VALUE_REQUESTS,
};

const SMALL = { keys: 3, keyLength: 2, valueLength: 3, reply: 12 };

/** A key-value store that is soon full, keeps short texts only, and hands out each entry alone. */
export const SMALL_KEY_VALUE: Trial = {
  service: KeyValueService.within(SMALL, 1),
  application: keyValueWithin(SMALL),
  requests: KEY_VALUE_REQUESTS,
};

/** Room for two entries with short texts. */
const LIMITS_IN_BYTES = { ...SMALL, keyLength: 6, valueLength: 6, stateBytes: 2 * ENTRY_BYTES + 8 };

/** A key-value store whose budget is soon used up, and which hands out each entry alone. */
export const FULL_KEY_VALUE: Trial = {
  service: KeyValueService.within(LIMITS_IN_BYTES, 1),
  application: keyValueWithin(LIMITS_IN_BYTES),
  requests: KEY_VALUE_REQUESTS,
};

/** Few keys, in an order that is not that of their characters in UTF-16 or in an alphabet. */
const KEY: fc.Arbitrary<Bytes> = fc.constantFrom('', 'a', 'aa', 'b', 'B', '\0', '\xff', '\xffa');
const LONG_NUMBERS = ['9223372036854775807', '-9223372036854775808', '9223372036854775808'];
const VALUE: fc.Arbitrary<Bytes> = fc.oneof(
  fc.constantFrom('', '1', '-5', '12', '007', '-0', '\xff\0', ...LONG_NUMBERS),
  TEXT,
);

const { request: REQUEST, management: MANAGEMENT } = storeMessages(
  {
    key: KEY,
    value: VALUE,
    integer: fc.constantFrom(1n, -1n, 0n, 2n ** 63n - 1n, -(2n ** 63n)),
    natural: fc.constantFrom(0, 1, 1, 1, 2, 2, 3, 5, 9, LONGEST_TTL + 1),
    count: fc.constantFrom(0, 1, 2, 100, -1),
    yesOrNo: fc.boolean(),
  },
  5,
);

/** Few times, so that many ticks continue the store's time. */
const TICK = fc
  .tuple(fc.constantFrom(0, 3, 6), fc.nat(3))
  .map(([from, seen]) => encodeManagement({ type: 'tick', from, to: from + 3, seen }));

const EXPIRING = fc.tuple(KEY, fc.integer({ min: 1, max: 4 })).map(([key, ttl]) =>
  encodeRequest({
    ...{ type: 'transaction', conditions: [], otherwise: [] },
    operations: [
      { type: 'set', key, value: '1' },
      { type: 'expire', key, ttl },
    ],
  }),
);

const STORE_REQUESTS = fc
  .oneof(
    { weight: 12, arbitrary: REQUEST.map(encodeRequest) },
    { weight: 2, arbitrary: MANAGEMENT.map(encodeManagement) },
    { weight: 2, arbitrary: fc.constant(encodeManagement({ type: 'upgrade', version: 2 })) },
    { weight: 2, arbitrary: EXPIRING },
    { weight: 4, arbitrary: TICK },
  )
  .map(ofBytes);

export const STORE: Trial = {
  service: StoreService,
  application: store,
  requests: STORE_REQUESTS,
};

const SMALL_STORE_LIMITS = {
  keys: 4,
  keyBytes: 1,
  valueBytes: 6,
  repliesBytes: 30,
  rangeEntries: 3,
  rangeBytes: 25,
  expiredAtOnce: 1,
  changesBytes: 4 * ENTRY_BYTES,
  changedValueBytes: 2,
};

/** A store whose limits are soon reached, and which hands out each entry alone. */
export const SMALL_STORE: Trial = {
  service: storesWithin(SMALL_STORE_LIMITS, 1),
  application: storeWithin(SMALL_STORE_LIMITS),
  requests: STORE_REQUESTS,
};

const STORE_BUDGET = { ...SMALL_STORE_LIMITS, stateBytes: 2 * ENTRY_BYTES + 8 };

/** A store whose budget is soon used up. */
export const FULL_STORE: Trial = {
  service: storesWithin(STORE_BUDGET, 1),
  application: storeWithin(STORE_BUDGET),
  requests: STORE_REQUESTS,
};
