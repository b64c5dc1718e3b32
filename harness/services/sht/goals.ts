/**
 * # Coverage goals of the hash table
 *
 * A goal is a situation that some behaviour of a campaign must reach. It maps action names to predicates on their
 * steps, or is `false` if the configuration cannot reach it. In the goals' names, an *order* is a shard command, an
 * *ask* is a batch of requests, and to *hand on* is to delegate.
 */
import { isHost } from '../../../protocol/sht/configuration.ts';
import { ownerOf } from '../../../protocol/sht/delegationMap.ts';
import { type Host, mayDelegate, peerAt } from '../../../protocol/sht/host.ts';
import { contains, type Key } from '../../../protocol/sht/keys.ts';
import type { Content, Message, RejectionReason } from '../../../protocol/sht/messages.ts';
import { lastSent } from '../../../protocol/sht/singleDelivery.ts';
import { type Ghost, rowsOf, servedIn } from '../../../refinement/sht/ghost.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { GoalPredicates, GoalStep, StepGoals } from '../../campaign/coverage/goals.ts';
import {
  forgetsClients,
  hasUnboundedCounters,
  minStoreBytes,
  type ShtConfig,
} from './configuration.ts';
import { keysOf } from './keys.ts';

type Step = GoalStep<Host, Message>;
type ShtGoals = StepGoals<Host, Message, Ghost>;
type ShtMetBy = GoalPredicates<Host, Message, Ghost>;

/** A limit above this counts as unreachable, such as one on unacknowledged messages or on the ranges of a map. */
const MANY = 100;
/** Behaviours are expected to exceed only a limit on values of at most this length. */
const LONG_BYTES = 2_000;

/** The goals of a configuration. `mayDecline` is true if hosts may reject one another. */
export const goalsOf = (config: ShtConfig, mayDecline = true): ShtGoals => ({
  ...moveGoals(config),
  ...deliveryGoals(config),
  ...batchGoals(config),
  ...rejectionGoals(config, mayDecline),
});

/** `numDelegations` starts at 1 and must be below `maxDelegations - 2`, so a limit of 3 allows no move. */
const keysCanMove = ({ hosts, parameters }: ShtConfig): boolean =>
  hosts > 1 && parameters.maxDelegations > 3;

/** Whether hosts queue shard commands, so that ranges can move in chunks. */
const queuesCommands = (config: ShtConfig): boolean =>
  keysCanMove(config) && !config.parameters.compatible && config.parameters.maxDelegations > 4;

function moveGoals(config: ShtConfig): ShtGoals {
  const { hosts, keys, parameters } = config;
  const { maxDelegationKeys, maxDelegationBytes, maxOrders, maxValueBytes } = parameters;
  const neverExceedsBytes = maxDelegationBytes >= maxValueBytes * 2 && maxDelegationBytes > MANY;
  const splits = queuesCommands(config) && !(keys <= maxDelegationKeys && neverExceedsBytes);
  return {
    'a key that had a value was deleted': whenAnswered(
      ({ request, answer }, { before: { table } }) =>
        request.type === 'set'
        && request.value === undefined
        && isReply(answer)
        && table.has(request.key),
    ),
    'a redirect was followed to a reply': keysCanMove(config) && redirectFollowed(),
    'a client was sent away while the key was on its way':
      keysCanMove(config)
      && whenAnswered(
        ({ answer }, _, { delegations }) =>
          answer?.type === 'redirect'
          && delegations.some(({ range }) => contains(range, answer.key)),
      ),
    'a key was served where it had come to before the rest of its range':
      splits && whenAnswered(isServedEarly),
    'a range moved in several pieces': splits && { delegate: isPartialMove },
    'a piece was cut because it would have had too many bytes': queuesCommands(config)
      && !(neverExceedsBytes || keys === 1 || maxDelegationKeys === 1) && {
        delegate: (event) =>
          isPartialMove(event) && (delegationIn(event)?.table.size ?? 0) < maxKeysOf(event),
      },
    'a range without any values moved':
      keysCanMove(config) && whenDelegated((event) => delegationIn(event)?.table.size === 0),
    'a range came back to where it had been before': keysCanMove(config) && {
      adopt: ({ before: { constants } }) => constants.me === constants.hosts[0],
    },
    'two ranges were on the move from one host': queuesCommands(config)
      && maxOrders > 1 && { shard: ({ step }) => step.state.orders.length > 1 },
    'an order was put off because its recipient had no room': queuesCommands(config)
      && maxOrders > 1
      && hosts > 2
      && parameters.maxDelegationsUnderWay <= MANY && {
        delegate: ({ before, step }) => before.orders[0] === step.state.orders[0],
      },
    'two delegations passed each other': keysCanMove(config) && whenDelegated(isCrossed),
    'a host adopted what it would not have handed on itself': hasStricterLastHost(config) && {
      adopt: ({ before }) => {
        const content = pendingContent(before);
        if (content?.type !== 'delegate') return false;
        const limits = before.constants.parameters;
        const isLong = [...content.table].some(([, value]) => value.length > limits.maxValueBytes);
        return isLong || content.table.size > limits.maxDelegationKeys;
      },
    },
  };
}

