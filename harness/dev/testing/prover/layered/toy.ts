/**
 * # A toy protocol and its layered proof, for tests of the prover
 *
 * Each host counts, and announces its numbers. It keeps the last number that it has received from each host, and computes
 * their maximum. The theorem is that this maximum is 0 or was announced.
 */
import type {
  Action,
  LocalAction,
  PacketAction,
} from '../../../../../protocol/framework/action.ts';
import { COUNT, decode, messages } from '../../../../../refinement/framework/formats.ts';
import { added, has, keeps, withFacts } from '../../../../../refinement/framework/proof/facts.ts';
import type { LayeredProof } from '../../../../../refinement/framework/proof/layeredProof.ts';
import type { EndPoint } from '../../../../../spec/framework/environment.ts';
import { clause } from '../../../../../spec/framework/verdict.ts';
import { NATURAL, record } from '../../../../prover/layered/shorthands.ts';
import type { LayeredSubject } from '../../../../prover/layered/subject.ts';

export interface Settings {
  readonly stride: number;
}

export interface Host {
  readonly me: EndPoint;
  readonly hosts: readonly EndPoint[];
  readonly settings: Settings;
  readonly count: number;
  readonly received: ReadonlyMap<EndPoint, number>;
  readonly best: number;
}

export type Message =
  | { readonly type: 'announce'; readonly value: number }
  | { readonly type: 'reset'; readonly value: number }
  | { readonly type: 'invalid'; readonly value: number };

export interface History {
  readonly hosts: readonly EndPoint[];
  readonly announced: readonly { readonly host: EndPoint; readonly value: number }[];
}

const successor = ({ count, settings }: Host): number => count + settings.stride + 1;

function maximum(values: readonly number[]): number {
  let best = 0;
  for (const value of values) if (value > best) best = value;
  return best;
}

export const announce: LocalAction<Host, Message> = {
  name: 'announce',
  persists: true,
  takes: 'nothing',
  readsClock: false,
  guard: () => undefined,
  step(host) {
    const count = successor(host);
    const msg = { type: 'announce', value: count } as const;
    return {
      state: { ...host, count },
      sends: host.hosts.map((dst) => ({ src: host.me, dst, msg })),
    };
  },
};

export const receive: PacketAction<Host, Message> = {
  name: 'receive',
  takes: 'packet',
  readsClock: false,
  guard: ({ hosts }, { packet: { src, msg } }) =>
    clause('a host announces', msg.type === 'announce' && hosts.includes(src)),
  step: (host, { packet: { src, msg } }) => ({
    state: { ...host, received: new Map(host.received).set(src, msg.value) },
    sends: [],
  }),
};

export const summarize: LocalAction<Host, Message> = {
  name: 'summarize',
  persists: true,
  takes: 'nothing',
  readsClock: false,
  guard: () => undefined,
  step: (host) => ({ state: { ...host, best: maximum([...host.received.values()]) }, sends: [] }),
};

const isAnnounced = (h: History, value: number): boolean =>
  h.announced.some((fact) => fact.value === value);

type Proof = LayeredProof<History, Host, Message>;

export const PROOF = {
  rules: {
    'announcements stay': (h, next) => keeps(h.announced, next.announced),
    'a host announces positive numbers': (h, next, me) =>
      added(h.announced, next.announced).every(
        ({ host, value }) => host === me && h.hosts.includes(me) && value > 0,
      ),
  },
  lemmas: { 'numbers are positive': (h) => h.announced.every(({ value }) => value > 0) },
  invariants: {
    'only hosts announce': (h) => h.announced.every(({ host }) => h.hosts.includes(host)),
  },
  record: (h, { action, step: { state } }) =>
    action === 'announce'
      ? { ...h, announced: withFacts(h.announced, [{ host: state.me, value: state.count }]) }
      : h,
  hostInvariants: {
    'its count is not negative': (_h, { count }) => count >= 0,
    'what it has received was announced': (h, { received }) =>
      [...received].every(([host, value]) => has(h.announced, { host, value })),
    'its maximum was announced': (h, { best }) => best === 0 || isAnnounced(h, best),
  },
  packetInvariants: {
    'its number was announced': (h, { src, msg }) =>
      msg.type !== 'announce' || has(h.announced, { host: src, value: msg.value }),
  },
  steps: { 'counts grow': (_h, { before, step }) => before.count <= step.state.count },
  theorems: { 'no maximum is negative': (_h, hosts) => hosts.every(({ best }) => best >= 0) },
  loops: {
    maximum: ({ best }: Host, _seen: never, h: History) => best === 0 || isAnnounced(h, best),
  },
  contracts: {
    successor: {
      reads: ['count', 'settings.stride'],
      requires: ({ count, settings }: Host) => count >= 0 && settings.stride >= 0,
      ensures: (result: number, { count }: Host) => result > count,
    },
  },
} satisfies Proof;

const FORMAT = messages<Message>([['announce', { value: COUNT }]]);
const INVALID: Message = { type: 'invalid', value: 0 };

export interface ToyChanges {
  /** Each replaces the action of its name, or is added. */
  readonly actions?: readonly Action<Host, Message>[];
  readonly restart?: (host: Host) => Host;
  /** Runs in the constructor, and returns the first count. */
  readonly firstCount?: (settings: Settings, hosts: readonly EndPoint[]) => number;
  /** Entries that are added to the tables of the proof, or replace those of their names. */
  readonly add?: Partial<Omit<Proof, 'record'>>;
  /** Parts that are replaced. */
  readonly proof?: Partial<Proof>;
  readonly subject?: Partial<LayeredSubject>;
}

export function toySubject(changes: ToyChanges = {}): LayeredSubject {
  const { firstCount = () => 0, restart = (host) => ({ ...host, received: new Map() }) } = changes;
  const all = [announce, receive, summarize, ...(changes.actions ?? [])];
  const actions = [...new Map(all.map((action) => [action.name, action])).values()];
  const tables = Object.entries(changes.add ?? {}).map(([table, entries]) => [
    table,
    { ...Reflect.get(PROOF, table), ...entries },
  ]);
  return {
    name: 'toy',
    proof: { ...PROOF, ...Object.fromEntries(tables), ...changes.proof },
    settings: record({ stride: NATURAL }),
    build(hosts, settings: Settings) {
      const count = firstCount(settings, hosts);
      const init = (me: EndPoint): Host => ({
        me,
        hosts,
        settings,
        count,
        received: new Map(),
        best: 0,
      });
      return {
        protocol: { name: 'toy', hosts, actions, init, restart, describe: ({ type }) => type },
        initialHistory: () => ({ hosts, announced: [] }),
      };
    },
    wire: [{ grammar: FORMAT.grammar, read: (bytes) => decode(FORMAT, bytes) ?? INVALID }],
    unread: [],
    ...changes.subject,
  };
}
