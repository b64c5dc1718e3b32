/**
 * # Mistakes of the lock's protocol
 *
 * Each must be refused by an invariant that it names; the explorer's shortest behaviour breaks the
 * first of them.
 */
import { type Host, init, type Message, successor } from '../../../protocol/lock/host.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { Mutation } from '../../search/campaign/mutation.ts';
import {
  allows,
  both,
  type Change,
  changes,
  does,
  leaves,
  never,
  restarts,
  silent,
} from '../../simulation/changes.ts';

type LockChange = Change<Host, Message>;
type Received = Packet<Message> | undefined;

const isTransfer = (packet: Received): boolean => packet?.msg.type === 'transfer';
const isFromHost = (h: Host, packet: Received): boolean =>
  packet !== undefined && h.constants.ring.includes(packet.src);
const epochOf = (packet: Received): number =>
  packet === undefined || packet.msg.type === 'invalid' ? 0 : packet.msg.epoch;

const next = ({ constants }: Host): EndPoint => successor(constants);

const say = (
  h: Host,
  type: 'transfer' | 'locked',
  dst: EndPoint,
  epoch: number,
): Packet<Message> => ({ src: h.constants.me, dst, msg: { type, epoch } });

const grantsTo = (dst: (h: Host) => EndPoint, epoch = (h: Host) => h.epoch + 1): LockChange =>
  does('grant', ({ state }, h) => ({ state, sends: [say(h, 'transfer', dst(h), epoch(h))] }));

/** The host accepts transfers of which this holds. */
const accepts = (holds: (h: Host, packet: Received) => boolean): LockChange =>
  allows('accept', (h, packet) => isTransfer(packet) && holds(h, packet));

/** The host sends locked for a later epoch than the one that it is offered: by how many. */
const saysLocked = (action: 'accept' | 'answer', later: number): LockChange =>
  does(action, ({ state }, h, packet) => ({
    state,
    sends: [say(h, 'locked', packet?.src ?? '', epochOf(packet) + later)],
  }));

const FIRST_EPOCH = 'L1: no transfer names the first epoch';
const HOLDER = 'L3: only the last holder in history holds the lock';
const KNOWS_EPOCH = 'L4: the holder knows the current epoch';
const NEVER_DECREASES = 'L6: the epoch of a host never decreases';
const NOT_BELOW = 'L2: the epoch of a host is not below the last one that it granted away';
const TO_SUCCESSOR =
  'L8: a host that has held the lock and no longer does has granted it to its successor';

const granting: readonly Mutation<Host, Message>[] = [
  {
    name: 'keeps the lock that it grants',
    clauses: [HOLDER, KNOWS_EPOCH],
    change: leaves('grant', () => ({ held: true })),
  },
  {
    name: 'grants a lock that it does not hold',
    clauses: [FIRST_EPOCH, NOT_BELOW],
    change: allows('grant', () => true),
  },
  {
    name: 'grants to a stranger',
    clauses: ['the specification allows the step: the new holder is a host'],
    change: grantsTo(() => 'mallory'),
  },
  {
    name: 'grants to itself',
    clauses: [TO_SUCCESSOR],
    change: grantsTo(({ constants }) => constants.me),
  },
  {
    name: 'grants to the host after the next',
    // With two hosts, that is the host itself.
    options: { hosts: 3 },
    clauses: [TO_SUCCESSOR],
    change: grantsTo((h) => successor({ ...h.constants, me: next(h) })),
  },
  {
    name: 'grants without raising the epoch',
    clauses: [FIRST_EPOCH],
    change: grantsTo(next, (h) => h.epoch),
  },
  {
    name: 'grants two epochs at once',
    clauses: ['L1: a transfer names an epoch that has begun'],
    change: grantsTo(next, (h) => h.epoch + 2),
  },
  {
    name: 'grants to all hosts, to its successor first',
    clauses: ['L1: a transfer goes to the holder of its epoch'],
    change: does('grant', ({ state, sends }, h) => ({
      state,
      sends: [next(h), ...h.constants.ring].flatMap((dst) =>
        sends.map((sent) => ({ ...sent, dst })),
      ),
    })),
  },
  {
    name: 'says locked for the host to which it grants',
    refusedBy: 'B4',
    clauses: ['the sender of locked held the lock in that epoch'],
    options: { hosts: 3 },
    change: does('grant', ({ state, sends }, h) => ({
      state,
      sends: [...sends, say(h, 'locked', next(h), h.epoch + 1)],
    })),
  },
  {
    name: 'says locked for no epoch when it grants',
    refusedBy: 'B4',
    clauses: ['epochs count from one'],
    change: does('grant', ({ state, sends }, h) => ({
      state,
      sends: [...sends, say(h, 'locked', next(h), 0)],
    })),
  },
];