/** A long-lived host gets the same keys back at least this many times. */
const MANY_RETURNS = 3;

/** Goals for the implementation level only, whose campaign has long-lived hosts. */
export function longLifeGoals(config: ShtConfig): ShtGoals {
  const keys = keysOf(config.keys);
  /** By host and key, the adoptions since the host started. Each but the first is a return. */
  const adoptions = new Map<EndPoint, Map<Key, number>>();
  const isPossible = keysCanMove(config) && hasUnboundedCounters(config);
  return {
    'a range left a host and came back three times without a restart': isPossible && {
      restart: ({ before }) => {
        adoptions.delete(before.constants.me);
        return false;
      },
      adopt: ({ before }) => {
        const content = pendingContent(before);
        if (content?.type !== 'delegate') return false;
        const counts = adoptions.get(before.constants.me) ?? new Map<Key, number>();
        adoptions.set(before.constants.me, counts);
        for (const key of keys)
          if (contains(content.range, key)) counts.set(key, (counts.get(key) ?? 0) + 1);
        return [...counts.values()].some((count) => count > MANY_RETURNS);
      },
    },
  };
}

function deliveryGoals(config: ShtConfig): ShtGoals {
  const { hosts, clients, durable = false, parameters } = config;
  const { compatible, maxDelegations } = parameters;
  return {
    'a delegation was sent again': keysCanMove(config) && {
      resend: ({ step }) => step.sends.length > 0,
    },
    'a host that had too much made another wait': queuesCommands(config)
      && !hasAmpleCapacity(config) && { accept: sendsNothing, acceptAgain: sendsNothing },
    'a delegation that came again was not adopted again': keysCanMove(config) && {
      acceptAgain: ({ before, packet }) =>
        contentOf(packet)?.type === 'delegate' && isHost(before.constants, packet?.src ?? ''),
    },
    'keys that a stranger handed on were not adopted': {
      discard: ({ before }) =>
        pendingContent(before)?.type === 'delegate'
        && !isHost(before.constants, before.received?.src ?? ''),
    },
    'an order was not obeyed, and nothing said': compatible && {
      discard: ({ before }) => pendingContent(before)?.type === 'shard',
    },
    'a client that asked again was answered again': {
      acceptAgain: ({ step }) => step.sends.length > 1,
    },
    'a client was not listened to because it acknowledges nothing': !(
      parameters.maxUnacked > MANY && parameters.maxUnackedBytes > MANY * MANY
    ) && { ignore: (event) => isNext(event) && event.before.peers.has(event.packet?.src ?? '') },
    'a client was turned away because there was no room': !(
      parameters.maxPeers >= hosts + clients || forgetsClients(config)
    ) && {
      ignore: (event) =>
        isNext(event)
        && !event.before.peers.has(event.packet?.src ?? '')
        && event.before.peers.size >= event.before.constants.parameters.maxPeers,
    },
    'clients were forgotten because there was no room': forgetsClients(config) && {
      accept: isForgetting,
      serve: isForgetting,
    },
    ...forgottenClientGoals(forgetsClients(config)),
    'a message was ignored because its number left a gap': {
      ignore: ({ before, packet }) =>
        seqnoOf(packet) > peerAt(before, packet?.src ?? '').accepted + 1,
    },
    'what was never sent was acknowledged, and that was ignored': !compatible && {
      ignore: ({ before, packet }) =>
        packet?.msg.type === 'ack' && packet.msg.seqno > lastSent(peerAt(before, packet.src)),
    },
    'a host had come to its end': maxDelegations <= MANY && {
      ignore: ({ before, packet }) => {
        const content = pendingContent(before);
        const isMove = content !== undefined && 'range' in content;
        return packet?.msg.type === 'single' && isMove && !mayDelegate(before);
      },
    },
    'a host started again before it had processed a message': durable && {
      restart: ({ before }) => before.received !== undefined,
    },
    'a host started again while keys were on their way from it': durable
      && keysCanMove(config) && { restart: ({ step }) => step.state.noted.size > 0 },
  };
}

