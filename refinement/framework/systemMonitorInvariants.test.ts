import { describe, expect, test } from 'vitest';
import { catchViolation } from '../../harness/dev/testing/checkers/catchViolation.ts';
import {
  initialHost,
  type PingRefinement,
  pingMonitor,
  pingPacket,
} from '../../harness/dev/testing/checkers/pingProtocol.ts';
import { clause } from '../../spec/framework/verdict.ts';

const PING = pingPacket('a', 'b', 1);

/** Invariants of each kind that fail when b receives a's message and replies. */
const FAILING_INVARIANTS: readonly [
  kind: string,
  overrides: Partial<PingRefinement>,
  about?: string,
][] = [
  [
    'packet',
    { packetInvariants: { X: (p) => clause('there is no packet', p.dst === 'b') } },
    'b>a:ping(1)',
  ],
  [
    'host',
    { hostInvariants: { X: (h) => clause('there is no host', h.highestReceived < 1) } },
    'b',
  ],
  [
    'host',
    {
      hostInvariants: {
        X: (_h, { states }, index) =>
          clause('there is no host', index === 0 || states[index]?.highestReceived === 0),
      },
    },
    'b',
  ],
  [
    'system',
    {
      systemInvariants: {
        X: ({ states }) => clause('there is no system', !states[1]?.highestReceived),
      },
    },
  ],
  [
    'sample',
    {
      sampledInvariants: {
        X: ({ ghost }) => clause('there is no sample', ghost.packets.length < 2),
      },
    },
  ],
  ['step', { stepInvariants: { X: (h) => clause('there is no step', h.me === 'a') } }],
];

