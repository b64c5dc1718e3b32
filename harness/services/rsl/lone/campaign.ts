/** # A campaign of one replica that receives invented packets; see `harness/simulator/loneHost.ts` */

import { CounterService } from '../../../../impl/apps/counter.ts';
import type { Storage } from '../../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import type { Replica } from '../../../../impl/rsl/replica.ts';
import { createSnapshot } from '../../../../impl/rsl/snapshot.ts';
import { z } from '../../../../impl/zod.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from '../../../../protocol/rsl/configuration.ts';
import type { Replica as State } from '../../../../protocol/rsl/replica.ts';
import { type ReplicatedApplication, replicaRefinement } from '../../../../refinement/rsl/host.ts';
import { wireOf } from '../../../../refinement/rsl/wire.ts';
import { counter } from '../../../../spec/apps/counter.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { loneCampaign, loneConfig } from '../../../campaign/loneHosts.ts';
import { farNumber } from '../../../simulator/loneHost.ts';
import type { Random } from '../../../simulator/random.ts';
import { rslConfig } from '../configuration.ts';
import { hasPendingRequest } from '../hosts.ts';
import { simulatedReplica } from '../simulatedReplica.ts';
import { ADMINISTRATOR, ReplicaPackets } from './packets.ts';

const reads = (request: { readonly length: number }): boolean => request.length === 0;

/** A counter whose empty request is a read. */
const COUNTER: ReplicatedApplication = {
  application: { ...counter, reads },
  service: {
    serviceName: CounterService.serviceName,
    initialize: () => Object.assign(CounterService.initialize(), { reads }),
    deserialize: (state) => Object.assign(CounterService.deserialize(state), { reads }),
  },
};

/** The shares of configurations with each feature. `far`: a random `base`. `overflow`: `maxInteger` just above it. */
const RATES = { far: 0.75, overflow: 0.1, compatible: 0.2, durable: 0.5, membership: 0.4 };
const MAX_JOINERS = 2;
/** A durable replica gets an invented snapshot at `base`. Executing up to there would give it a conflicting state. */
const MIN_DURABLE_BASE = 2 ** 15;
const ROUNDS = 100;
/** Fewer rounds of packets where they are slow: with many senders, or a low `maxInteger`, which expires all timers. */
const FEW_ROUNDS = 30;
const MANY_REPLICAS = 10;

function randomParameters(base: number, random: Random): Parameters {
  const shared = {
    maxBatchSize: random.pick([1, 3, 32]),
    maxCachedReplies: random.pick([2, 255]),
    maxInteger: random.happens(RATES.overflow) ? base + random.pick([4, 12]) : DEFAULT.maxInteger,
  };
  if (random.happens(RATES.compatible))
    return { ...COMPATIBLE, ...shared, maxLogLength: random.pick([2, COMPATIBLE.maxLogLength]) };
  return {
    ...DEFAULT,
    ...shared,
    // Once the clock exceeds `maxInteger`, all timers stay expired. The replica never idles, so its disk never writes.
    durable: shared.maxInteger === DEFAULT.maxInteger && random.happens(RATES.durable),
    maxLogLength: random.pick([1, 2, 4, 8, 256, 256]),
    maxBatchBytes: random.pick([16, DEFAULT.maxBatchBytes]),
    maxCachedBytes: random.pick([4, 16, DEFAULT.maxCachedBytes]),
    maxCatchUpBytes: random.pick([0, 1_000, 8_192, DEFAULT.maxCatchUpBytes]),
  };
}

export const loneReplicas = loneCampaign({
  name: 'rsl',
  rounds: ({ hosts, parameters }) =>
    hosts > MANY_REPLICAS || parameters.maxInteger < DEFAULT.maxInteger ? FEW_ROUNDS : ROUNDS,
  config: loneConfig.safeExtend({
    parameters: rslConfig.shape.parameters,
    /** If set, membership can change, and this many replicas are initial members. */
    founders: z.int().min(1).optional(),
    /** Invented ballots, operations and sequence numbers start here. */
    base: z.int().min(0),
  }),
  defaults: { loneHost: 0, hosts: 1, parameters: DEFAULT, base: 0 },
  randomConfig(common, random) {
    const far = random.happens(RATES.far) ? farNumber(random) : 0;
    const parameters = randomParameters(far, random);
    const base = parameters.durable && far < MIN_DURABLE_BASE ? 0 : far;
    const founders = Math.max(1, common.hosts - random.below(MAX_JOINERS + 1));
    const hasMembership = !parameters.compatible && random.happens(RATES.membership);
    return { ...common, parameters, base, ...(hasMembership && { founders }) };
  },
  create({ parameters, founders, base }, me, replicas) {
    const members =
      founders === undefined ? undefined : { founders, administrators: [ADMINISTRATOR] };
    const createHost = (name: EndPoint, flow = NO_FLOW_CONTROL, storage?: Storage): Replica =>
      simulatedReplica(name, replicas, parameters, COUNTER.service, { flow, storage, members });
    return {
      me,
      refinement: replicaRefinement(COUNTER, replicas, parameters, members),
      createHost,
      ...(parameters.durable
        ? { createDurable: createHost }
        : { snapshotOf: (host: Replica) => createSnapshot(host) }),
      hasPendingRequest,
      // The compatible wire format cannot represent every message.
      encode: wireOf(COUNTER.application, false).write,
      invent: (state: State, random: Random) => new ReplicaPackets(state, base, random).invent(),
    };
  },
});