function batchGoals(config: ShtConfig): ShtGoals {
  const { compatible, maxUnacked, maxUnackedBytes } = config.parameters;
  const hasBatches = !compatible;
  const isRepeated = ({ before, packet }: Step): boolean =>
    seqnoOf(packet) <= peerAt(before, packet?.src ?? '').accepted;
  return {
    'several requests of an ask took effect': hasBatches && {
      serve: (event) => rowsOf(event).length > 1,
    },
    'an ask that came again was answered again, and nothing was done again': hasBatches && {
      serve: (event) =>
        isRepeated(event) && event.step.sends.length > 0 && servedIn(event).length === 0,
    },
    'the answers to an ask were sent in several parts': config.longValues === true && {
      serve: ({ step }) => step.sends.filter(({ msg }) => msg.type === 'answer').length > 1,
    },
    'an ask had old requests, and new ones': hasBatches && {
      serve: (event) => isRepeated(event) && servedIn(event).length > 0,
    },
    'an ask was cut short because its client acknowledges too little': hasBatches
      && (maxUnacked <= MANY || maxUnackedBytes <= MANY * MANY) && {
        serve: ({ packet, step }) => {
          const requests = packet?.msg.type === 'ask' ? packet.msg.requests : [];
          const { accepted, unacked, unackedBytes } = peerAt(step.state, packet?.src ?? '');
          const isFull = unacked.length >= maxUnacked || unackedBytes >= maxUnackedBytes;
          return isFull && accepted < seqnoOf(packet) + requests.length - 1;
        },
      },
    'an ask was answered in part, and redirected in part': hasBatches
      && keysCanMove(config) && {
        serve: (event) => {
          const types = servedIn(event).map(({ answer }) => answer?.content.type);
          return types.includes('redirect') && types.some((type) => type !== 'redirect');
        },
      },
  };
}

/** One goal for each rejection reason that is possible in the configuration. */
function rejectionGoals(config: ShtConfig, mayDecline: boolean): ShtGoals {
  const { compatible, maxValueBytes, maxDelegations, maxOrders, maxRanges } = config.parameters;
  const acceptsCommands = maxDelegations > 3;
  const possible: Readonly<Record<RejectionReason, boolean>> = {
    'the value is too long': maxValueBytes <= LONG_BYTES,
    'only an administrator may move keys': acceptsCommands && config.administrators,
    'the range is empty': acceptsCommands,
    'the recipient is no host': acceptsCommands,
    'the recipient is this host itself': acceptsCommands,
    'the keys are not all here': keysCanMove(config),
    'some of the keys are on the move already': queuesCommands(config),
    'there are too many orders': keysCanMove(config) && !(maxOrders > MANY && maxRanges > MANY),
    'the store is full': !hasAmpleCapacity(config),
    'the recipient was started with other options': keysCanMove(config) && mayDecline,
  };
  return Object.fromEntries(
    Object.entries(possible).map(([reason, isPossible]) => {
      const steps = whenAnswered(
        ({ answer }) => answer?.type === 'refusal' && answer.reason === reason,
      );
      return [`a request was refused: ${reason}`, !compatible && isPossible && steps];
    }),
  );
}

/** Whether every host can hold all keys several times over. */
const hasAmpleCapacity = (config: ShtConfig): boolean => minStoreBytes(config) > config.keys * MANY;

/** Whether the last host delegates fewer keys at a time than the others, or accepts only shorter values. */
const hasStricterLastHost = ({ parameters, lastHost = parameters }: ShtConfig): boolean =>
  lastHost.maxDelegationKeys < parameters.maxDelegationKeys
  || lastHost.maxValueBytes < parameters.maxValueBytes;

const contentOf = (packet: Packet<Message> | undefined): Content | undefined =>
  packet?.msg.type === 'single' ? packet.msg.content : undefined;

const pendingContent = ({ received }: Host): Content | undefined => received?.msg.content;

/** The sequence number of a single message, or of the first request of a batch; otherwise 0. */
const seqnoOf = (packet: Packet<Message> | undefined): number =>
  packet?.msg.type === 'single' || packet?.msg.type === 'ask' ? packet.msg.seqno : 0;

/** A client's request and the host's answer. */
interface Exchange {
  readonly src: EndPoint;
  readonly request: Content;
  readonly answer: Content | undefined;
}

function exchangesIn(event: Step): readonly Exchange[] {
  const { before, packet, step } = event;
  if (packet?.msg.type === 'ask') {
    return servedIn(event).map(({ request, answer }) => ({
      src: packet.src,
      request,
      answer: answer?.content,
    }));
  }
  const { received } = before;
  if (received === undefined) return [];
  return [{ src: received.src, request: received.msg.content, answer: contentOf(step.sends[0]) }];
}

