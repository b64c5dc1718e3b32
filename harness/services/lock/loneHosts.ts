/** # A campaign of one host of the lock that receives invented packets; see `harness/simulator/loneHost.ts` */
import type { Storage } from '../../../impl/framework/durable.ts';
import type { FlowControl } from '../../../impl/framework/io.ts';
import { DEFAULT_OPTIONS, LockHost } from '../../../impl/lock/host.ts';
import { marshal } from '../../../impl/lock/messages.ts';
import { type Host, type Message, successor } from '../../../protocol/lock/host.ts';
import { lockRefinement } from '../../../refinement/lock/service.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { loneCampaign, loneConfig } from '../../campaign/loneHosts.ts';
import { farNumber, type InventedPacket, nearNumber } from '../../simulator/loneHost.ts';
import type { Random } from '../../simulator/random.ts';
import { lockConfig } from './hosts.ts';

const TYPES = ['transfer', 'transfer', 'transfer', 'locked', 'locked', 'invalid'] as const;
const FAR_EPOCH_RATE = 0.1;
const MALFORMED = Uint8Array.of(1);

function invent({ constants, epoch }: Host, random: Random): readonly InventedPacket<Message>[] {
  const peer = random.pick(constants.ring);
  const msg = {
    type: random.pick(TYPES),
    epoch: random.happens(FAR_EPOCH_RATE)
      ? farNumber(random)
      : nearNumber(random, epoch, epoch + 1),
  };
  return [{ src: random.pick([successor(constants), peer, peer, 'mallory']), msg }];
}

export const loneLocks = loneCampaign({
  name: 'lock',
  rounds: () => 50,
  config: loneConfig.safeExtend(lockConfig.omit({ hosts: true }).shape),
  defaults: { loneHost: 0, hosts: 1, ...DEFAULT_OPTIONS, durable: false },
  randomConfig(common, random) {
    const mode = random.pick(['compatible', 'volatile', 'durable']);
    return {
      ...common,
      compatible: mode === 'compatible',
      durable: mode === 'durable',
      maxEpoch: random.pick([DEFAULT_OPTIONS.maxEpoch, farNumber(random)]),
      retryPeriod: random.pick([1, 10, DEFAULT_OPTIONS.retryPeriod]),
      hold: random.pick([0, 10]),
    };
  },
  create(config, me, ring) {
    const { maxEpoch, retryPeriod, compatible, durable = false } = config;
    const createHost = (name: EndPoint, _?: FlowControl, storage?: Storage): LockHost =>
      new LockHost(name, ring, config, undefined, storage);
    return {
      me,
      refinement: lockRefinement(ring, { maxEpoch, retryPeriod, compatible, durable }),
      createHost,
      ...(durable && { createDurable: createHost }),
      encode: (msg: Message) => (msg.type === 'invalid' ? MALFORMED : marshal(msg)),
      invent,
    };
  },
});
