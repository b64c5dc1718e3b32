/**
 * # Mutations of the lock protocol
 *
 * Each must violate one of the clauses that it lists. The explorer's shortest counterexample violates the first.
 */

import { type Host, init, type Message, successor } from '../../../protocol/lock/host.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { Mutation } from '../../campaign/generation/mutation.ts';
import {
  both,
  changes,
  disables,
  dropsSent,
  editsGuard,
  editsRestart,
  editsState,
  editsStep,
  type ProtocolChange,
} from '../../simulator/mutation/protocolChanges.ts';

type LockChange = ProtocolChange<Host, Message>;
type Received = Packet<Message> | undefined;

const isTransfer = (packet: Received): boolean => packet?.msg.type === 'transfer';
const isFromHost = (h: Host, packet: Received): boolean =>
  packet !== undefined && h.constants.ring.includes(packet.src);
const epochOf = (packet: Received): number =>
  packet === undefined || packet.msg.type === 'invalid' ? 0 : packet.msg.epoch;

const next = ({ constants }: Host): EndPoint => successor(constants);

const packetFrom = (
  h: Host,
  type: 'transfer' | 'locked',
  dst: EndPoint,
  epoch: number,
): Packet<Message> => ({ src: h.constants.me, dst, msg: { type, epoch } });

const grantsTo = (dst: (h: Host) => EndPoint, epoch = (h: Host) => h.epoch + 1): LockChange =>
  editsStep('grant', ({ state }, h) => ({
    state,
    sends: [packetFrom(h, 'transfer', dst(h), epoch(h))],
  }));

/** Makes the host accept the transfers that satisfy the predicate. */
const accepts = (predicate: (h: Host, packet: Received) => boolean): LockChange =>
  editsGuard('accept', (h, packet) => isTransfer(packet) && predicate(h, packet));

/** Makes the host send `locked` for the offered epoch plus `epochOffset`. */
const sendsLocked = (action: 'accept' | 'answer', epochOffset: number): LockChange =>
  editsStep(action, ({ state }, h, packet) => ({
    state,
    sends: [packetFrom(h, 'locked', packet?.src ?? '', epochOf(packet) + epochOffset)],
  }));

const FIRST_EPOCH = 'L1: no transfer names the first epoch';
const HOLDER = 'L3: only the last holder in history holds the lock';
const KNOWS_EPOCH = 'L4: the holder knows the current epoch';
const NEVER_DECREASES = 'L6: the epoch of a host never decreases';
const NOT_BELOW = 'L2: the epoch of a host is not below the last one that it granted away';
const TO_SUCCESSOR =
  'L8: a host that has held the lock and no longer does has granted it to its successor';

const grantMutations: readonly Mutation<Host, Message>[] = [
  {
    name: 'keeps the lock that it grants',
    clauses: [HOLDER, KNOWS_EPOCH],
    change: editsState('grant', () => ({ held: true })),
  },
  {
    name: 'grants a lock that it does not hold',
    clauses: [FIRST_EPOCH, NOT_BELOW],
    change: editsGuard('grant', () => true),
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
    change: editsStep('grant', ({ state, sends }, h) => ({
      state,
      sends: [next(h), ...h.constants.ring].flatMap((dst) =>
        sends.map((sent) => ({ ...sent, dst })),
      ),
    })),
  },
  {
    name: 'says locked for the host to which it grants',
    caughtBy: 'B4',
    clauses: ['the sender of locked held the lock in that epoch'],
    options: { hosts: 3 },
    change: editsStep('grant', ({ state, sends }, h) => ({
      state,
      sends: [...sends, packetFrom(h, 'locked', next(h), h.epoch + 1)],
    })),
  },
  {
    name: 'says locked for no epoch when it grants',
    caughtBy: 'B4',
    clauses: ['epochs count from one'],
    change: editsStep('grant', ({ state, sends }, h) => ({
      state,
      sends: [...sends, packetFrom(h, 'locked', next(h), 0)],
    })),
  },
];

