import { describe, expect, test } from 'vitest';
import { CounterService } from '../../impl/apps/counter.ts';
import { KeyValueService } from '../../impl/apps/keyValue.ts';
import type { Service, ServiceClass } from '../../impl/apps/service.ts';
import type { Application } from '../../spec/apps/application.ts';
import { counter } from '../../spec/apps/counter.ts';
import { keyValue } from '../../spec/apps/keyValue.ts';
import { ofBytes, toBytes } from '../framework/byteStrings.ts';
import { ApplicationViolation } from '../framework/violation.ts';
import { checkedService } from './checkedService.ts';

const INCREMENT = new Uint8Array(8);

/** A counter service class that is correct except for the overridden methods. */
function countersWith(
  overrides: (service: CounterService) => Partial<Service>,
  statics: Partial<ServiceClass> = {},
): ServiceClass {
  const buggy = (service: CounterService): Service => ({
    handleRequest: (request) => service.handleRequest(request),
    serialize: () => service.serialize(),
    ...overrides(service),
  });
  return {
    serviceName: 'Counter',
    initialize: () => buggy(CounterService.initialize()),
    deserialize: (state) => buggy(CounterService.deserialize(state)),
    ...statics,
  };
}

/** Returns the B6 clause that the operation violates, or `undefined`. */
function violatedClause(operation: () => void): string | undefined {
  try {
    operation();
    return undefined;
  } catch (error) {
    if (error instanceof ApplicationViolation) return error.clause;
    throw error;
  }
}