describe('the system monitor evaluates', () => {
  test.each(FAILING_INVARIANTS)(
    '%s invariants, and reports a B3 violation by number',
    (kind, overrides, about) => {
      const monitor = pingMonitor(overrides, 1);
      monitor.take(0, 'sendPing');
      const replyStep = {
        state: { ...initialHost('b'), highestReceived: 1 },
        sends: [pingPacket('b', 'a', 1)],
      };
      const violation = catchViolation(() => monitor.act(1, 'receivePing', PING, replyStep));
      expect([violation.boundary, violation.clause]).toEqual(['B3', `X: there is no ${kind}`]);
      const location = { host: 'b', step: 1, action: 'receivePing' };
      expect(violation.place).toEqual(about === undefined ? location : { ...location, about });
    },
  );

  test('invariants in the initial state', () => {
    const alwaysFails = () => clause('there is nothing', false);
    const host = catchViolation(() => pingMonitor({ hostInvariants: { X: alwaysFails } }));
    expect([host.clause, host.place.about]).toEqual(['X: there is nothing', 'a']);
    const system = catchViolation(() => pingMonitor({ systemInvariants: { X: alwaysFails } }));
    expect(system.clause).toBe('X: there is nothing');
  });

  /** A monitor whose invariants record each evaluation. */
  const recordingMonitor = (sampleEvery?: number) => {
    const evaluated: string[] = [];
    const record = (entry: string): undefined => void evaluated.push(entry);
    const monitor = pingMonitor(
      {
        correspondence: ({ msg }, { packets }) => record(`agrees ${msg} of ${packets.length}`),
        packetInvariants: {
          X: ({ msg }, { ghost, states }) =>
            record(
              `packet ${msg} of ${ghost.packets.length}, ${states.map((h) => h.pingsSent).join('')}`,
            ),
        },
        hostInvariants: {
          X: (h, { ghost }, host) =>
            record(`${h.me}${host} pingsSent ${h.pingsSent} of ${ghost.pings}`),
        },
        stepInvariants: {
          X: (h, after) => record(`${h.me} pingsSent ${h.pingsSent}→${after.pingsSent}`),
        },
        restartInvariants: {
          X: (h, after) =>
            record(`${h.me} highestReceived ${h.highestReceived}→${after.highestReceived}`),
        },
        systemInvariants: {
          X: ({ states }) => record(`all ${states.map((h) => h.pingsSent).join('')}`),
        },
        sampledInvariants: { X: ({ ghost }) => record(`sample of ${ghost.packets.length}`) },
      },
      sampleEvery,
    );
    return { monitor, evaluated: (): readonly string[] => evaluated.splice(0) };
  };

  test('only the invariants that a step can affect, after applying the entire step', () => {
    const { monitor, evaluated } = recordingMonitor();
    expect(evaluated()).toEqual(['a0 pingsSent 0 of 0', 'b1 pingsSent 0 of 0', 'all 00']);
    const twoSends = {
      state: { ...initialHost('a'), pingsSent: 1 },
      sends: [PING, pingPacket('a', 'b', 2)],
    };
    monitor.act(0, 'sendPing', undefined, twoSends);
    // A step of the specification may change what is true of any host.
    expect(evaluated()).toEqual([
      'a pingsSent 0→1',
      'a0 pingsSent 1 of 1',
      'b1 pingsSent 0 of 1',
      'all 10',
      'agrees 1 of 2',
      'packet 1 of 2, 10',
      'agrees 2 of 2',
      'packet 2 of 2, 10',
    ]);
    monitor.take(1, 'receivePing', PING);
    expect(evaluated()).toEqual(['b pingsSent 0→0', 'b1 pingsSent 0 of 1', 'all 10']);
    monitor.take(1, 'echo', PING);
    expect(evaluated()).toEqual([
      'b1 pingsSent 0 of 1',
      'all 10',
      'agrees 1 of 3',
      'packet 1 of 3, 10',
    ]);
    // A packet that was sent before is not checked again.
    monitor.take(1, 'echo', PING);
    expect(evaluated()).toEqual([]);
    monitor.observeExternalPacket(pingPacket('mallory', 'a', 3));
    expect(evaluated()).toEqual(['agrees 3 of 5', 'packet 3 of 5, 10']);
    monitor.observeExternalPacket(pingPacket('mallory', 'a', 3));
    expect(evaluated()).toEqual([]);
  });

  test('restart invariants instead of step invariants on a restart', () => {
    const { monitor, evaluated } = recordingMonitor();
    monitor.take(0, 'sendPing');
    monitor.observeExternalPacket(pingPacket('mallory', 'a', 3));
    monitor.take(0, 'receivePing', pingPacket('mallory', 'a', 3));
    evaluated();
    monitor.restart(0);
    expect(evaluated()).toEqual(['a highestReceived 3→0', 'a0 pingsSent 1 of 1', 'all 10']);
    expect(monitor.states[0]?.highestReceived).toBe(0);
  });

  test('sampled invariants at a fixed interval, for any kind of step', () => {
    const { monitor, evaluated } = recordingMonitor(3);
    const samples = [1, 2, 3, 4, 5, 6, 7].map(() => {
      evaluated();
      monitor.restart(0);
      return evaluated().filter((entry) => entry.startsWith('sample')).length;
    });
    expect(samples).toEqual([0, 0, 1, 0, 0, 1, 0]);
    for (const every of [0, -1, Number.NaN])
      expect(() => pingMonitor({}, every)).toThrow(RangeError);
  });

  test('host, system and sampled invariants in `checkAll`', () => {
    const { monitor, evaluated } = recordingMonitor();
    monitor.take(0, 'sendPing');
    evaluated();
    monitor.checkAll();
    expect(evaluated()).toEqual([
      'a0 pingsSent 1 of 1',
      'b1 pingsSent 0 of 1',
      'all 10',
      'sample of 1',
    ]);
    const broken = pingMonitor({
      sampledInvariants: { X: () => clause('there is no end', false) },
    });
    const violation = catchViolation(() => broken.checkAll());
    expect([violation.boundary, violation.clause]).toEqual(['B3', 'X: there is no end']);
    expect(violation.place).toEqual({ host: 'the system', step: 0, action: 'is checked' });
  });
});
