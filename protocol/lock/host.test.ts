import { describe, expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../harness/testing/clauses.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import {
  accept,
  answer,
  confirm,
  grant,
  type Host,
  ignore,
  lock,
  type Message,
  offer,
  type Parameters,
} from './host.ts';

const RING = ['a', 'b', 'c'];
const PARAMETERS: Parameters = { maxEpoch: 9, retryPeriod: 100, compatible: false };
const COMPATIBLE: Parameters = { ...PARAMETERS, compatible: true };

type Part = Partial<Omit<Host, 'constants'>>;

/** Host b of the ring, which is no special one, unless `me` says otherwise. */
const host = (part: Part = {}, me = 'b', parameters = PARAMETERS): Host => ({
  constants: { me, ring: RING, parameters },
  held: false,
  epoch: 0,
  offeredAt: undefined,
  ...part,
});

const transfer = (epoch: number, src = 'a', dst = 'b'): Packet<Message> => ({
  src,
  dst,
  msg: { type: 'transfer', epoch },
});

const locked = (epoch: number, src = 'c', dst = 'b'): Packet<Message> => ({
  src,
  dst,
  msg: { type: 'locked', epoch },
});

const at = (now: number) => ({ now, choice: undefined });

/** Packet actions read no clock. */
const taking = (packet: Packet<Message>) => ({ ...at(Number.NaN), packet });

const INVALID: Packet<Message> = { src: 'a', dst: 'b', msg: { type: 'invalid' } };

describe('a ring', () => {
  test.each([[[]], [['a', 'a']], [['a', 'b', 'a']]])('cannot be %j', (ring) => {
    expect(() => lock(ring, PARAMETERS)).toThrow(RangeError);
  });
});

/**
 * A row for each clause of an action's guard: there it fails while the others, as far as they can,
 * hold.
 */
type LocalRow = readonly [because: string, h: Host, now: number];
type PacketRow = readonly [because: string, h: Host, packet: Packet<Message>];

const GRANT_REFUSES: readonly LocalRow[] = [
  ['the host holds the lock', host({ epoch: 4 }), 0],
  ['there is a next epoch', host({ held: true, epoch: 9 }), 0],
];

describe('lock: grant', () => {
  test.each(GRANT_REFUSES)('refuses, because ✗ %s', (because, h, now) => {
    expect(grant.guard(h, at(now))).toEqual({ failed: because });
  });
});

const OFFER_REFUSES: readonly LocalRow[] = [
  ['an offer is unanswered', host({ epoch: 1 }), 1_000],
  ['a retry period has passed', host({ epoch: 1, offeredAt: 500 }), 599],
  ['a retry period has passed', host({ epoch: 1, offeredAt: 500 }), 500],
  ['a retry period has passed', host({ epoch: 1, offeredAt: 500 }), 401],
];

describe('lock: offer', () => {
  test.each(OFFER_REFUSES)('refuses, because ✗ %s', (because, h, now) => {
    expect(offer.guard(h, at(now))).toEqual({ failed: because });
  });
});

// A packet that is no transfer names no epoch to accept, so the first clause of the three packet
// actions also makes the last one fail.
const ACCEPT_REFUSES: readonly PacketRow[] = [
  ['the packet is a transfer', host(), locked(2, 'a')],
  ['the packet is a transfer', host(), INVALID],
  ['the sender is a host', host(), transfer(2, 'mallory')],
  ['the host does not hold the lock', host({ held: true, epoch: 1 }), transfer(2)],
  ['the epoch is later than its own', host({ epoch: 2 }), transfer(2)],
  ['the epoch is later than its own', host({ epoch: 5 }), transfer(2)],
];

describe('lock: accept', () => {
  test.each(ACCEPT_REFUSES)('refuses, because ✗ %s', (because, h, packet) => {
    expect(accept.guard(h, taking(packet))).toEqual({ failed: because });
  });
});

const ANSWER_REFUSES: readonly PacketRow[] = [
  ['offers are repeated', host({ epoch: 2 }, 'b', COMPATIBLE), transfer(2)],
  ['the packet is a transfer', host({ epoch: 2 }), locked(2, 'a')],
  ['the sender is a host', host({ epoch: 2 }), transfer(2, 'mallory')],
  ['the epoch is its own', host({ epoch: 2 }), transfer(3)],
  ['the epoch is its own', host({ epoch: 2 }), transfer(1)],
];

describe('lock: answer', () => {
  test.each(ANSWER_REFUSES)('refuses, because ✗ %s', (because, h, packet) => {
    expect(answer.guard(h, taking(packet))).toEqual({ failed: because });
  });
});

const CONFIRM_REFUSES: readonly PacketRow[] = [
  ['the packet is a locked message', host({ epoch: 1, offeredAt: 7 }), transfer(2, 'c')],
  ['the packet is a locked message', host({ epoch: 1, offeredAt: 7 }), { ...INVALID, src: 'c' }],
  ['the sender is the successor', host({ epoch: 1, offeredAt: 7 }), locked(2, 'a')],
  ['the sender is the successor', host({ epoch: 1, offeredAt: 7 }), locked(2, 'mallory')],
  ['an offer is unanswered', host({ epoch: 1 }), locked(2)],
  ['the epoch is the one offered', host({ epoch: 1, offeredAt: 7 }), locked(1)],
  ['the epoch is the one offered', host({ epoch: 1, offeredAt: 7 }), locked(3)],
];

describe('lock: confirm', () => {
  test.each(CONFIRM_REFUSES)('refuses, because ✗ %s', (because, h, packet) => {
    expect(confirm.guard(h, taking(packet))).toEqual({ failed: because });
  });
});

const IGNORE_REFUSES: readonly PacketRow[] = [
  ['accept does not take the packet', host(), transfer(2)],
  ['answer does not take the packet', host({ epoch: 2 }), transfer(2)],
  ['confirm does not take the packet', host({ epoch: 1, offeredAt: 7 }), locked(2)],
];

describe('lock: ignore', () => {
  test.each(IGNORE_REFUSES)('refuses, because ✗ %s', (because, h, packet) => {
    expect(ignore.guard(h, taking(packet))).toEqual({ failed: because });
  });
});

test('every clause of the lock host has a row in which it fails', () => {
  const rows = [
    ...GRANT_REFUSES,
    ...OFFER_REFUSES,
    ...ACCEPT_REFUSES,
    ...ANSWER_REFUSES,
    ...CONFIRM_REFUSES,
    ...IGNORE_REFUSES,
  ].map(([name]) => name);
  expect(untestedClauses(clausesOf(new URL('./host.ts', import.meta.url)), rows)).toEqual([]);
});
