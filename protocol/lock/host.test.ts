import { describe, expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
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

type Overrides = Partial<Omit<Host, 'constants'>>;

/** A host of the ring; by default b, which is neither first nor last. */
const host = (overrides: Overrides = {}, me = 'b', parameters = PARAMETERS): Host => ({
  constants: { me, ring: RING, parameters },
  held: false,
  epoch: 0,
  offeredAt: undefined,
  ...overrides,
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

const inputAt = (now: number) => ({ now, choice: undefined });

/** Packet actions read no clock. */
const packetInput = (packet: Packet<Message>) => ({ ...inputAt(Number.NaN), packet });

const INVALID: Packet<Message> = { src: 'a', dst: 'b', msg: { type: 'invalid' } };

describe('a ring', () => {
  test.each([[[]], [['a', 'a']], [['a', 'b', 'a']]])('cannot be %j', (ring) => {
    expect(() => lock(ring, PARAMETERS)).toThrow(RangeError);
  });
});

/** Each row makes one clause of a guard fail, while the others hold as far as possible. */
type LocalRow = readonly [because: string, h: Host, now: number];
type PacketRow = readonly [because: string, h: Host, packet: Packet<Message>];

const GRANT_DISABLED: readonly LocalRow[] = [
  ['the host holds the lock', host({ epoch: 4 }), 0],
  ['there is a next epoch', host({ held: true, epoch: 9 }), 0],
];

describe('lock: grant', () => {
  test.each(GRANT_DISABLED)('is disabled unless %s', (because, h, now) => {
    expect(grant.guard(h, inputAt(now))).toEqual({ failed: because });
  });
});

const OFFER_DISABLED: readonly LocalRow[] = [
  ['an offer is unanswered', host({ epoch: 1 }), 1_000],
  ['a retry period has passed', host({ epoch: 1, offeredAt: 500 }), 599],
  ['a retry period has passed', host({ epoch: 1, offeredAt: 500 }), 500],
  ['a retry period has passed', host({ epoch: 1, offeredAt: 500 }), 401],
];

describe('lock: offer', () => {
  test.each(OFFER_DISABLED)('is disabled unless %s', (because, h, now) => {
    expect(offer.guard(h, inputAt(now))).toEqual({ failed: because });
  });
});

// A packet of the wrong type has no matching epoch, so in the three packet actions the epoch clause fails whenever the
// type clause does.
const ACCEPT_DISABLED: readonly PacketRow[] = [
  ['the packet is a transfer', host(), locked(2, 'a')],
  ['the packet is a transfer', host(), INVALID],
  ['the sender is a host', host(), transfer(2, 'mallory')],
  ['the host does not hold the lock', host({ held: true, epoch: 1 }), transfer(2)],
  ['the epoch is later than its own', host({ epoch: 2 }), transfer(2)],
  ['the epoch is later than its own', host({ epoch: 5 }), transfer(2)],
];

describe('lock: accept', () => {
  test.each(ACCEPT_DISABLED)('is disabled unless %s', (because, h, packet) => {
    expect(accept.guard(h, packetInput(packet))).toEqual({ failed: because });
  });
});

const ANSWER_DISABLED: readonly PacketRow[] = [
  ['offers are repeated', host({ epoch: 2 }, 'b', COMPATIBLE), transfer(2)],
  ['the packet is a transfer', host({ epoch: 2 }), locked(2, 'a')],
  ['the sender is a host', host({ epoch: 2 }), transfer(2, 'mallory')],
  ['the epoch is its own', host({ epoch: 2 }), transfer(3)],
  ['the epoch is its own', host({ epoch: 2 }), transfer(1)],
];

describe('lock: answer', () => {
  test.each(ANSWER_DISABLED)('is disabled unless %s', (because, h, packet) => {
    expect(answer.guard(h, packetInput(packet))).toEqual({ failed: because });
  });
});

const CONFIRM_DISABLED: readonly PacketRow[] = [
  ['the packet is a locked message', host({ epoch: 1, offeredAt: 7 }), transfer(2, 'c')],
  ['the packet is a locked message', host({ epoch: 1, offeredAt: 7 }), { ...INVALID, src: 'c' }],
  ['the sender is the successor', host({ epoch: 1, offeredAt: 7 }), locked(2, 'a')],
  ['the sender is the successor', host({ epoch: 1, offeredAt: 7 }), locked(2, 'mallory')],
  ['an offer is unanswered', host({ epoch: 1 }), locked(2)],
  ['the epoch is the one offered', host({ epoch: 1, offeredAt: 7 }), locked(1)],
  ['the epoch is the one offered', host({ epoch: 1, offeredAt: 7 }), locked(3)],
];

describe('lock: confirm', () => {
  test.each(CONFIRM_DISABLED)('is disabled unless %s', (because, h, packet) => {
    expect(confirm.guard(h, packetInput(packet))).toEqual({ failed: because });
  });
});

const IGNORE_DISABLED: readonly PacketRow[] = [
  ['accept does not take the packet', host(), transfer(2)],
  ['answer does not take the packet', host({ epoch: 2 }), transfer(2)],
  ['confirm does not take the packet', host({ epoch: 1, offeredAt: 7 }), locked(2)],
];

describe('lock: ignore', () => {
  test.each(IGNORE_DISABLED)('is disabled unless %s', (because, h, packet) => {
    expect(ignore.guard(h, packetInput(packet))).toEqual({ failed: because });
  });
});

test('every clause of the lock host has a row in which it fails', () => {
  const rows = [
    ...GRANT_DISABLED,
    ...OFFER_DISABLED,
    ...ACCEPT_DISABLED,
    ...ANSWER_DISABLED,
    ...CONFIRM_DISABLED,
    ...IGNORE_DISABLED,
  ].map(([name]) => name);
  expect(untestedClauses(clausesOf(new URL('./host.ts', import.meta.url)), rows)).toEqual([]);
});
