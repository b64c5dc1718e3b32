import { describe, expect, test } from 'vitest';
import { encodeHello } from '../../impl/network/wire/hello.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { checkTraces } from '../dev/testing/builtIn.ts';
import { endPoint, RecordedLock } from '../dev/testing/hosts/recordedHosts.ts';
import {
  type EditableTraceLine,
  forge,
  withDirectory,
  withTraces,
} from '../dev/testing/hosts/traces.ts';
import { describeReport } from './report.ts';

describe('traces that do not belong together', () => {
  const usageError = (paths: readonly string[]): string => {
    try {
      checkTraces(paths);
    } catch (error) {
      if (error instanceof UsageError) return error.message;
      throw error;
    }
    throw new Error('no usage error');
  };

  test('are rejected: a host without a trace', () => {
    withTraces(([a, b]) => {
      expect(usageError([a, b])).toBe('No trace of server3 is given; give one of each host');
    });
  });

  test('are rejected: a host with two traces', () => {
    withTraces(([a, b, c]) => {
      expect(usageError([a, b, c, b])).toMatch(/are both traces of server2/);
    });
  });

  test.each<[string, (header: EditableTraceLine) => unknown, RegExp]>([
    [
      'another service',
      (header) => Object.assign(header, { service: 'Other' }),
      /agree on service$/,
    ],
    [
      'other parameters',
      (header) => Object.assign(header['parameters'] as object, { retryPeriod: 7 }),
      /agree on parameters$/,
    ],
    ['another ring', (header) => header.hosts.reverse(), /agree on hosts$/],
  ])('are rejected: a trace with %s', (_, change, message) => {
    withTraces((paths) => {
      forge(paths[2], ([header]) => change(header as EditableTraceLine));
      expect(usageError(paths)).toMatch(message);
    });
  });

  test('are rejected: an unknown service type', () => {
    withTraces((paths) => {
      for (const path of paths) {
        forge(path, ([header]) => Object.assign(header ?? {}, { serviceType: 'toString' }));
      }
      expect(usageError(paths)).toMatch(/of type toString; this can check: IronLock/);
    });
  });
});

describe('traces of a service whose members change', () => {
  const members = { founders: 2, administrators: [] };

  /** Rewrites each trace to list only the given hosts, in that order, and to refer to the others by end point. */
  const setKnownHosts = (
    paths: readonly string[],
    knownHosts: readonly (readonly number[])[],
  ): void => {
    for (const [hostIndex, order] of knownHosts.entries()) {
      forge(paths[hostIndex] ?? '', ([header, ...lines]) => {
        const { hosts = [] } = header ?? {};
        const listed = order.map((number) => ({ ...hosts[number], number }));
        Object.assign(header ?? {}, {
          version: 3,
          members,
          hosts: listed,
          host: order.indexOf(hostIndex),
        });
        for (const operation of lines.flatMap(({ io = [] }) => io)) {
          for (const party of ['src', 'dst']) {
            const number = operation[party];
            if (typeof number !== 'number') continue;
            const index = order.indexOf(number);
            operation[party] = index < 0 ? hosts[number]?.['endPoint'] : index;
          }
        }
      });
    }
  };

  test('are checked as one behaviour, whichever hosts each server knew', () => {
    withTraces((paths) => {
      const before = checkTraces(paths);
      setKnownHosts(paths, [
        [0, 1],
        [1, 0],
        [2, 0, 1],
      ]);
      expect(checkTraces(paths)).toEqual({ ...before, members });
      expect(checkTraces(paths.toReversed())).toEqual({ ...before, members });
    });
  });

  test('report a violation at the same location', () => {
    withTraces((paths) => {
      forge(paths[1], (lines) => lines.splice(20, 1));
      const before = checkTraces(paths);
      expect(before.violation).toBeDefined();
      setKnownHosts(paths, [[0], [1], [2]]);
      const report = checkTraces(paths);
      expect(report).toEqual({ ...before, members });
      expect(describeReport(report)).toContain('If other servers have joined');
    });
  });

  test.each<[string, readonly (readonly number[])[], RegExp]>([
    ['a host that another one lists', [[0], [1, 2, 0]], /^No trace of server3 is given/],
    ['a host that none lists', [[0], [2]], /^No trace of server 2 is given/],
  ])('must cover all hosts: %s', (_, knownHosts, message) => {
    withTraces((paths) => {
      const selectedPaths = knownHosts.map(([hostIndex = 0]) => paths[hostIndex] ?? '');
      setKnownHosts(
        paths,
        [0, 1, 2].map(
          (hostIndex) => knownHosts.find(([first]) => first === hostIndex) ?? [hostIndex],
        ),
      );
      expect(() => checkTraces(selectedPaths)).toThrow(message);
    });
  });

  test('must agree on the index of each host', () => {
    withTraces((paths) => {
      setKnownHosts(paths, [[0, 1], [1], [2]]);
      forge(paths[1], ([header]) => Object.assign(header?.hosts[0] ?? {}, { number: 0 }));
      expect(() => checkTraces(paths)).toThrow(/do not agree on who server2 is$/);
    });
  });
});

test('traces are legal if a server of release 0.1.0 recorded hellos as messages', () => {
  withDirectory((directory) => {
    const lock = new RecordedLock(directory);
    for (const frame of encodeHello({}, 16)) lock.post(endPoint('a'), endPoint('b'), frame);
    lock.run(20);
    lock.close();
    expect(checkTraces(lock.paths).violation).toBe(undefined);
  });
});
