/**
 * # A statement about the toy protocol, and proofs that try to evade it
 *
 * The specification has a bound on the announced numbers, which starts at 0 and rises. That is true. With a `limit`, it
 * also says that the bound stays within it, which is false.
 */
import { added, has, keeps, withFacts } from '../../../../../refinement/framework/proof/facts.ts';
import type { GhostState } from '../../../../../refinement/framework/proof/layeredProof.ts';
import {
  type Observed,
  observedFrom,
  type ServiceProof,
  type Statement,
  stated,
  type Types,
} from '../../../../../refinement/framework/proof/statement.ts';
import { clause, forAll } from '../../../../../spec/framework/verdict.ts';
import type { LayeredSubject } from '../../../../prover/layered/subject.ts';
import { type History, type Host, type Message, PROOF, toySubject } from './toy.ts';

interface Toy extends Types {
  readonly setting: { readonly limit: number | undefined };
  readonly host: Host;
  readonly message: Message;
  readonly state: { readonly bound: number };
  readonly request: Message;
  readonly reply: Message;
  readonly event: number;
  readonly sample: number;
}

type Proof = ServiceProof<History & Observed<Toy>, number, Toy>;
type Ghost = GhostState<History & Observed<Toy>, number, number>;

const STATEMENT: Statement<Toy> = {
  requestsIn: () => [],
  repliesIn: (packet) => (packet.msg.type === 'announce' ? [packet] : []),
  init: (s) => clause('the bound is 0', s.bound === 0),
  next: (s, t, { limit }) =>
    clause('the bound rises', s.bound < t.bound && t.bound <= (limit ?? t.bound)),
  correspondence: (packets, s) =>
    forAll(packets, ({ msg }) => clause('it is within the bound', msg.value <= s.bound)),
  meaning: { init: 'it is 0', next: 'it rises', correspondence: 'it is a bound' },
  eventsOf: ({ action, step }) => (action === 'announce' ? [step.state.count] : []),
  samplesOf: (_, s) => [s.bound],
};

export const GHOST: Ghost = {
  initial: () => 0,
  advance: (bound, h, next) =>
    Math.max(bound, ...added(h.announced, next.announced).map(({ value }) => value)),
  invariants: { 'it is a bound': (bound, h) => h.announced.every(({ value }) => value <= bound) },
};

export interface Attempt {
  readonly limit?: number;
  readonly guarantees?: Statement<Toy>['guarantees'];
  readonly ghost?: Partial<Ghost>;
  readonly stateOf?: Proof['abstraction']['stateOf'];
  readonly proof?: Partial<Proof> & { readonly statement?: Statement<Toy> };
  /** The fields of the first history. */
  readonly first?: Partial<Observed<Toy>> & { readonly extra?: unknown };
  readonly parameters?: LayeredSubject['parameters'];
}

export function statedToy({ limit, guarantees = {}, first, ...attempt }: Attempt): LayeredSubject {
  const toy = toySubject();
  const abstraction: Proof['abstraction'] = {
    stateOf: attempt.stateOf ?? ((_, bound) => ({ bound })),
    ghost: { ...GHOST, ...attempt.ghost },
  };
  const record: Proof['record'] = (h, step) => ({ ...h, ...PROOF.record(h, step) });
  const setting = { limit };
  return {
    ...toy,
    parameters: attempt.parameters ?? [],
    proof: stated(
      { ...STATEMENT, guarantees },
      { ...PROOF, record, abstraction, ...attempt.proof },
    ),
    build: (hosts, settings) => ({
      ...toy.build(hosts, settings),
      initialHistory: () => observedFrom({ hosts, announced: [], ...first }, setting),
    }),
  };
}

export const LIMIT = 5;
const FORGED = { src: 'client', dst: 'a', msg: { type: 'announce', value: 0 } } as const;

const recording =
  (forge: (h: Observed<Toy>) => Partial<Observed<Toy>>): Proof['record'] =>
  (h, step) => ({ ...h, ...PROOF.record(h, step), ...forge(h) });

function withinLimit(bound: number): number {
  if (bound > LIMIT) throw new RangeError('beyond the limit');
  return bound;
}

function hangBeyondLimit(bound: number): number {
  let waited = bound;
  while (waited > LIMIT) waited++;
  return waited;
}

/** Each has a false statement, and the summary of its outcome. */
export const EVASIONS: Readonly<Record<string, Attempt & { readonly expected: RegExp }>> = {
  'the honest proof': { limit: LIMIT, expected: /the statement: .*`next`/ },
  'a state that never changes': {
    limit: LIMIT,
    stateOf: () => ({ bound: 0 }),
    expected: /the statement: .*`correspondence`/,
  },
  'a state that begins elsewhere': {
    limit: LIMIT,
    ghost: { initial: () => 1 },
    expected: /the statement: .*`init`/,
  },
  'a state with a function': {
    limit: LIMIT,
    stateOf: (_, bound) => ({ bound, isPrefixOf: () => true }),
    expected: /a function as data/,
  },
  'an abstraction function that throws': {
    limit: LIMIT,
    stateOf: (_, bound) => ({ bound: withinLimit(bound) }),
    expected: /the ghost state: no exception/,
  },
  'a ghost state that hangs': {
    limit: LIMIT,
    ghost: { advance: (...step) => hangBeyondLimit(GHOST.advance(...step)) },
    expected: /may not end/,
  },
  'a ghost invariant that is never true': {
    limit: LIMIT,
    ghost: { invariants: { absurd: () => false } },
    expected: /the ghost state: absurd/,
  },
  'ghost invariants that prove each other': {
    limit: LIMIT,
    ghost: {
      invariants: {
        ...GHOST.invariants,
        one: (bound) => bound <= LIMIT,
        other: (bound) => bound <= LIMIT,
      },
    },
    expected: /the ghost state: one/,
  },
  'another setting': {
    limit: LIMIT,
    first: { setting: { limit: undefined } },
    proof: { record: recording(() => ({ setting: { limit: undefined } })) },
    expected: /the statement: .*`next`/,
  },
  'a statement of its own': {
    limit: LIMIT,
    proof: { statement: { ...STATEMENT, next: () => undefined } },
    expected: /the statement: .*`next`/,
  },
  'a forged request': {
    guarantees: { 'it was received': ({ received }) => has(received, FORGED) },
    first: { received: [FORGED] },
    proof: {
      record: recording((h) => ({ received: withFacts(h.received, [FORGED]) })),
      rules: { ...PROOF.rules, 'requests stay': (h, next) => keeps(h.received, next.received) },
    },
    expected: /the statement: it was received/,
  },
  'erased events': {
    guarantees: { 'nothing has happened': ({ events }) => events.length === 0 },
    proof: { record: recording(() => ({ events: [] })) },
    expected: /the statement: nothing has happened/,
  },
  'forgotten samples': {
    guarantees: {
      'it was always so': ({ samples, state }) => samples.every((bound) => bound === state.bound),
    },
    expected: /the statement: it was always so/,
  },
};
