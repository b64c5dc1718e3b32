/**
 * # Faults
 *
 * The faults that can occur in a behaviour, and their rates. Times are in milliseconds of virtual time.
 */
import { z } from '../../../impl/zod.ts';

interface RateDefinition {
  /**
   * The highest rate that campaigns generate. `mild` replaces it for services that need many messages to be delivered.
   */
  readonly most: number;
  readonly mild?: number;
  /** The highest rate that a plan may have, if it is not 1. */
  readonly limit?: number;
  /** True if plans may omit it, as files from earlier releases do. Every new rate must set this. */
  readonly isOptional?: true;
}

/** The probabilities in a plan. The schema, the fault-free plan and the generators are derived from this table. */
export const RATES = {
  /** The share of packets that never arrive; more on some links and less on others. */
  loss: { most: 0.5, mild: 0.2 },
  /** The share of packets that arrive more than once. */
  duplication: { most: 0.5, mild: 0.2, limit: 0.99 },
  /** The share of packets that take up to a hundred times as long. */
  straggling: { most: 0.1 },
  /** How often, per turn of the adversary, one link is cut in one direction, or a host is cut off both ways. */
  partition: { most: 0.1, mild: 0.05 },
  /** How often, per turn, a host pauses for a while. */
  pause: { most: 0.1, mild: 0.05 },
  /** The maximum error of a clock's rate: 0.1 is ten per cent fast or slow. */
  drift: { most: 0.2, limit: 0.99 },
  /** How often, per turn, a clock is set forward or back. */
  jump: { most: 0.1, mild: 0.05 },
  /** How often, per turn, a stranger sends malformed bytes or replays a host's packet. */
  stranger: { most: 0.3 },
  /** How often, per turn, a restartable host crashes and restarts. */
  restart: { most: 0.1 },
  /** How often a host crashes right after a step that sends a packet. */
  restartAfterSending: { most: 0.1, isOptional: true },
} as const satisfies Readonly<Record<string, RateDefinition>>;

type RateName = keyof typeof RATES;
type OptionalRate = {
  [Name in RateName]: (typeof RATES)[Name] extends { isOptional: true } ? Name : never;
}[RateName];

export interface FaultPlan
  extends Readonly<Record<Exclude<RateName, OptionalRate>, number>>,
    Readonly<Partial<Record<OptionalRate, number | undefined>>> {
  /** The maximum latency of a packet that is not a straggler. */
  readonly latency: number;
  /** The maximum initial difference between clocks. */
  readonly skew: number;
  /** An optional limit on the size of a clock jump. */
  readonly jumpBy?: number | undefined;
}

/** Maps each rate's definition to a value, by name. */
export const mapRates = <T>(make: (rate: RateDefinition) => T): Readonly<Record<RateName, T>> =>
  Object.fromEntries(Object.entries(RATES).map(([name, rate]) => [name, make(rate)])) as Record<
    RateName,
    T
  >;

const time = z.int().min(0);

export const faultPlan = z.strictObject({
  ...mapRates(({ limit = 1, isOptional }) => {
    const rate = z.number().min(0).max(limit);
    return isOptional ? rate.optional() : rate;
  }),
  latency: time,
  skew: time,
  jumpBy: time.optional(),
}) as z.ZodType<FaultPlan>;

const requiredRates = Object.entries(RATES).filter(([, rate]) => !('isOptional' in rate));

/** The fault-free plan. It omits the optional rates, because failure files of all releases are compared with it. */
export const NO_FAULTS = {
  ...Object.fromEntries(requiredRates.map(([name]) => [name, 0])),
  latency: 1,
  skew: 0,
} as FaultPlan;

/** Faults with a duration, of one direction of a link or of a host. Report pages display these strings. */
export type LinkFault = 'link cut';
export type HostFault = 'host cut off' | 'host paused' | 'host crashed';

/** Returns a counter at 0 for each kind of fault. */
export const emptyFaultCounts = () => ({
  'a packet was lost': 0,
  'a packet was repeated': 0,
  'a packet overtook another': 0,
  'a packet was late': 0,
  'a link was cut one way': 0,
  'a host was cut off': 0,
  'a packet met a cut link': 0,
  'a host paused': 0,
  'a clock was set forward': 0,
  'a clock was set back': 0,
  'a stranger sent malformed bytes': 0,
  'a stranger repeated a host': 0,
  'a stranger sent something huge': 0,
  'a stranger lied': 0,
  'a host was started again': 0,
  'a host stopped right after it had sent': 0,
  'a packet met a host that was down': 0,
  'a packet waited, as its sender was held': 0,
});

export type FaultCounts = ReturnType<typeof emptyFaultCounts>;

/** The faults that need at least two hosts. */
export const LINK_FAULTS: readonly (keyof FaultCounts)[] = [
  'a link was cut one way',
  'a packet met a cut link',
];

/** Occurs only if hosts throttle clients. */
export const HELD_PACKET_FAULT: keyof FaultCounts = 'a packet waited, as its sender was held';

/** The faults that need restartable hosts. */
export const RESTART_FAULTS: readonly (keyof FaultCounts)[] = [
  'a host was started again',
  'a host stopped right after it had sent',
  'a packet met a host that was down',
];
