import { describe, expect, test } from 'vitest';
import { catchViolation } from '../../harness/dev/testing/checkers/catchViolation.ts';
import { clausesOf, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
import {
  initialHost,
  PING_PROTOCOL,
  PING_PROTOCOL_WITHOUT_RESTART,
  type PingHost,
  type PingMonitor,
  type PingRefinement,
  pingMonitor,
  pingPacket,
} from '../../harness/dev/testing/checkers/pingProtocol.ts';
import { clause, mismatch } from '../../spec/framework/verdict.ts';

const PING = pingPacket('a', 'b', 1);

describe('the system monitor', () => {
  test('tracks the states, packets and statistics of a behaviour', () => {
    const monitor = pingMonitor();
    monitor.take(0, 'sendPing');
    monitor.take(1, 'receivePing', PING);
    monitor.take(1, 'echo', PING);
    monitor.observeExternalPacket(pingPacket('mallory', 'a', 7));
    monitor.take(0, 'receivePing', pingPacket('mallory', 'a', 7));
    monitor.restart(0);
    expect(monitor.states).toEqual([
      { me: 'a', pingsSent: 1, highestReceived: 0, lastReceivedAt: 0 },
      { me: 'b', pingsSent: 0, highestReceived: 1, lastReceivedAt: 100 },
    ]);
    expect(monitor.spec).toBe(1);
    expect(monitor.ghost.packets).toEqual([
      PING,
      pingPacket('b', 'a', 1),
      pingPacket('mallory', 'a', 7),
    ]);
    expect(monitor.seen).toEqual({
      steps: 5,
      specSteps: 1,
      packets: 3,
      actions: { sendPing: 1, receivePing: 2, echo: 1, echoEarlier: 0, ignoreStale: 0, restart: 1 },
    });
  });

  test('counts restarts only if the protocol allows them', () => {
    const monitor = pingMonitor({ protocol: PING_PROTOCOL_WITHOUT_RESTART });
    expect(Object.keys(monitor.seen.actions)).not.toContain('restart');
    expect(() => monitor.restart(0)).toThrow(RangeError);
  });

  test('rejects a host index outside the configuration', () => {
    expect(() =>
      pingMonitor().act(2, 'sendPing', undefined, { state: {} as PingHost, sends: [] }),
    ).toThrow(RangeError);
    expect(() => pingMonitor().restart(-1)).toThrow(RangeError);
  });

  test("rejects a step that does not start from the host's current state", () => {
    const monitor = pingMonitor();
    const before = initialHost('a');
    const step = { state: before, sends: [] };
    const systemStep = { host: 0, action: 'ignoreStale', before, packet: undefined, step };
    expect(() => monitor.observe(systemStep)).toThrow(RangeError);
    expect(() =>
      monitor.observe({ ...systemStep, before: monitor.states[0] as PingHost }),
    ).not.toThrow();
  });

  test('distinguishes packets by content, not by description', () => {
    const monitor = pingMonitor({ protocol: { ...PING_PROTOCOL, describe: () => 'hello' } });
    monitor.take(0, 'sendPing');
    const step = { state: monitor.states[1] as PingHost, sends: [] };
    const violation = catchViolation(() =>
      monitor.act(1, 'receivePing', pingPacket('a', 'b', 2), step),
    );
    expect(violation.clause).toBe('a packet is received only after it was sent: a>b:hello');
    monitor.take(0, 'sendPing');
    expect(monitor.seen.packets).toBe(2);
  });
});

type Row = readonly [what: string, clause: string, act: (monitor: PingMonitor) => void];

const VIOLATIONS: readonly Row[] = [
  [
    'a packet that was never sent',
    'B4 a packet is received only after it was sent: a>b:ping(2)',
    (m) => m.take(1, 'receivePing', pingPacket('a', 'b', 2)),
  ],
  [
    'a packet with the wrong source',
    'B4 a packet is received only after it was sent: mallory>b:ping(1)',
    (m) => m.take(1, 'receivePing', pingPacket('mallory', 'b', 1)),
  ],
  [
    'a packet that was sent to another host',
    'B4 a packet is received by its destination: a>b:ping(1)',
    (m) => m.act(0, 'receivePing', PING, { state: initialHost('a'), sends: [] }),
  ],
  [
    'a host that impersonates another',
    'B4 a host sends under its own name: a>b:ping(1)',
    (m) => m.act(1, 'echo', undefined, { state: initialHost('b'), sends: [PING] }),
  ],
  [
    'a stranger that impersonates a host',
    'B4 only hosts send under the names of hosts',
    (m) => m.observeExternalPacket(PING),
  ],
];

describe('the system monitor reports a violation for', () => {
  test.each(VIOLATIONS)('%s', (_, clauseName, run) => {
    const monitor = pingMonitor();
    monitor.take(0, 'sendPing');
    const { boundary, clause: violated, place: location } = catchViolation(() => run(monitor));
    expect(`${boundary} ${violated}`).toBe(clauseName);
    expect(location.step).toBe(1);
  });

  test('an initial state that the specification does not allow', () => {
    const violation = catchViolation(() => pingMonitor({ spec: () => 1 }));
    expect([violation.boundary, violation.clause]).toEqual(['B3', 'no ping was sent']);
    expect(violation.place).toEqual({ host: 'the system', step: 0, action: 'begins' });
  });

  test('a step of a host or a stranger that the specification does not allow', () => {
    const monitor = pingMonitor({ spec: ({ packets }) => 2 * packets.length });
    const violation = catchViolation(() => monitor.take(1, 'sendPing'));
    const clauseName = 'the specification allows the step: one more ping was sent';
    expect([violation.boundary, violation.clause]).toEqual(['B3', clauseName]);
    expect(violation.place).toEqual({ host: 'b', step: 0, action: 'sendPing' });
    const other = pingMonitor({ spec: ({ packets }) => 2 * packets.length });
    const fromStranger = catchViolation(() =>
      other.observeExternalPacket(pingPacket('mallory', 'b', 1)),
    );
    expect([fromStranger.clause, fromStranger.place.host, fromStranger.place.action]).toEqual([
      clauseName,
      'mallory',
      'sends',
    ]);
  });

  test("the host's invariant first, if a step also violates the specification", () => {
    const monitor = pingMonitor({
      spec: ({ packets }) => 2 * packets.length,
      stepInvariants: {
        G1: () => clause('few pings are sent', mismatch('pings', 0, 1, 'at most')),
      },
    });
    expect(
      catchViolation(() => monitor.take(1, 'sendPing'))
        .message.split('\n')
        .slice(1),
    ).toEqual([
      ...['  ✗ G1', '    ✗ few pings are sent'],
      ...['    at        pings', '    expected  at most 0', '    actual    1'],
      '    also ✗    the specification allows the step: one more ping was sent',
    ]);
  });

  test('a packet that contradicts the specification, regardless of its sender', () => {
    const correspondence: PingRefinement['correspondence'] = ({ msg }, { pings }) =>
      clause('the number is within the count', msg <= pings);
    const monitor = pingMonitor({ correspondence });
    monitor.take(0, 'sendPing');
    const violation = catchViolation(() =>
      monitor.observeExternalPacket(pingPacket('mallory', 'b', 3)),
    );
    expect([violation.boundary, violation.clause]).toEqual([
      'B4',
      'the number is within the count',
    ]);
    const about = 'mallory>b:ping(3)';
    expect(violation.place).toEqual({ host: 'mallory', step: 1, action: 'sends', about });
  });
});

test('every clause in systemMonitor.ts has a failing test case', () => {
  const seen = [
    ...VIOLATIONS.map(([, clauseName]) => clauseName.slice('B4 '.length).replace(/: .*/, '')),
    'the specification allows the step',
  ];
  expect(untestedClauses(clausesOf(new URL('./systemMonitor.ts', import.meta.url)), seen)).toEqual(
    [],
  );
});
