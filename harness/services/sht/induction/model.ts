/**
 * # The hash table, to be searched for counterexamples to induction
 *
 * A state says where every key is and so what the table has, but not what has taken effect before.
 * So each step begins with an empty log. Whether the request that takes effect in it may be answered
 * so is asked (B3), and whether what is said newly agrees (B4); but not whether the numbers of
 * requests and replies are higher than earlier ones.
 */

import type { Protocol } from '../../../../protocol/framework/action.ts';
import {
  COMPATIBLE,
  DEFAULT,
  type Parameters,
  type ShtConfiguration,
} from '../../../../protocol/sht/configuration.ts';
import { type Host, peerAt } from '../../../../protocol/sht/host.ts';
import { KEY_INF, type Key } from '../../../../protocol/sht/keys.ts';
import type { Content, Message, Request } from '../../../../protocol/sht/messages.ts';
import { lastSent } from '../../../../protocol/sht/singleDelivery.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import { Ghost } from '../../../../refinement/sht/ghost.ts';
import { shtSystem } from '../../../../refinement/sht/service.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import type { State } from '../../../../spec/sht/service.ts';
import {
  type AnyInduction,
  anyInduction,
  type InductionModel,
} from '../../../search/induction/model.ts';
import type { Random } from '../../../simulation/random.ts';
import { randomRange } from '../keys.ts';

// Small instances of the hash table. Instances so small that chance brings their parts together: two or three hosts,
// a few keys, bounds and values, two clients.

export type ShtProtocol = Protocol<Host, Message>;

export interface SmallConfig {
  readonly name: string;
  readonly configuration: ShtConfiguration;
  readonly parameters: Parameters;
}

/** Who asks, who orders, and who should do neither. */
export const CLIENTS: readonly [EndPoint, EndPoint] = ['x', 'y'];
export const ADMINISTRATOR: EndPoint = 'admin';
export const STRANGER: EndPoint = 'mallory';

const SMALL: Partial<Parameters> = {
  maxValueBytes: 2,
  maxDelegationKeys: 2,
  maxUnacked: 2,
  maxUnackedBytes: 3,
  maxPeers: 3,
  resendPeriod: 1,
  maxResent: 1,
};

const OURS: Parameters = {
  ...DEFAULT,
  ...SMALL,
  maxDelegationBytes: 2,
  maxDelegationsUnderWay: 2,
  maxOrders: 2,
  maxRanges: 6,
};

/** Sizes in which numbers stay within their bounds, and sizes in which they meet them. */
export const SMALL_CONFIGS: readonly SmallConfig[] = [
  {
    name: 'two hosts',
    configuration: { hosts: ['a', 'b'], administrators: [ADMINISTRATOR] },
    parameters: OURS,
  },
  {
    name: 'three hosts, the last with other limits',
    configuration: {
      hosts: ['a', 'b', 'c'],
      misconfigured: new Map([['c', { maxValueBytes: 1, maxDelegationKeys: 1 }]]),
      durable: true,
    },
    // Room for one key.
    parameters: { ...OURS, maxStoreBytes: 65 },
  },
  {
    name: 'three hosts like the original',
    configuration: { hosts: ['a', 'b', 'c'], durable: true },
    parameters: { ...COMPATIBLE, ...SMALL },
  },
  {
    name: 'two hosts that count to 3',
    configuration: { hosts: ['a', 'b'] },
    parameters: { ...OURS, maxSeqno: 3, maxDelegations: 6 },
  },
];

/** What clocks may read: the beginning of time, and so late that everything is due. */
export const TIMES: readonly number[] = [0, 1_000];

export type ShtModel = InductionModel<Host, Message, Ghost, State>;
export type ShtRefinement = SystemRefinement<Host, Message, Ghost, State>;

/** How likely a request is before each step of a behaviour. */
const ASKING = 0.3;
/** How often a client asks for several things together, and how often for numbers. */
const TOGETHER = 0.3;
const NUMBERS = 0.05;

const isRequest = (content: Content): content is Request =>
  content.type === 'get' || content.type === 'set';

/** Whether a host has sent a message before, alone or as part of an `answer`. */
const isRepeated = ({ dst, msg }: Packet<Message>, { last }: Ghost): boolean =>
  msg.type === 'single' && last !== undefined && msg.seqno <= lastSent(peerAt(last.before, dst));

/** A small table with its invariants, or with other invariants and another protocol. */
export function shtModel(
  config: SmallConfig,
  change: (refinement: ShtRefinement) => ShtRefinement = (same) => same,
): ShtModel {
  const { name, configuration, parameters } = config;
  const changed = change(shtSystem(configuration, parameters));
  const refinement: ShtRefinement = {
    ...changed,
    correspondence: (packet, ghost) =>
      isRepeated(packet, ghost) ? undefined : changed.correspondence(packet, ghost),
  };
  return {
    name,
    refinement,
    ghostOf: (sent, hosts) => {
      const ghost = new Ghost({ configuration, parameters }, hosts);
      for (const packet of sent) ghost.onExternalPacket(packet);
      return ghost;
    },
    dependsOnHosts: true,
    times: TIMES,
    others: [...CLIENTS, ADMINISTRATOR, STRANGER],
    request(hosts, random) {
      if (!random.happens(ASKING)) return undefined;
      const h = random.pick(hosts);
      const { me } = h.constants;
      const src = random.pick([...CLIENTS, ADMINISTRATOR]);
      const seqno = peerAt(h, src).accepted + 1;
      const packet = (msg: Message): Packet<Message> => ({ src, dst: me, msg });
      const content = src === ADMINISTRATOR ? orderOf(hosts, random) : requestOf(random);
      if (random.happens(NUMBERS)) return packet({ type: 'numbersRequest' });
      if (isRequest(content) && random.happens(TOGETHER)) {
        const requests = [content, content].slice(random.below(2));
        return packet({ type: 'ask', seqno, arrived: random.below(2), requests });
      }
      return packet({ type: 'single', seqno, dst: me, content });
    },
  };
}

const KEYS: readonly Key[] = [0n, 1n, 2n, KEY_INF - 1n];

const orderOf = (hosts: readonly Host[], random: Random): Content => ({
  type: 'shard',
  range: randomRange(KEYS, random),
  recipient: random.pick(hosts).constants.me,
});

function requestOf(random: Random): Content {
  const key = random.pick(KEYS);
  switch (random.below(8)) {
    case 0:
      return { type: 'statusRequest', from: key, samples: random.below(3) };
    case 1:
      return { type: 'set', key, value: undefined };
    case 2:
    case 3:
    case 4:
      return { type: 'set', key, value: random.pick(['v', 'w', 'vv', 'too long']) };
    default:
      return { type: 'get', key };
  }
}

export const induction: AnyInduction = anyInduction(
  SMALL_CONFIGS.map((config) => shtModel(config)),
);
