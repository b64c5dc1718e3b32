/** # A campaign of one host of the hash table that receives invented packets; see `harness/simulator/loneHost.ts` */
import type { Storage } from '../../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import { PacedHost } from '../../../../impl/sht/pacedHost.ts';
import { Peer } from '../../../../impl/sht/peer.ts';
import { snapshotOf } from '../../../../impl/sht/snapshot.ts';
import { z } from '../../../../impl/zod.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from '../../../../protocol/sht/configuration.ts';
import type { Host } from '../../../../protocol/sht/host.ts';
import type { Message } from '../../../../protocol/sht/messages.ts';
import { shtRefinement } from '../../../../refinement/sht/service.ts';
import { writeMessage } from '../../../../refinement/sht/wire.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { loneCampaign, loneConfig } from '../../../campaign/loneHosts.ts';
import { farNumber } from '../../../simulator/loneHost.ts';
import type { Random } from '../../../simulator/random.ts';
import { shtConfig } from '../configuration.ts';
import { SHORT_VALUE_BYTES, TablePackets } from './packets.ts';

/** The shares of configurations with each feature. `far`: a random `base`. `lowLimit` applies to each limit. */
const RATES = { far: 0.75, compatible: 0.2, durable: 0.5, lowLimit: 0.2 };
const KEY_BITS = [8, 31, 32, 53, 63, 64];

function randomParameters(hosts: number, base: number, random: Random): Parameters {
  const preset = random.happens(RATES.compatible) ? COMPATIBLE : DEFAULT;
  const low: Partial<Parameters> = {
    maxValueBytes: SHORT_VALUE_BYTES,
    maxDelegationKeys: 2,
    maxUnacked: 3,
    maxUnackedBytes: 12,
    maxResent: 2,
    maxPeers: hosts + 1,
    maxSeqno: base + 20,
    maxDelegations: base + 15,
    ...(!preset.compatible && {
      maxStoreBytes: 400,
      maxDelegationBytes: SHORT_VALUE_BYTES,
      maxOrders: 2,
      maxRanges: 5,
    }),
  };
  const chosen = Object.entries(low).filter(() => random.happens(RATES.lowLimit));
  return { ...preset, ...Object.fromEntries(chosen) };
}

/** Starts sequence numbers and the delegation count at `base`, as after a long run. No packet can make them jump. */
function aged(initial: Host, base: number): Host {
  if (base === 0) return initial;
  const { hosts, me, parameters } = initial.constants;
  const peer = { accepted: base, acked: base, unacked: [], unackedBytes: 0 };
  return {
    ...initial,
    peers: new Map(hosts.filter((host) => host !== me).map((host) => [host, peer])),
    forgotten: parameters.compatible ? 0 : base,
    numDelegations: base,
  };
}

export const loneTables = loneCampaign({
  name: 'sht',
  rounds: () => 80,
  config: loneConfig.safeExtend({
    parameters: shtConfig.shape.parameters,
    durable: z.boolean(),
    /** Sequence numbers and the count of delegations start here. */
    base: z.int().min(0),
    /** Invented keys cluster near this power of two. */
    keyBits: z
      .int()
      .min(0)
      .max(Math.max(...KEY_BITS)),
  }),
  defaults: { loneHost: 0, hosts: 1, parameters: DEFAULT, durable: false, base: 0, keyBits: 0 },
  randomConfig(common, random) {
    const base = random.happens(RATES.far) ? farNumber(random) : 0;
    const parameters = randomParameters(common.hosts, base, random);
    const durable = !parameters.compatible && random.happens(RATES.durable);
    return { ...common, parameters, durable, base, keyBits: random.pick(KEY_BITS) };
  },
  create({ parameters, durable, base, keyBits }, me, hosts) {
    const refinement = shtRefinement({ hosts, durable }, parameters);
    const initial = aged(refinement.protocol.init(me), base);
    const createHost = (name: EndPoint, flow = NO_FLOW_CONTROL, storage?: Storage): PacedHost => {
      const host = new PacedHost(name, { hosts }, parameters, flow, storage);
      for (const peer of initial.peers.keys()) host.peers.set(peer, new Peer(base));
      host.forgotten = initial.forgotten;
      host.numDelegations = initial.numDelegations;
      return host;
    };
    return {
      me,
      refinement: { ...refinement, protocol: { ...refinement.protocol, init: () => initial } },
      createHost,
      ...(durable
        ? { createDurable: createHost }
        : { snapshotOf: (host: PacedHost) => snapshotOf(host) }),
      encode: (msg: Message) => writeMessage(msg, false),
      invent: (state: Host, random: Random) => new TablePackets(state, keyBits, random).invent(),
    };
  },
});