describe('a checked service', () => {
  test('behaves like the service and exposes the pure state', () => {
    const service = checkedService(CounterService, counter).initialize();
    for (let count = 1; count <= 40; count++) {
      expect(service.handleRequest(INCREMENT)[7]).toBe(count);
    }
    expect(service.state).toBe(40n);
    expect(service.service).toBeInstanceOf(CounterService);
    expect(service.serialize()).toEqual(Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 40));
  });

  test('restores the service and the application to the same state', () => {
    const services = checkedService(KeyValueService, keyValue);
    const state = ofBytes('\0\0\0\x01k\0\0\0\x01v');
    expect(services.deserialize(state).state).toEqual(new Map([['k', 'v']]));
    expect(toBytes(services.deserialize(state).serialize())).toBe('\0\0\0\x01k\0\0\0\x01v');
  });

  test("rethrows the service's error for a state that the application also rejects", () => {
    const services = checkedService(CounterService, counter);
    expect(() => services.deserialize(new Uint8Array(7))).toThrow('8 bytes, not 7');
    expect(services.violation).toBeUndefined();
    expect(services.initialize().handleRequest(INCREMENT)[7]).toBe(1);
  });

  test.each<[string, ServiceClass]>([
    [
      'the initial state is that of the application',
      countersWith(() => ({}), {
        initialize: () => CounterService.deserialize(new Uint8Array(8).fill(1)),
      }),
    ],
    [
      'initialize returns a service',
      countersWith(() => ({}), {
        initialize: () => {
          throw new Error('not today');
        },
      }),
    ],
    [
      'handleRequest throws no error',
      countersWith(() => ({
        handleRequest: () => {
          throw new Error('not today');
        },
      })),
    ],
    [
      'the reply is that of the application',
      countersWith(() => ({ handleRequest: () => INCREMENT })),
    ],
    [
      'handleRequest does not change its argument',
      countersWith((service) => ({
        handleRequest: (request) => {
          const reply = service.handleRequest(request);
          request[0] = 1;
          return reply;
        },
      })),
    ],
    [
      'the state is that of the application',
      countersWith((service) => {
        let requests = 0;
        return {
          handleRequest: (request) => {
            requests++;
            return service.handleRequest(request);
          },
          serialize: () => (requests < 3 ? service.serialize() : new Uint8Array(9)),
        };
      }),
    ],
    [
      'serialize throws no error',
      countersWith(() => ({
        serialize: () => {
          throw new Error('not today');
        },
      })),
    ],
    [
      'a service does not change bytes that it has returned',
      countersWith((service) => {
        const reply = new Uint8Array(8);
        return {
          handleRequest: (request) => {
            reply.set(service.handleRequest(request));
            return reply;
          },
        };
      }),
    ],
  ])('reports a B6 violation of: %s', (clauseName, buggy) => {
    const services = checkedService(buggy, counter, { every: 3 });
    const sendRequests = () => {
      const service = services.initialize();
      for (let times = 0; times < 4; times++) service.handleRequest(new Uint8Array(8));
    };
    expect(violatedClause(sendRequests)).toBe(clauseName);
    expect(services.violation?.clause).toBe(clauseName);
  });

  test.each<[string, ServiceClass]>([
    [
      'every valid state can be deserialized',
      countersWith(() => ({}), {
        deserialize: () => {
          throw new Error('not today');
        },
      }),
    ],
    [
      'the deserialized state is the serialized one',
      countersWith(() => ({}), { deserialize: () => CounterService.initialize() }),
    ],
    [
      'deserialize does not change its argument',
      countersWith(() => ({}), {
        deserialize: (state) => {
          const restored = CounterService.deserialize(state);
          state.reverse();
          return restored;
        },
      }),
    ],
  ])('reports a violation on restore of: %s', (clauseName, buggy) => {
    const services = checkedService(buggy, counter);
    expect(violatedClause(() => services.deserialize(Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 9)))).toBe(
      clauseName,
    );
  });

  test('reports a violation if an invalid state is accepted', () => {
    // The original IronFleet's counter behaves like this.
    const deserialize = (state: Uint8Array): Service =>
      state.length === 8 ? CounterService.deserialize(state) : CounterService.initialize();
    const services = checkedService(
      countersWith(() => ({}), { deserialize }),
      counter,
    );
    expect(violatedClause(() => services.deserialize(new Uint8Array(7)))).toBe(
      'deserialize refuses bytes that are not a state',
    );
  });

  test('reports a violation if a read-only request changes the state', () => {
    const readOnly: Application = { ...counter, reads: () => true };
    const services = checkedService(CounterService, readOnly);
    expect(violatedClause(() => services.initialize().handleRequest(INCREMENT))).toBe(
      'a request that only reads changes no state',
    );
  });

  test('reports a violation if the service treats a write as read-only', () => {
    const services = checkedService(
      countersWith(() => ({ reads: () => true })),
      counter,
    );
    expect(violatedClause(() => services.initialize().reads(INCREMENT))).toBe(
      'both agree on which requests only read',
    );
  });

  test('reports the number and the content of the failing request', () => {
    const decimal: Application = { ...counter, handle: (state) => ({ state, reply: '\0' }) };
    const service = checkedService(CounterService, decimal).initialize();
    expect(() => service.handleRequest(Uint8Array.of(7))).toThrow(
      `B6 (application refines specification): violation at step 1, Counter handleRequest
  ✗ the reply is that of the application
    about     1 bytes 07
    at        the reply
    expected  1 bytes 00
    actual    0n`,
    );
  });

  test('rethrows the first violation on every later call to the class or its instances', () => {
    const services = checkedService(
      countersWith(() => ({ handleRequest: () => new Uint8Array(0) })),
      counter,
    );
    const [one, other] = [services.initialize(), services.initialize()];
    expect(violatedClause(() => one.handleRequest(INCREMENT))).toBe(
      'the reply is that of the application',
    );
    for (const operation of [
      () => other.serialize(),
      () => services.initialize(),
      () => services.deserialize(INCREMENT),
    ]) {
      expect(operation).toThrow(services.violation);
    }
  });
});

describe('byte arrays and byte strings', () => {
  test('convert without loss at any length', () => {
    const bytes = Uint8Array.from({ length: 10_000 }, (_, index) => index);
    expect(ofBytes(toBytes(bytes))).toEqual(bytes);
    expect(toBytes(Uint8Array.of(0, 0x7f, 0x80, 0xff))).toBe('\0\x7f\x80\xff');
  });
});