const acceptMutations: readonly Mutation<Host, Message>[] = [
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
      editsGuard(
        'answer',
        (h, p, isEnabled) => isEnabled || (isTransfer(p) && epochOf(p) === h.epoch),
      ),
    ),
  },
  {
    name: 'accepts without taking over the epoch',
    clauses: [KNOWS_EPOCH],
    change: editsState('accept', (_, { epoch }) => ({ epoch })),
  },
  {
    name: 'says locked for the next epoch',
    caughtBy: 'B4',
    clauses: ['the epoch has begun'],
    change: sendsLocked('accept', 1),
  },
  {
    name: 'says locked for the epoch before its own',
    caughtBy: 'B4',
    clauses: ['the sender of locked held the lock in that epoch'],
    change: sendsLocked('answer', -1),
  },
  {
    name: 'says locked to all hosts for any epoch that a stranger names',
    caughtBy: 'B4',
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
        sends: h.constants.ring.map((dst) => packetFrom(h, 'locked', dst, epochOf(packet))),
      }),
    }),
  },
  {
    name: 'takes the lock back when its offer is accepted',
    clauses: [HOLDER, KNOWS_EPOCH],
    options: { settings: { durable: false } },
    change: editsState('confirm', () => ({ held: true })),
  },
  {
    name: 'forgets its epoch when its offer is accepted',
    clauses: [NEVER_DECREASES],
    change: editsState('confirm', () => ({ epoch: 0 })),
  },
];

const restartMutation = (
  name: string,
  clauses: readonly string[],
  change: LockChange,
): Mutation<Host, Message> => ({ name, clauses, change, options: { settings: { durable: true } } });

/** Mutations that only matter if hosts can restart. */
export const RESTART_MUTATIONS: readonly Mutation<Host, Message>[] = [
  restartMutation(
    'forgets all at a restart',
    [HOLDER, KNOWS_EPOCH, NOT_BELOW, TO_SUCCESSOR],
    editsRestart((_, { constants }) => init(constants)),
  ),
  restartMutation(
    'forgets at a restart that it holds the lock',
    [TO_SUCCESSOR],
    editsRestart(() => ({ held: false })),
  ),
  restartMutation(
    'forgets its epoch at a restart',
    [KNOWS_EPOCH, NOT_BELOW],
    editsRestart(() => ({ epoch: 0, offeredAt: undefined })),
  ),
  restartMutation(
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
const livenessMutations: readonly Mutation<Host, Message>[] = [
  {
    name: 'never grants',
    caughtBy: 'liveness',
    clauses: [ACCEPTS_IN_TIME],
    change: disables('grant'),
  },
  {
    name: 'never offers again',
    caughtBy: 'liveness',
    clauses: [ACCEPTS_IN_TIME],
    change: disables('offer'),
  },
  {
    ...restartMutation(
      'does not offer again after a restart',
      [ACCEPTS_IN_TIME],
      editsRestart(() => ({ offeredAt: undefined })),
    ),
    caughtBy: 'liveness',
  },
];

export const MUTATIONS: readonly Mutation<Host, Message>[] = [
  ...grantMutations,
  ...acceptMutations,
  ...RESTART_MUTATIONS,
  ...livenessMutations,
];

/** Protocols that differ from ours and are safe. */
export const SAFE_VARIANTS: readonly (readonly [name: string, change: LockChange])[] = [
  ['is unchanged', (protocol) => protocol],
  ['never sends locked', dropsSent('accept')],
  // This is safe because a host's transfer names an epoch that its destination held at some time.
  [
    'answers every transfer of a host, up to its own epoch',
    changes('answer', {
      guard: (h, { packet }) =>
        isTransfer(packet) && isFromHost(h, packet) && epochOf(packet) <= h.epoch
          ? undefined
          : { failed: 'it is a transfer of a host' },
      step: (h, { packet }) => ({
        state: h,
        sends: [packetFrom(h, 'locked', packet?.src ?? '', epochOf(packet))],
      }),
    }),
  ],
  ...livenessMutations.map(({ name, change }) => [name, change] as const),
];
