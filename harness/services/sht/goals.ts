/** # Coverage goals of the hash table */
import { isHost } from '../../../protocol/sht/configuration.ts';
import { ownerOf } from '../../../protocol/sht/delegationMap.ts';
import { type Host, mayDelegate, peerAt } from '../../../protocol/sht/host.ts';
import { contains } from '../../../protocol/sht/keys.ts';
import type { Content, Message, RejectionReason } from '../../../protocol/sht/messages.ts';
import { lastSent } from '../../../protocol/sht/singleDelivery.ts';
import { type Ghost, rowsOf, servedIn } from '../../../refinement/sht/ghost.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { GoalPredicates, GoalStep, StepGoals } from '../../search/campaign/goals.ts';
import { forgets, leastStoreBytes, type ShtConfig } from './configuration.ts';

type Step = GoalStep<Host, Message>;
type ShtGoals = StepGoals<Host, Message, Ghost>;
type ShtMetBy = GoalPredicates<Host, Message, Ghost>;

/** No client leaves more messages unacknowledged, and no map has more ranges. */
const MANY = 100;
/** No behaviour has longer values. */
const LONG_BYTES = 2_000;

/** The goals of a configuration; `declines` is whether hosts may refuse one another. */
export const goalsOf = (config: ShtConfig, declines = true): ShtGoals => ({
  ...ofMoves(config),
  ...ofDelivery(config),
  ...ofAsks(config),
  ...refusals(config, declines),
});

/** Whether keys move from host to host. */
const moves = ({ hosts, parameters }: ShtConfig): boolean =>
  hosts > 1 && parameters.maxDelegations > 3;

/** Whether hosts remember orders, so that ranges can move in pieces. */
const hasOrders = (config: ShtConfig): boolean =>
  moves(config) && !config.parameters.compatible && config.parameters.maxDelegations > 4;

function ofMoves(config: ShtConfig): ShtGoals {
  const { hosts, keys, parameters } = config;
  const { maxDelegationKeys, maxDelegationBytes, maxOrders, maxValueBytes } = parameters;
  const isEachShort = maxDelegationBytes >= maxValueBytes * 2 && maxDelegationBytes > MANY;
  const splits = hasOrders(config) && !(keys <= maxDelegationKeys && isEachShort);
  return {
    'a key that had a value was deleted': answers(
      ({ request, answer }, { before: { table } }) =>
        request.type === 'set'
        && request.value === undefined
        && isReply(answer)
        && table.has(request.key),
    ),
    'a redirect was followed to a reply': moves(config) && redirectFollowed(),
    'a client was sent away while the key was on its way':
      moves(config)
      && answers(
        ({ answer }, _, { delegations }) =>
          answer?.type === 'redirect'
          && delegations.some(({ range }) => contains(range, answer.key)),
      ),
    'a key was served where it had come to before the rest of its range':
      splits && answers(isServedEarly),
    'a range moved in several pieces': splits && { delegate: isPiece },
    'a piece was cut because it would have had too many bytes': hasOrders(config)
      && !(isEachShort || keys === 1 || maxDelegationKeys === 1) && {
        delegate: (act) => isPiece(act) && (delegationIn(act)?.table.size ?? 0) < maxKeysOf(act),
      },
    'a range without any values moved':
      moves(config) && handsOn((act) => delegationIn(act)?.table.size === 0),
    'a range came back to where it had been before': moves(config) && {
      adopt: ({ before: { constants } }) => constants.me === constants.hosts[0],
    },
    'two ranges were on the move from one host': hasOrders(config)
      && maxOrders > 1 && { shard: ({ step }) => step.state.orders.length > 1 },
    'an order was put off because its recipient had no room': hasOrders(config)
      && maxOrders > 1
      && hosts > 2
      && parameters.maxDelegationsUnderWay <= MANY && {
        delegate: ({ before, step }) => before.orders[0] === step.state.orders[0],
      },
    'two delegations passed each other': moves(config) && handsOn(isCrossed),
    'a host adopted what it would not have handed on itself': isUnequal(config) && {
      adopt: ({ before }) => {
        const content = waiting(before);
        if (content?.type !== 'delegate') return false;
        const own = before.constants.parameters;
        const isLong = [...content.table].some(([, value]) => value.length > own.maxValueBytes);
        return isLong || content.table.size > own.maxDelegationKeys;
      },
    },
  };
}

