import { describe, expect, test } from 'vitest';
import { CounterService } from '../../../impl/apps/counter.ts';
import { KeyValueService } from '../../../impl/apps/keyValue.ts';
import type { ServiceClass } from '../../../impl/apps/service.ts';
import { ofBytes } from '../../../refinement/framework/byteStrings.ts';
import { counter } from '../../../spec/apps/counter.ts';
import { keyValue } from '../../../spec/apps/keyValue.ts';
import { i32 } from '../../../spec/framework/bytes.ts';
import { checkService, type ServiceTrial } from './checkService.ts';
import * as trials from './trials.ts';
import { field } from './trials.ts';

const COUNTER: ServiceTrial = { requests: trials.COUNTER.requests, seed: 1, runs: 400 };
const KEY_VALUE: ServiceTrial = { requests: trials.KEY_VALUE.requests, seed: 1, runs: 400 };

const check = ({ service, application, requests }: trials.ApplicationTrial, runs = 400) =>
  checkService(service, application, { requests, seed: 1, runs });

describe('the built-in services', () => {
  test('the counter matches its specification', () => {
    expect(check(trials.COUNTER)).toBeUndefined();
  });

  test('the counter matches beyond 2³², 2⁵³ and 2⁶⁴', () => {
    for (const trial of trials.NEAR_OVERFLOW_COUNTERS) expect(check(trial, 50)).toBeUndefined();
  });

  test('the key-value store matches its specification', () => {
    expect(check(trials.KEY_VALUE)).toBeUndefined();
  });

  test('the key-value store enforces the specified limits', () => {
    expect(check(trials.SMALL_KEY_VALUE)).toBeUndefined();
  });

  test('the key-value store enforces the specified byte budget', () => {
    expect(check(trials.FULL_KEY_VALUE)).toBeUndefined();
  });

  test.each([
    ['matches its specification', trials.STORE],
    ['enforces the specified limits', trials.SMALL_STORE],
    ['enforces the specified byte budget', trials.FULL_STORE],
  ])('the store %s', (_, trial) => {
    expect(check(trial, 50)).toBeUndefined();
  });
});

/** Wraps a correct service class with hooks that alter its requests, replies and states. */
function withBugs<S extends { serialize(): Uint8Array; handleRequest(r: Uint8Array): Uint8Array }>(
  correct: ServiceClass<S>,
  bugs: {
    readonly request?: (request: Uint8Array, service: S) => Uint8Array;
    readonly reply?: (reply: Uint8Array, request: Uint8Array, service: S) => Uint8Array;
    readonly serialized?: (state: Uint8Array) => Uint8Array;
    readonly restore?: (state: Uint8Array) => Uint8Array;
  },
): ServiceClass {
  const { request: alterRequest = (r) => r, reply: alterReply = (r) => r } = bugs;
  const { serialized = (s) => s, restore = (s) => s } = bugs;
  const wrap = (service: S) => ({
    handleRequest: (request: Uint8Array) =>
      alterReply(service.handleRequest(alterRequest(request, service)), request, service),
    serialize: () => serialized(service.serialize()),
  });
  return {
    serviceName: correct.serviceName,
    initialize: () => wrap(correct.initialize()),
    deserialize: (state) => wrap(correct.deserialize(restore(state))),
  };
}

const hasType = (type: number, bytes: Uint8Array): boolean =>
  bytes.length >= 4 && Buffer.from(bytes).readInt32BE() === type;

const withLastByte = (bytes: Uint8Array, last: number): Uint8Array => {
  const changed = bytes.slice();
  changed[changed.length - 1] = last;
  return changed;
};

/** Splits a serialised key-value state into its entries. */
function splitEntries(state: Uint8Array): readonly Uint8Array[] {
  const result: Uint8Array[] = [];
  const bytes = Buffer.from(state);
  for (let offset = 0; offset < bytes.length;) {
    const valueOffset = offset + 4 + bytes.readInt32BE(offset);
    const end = valueOffset + 4 + bytes.readInt32BE(valueOffset);
    result.push(bytes.subarray(offset, end));
    offset = end;
  }
  return result;
}

const join = (chunks: readonly Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(chunks));

/** Drops the byte order mark from the key of a get request, as .NET would. */
const stripByteOrderMark = (bytes: Uint8Array): Uint8Array => {
  const text = Buffer.from(bytes).toString('latin1');
  if (!hasType(1, bytes) || !text.startsWith('\xef\xbb\xbf', 8)) return bytes;
  return ofBytes(i32(1) + field(text.slice(11)));
};

