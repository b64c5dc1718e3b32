// @module-tag deep
import { expect, test } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import { neverHappened } from '../../campaign/coverage/coverage.ts';
import { verdictOf } from '../../campaign/verdict.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt } from '../../models/system.ts';

const LOST = 'a packet was lost';
const REPEATED = 'a packet was repeated';
const OVERTOOK = 'a packet overtook another';
const LATE = 'a packet was late';
const CUT = 'a packet met a cut link';
const DOWN = 'a packet met a host that was down';
const AFTER_SENDING = 'a host stopped right after it had sent';
const ECHOED = 'a stranger repeated a host';
const PACKET_FAULTS = [LOST, REPEATED, OVERTOOK, LATE, CUT, DOWN, AFTER_SENDING, ECHOED];

/** Each host counts, and pings its successor if it `sends`. */
const counting = (sends: 'never' | 'once' | 'often') =>
  defineSystem({
    name: 'counting',
    hosts: 2,
    messages: { ping: {} },
    initial: () => ({ count: 0, isPinged: false }),
    actions: {
      count: {
        after: 10,
        do({ state, next, send, update }) {
          if (state.count === 20) return;
          update({ count: state.count + 1 });
          if (sends === 'often' || (sends === 'once' && state.count === 5))
            send(next, { type: 'ping' });
        },
      },
    },
    on: { ping: ({ update }) => update({ isPinged: true }) },
    invariants: { 'counts stay low': ({ hosts }) => hosts.every(({ state }) => state.count < 21) },
  }).description;

type Changes = Partial<ReturnType<typeof counting>>;

function campaign(sends: Parameters<typeof counting>[0], changes: Changes) {
  const service = campaignAt(defineSystem({ ...counting(sends), ...changes }), undefined);
  const { tally, failure } = runBatch(service, { options: { steps: 100 }, seed: 1, runs: 150 });
  const never = neverHappened(tally);
  const request = { ...service, requireCoverage: true };
  const verdict = verdictOf(request, { tally, failure, never });
  return { verdict, never, required: PACKET_FAULTS.filter((fault) => fault in tally.faults) };
}

const SILENT: Changes = { on: {} };
const DURABLE: Changes = { durable: ['count', 'isPinged'] };

test.each<[string, Parameters<typeof counting>[0], Changes, readonly string[]]>([
  ['one host that sends nothing', 'never', { ...SILENT, hosts: 1 }, []],
  ['durable hosts that send nothing', 'never', { ...SILENT, ...DURABLE }, []],
  ['a handler that is `impossible`', 'never', { impossible: () => ['ping'] }, []],
  ['only strangers send', 'never', { strangers: true }, [LATE]],
  [
    'strangers and no messages',
    'never',
    { ...SILENT, strangers: true, messages: {} as never },
    [LATE],
  ],
  ['a host that sends to itself', 'often', { hosts: 1 }, [REPEATED, OVERTOOK, LATE]],
  ['one packet on each link', 'once', {}, [LOST, REPEATED, LATE, CUT]],
  ['a reliable network', 'often', { network: 'reliable' }, [OVERTOOK, LATE, CUT]],
  ['an ordered network', 'often', { network: 'in order' }, [LOST, LATE, CUT]],
  ['everything', 'often', { ...DURABLE, strangers: true }, PACKET_FAULTS],
])('only faults that can happen are required: %s', (_, sends, changes, required) => {
  expect(campaign(sends, changes)).toEqual({ verdict: 'green', never: [], required });
});

test('a handler that never runs is still reported', () => {
  expect(campaign('never', {})).toMatchObject({ verdict: 'vacuous', never: ['a host takes ping'] });
});

test('a packet-only specification requires packets but no steps', () => {
  const spec = { view: () => undefined, next: {}, packets: { 'any is allowed': () => true } };
  expect(campaign('often', { spec }).verdict).toBe('green');
  expect(campaign('never', { spec, ...SILENT }).verdict).toBe('vacuous');
});