function ofDelivery(config: ShtConfig): ShtGoals {
  const { hosts, clients, durable = false, parameters } = config;
  const { compatible, maxDelegations } = parameters;
  return {
    'a delegation was sent again': moves(config) && { resend: ({ step }) => step.sends.length > 0 },
    'a host that had too much made another wait': hasOrders(config)
      && !isAmple(config) && { accept: isSilent, acceptAgain: isSilent },
    'a delegation that came again was not adopted again': moves(config) && {
      acceptAgain: ({ before, packet }) =>
        contentOf(packet)?.type === 'delegate' && isHost(before.constants, packet?.src ?? ''),
    },
    'keys that a stranger handed on were not adopted': {
      discard: ({ before }) =>
        waiting(before)?.type === 'delegate'
        && !isHost(before.constants, before.received?.src ?? ''),
    },
    'an order was not obeyed, and nothing said': compatible && {
      discard: ({ before }) => waiting(before)?.type === 'shard',
    },
    'a client that asked again was answered again': {
      acceptAgain: ({ step }) => step.sends.length > 1,
    },
    'a client was not listened to because it acknowledges nothing': !(
      parameters.maxUnacked > MANY && parameters.maxUnackedBytes > MANY * MANY
    ) && { ignore: (act) => isNext(act) && act.before.peers.has(act.packet?.src ?? '') },
    'a client was turned away because there was no room': !(
      parameters.maxPeers >= hosts + clients || forgets(config)
    ) && {
      ignore: (act) =>
        isNext(act)
        && !act.before.peers.has(act.packet?.src ?? '')
        && act.before.peers.size >= act.before.constants.parameters.maxPeers,
    },
    'clients were forgotten because there was no room': forgets(config) && {
      accept: isForgetting,
      serve: isForgetting,
    },
    ...ofForgotten(forgets(config)),
    'a message came before the one before it': {
      ignore: ({ before, packet }) =>
        numberOf(packet) > peerAt(before, packet?.src ?? '').accepted + 1,
    },
    'what was never sent was acknowledged, and that was ignored': !compatible && {
      ignore: ({ before, packet }) =>
        packet?.msg.type === 'ack' && packet.msg.seqno > lastSent(peerAt(before, packet.src)),
    },
    'a host had come to its end': maxDelegations <= MANY && {
      ignore: ({ before, packet }) => {
        const content = waiting(before);
        const isMove = content !== undefined && 'range' in content;
        return packet?.msg.type === 'single' && isMove && !mayDelegate(before);
      },
    },
    'a host started again before it had processed a message': durable && {
      restart: ({ before }) => before.received !== undefined,
    },
    'a host started again while keys were on their way from it': durable
      && moves(config) && { restart: ({ step }) => step.state.noted.size > 0 },
  };
}

function ofAsks(config: ShtConfig): ShtGoals {
  const { compatible, maxUnacked, maxUnackedBytes } = config.parameters;
  const areServed = !compatible;
  const isRepeated = ({ before, packet }: Step): boolean =>
    numberOf(packet) <= peerAt(before, packet?.src ?? '').accepted;
  return {
    'several requests of an ask took effect': areServed && {
      serve: (act) => rowsOf(act).length > 1,
    },
    'an ask that came again was answered again, and nothing was done again': areServed && {
      serve: (act) => isRepeated(act) && act.step.sends.length > 0 && servedIn(act).length === 0,
    },
    'the answers to an ask were sent in several parts': config.longValues === true && {
      serve: ({ step }) => step.sends.filter(({ msg }) => msg.type === 'answer').length > 1,
    },
    'an ask had old requests, and new ones': areServed && {
      serve: (act) => isRepeated(act) && servedIn(act).length > 0,
    },
    'an ask was cut short because its client acknowledges too little': areServed
      && (maxUnacked <= MANY || maxUnackedBytes <= MANY * MANY) && {
        serve: ({ packet, step }) => {
          const requests = packet?.msg.type === 'ask' ? packet.msg.requests : [];
          const { accepted, unacked, unackedBytes } = peerAt(step.state, packet?.src ?? '');
          const isFull = unacked.length >= maxUnacked || unackedBytes >= maxUnackedBytes;
          return isFull && accepted < numberOf(packet) + requests.length - 1;
        },
      },
    'an ask was answered in part, and redirected in part': areServed
      && moves(config) && {
        serve: (act) => {
          const types = servedIn(act).map(({ answer }) => answer?.content.type);
          return types.includes('redirect') && types.some((type) => type !== 'redirect');
        },
      },
  };
}

/** By their reasons, the refusals that a configuration can have. */
function refusals(config: ShtConfig, declines: boolean): ShtGoals {
  const { compatible, maxValueBytes, maxDelegations, maxOrders, maxRanges } = config.parameters;
  const takesOrders = maxDelegations > 3;
  const possible: Readonly<Record<RejectionReason, boolean>> = {
    'the value is too long': maxValueBytes <= LONG_BYTES,
    'only an administrator may move keys': takesOrders && config.administrators,
    'the range is empty': takesOrders,
    'the recipient is no host': takesOrders,
    'the recipient is this host itself': takesOrders,
    'the keys are not all here': moves(config),
    'some of the keys are on the move already': hasOrders(config),
    'there are too many orders': moves(config) && !(maxOrders > MANY && maxRanges > MANY),
    'the store is full': !isAmple(config),
    'the recipient was started with other options': moves(config) && declines,
  };
  return Object.fromEntries(
    Object.entries(possible).map(([reason, isPossible]) => {
      const steps = answers(({ answer }) => answer?.type === 'refusal' && answer.reason === reason);
      return [`a request was refused: ${reason}`, !compatible && isPossible && steps];
    }),
  );
}

/** Whether there is room for all keys, several times. */
const isAmple = (config: ShtConfig): boolean => leastStoreBytes(config) > config.keys * MANY;