describe('checkService', () => {
  test.each<[string, ServiceClass, RegExp]>([
    [
      'replies to a delete as if it were a set',
      withBugs(KeyValueService, { reply: (r) => (hasType(5, r) ? withLastByte(r, 3) : r) }),
      /the reply is/,
    ],
    [
      'keeps deleted keys',
      withBugs(KeyValueService, {
        request: (r) => (hasType(3, r) ? join([Uint8Array.of(0, 0, 0, 1), r.subarray(4)]) : r),
        reply: (r, request) =>
          hasType(3, request) && r.length !== 4
            ? Uint8Array.of(0, 0, 0, 5)
            : hasType(3, request) && hasType(2, r)
              ? Uint8Array.of(0, 0, 0, 6)
              : r,
      }),
      /the (reply|state|deserialized state) is/,
    ],
    [
      'serialises entries in the wrong order',
      withBugs(KeyValueService, {
        serialized: (state) => join([...splitEntries(state)].reverse()),
      }),
      /the state is|the deserialized state is/,
    ],
    [
      'pads a short request with zeros',
      withBugs(KeyValueService, {
        request: (r) => (r.length < 8 ? join([r, new Uint8Array(8 - r.length)]) : r),
      }),
      /the reply is/,
    ],
    [
      'ignores trailing bytes after a key',
      withBugs(KeyValueService, {
        request: (r) => {
          if (!hasType(1, r) || r.length < 8) return r;
          const length = Buffer.from(r).readInt32BE(4);
          return length >= 0 && r.length > 8 + length ? r.slice(0, 8 + length) : r;
        },
      }),
      /the reply is/,
    ],
    [
      'drops a byte order mark',
      withBugs(KeyValueService, { request: stripByteOrderMark }),
      /the reply is/,
    ],
    [
      'restores the complete entries of a truncated state',
      withBugs(KeyValueService, {
        restore: (state) => {
          for (let length = state.length; length > 0; length--) {
            try {
              KeyValueService.deserialize(state.subarray(0, length));
              return state.subarray(0, length);
            } catch {
              // Retry with one byte less.
            }
          }
          return state.subarray(0, 0);
        },
      }),
      /deserialize refuses bytes that are not a state/,
    ],
    [
      'restores an empty state',
      withBugs(KeyValueService, { restore: (state) => state.subarray(0, 0) }),
      /the deserialized state is|deserialize refuses bytes that are not a state/,
    ],
    [
      'treats every eight-byte request as an increment',
      withBugs(CounterService, { request: (r) => (r.length === 8 ? new Uint8Array(8) : r) }),
      /the reply is/,
    ],
    [
      'replies with the previous count',
      withBugs(CounterService, {
        reply: (r, request) =>
          request.every((byte) => byte === 0) && request.length === 8
            ? withLastByte(r, (r[7] ?? 0) - 1)
            : r,
      }),
      /the reply is/,
    ],
  ])('catches a service that %s', (_, service, clause) => {
    const isCounter = service.serviceName === 'Counter';
    const finding = checkService(
      service,
      isCounter ? counter : keyValue,
      isCounter ? COUNTER : KEY_VALUE,
    );
    expect(finding?.refusal.clause).toMatch(clause);
    expect(finding?.events.length).toBeLessThanOrEqual(4);
  });

  test('catches a counter with 53 bits of precision', () => {
    const big = 2n ** 53n - 2n;
    const floatCounter = (count: number) => ({
      handleRequest(request: Uint8Array) {
        if (Buffer.from(request).equals(new Uint8Array(8))) count++;
        return this.serialize();
      },
      serialize() {
        const bytes = Buffer.alloc(8);
        bytes.writeBigUInt64BE(BigInt(count));
        return new Uint8Array(bytes);
      },
    });
    const services: ServiceClass = {
      serviceName: 'Counter',
      initialize: () => floatCounter(Number(big)),
      deserialize: (state) => {
        if (state.length !== 8) throw new RangeError('invalid state');
        return floatCounter(Number(Buffer.from(state).readBigUInt64BE()));
      },
    };
    const finding = checkService(services, { ...counter, initial: big }, COUNTER);
    expect(finding?.refusal.boundary).toBe('B6');
  });

  test('finds the same counterexample with the same seed', () => {
    const service = withBugs(KeyValueService, {
      reply: (r) => (hasType(6, r) ? withLastByte(r, 5) : r),
    });
    const [first, second] = [0, 1].map(() => checkService(service, keyValue, KEY_VALUE));
    expect(first?.events).toEqual(second?.events);
    expect(first?.seed).toBe(1);
    expect(first?.refusal.message).toBe(second?.refusal.message);
  });

  test('rethrows an error that is not a violation', () => {
    const broken = {
      ...keyValue,
      handle: () => {
        throw new TypeError('a bug of the model');
      },
    };
    expect(() => checkService(KeyValueService, broken, KEY_VALUE)).toThrow('a bug of the model');
  });
});