const accepting: readonly Mutation<Host, Message>[] = [
  {
    name: 'accepts while it holds the lock',
    clauses: [HOLDER, KNOWS_EPOCH],
    change: accepts((h, p) => isFromHost(h, p) && epochOf(p) >= h.epoch),
  },
  {
    name: 'accepts its own epoch again',
    clauses: [HOLDER, KNOWS_EPOCH],
    change: accepts((h, p) => isFromHost(h, p) && !h.held && epochOf(p) >= h.epoch),
  },
  {
    name: 'accepts any epoch',
    clauses: [HOLDER, KNOWS_EPOCH, NEVER_DECREASES],
    change: accepts((h, p) => isFromHost(h, p) && !h.held),
  },
  {
    name: 'accepts from strangers',
    clauses: [HOLDER, KNOWS_EPOCH],
    change: both(
      accepts((h, p) => !h.held && epochOf(p) > h.epoch),
      allows('answer', (h, p, rightly) => rightly || (isTransfer(p) && epochOf(p) === h.epoch)),
    ),
  },
  {
    name: 'accepts without taking over the epoch',
    clauses: [KNOWS_EPOCH],
    change: leaves('accept', (_, { epoch }) => ({ epoch })),
  },
  {
    name: 'says locked for the next epoch',
    refusedBy: 'B4',
    clauses: ['the epoch has begun'],
    change: saysLocked('accept', 1),
  },
  {
    name: 'says locked for the epoch before its own',
    refusedBy: 'B4',
    clauses: ['the sender of locked held the lock in that epoch'],
    change: saysLocked('answer', -1),
  },
  {
    name: 'says locked to all hosts for any epoch that a stranger names',
    refusedBy: 'B4',
    clauses: [
      'the epoch has begun',
      'epochs count from one',
      'the sender of locked held the lock in that epoch',
    ],
    change: changes('answer', {
      guard: (h, { packet }) =>
        isTransfer(packet) && !isFromHost(h, packet)
          ? undefined
          : { failed: 'it is a transfer of a stranger' },
      step: (h, { packet }) => ({
        state: h,
        sends: h.constants.ring.map((dst) => say(h, 'locked', dst, epochOf(packet))),
      }),
    }),
  },
  {
    name: 'takes the lock back when its offer is accepted',
    clauses: [HOLDER, KNOWS_EPOCH],
    options: { settings: { durable: false } },
    change: leaves('confirm', () => ({ held: true })),
  },
  {
    name: 'forgets its epoch when its offer is accepted',
    clauses: [NEVER_DECREASES],
    change: leaves('confirm', () => ({ epoch: 0 })),
  },
];

const restarted = (
  name: string,
  clauses: readonly string[],
  change: LockChange,
): Mutation<Host, Message> => ({ name, clauses, change, options: { settings: { durable: true } } });

/** Those that show only where hosts may start again. */
export const RESTARTING: readonly Mutation<Host, Message>[] = [
  restarted(
    'forgets all at a restart',
    [HOLDER, KNOWS_EPOCH, NOT_BELOW, TO_SUCCESSOR],
    restarts((_, { constants }) => init(constants)),
  ),
  restarted(
    'forgets at a restart that it holds the lock',
    [TO_SUCCESSOR],
    restarts(() => ({ held: false })),
  ),
  restarted(
    'forgets its epoch at a restart',
    [KNOWS_EPOCH, NOT_BELOW],
    restarts(() => ({ epoch: 0, offeredAt: undefined })),
  ),
  restarted(
    'does not declare that accepting the lock must last',
    ['an action that changes what a restart keeps declares it'],
    (protocol) => ({
      ...protocol,
      actions: protocol.actions.map((action) =>
        action.name === 'accept' ? { ...action, persists: false } : action,
      ),
    }),
  ),
];

const ACCEPTS_IN_TIME = 'once the network delivers, every host comes to accept in time';

/** Safe protocols that make no progress. */
const liveness: readonly Mutation<Host, Message>[] = [
  {
    name: 'never grants',
    refusedBy: 'liveness',
    clauses: [ACCEPTS_IN_TIME],
    change: never('grant'),
  },
  {
    name: 'never offers again',
    refusedBy: 'liveness',
    clauses: [ACCEPTS_IN_TIME],
    change: never('offer'),
  },
  {
    ...restarted(
      'does not offer again after a restart',
      [ACCEPTS_IN_TIME],
      restarts(() => ({ offeredAt: undefined })),
    ),
    refusedBy: 'liveness',
  },
];

export const MISTAKES: readonly Mutation<Host, Message>[] = [
  ...granting,
  ...accepting,
  ...RESTARTING,
  ...liveness,
];

/** Protocols that differ from ours and are safe. */
export const SAFE: readonly (readonly [name: string, change: LockChange])[] = [
  ['does as ours', (protocol) => protocol],
  ['never says locked', silent('accept')],
  // A transfer that a host has sent names an epoch that its destination has held, whenever that
  // was.
  [
    'answers every transfer of a host, whatever its epoch',
    changes('answer', {
      guard: (h, { packet }) =>
        isTransfer(packet) && isFromHost(h, packet) && epochOf(packet) <= h.epoch
          ? undefined
          : { failed: 'it is a transfer of a host' },
      step: (h, { packet }) => ({
        state: h,
        sends: [say(h, 'locked', packet?.src ?? '', epochOf(packet))],
      }),
    }),
  ],
  ...liveness.map(({ name, change }) => [name, change] as const),
];
