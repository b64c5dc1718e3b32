/**
 * # Faults
 *
 * What may go wrong in a behaviour, and how often. Times are in milliseconds of virtual time.
 */
import { z } from 'zod';

interface Rate {
  /** The highest rate that campaigns draw, and a lower one for services that need many messages to come through. */
  readonly most: number;
  readonly mild?: number;
  /** The highest rate that a plan may have, if it is not 1. */
  readonly limit?: number;
  /** Whether plans may lack it, as those in files of earlier releases do. Every new rate has this. */
  readonly isOptional?: true;
}

/** The probabilities of a plan. Its schema, the plan without faults, and what campaigns draw follow from them. */
export const RATES = {
  /** The share of packets that never arrive; more on some links and less on others. */
  loss: { most: 0.5, mild: 0.2 },
  /** The share of packets that arrive twice or more often. */
  duplication: { most: 0.5, mild: 0.2, limit: 0.99 },
  /** The share of packets that take up to a hundred times as long. */
  straggling: { most: 0.1 },
  /** How often, per turn of the adversary, one link is cut in one direction, or a host is cut off both ways. */
  partition: { most: 0.1, mild: 0.05 },
  /** How often, per turn, a host stops for a while and then goes on. */
  pause: { most: 0.1, mild: 0.05 },
  /** How much faster or slower than time itself clocks run, at most: 0.1 is ten per cent. */
  drift: { most: 0.2, limit: 0.99 },
  /** How often, per turn, a clock is set forward or back. */
  jump: { most: 0.1, mild: 0.05 },
  /** How often, per turn, a stranger sends something: malformed bytes, or what hosts have sent before. */
  stranger: { most: 0.3 },
  /** How often, per turn, a host that may do so stops without warning and starts again. */
  restart: { most: 0.1 },
  /** How often, per step that sends something, the host does so at once. */
  restartAfterSending: { most: 0.1, isOptional: true },
} as const satisfies Readonly<Record<string, Rate>>;

type RateName = keyof typeof RATES;
type OptionalRate = {
  [Name in RateName]: (typeof RATES)[Name] extends { isOptional: true } ? Name : never;
}[RateName];

export interface FaultPlan
  extends Readonly<Record<Exclude<RateName, OptionalRate>, number>>,
    Readonly<Partial<Record<OptionalRate, number | undefined>>> {
  /** An ordinary packet takes up to this long. */
  readonly latency: number;
  /** How far, at most, clocks differ at the start. */
  readonly skew: number;
  /** By how much a clock is set at most, if that has a limit. */
  readonly jumpBy?: number | undefined;
}

/** Something for each rate. */
export const eachRate = <T>(make: (rate: Rate) => T): Readonly<Record<RateName, T>> =>
  Object.fromEntries(Object.entries(RATES).map(([name, rate]) => [name, make(rate)])) as Record<
    RateName,
    T
  >;

const time = z.int().min(0);

export const faultPlan = z.strictObject({
  ...eachRate(({ limit = 1, isOptional }) => {
    const rate = z.number().min(0).max(limit);
    return isOptional ? rate.optional() : rate;
  }),
  latency: time,
  skew: time,
  jumpBy: time.optional(),
}) as z.ZodType<FaultPlan>;

const required = Object.entries(RATES).filter(([, rate]) => !('isOptional' in rate));

/** A network that does what it can. It has no optional rate, because failure files of all releases are compared with it. */
export const NO_FAULTS = {
  ...Object.fromEntries(required.map(([name]) => [name, 0])),
  latency: 1,
  skew: 0,
} as FaultPlan;

/** Faults of a link in one direction, and of a host, which last for a time. Pages show them by these words. */
export type LinkFault = 'link cut';
export type HostFault = 'host cut off' | 'host paused' | 'host crashed';

/** How often each kind of fault happened. */
export const noFaultsYet = () => ({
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

export type FaultCounts = ReturnType<typeof noFaultsYet>;

/** The faults that take two hosts. */
export const LINK_FAULTS: readonly (keyof FaultCounts)[] = [
  'a link was cut one way',
  'a packet met a cut link',
];

/** What happens only where hosts hold clients. */
export const HOLDING: keyof FaultCounts = 'a packet waited, as its sender was held';

/** The faults of hosts that may start again. */
export const RESTART_FAULTS: readonly (keyof FaultCounts)[] = [
  'a host was started again',
  'a host stopped right after it had sent',
  'a packet met a host that was down',
];
