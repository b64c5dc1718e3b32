import { describe, expect, test } from 'vitest';
import { HistoryViolation } from './linearizability.ts';
import {
  ApplicationViolation,
  BOUNDARIES,
  BoundaryViolation,
  HostViolation,
  IoOrderViolation,
  LivenessViolation,
  PacketViolation,
  RecoveryViolation,
  RuntimeViolation,
  SystemViolation,
  WireViolation,
} from './violation.ts';

const EXAMPLES: readonly [BoundaryViolation, string, string][] = [
  [
    new WireViolation(
      { host: 'b', step: 3, action: 'accept' },
      { failed: 'the implementation parses the bytes as the wire format defines' },
      { path: '.epoch', expected: 2, actual: 144115188075855870 },
    ),
    'WireViolation',
    `B0 (wire format): violation at step 3, b accept
  ✗ the implementation parses the bytes as the wire format defines
    at        .epoch
    expected  2
    actual    144115188075855870`,
  ],
  [
    new HostViolation(
      { host: 'b', step: 12, action: 'accept' },
      { failed: 'the action is enabled', because: [{ failed: 'the sender is a host' }] },
    ),
    'HostViolation',
    `B1 (implementation refines protocol): violation at step 12, b accept
  ✗ the action is enabled
    ✗ the sender is a host`,
  ],
  [
    new IoOrderViolation(
      { host: 'a', step: 0, action: 'grant' },
      { failed: 'receives first', because: [{ failed: 'this one did S R' }] },
    ),
    'IoOrderViolation',
    `B2 (step atomicity): violation at step 0, a grant
  ✗ receives first
    ✗ this one did S R`,
  ],
  [
    new SystemViolation(
      { host: 'a', step: 5, action: 'grant', about: 'c' },
      { failed: 'L3', because: [{ failed: 'only the last holder in history holds the lock' }] },
    ),
    'SystemViolation',
    `B3 (protocol refines specification): violation at step 5, a grant
  ✗ L3
    ✗ only the last holder in history holds the lock
    about     c`,
  ],
  [
    new PacketViolation(
      { host: 'b', step: 7, action: 'accept', about: 'b>a:locked(9)' },
      { failed: 'the epoch has begun' },
    ),
    'PacketViolation',
    `B4 (packets match specification): violation at step 7, b accept
  ✗ the epoch has begun
    about     b>a:locked(9)`,
  ],
  [
    new RecoveryViolation(
      { host: 'a', step: 4, action: 'restart' },
      { failed: 'the host keeps its epoch' },
      { path: '.epoch', expected: 2, actual: 1 },
    ),
    'RecoveryViolation',
    `B5 (crash recovery): violation at step 4, a restart
  ✗ the host keeps its epoch
    at        .epoch
    expected  2
    actual    1`,
  ],
  [
    new ApplicationViolation(
      { host: 'KV', step: 3, action: 'handleRequest' },
      { failed: 'the reply is that of the application' },
      { path: 'the bytes', expected: Uint8Array.of(1), actual: Uint8Array.of(2) },
    ),
    'ApplicationViolation',
    `B6 (application refines specification): violation at step 3, KV handleRequest
  ✗ the reply is that of the application
    at        the bytes
    expected  1 bytes 01
    actual    1 bytes 02`,
  ],
  [
    new HistoryViolation(
      { host: 'client3', step: 12, action: 'get', about: 'key "x"' },
      { failed: 'the history is linearizable' },
      ['    answer    nothing', '  This call cannot be explained:'],
    ),
    'HistoryViolation',
    `B7 (linearizability): violation at step 12, client3 get
  ✗ the history is linearizable
    about     key "x"
    answer    nothing
  This call cannot be explained:`,
  ],
  [
    new LivenessViolation(
      { host: 'a, c', step: 99, action: 'wait' },
      { failed: 'every host comes to accept in time' },
    ),
    'LivenessViolation',
    `liveness (progress under fairness): violation at step 99, the deadline for a, c
  ✗ every host comes to accept in time`,
  ],
  [
    new RuntimeViolation({ host: 'db', step: 0, action: 'start' }, { failed: 'db does not exit' }),
    'RuntimeViolation',
    `runtime (process rules): violation at step 0, db start
  ✗ db does not exit`,
  ],
];

describe('a violation', () => {
  test.each(EXAMPLES)('%s reports its location, clause and details', (violation, name, text) => {
    expect(violation.message).toBe(text);
    expect(String(violation)).toBe(`${name}: ${text}`);
    expect(violation).toBeInstanceOf(BoundaryViolation);
    expect(violation).toBeInstanceOf(Error);
  });

  test('there is an example for every boundary', () => {
    const boundaries = EXAMPLES.map(([{ boundary }]) => boundary);
    expect(boundaries).toEqual(Object.keys(BOUNDARIES));
  });

  test('joins nested clauses from the outermost to the innermost', () => {
    const location = { host: 'a', step: 0, action: 'grant' };
    const inner = { failed: 'one', because: [{ failed: 'two' }, { failed: 'other' }] };
    expect(new SystemViolation(location, inner).clause).toBe('one: two');
    expect(new SystemViolation(location, { failed: 'alone', because: [] }).clause).toBe('alone');
  });

  test('shows `undefined` as "nothing", and truncates long values', () => {
    const difference = { path: '.votes[0]', expected: undefined, actual: 'x'.repeat(999) };
    const { message } = new HostViolation(
      { host: 'a', step: 0, action: 'vote' },
      { failed: 'equal' },
      difference,
    );
    expect(message).toContain('expected  nothing\n');
    expect(message.length).toBeLessThan(400);
  });
});

describe('no clause is printed twice', () => {
  const failed = 'each job is done';

  test('in a liveness property of a description', () => {
    const violation = new LivenessViolation(
      { host: failed, step: 9, action: 'wait' },
      { failed, because: [{ failed: `${failed}: not within 10 ms` }] },
    );
    expect(violation.clause).toBe('each job is done: not within 10 ms');
    expect(
      violation.message,
    ).toBe(`liveness (progress under fairness): violation at step 9, the deadline
  ✗ each job is done
    ✗ not within 10 ms`);
  });

  test('in an invariant that returns a clause of its own name', () => {
    const { clause, message } = new RuntimeViolation(
      { host: 'a', step: 9, action: 'run' },
      { failed, because: [{ failed, details: () => ['job 3'] }] },
    );
    expect(clause).toBe(failed);
    expect(message).toMatch(/run\n {2}✗ each job is done\n {4}job 3$/);
  });
});
