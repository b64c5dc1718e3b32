import { describe, expect, test } from 'vitest';
import { catchViolation } from '../../harness/testing/catchViolation.ts';
import { clausesOf, untestedClauses } from '../../harness/testing/clauses.ts';
import {
  initialHost,
  PING_PROTOCOL,
  PING_PROTOCOL_WITHOUT_RESTART,
  type PingHost,
  type PingMonitor,
  type PingRefinement,
  pingMonitor,
  pingPacket,
} from '../../harness/testing/pingProtocol.ts';
import { clause, mismatch } from '../../spec/framework/verdict.ts';

const HELLO = pingPacket('a', 'b', 1);

describe('the monitor of a system', () => {
  test('knows where a behaviour has led, and what there was in it', () => {
    const monitor = pingMonitor();
    monitor.take(0, 'greet');
    monitor.take(1, 'hear', HELLO);
    monitor.take(1, 'echo', HELLO);
    monitor.hear(pingPacket('mallory', 'a', 7));
    monitor.take(0, 'hear', pingPacket('mallory', 'a', 7));
    monitor.restart(0);
    expect(monitor.states).toEqual([
      { me: 'a', pingsSent: 1, highestReceived: 0, lastReceivedAt: 0 },
      { me: 'b', pingsSent: 0, highestReceived: 1, lastReceivedAt: 100 },
    ]);
    expect(monitor.spec).toBe(1);
    expect(monitor.ghost.packets).toEqual([
      HELLO,
      pingPacket('b', 'a', 1),
      pingPacket('mallory', 'a', 7),
    ]);
    expect(monitor.seen).toEqual({
      steps: 5,
      specSteps: 1,
      packets: 3,
      actions: { greet: 1, hear: 2, echo: 1, tease: 0, shrug: 0, restart: 1 },
    });
  });

  test('counts restarts only where hosts may start again', () => {
    const monitor = pingMonitor({ protocol: PING_PROTOCOL_WITHOUT_RESTART });
    expect(Object.keys(monitor.seen.actions)).not.toContain('restart');
    expect(() => monitor.restart(0)).toThrow(RangeError);
  });

  test('knows only the hosts of the configuration', () => {
    expect(() =>
      pingMonitor().act(2, 'greet', undefined, { state: {} as PingHost, sends: [] }),
    ).toThrow(RangeError);
    expect(() => pingMonitor().restart(-1)).toThrow(RangeError);
  });

  test('takes no step that begins elsewhere than where the host is', () => {
    const monitor = pingMonitor();
    const before = initialHost('a');
    const step = { state: before, sends: [] };
    const act = { host: 0, action: 'shrug', before, packet: undefined, step };
    expect(() => monitor.observe(act)).toThrow(RangeError);
    expect(() => monitor.observe({ ...act, before: monitor.states[0] as PingHost })).not.toThrow();
  });

  test('tells packets apart by what they say, not by how they read', () => {
    const monitor = pingMonitor({ protocol: { ...PING_PROTOCOL, describe: () => 'hello' } });
    monitor.take(0, 'greet');
    const step = { state: monitor.states[1] as PingHost, sends: [] };
    const refusal = catchViolation(() => monitor.act(1, 'hear', pingPacket('a', 'b', 2), step));
    expect(refusal.clause).toBe('a packet is received only after it was sent: a>b:hello');
    monitor.take(0, 'greet');
    expect(monitor.seen.packets).toBe(2);
  });
});

type Row = readonly [what: string, clause: string, act: (monitor: PingMonitor) => void];

const REFUSED: readonly Row[] = [
  [
    'a packet that nobody sent',
    'B4 a packet is received only after it was sent: a>b:hello(2)',
    (m) => m.take(1, 'hear', pingPacket('a', 'b', 2)),
  ],
  [
    'a packet that another sent',
    'B4 a packet is received only after it was sent: mallory>b:hello(1)',
    (m) => m.take(1, 'hear', pingPacket('mallory', 'b', 1)),
  ],
  [
    'a packet that was sent to another',
    'B4 a packet is received by its destination: a>b:hello(1)',
    (m) => m.act(0, 'hear', HELLO, { state: initialHost('a'), sends: [] }),
  ],
  [
    'a host that speaks under the name of another',
    'B4 a host sends under its own name: a>b:hello(1)',
    (m) => m.act(1, 'echo', undefined, { state: initialHost('b'), sends: [HELLO] }),
  ],
  [
    'a stranger that speaks under the name of a host',
    'B4 only hosts send under the names of hosts',
    (m) => m.hear(HELLO),
  ],
];

describe('the monitor of a system refuses', () => {
  test.each(REFUSED)('%s', (_, law, act) => {
    const monitor = pingMonitor();
    monitor.take(0, 'greet');
    const { boundary, clause: broken, place } = catchViolation(() => act(monitor));
    expect(`${boundary} ${broken}`).toBe(law);
    expect(place.step).toBe(1);
  });

  test('a beginning that is none of the specification', () => {
    const refusal = catchViolation(() => pingMonitor({ spec: () => 1 }));
    expect([refusal.boundary, refusal.clause]).toEqual(['B3', 'nobody has greeted']);
    expect(refusal.place).toEqual({ host: 'the system', step: 0, action: 'begins' });
  });

  test('a step that is none of the specification, also of a stranger', () => {
    const monitor = pingMonitor({ spec: ({ packets }) => 2 * packets.length });
    const refusal = catchViolation(() => monitor.take(1, 'greet'));
    const law = 'the specification allows the step: there is one greeting more';
    expect([refusal.boundary, refusal.clause]).toEqual(['B3', law]);
    expect(refusal.place).toEqual({ host: 'b', step: 0, action: 'greet' });
    const other = pingMonitor({ spec: ({ packets }) => 2 * packets.length });
    const heard = catchViolation(() => other.hear(pingPacket('mallory', 'b', 1)));
    expect([heard.clause, heard.place.host, heard.place.action]).toEqual([law, 'mallory', 'sends']);
  });

  test('a step by the invariant of its host, if the specification does not allow it either', () => {
    const monitor = pingMonitor({
      spec: ({ packets }) => 2 * packets.length,
      stepInvariants: { G1: () => clause('few greet', mismatch('greetings', 0, 1, 'at most')) },
    });
    expect(
      catchViolation(() => monitor.take(1, 'greet'))
        .message.split('\n')
        .slice(1),
    ).toEqual([
      ...['  ✗ G1', '    ✗ few greet'],
      ...['    at        greetings', '    expected  at most 0', '    actual    1'],
      '    also ✗    the specification allows the step: there is one greeting more',
    ]);
  });

  test('a packet that contradicts the specification, whoever sent it', () => {
    const correspondence: PingRefinement['correspondence'] = ({ msg }, { pings: greetings }) =>
      clause('nobody counts further', msg <= greetings);
    const monitor = pingMonitor({ correspondence });
    monitor.take(0, 'greet');
    const refusal = catchViolation(() => monitor.hear(pingPacket('mallory', 'b', 3)));
    expect([refusal.boundary, refusal.clause]).toEqual(['B4', 'nobody counts further']);
    const about = 'mallory>b:hello(3)';
    expect(refusal.place).toEqual({ host: 'mallory', step: 1, action: 'sends', about });
  });
});

test('every clause of the monitor of a system has been seen to fail', () => {
  const seen = [
    ...REFUSED.map(([, law]) => law.slice('B4 '.length).replace(/: .*/, '')),
    'the specification allows the step',
  ];
  expect(untestedClauses(clausesOf(new URL('./systemMonitor.ts', import.meta.url)), seen)).toEqual(
    [],
  );
});