/** Whether the last host would hand on fewer keys at a time, or takes shorter values. */
const isUnequal = ({ parameters, lastHost = parameters }: ShtConfig): boolean =>
  lastHost.maxDelegationKeys < parameters.maxDelegationKeys
  || lastHost.maxValueBytes < parameters.maxValueBytes;

const contentOf = (packet: Packet<Message> | undefined): Content | undefined =>
  packet?.msg.type === 'single' ? packet.msg.content : undefined;

const waiting = ({ received }: Host): Content | undefined => received?.msg.content;

/** The number of a message of single delivery, or of the first request of an `ask`; otherwise 0. */
const numberOf = (packet: Packet<Message> | undefined): number =>
  packet?.msg.type === 'single' || packet?.msg.type === 'ask' ? packet.msg.seqno : 0;

/** What a client has sent, and what it is answered. */
interface Answered {
  readonly src: EndPoint;
  readonly request: Content;
  readonly answer: Content | undefined;
}

function answeredIn(act: Step): readonly Answered[] {
  const { before, packet, step } = act;
  if (packet?.msg.type === 'ask') {
    return servedIn(act).map(({ request, answer }) => ({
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

/** A client is answered, and this holds. */
function answers(holds: (answered: Answered, act: Step, ghost: Ghost) => boolean): ShtMetBy {
  const isMet = (act: Step, ghost: Ghost) =>
    answeredIn(act).some((answered) => holds(answered, act, ghost));
  return { get: isMet, set: isMet, redirect: isMet, refuse: isMet, decline: isMet, serve: isMet };
}

const isSilent = ({ step }: Step): boolean => step.sends.length === 0;

const maxKeysOf = ({ before }: Step): number => before.constants.parameters.maxDelegationKeys;

function delegationIn({ step: { sends } }: Step) {
  const content = contentOf(sends[0]);
  return content?.type === 'delegate' ? content : undefined;
}

/** Keys are handed on, and this holds. */
function handsOn(holds: (act: Step, ghost: Ghost) => boolean): ShtMetBy {
  const isMet = (act: Step, ghost: Ghost) => delegationIn(act) !== undefined && holds(act, ghost);
  return { shard: isMet, delegate: isMet };
}

/** Whether part of an ordered range is handed on, and the rest is not. */
const isPiece = (act: Step): boolean =>
  delegationIn(act) !== undefined && act.before.orders.length === act.step.state.orders.length;

/** Whether the recipient of a delegation has sent one that has not arrived. */
function isCrossed({ before, step: { sends } }: Step, { hosts }: Ghost): boolean {
  const dst = sends[0]?.dst ?? '';
  const to = hosts.find(({ constants }) => constants.me === dst);
  if (to === undefined) return false;
  const { accepted } = peerAt(before, dst);
  return peerAt(to, before.constants.me).unacked.some(({ seqno }) => seqno > accepted);
}

function isServedEarly({ request, answer }: Answered, { before }: Step, { hosts }: Ghost): boolean {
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

/** Whether the host has room for a message, which is the next from its sender. */
const isNext = ({ before, packet }: Step): boolean =>
  before.received === undefined
  && numberOf(packet) === peerAt(before, packet?.src ?? '').accepted + 1;

function redirectFollowed(): ShtMetBy {
  /** By client and key, the host that has redirected the client. */
  const redirected = new Map<string, EndPoint>();
  return answers(({ src, request, answer }, { before: { constants } }) => {
    const name = `${src} ${'key' in request ? request.key : ''}`;
    if (answer?.type === 'redirect') redirected.set(name, constants.me);
    return isReply(answer) && (redirected.get(name) ?? constants.me) !== constants.me;
  });
}

const isForgetting = ({ before, step: { state } }: Step): boolean =>
  state.forgotten !== before.forgotten;

/** By host and client, the last number that the host had accepted when it forgot the client. */
class Forgotten {
  readonly #accepted = new Map<string, number>();

  note(act: Step): void {
    if (!isForgetting(act)) return;
    const { constants, peers } = act.before;
    for (const [id, { accepted }] of peers) this.#accepted.set(`${constants.me} ${id}`, accepted);
  }

  lastOf({ before, packet }: Step): number | undefined {
    return this.#accepted.get(`${before.constants.me} ${packet?.src}`);
  }
}

function ofForgotten(isPossible: boolean): ShtGoals {
  const [served, repeated] = [new Forgotten(), new Forgotten()];
  const isServedAgain = (act: Step): boolean => {
    const isBack = !act.before.peers.has(act.packet?.src ?? '');
    const isMet = isBack && served.lastOf(act) !== undefined;
    served.note(act);
    return isMet;
  };
  const notes = (act: Step): boolean => {
    repeated.note(act);
    return false;
  };
  return {
    'a client that had been forgotten was served again': isPossible && {
      accept: isServedAgain,
      serve: isServedAgain,
    },
    'an old message of a forgotten client came again, and was not accepted': isPossible && {
      accept: notes,
      serve: notes,
      tellBeginning: (act) => numberOf(act.packet) <= (repeated.lastOf(act) ?? -1),
    },
  };
}
