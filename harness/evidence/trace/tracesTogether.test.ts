import { describe, expect, test } from 'vitest';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { encodeHello } from '../../../impl/network/hello.ts';
import { checkTraces } from '../../released/builtIn.ts';
import { endPoint, RecordedLock } from '../../testing/recordedHosts.ts';
import { type EditableTraceLine, forge, withDirectory, withTraces } from '../../testing/traces.ts';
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

  test('are pointed out: a host without a trace', () => {
    withTraces(([a, b]) => {
      expect(usageError([a, b])).toBe('No trace of server3 is given; give one of each host');
    });
  });

  test('are pointed out: a host with two traces', () => {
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
  ])('are pointed out: one of %s', (_, change, message) => {
    withTraces((paths) => {
      forge(paths[2], ([header]) => change(header as EditableTraceLine));
      expect(usageError(paths)).toMatch(message);
    });
  });

  test('are pointed out: a service that is not known', () => {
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

  /** Each server lists the hosts that it knows, in this order; the others it names by their end points. */
  const knowing = (paths: readonly string[], known: readonly (readonly number[])[]): void => {
    for (const [place, order] of known.entries()) {
      forge(paths[place] ?? '', ([header, ...lines]) => {
        const { hosts = [] } = header ?? {};
        const listed = order.map((number) => ({ ...hosts[number], number }));
        Object.assign(header ?? {}, {
          version: 3,
          members,
          hosts: listed,
          host: order.indexOf(place),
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

  test('are checked as one behaviour, whomever each server knew', () => {
    withTraces((paths) => {
      const before = checkTraces(paths);
      knowing(paths, [
        [0, 1],
        [1, 0],
        [2, 0, 1],
      ]);
      expect(checkTraces(paths)).toEqual({ ...before, members });
      expect(checkTraces(paths.toReversed())).toEqual({ ...before, members });
    });
  });

  test('are refused in the same place', () => {
    withTraces((paths) => {
      forge(paths[1], (lines) => lines.splice(20, 1));
      const before = checkTraces(paths);
      expect(before.refusal).toBeDefined();
      knowing(paths, [[0], [1], [2]]);
      const report = checkTraces(paths);
      expect(report).toEqual({ ...before, members });
      expect(describeReport(report)).toContain('If other servers have joined');
    });
  });

  test.each<[string, readonly (readonly number[])[], RegExp]>([
    ['a host that another one lists', [[0], [1, 2, 0]], /^No trace of server3 is given/],
    ['a host that none lists', [[0], [2]], /^No trace of server 2 is given/],
  ])('must be there of all hosts: %s', (_, known, message) => {
    withTraces((paths) => {
      const given = known.map(([place = 0]) => paths[place] ?? '');
      knowing(
        paths,
        [0, 1, 2].map((place) => known.find(([own]) => own === place) ?? [place]),
      );
      expect(() => checkTraces(given)).toThrow(message);
    });
  });

  test('must agree on who has a place', () => {
    withTraces((paths) => {
      knowing(paths, [[0, 1], [1], [2]]);
      forge(paths[1], ([header]) => Object.assign(header?.hosts[0] ?? {}, { number: 0 }));
      expect(() => checkTraces(paths)).toThrow(/do not agree on who server2 is$/);
    });
  });
});

test('traces are legal where a server of release 0.1.0 took greetings for messages', () => {
  withDirectory((directory) => {
    const lock = new RecordedLock(directory);
    for (const frame of encodeHello({}, 16)) lock.post(endPoint('a'), endPoint('b'), frame);
    lock.run(20);
    lock.close();
    expect(checkTraces(lock.paths).refusal).toBe(undefined);
  });
});