const isReply = (answer: Content | undefined): boolean =>
  answer?.type === 'reply' || answer?.type === 'done';

/** A goal that is met when a host answers a client and `predicate` holds. */
function whenAnswered(
  predicate: (exchange: Exchange, event: Step, ghost: Ghost) => boolean,
): ShtMetBy {
  const isMet = (event: Step, ghost: Ghost) =>
    exchangesIn(event).some((exchange) => predicate(exchange, event, ghost));
  return { get: isMet, set: isMet, redirect: isMet, refuse: isMet, decline: isMet, serve: isMet };
}

const sendsNothing = ({ step }: Step): boolean => step.sends.length === 0;

const maxKeysOf = ({ before }: Step): number => before.constants.parameters.maxDelegationKeys;

function delegationIn({ step: { sends } }: Step) {
  const content = contentOf(sends[0]);
  return content?.type === 'delegate' ? content : undefined;
}

/** A goal that is met when a host delegates keys and `predicate` holds. */
function whenDelegated(predicate: (event: Step, ghost: Ghost) => boolean): ShtMetBy {
  const isMet = (event: Step, ghost: Ghost) =>
    delegationIn(event) !== undefined && predicate(event, ghost);
  return { shard: isMet, delegate: isMet };
}

/** Whether the step delegates only part of a command's range. */
const isPartialMove = (event: Step): boolean =>
  delegationIn(event) !== undefined
  && event.before.orders.length === event.step.state.orders.length;

/** Whether the recipient of a delegation has sent one that has not arrived. */
function isCrossed({ before, step: { sends } }: Step, { hosts }: Ghost): boolean {
  const dst = sends[0]?.dst ?? '';
  const to = hosts.find(({ constants }) => constants.me === dst);
  if (to === undefined) return false;
  const { accepted } = peerAt(before, dst);
  return peerAt(to, before.constants.me).unacked.some(({ seqno }) => seqno > accepted);
}

function isServedEarly({ request, answer }: Exchange, { before }: Step, { hosts }: Ghost): boolean {
  const { me } = before.constants;
  return (
    isReply(answer)
    && 'key' in request
    && hosts.some(({ orders, delegationMap }) =>
      orders.some(
        ({ range, recipient }) =>
          recipient === me && range.low > request.key && ownerOf(delegationMap, request.key) === me,
      ),
    )
  );
}

/** Whether the host has no pending message, and the packet is next in sequence from its sender. */
const isNext = ({ before, packet }: Step): boolean =>
  before.received === undefined
  && seqnoOf(packet) === peerAt(before, packet?.src ?? '').accepted + 1;

function redirectFollowed(): ShtMetBy {
  /** By client and key, the host that has redirected the client. */
  const redirected = new Map<string, EndPoint>();
  return whenAnswered(({ src, request, answer }, { before: { constants } }) => {
    const name = `${src} ${'key' in request ? request.key : ''}`;
    if (answer?.type === 'redirect') redirected.set(name, constants.me);
    return isReply(answer) && (redirected.get(name) ?? constants.me) !== constants.me;
  });
}

const isForgetting = ({ before, step: { state } }: Step): boolean =>
  state.forgotten !== before.forgotten;

/** By host and client, the last number that the host had accepted when it forgot the client. */
class ForgottenClients {
  readonly #accepted = new Map<string, number>();

  record(event: Step): void {
    if (!isForgetting(event)) return;
    const { constants, peers } = event.before;
    for (const [id, { accepted }] of peers) this.#accepted.set(`${constants.me} ${id}`, accepted);
  }

  lastOf({ before, packet }: Step): number | undefined {
    return this.#accepted.get(`${before.constants.me} ${packet?.src}`);
  }
}

function forgottenClientGoals(isPossible: boolean): ShtGoals {
  const served = new ForgottenClients();
  const repeated = new ForgottenClients();
  const isServedAgain = (event: Step): boolean => {
    const isBack = !event.before.peers.has(event.packet?.src ?? '');
    const isMet = isBack && served.lastOf(event) !== undefined;
    served.record(event);
    return isMet;
  };
  const recordOnly = (event: Step): boolean => {
    repeated.record(event);
    return false;
  };
  return {
    'a client that had been forgotten was served again': isPossible && {
      accept: isServedAgain,
      serve: isServedAgain,
    },
    'an old message of a forgotten client came again, and was not accepted': isPossible && {
      accept: recordOnly,
      serve: recordOnly,
      sendBeginAfter: (event) => seqnoOf(event.packet) <= (repeated.lastOf(event) ?? -1),
    },
  };
}
