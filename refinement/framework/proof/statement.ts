/**
 * # What `ironfleet prove` proves of a service
 *
 * Take any behaviour of the protocol. Then each of its states maps to a state of the specification, such that
 *
 * 1. the first state satisfies `init`;
 * 2. each step of a host satisfies `next`, or leaves the state unchanged;
 * 3. `correspondence` always holds of the state, all requests received, and all replies sent.
 *
 * A proof supplies this mapping, and hints for the solver. It has no other influence on the theorem: the setting and
 * the packets are recorded here and by the prover, and the relations are those of `spec/`. So a wrong proof can only
 * fail. To know what is proved, read this file, `statement.ts` of the service, and the specification.
 *
 * Follows `RefinementProof` in `Common/Framework/Main.s.dfy` of IronFleet, which has all requests that were *sent*.
 * Those include the received ones.
 */
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import { withFacts } from './facts.ts';
import type { Abstraction, Conditions, HostStep, LayeredProof } from './layeredProof.ts';

/** The types of one service. */
export interface Types {
  /** The constants that all hosts share. */
  readonly setting: unknown;
  readonly host: unknown;
  readonly message: unknown;
  /** The state and the messages of the specification. */
  readonly state: unknown;
  readonly request: unknown;
  readonly reply: unknown;
  /** A fact about a step, kept so that `guarantees` can refer to the past. */
  readonly event: unknown;
  /** Likewise about a state of the specification. In RSL: a read, and an application state since it arrived. */
  readonly sample: unknown;
}

/** The fields of a history that a proof can read, but not write. */
export interface Observed<T extends Types> {
  readonly setting: T['setting'];
  /** The requests in all packets that hosts have received. */
  readonly received: readonly Packet<T['request']>[];
  /** `eventsOf` all steps so far. */
  readonly events: readonly T['event'][];
}

/** What the statement sees of one state of a behaviour. */
export interface Observation<T extends Types> extends Observed<T> {
  /** The state of the specification. This alone comes from the proof, and must be plain data. */
  readonly state: T['state'];
  /** `samplesOf` this state and all earlier ones. */
  readonly samples: readonly T['sample'][];
}

type Sent<T extends Types> = readonly Packet<T['message']>[];
type Visible<T extends Types> = readonly Packet<T['request'] | T['reply']>[];

/** Connects a protocol to its specification. */
export interface Statement<T extends Types> {
  /** The specification's messages in a packet of the protocol. */
  requestsIn(packet: Packet<T['message']>): readonly Packet<T['request']>[];
  repliesIn(packet: Packet<T['message']>): readonly Packet<T['reply']>[];
  init(s: T['state'], setting: T['setting']): Verdict;
  next(s: T['state'], t: T['state'], setting: T['setting']): Verdict;
  correspondence(packets: Visible<T>, s: T['state']): Verdict;
  /** The three relations in words, for the verdict. */
  readonly meaning: Readonly<Record<'init' | 'next' | 'correspondence', string>>;
  /** What else always holds, of the states of all hosts and all packets that they have sent. */
  readonly guarantees?: Conditions<
    [now: Observation<T>, hosts: readonly T['host'][], sent: Sent<T>]
  >;
  /** What holds of each step of a host. */
  readonly steps?: Conditions<[h: unknown, step: HostStep<T['host'], T['message']>]>;
  /** What the guarantees need to know of earlier steps and states. */
  eventsOf?(step: HostStep<T['host'], T['message']>, setting: T['setting']): readonly T['event'][];
  samplesOf?(received: Observed<T>['received'], s: T['state']): readonly T['sample'][];
}

export const theoremOf = <T extends Types>(statement: Statement<T>) => ({
  initially: {
    [`the specification's \`init\` holds: ${statement.meaning.init}`]: (first: Observation<T>) =>
      statement.init(first.state, first.setting) === undefined,
  },
  inEachStep: {
    [`each step stutters or is its \`next\`: ${statement.meaning.next}`]: (
      { state: s, setting }: Observation<T>,
      { state: t }: Observation<T>,
    ) => statement.next(s, t, setting) === undefined || equal(s, t),
  },
  always: {
    [`its \`correspondence\` holds: ${statement.meaning.correspondence}`]: (
      { received, state }: Observation<T>,
      _hosts: readonly T['host'][],
      sent: Sent<T>,
    ) => {
      const replies = sent.flatMap((packet) => statement.repliesIn(packet));
      return statement.correspondence([...received, ...replies], state) === undefined;
    },
    ...statement.guarantees,
  },
});

export const observationOf = <T extends Types>(
  { samplesOf }: Statement<T>,
  { setting, received, events }: Observed<T>,
  state: T['state'],
  earlierSamples: readonly T['sample'][],
): Observation<T> => {
  const samples = withFacts(earlierSamples, samplesOf?.(received, state) ?? []);
  return { setting, received, events, state, samples };
};

/** The first history of a proof, in which nothing has been observed. */
export const observedFrom = <History, Setting>(h: History, setting: Setting) => ({
  ...h,
  setting,
  received: [],
  events: [],
});

export interface ServiceProof<History, Ghost, T extends Types>
  extends LayeredProof<History, T['host'], T['message']> {
  readonly abstraction: Abstraction<History, Ghost, T['state'], T['sample']>;
}

/** Obliges a proof to prove a statement, and overwrites whatever it records in the observed fields. */
export const stated = <History extends Observed<T>, Ghost, T extends Types>(
  statement: Statement<T>,
  proof: ServiceProof<History, Ghost, T>,
): ServiceProof<History, Ghost, T> & { readonly statement: Statement<T> } => ({
  ...proof,
  ...(statement.steps && { steps: { ...proof.steps, ...statement.steps } }),
  statement,
  record: (h, step) => ({
    ...proof.record(h, step),
    setting: h.setting,
    received: withFacts(h.received, step.packet ? statement.requestsIn(step.packet) : []),
    events: withFacts(h.events, statement.eventsOf?.(step, h.setting) ?? []),
  }),
});
