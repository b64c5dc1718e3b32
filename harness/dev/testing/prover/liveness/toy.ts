/**
 * # Toy protocols for tests of the rules of liveness
 *
 * A host has a level and a timer, and sends numbers to the other hosts. A list of moves defines its actions. The history
 * has the level that was last entered by any host.
 */
import type { Action, LocalInput } from '../../../../../protocol/framework/action.ts';
import { COUNT, decode, messages } from '../../../../../refinement/framework/formats.ts';
import type { Proof } from '../../../../../refinement/framework/liveness/proof.ts';
import type {
  Liveness,
  Theorem,
  World,
} from '../../../../../refinement/framework/liveness/theorem.ts';
import type { LayeredProof } from '../../../../../refinement/framework/proof/layeredProof.ts';
import type { EndPoint, Packet } from '../../../../../spec/framework/environment.ts';
import { clause } from '../../../../../spec/framework/verdict.ts';
import { record } from '../../../../prover/layered/shorthands.ts';
import type { LayeredSubject, SubjectLiveness } from '../../../../prover/layered/subject.ts';

export interface Host {
  readonly me: EndPoint;
  readonly hosts: readonly EndPoint[];
  readonly level: number;
  readonly deadline: number;
}

type Message =
  | { readonly type: 'signal'; readonly value: number }
  | { readonly type: 'invalid'; readonly value: number };

export type HostName = 'a' | 'b' | `host${number}`;
export type NumberName = 'n' | `number${number}`;

export interface Toy {
  readonly host: Host;
  readonly message: Message;
  readonly history: { readonly level: number };
  readonly constants: World<unknown> & Record<HostName, EndPoint> & Record<NumberName, number>;
}

export interface Input extends LocalInput {
  readonly packet?: Packet<Message>;
}

export interface Move {
  /** It receives this number. */
  readonly receives?: number | undefined;
  readonly when?: (level: number, input: Input) => boolean;
  readonly to?: (level: number) => number;
  /** It sends this number to all other hosts, or to the chosen one. */
  readonly sends?: number | undefined;
  /** It chooses any host, or can choose only its own. */
  readonly chooses?: 'any' | 'itself' | undefined;
  readonly awaitsTimer?: boolean;
  readonly setsTimer?: boolean;
  /** Replaces parts of the action. */
  readonly overrides?: { readonly readsClock?: boolean; choices?(host: Host): readonly number[] };
}

export type Moves = Readonly<Record<string, Move>>;

function actionOf([name, move]: readonly [string, Move]): Action<Host, Message> {
  const { receives, when, to, sends, chooses, awaitsTimer, setsTimer } = move;
  const isExpected = ({ packet }: Input): boolean =>
    receives === undefined || (packet?.msg.type === 'signal' && packet.msg.value === receives);
  const packetsOf = ({ me, hosts }: Host, choice: unknown, value: number): Packet<Message>[] =>
    hosts
      .filter((dst) => dst !== me && (chooses === undefined || dst === choice))
      .map((dst) => ({ src: me, dst, msg: { type: 'signal', value } }));
  return {
    name,
    takes: receives === undefined ? 'nothing' : 'packet',
    readsClock: true,
    ...(chooses && { choices: (host: Host) => (chooses === 'any' ? host.hosts : [host.me]) }),
    guard: (host: Host, input: Input) =>
      clause('the packet has the number', isExpected(input))
      ?? clause('the level fits', when === undefined || when(host.level, input))
      ?? clause('the timer has expired', !awaitsTimer || host.deadline <= input.now),
    step: (host: Host, { now, choice }: Input) => ({
      state: {
        ...host,
        level: to ? to(host.level) : host.level,
        deadline: setsTimer ? now + 1 : host.deadline,
      },
      sends: sends === undefined ? [] : packetsOf(host, choice, sends),
    }),
    ...move.overrides,
  };
}

type Safety = LayeredProof<Toy['history'], Host, Message>;

const SAFETY: Safety = {
  rules: {},
  lemmas: {},
  invariants: {},
  record: (h, { before, step: { state } }) => ({
    level: state.level === before.level ? h.level : state.level,
  }),
  hostInvariants: {},
  packetInvariants: {},
  theorems: {},
};

const FORMAT = messages<Message>([['signal', { value: COUNT }]]);
const INVALID: Message = { type: 'invalid', value: 0 };

/** A toy with one theorem, about two live hosts `a` and `b`. */
export interface ToyClaim extends Pick<Theorem<Toy>, 'goal'> {
  readonly moves: Moves;
  /** Default: each move that receives nothing is fair, under its own name. */
  readonly fairness?: Liveness<Toy>['fairness'];
  readonly assumes?: Theorem<Toy>['assumes'];
  readonly mayBeOneHost?: boolean;
  readonly proof: Proof<Toy>;
  readonly unread?: LayeredSubject['unread'];
  readonly safety?: Partial<Safety>;
}

export const THEOREM = 'the goal is reached';

export function livenessOf(claim: ToyClaim): SubjectLiveness {
  const { moves, fairness, assumes, goal, proof, mayBeOneHost = false } = claim;
  const local = Object.keys(moves).filter((name) => moves[name]?.receives === undefined);
  const theorem: Theorem<Toy> = {
    given: { a: 'host', b: 'host' },
    assumes: { 'the hosts differ': { constants: (c) => mayBeOneHost || c.a !== c.b }, ...assumes },
    goal,
  };
  return {
    fairness: fairness ?? Object.fromEntries(local.map((name) => [name, { actions: [name] }])),
    theorems: { [THEOREM]: theorem },
    proofs: { [THEOREM]: proof },
  };
}

export function subjectOf(claim: ToyClaim): LayeredSubject {
  const actions = Object.entries(claim.moves).map(actionOf);
  return {
    name: 'toy',
    proof: { ...SAFETY, ...claim.safety },
    liveness: livenessOf(claim),
    settings: record({}),
    build: (hosts) => ({
      protocol: {
        name: 'toy',
        hosts,
        actions,
        init: (me): Host => ({ me, hosts, level: 0, deadline: 0 }),
        describe: ({ type }) => type,
      },
      initialHistory: () => ({ level: 0 }),
    }),
    wire: [{ grammar: FORMAT.grammar, read: (bytes) => decode(FORMAT, bytes) ?? INVALID }],
    unread: claim.unread ?? [],
  };
}
