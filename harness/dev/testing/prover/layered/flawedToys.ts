/** # Changes of the toy protocol or of its proof that must not be proved */
import type { LocalAction } from '../../../../../protocol/framework/action.ts';
import { COUNT, decode, messages } from '../../../../../refinement/framework/formats.ts';
import { foldPrefix, isMajority, keeps } from '../../../../../refinement/framework/proof/facts.ts';
import type { Packet } from '../../../../../spec/framework/environment.ts';
import { Log } from '../../../../../spec/framework/log.ts';
import { clause } from '../../../../../spec/framework/verdict.ts';
import { LOG } from '../../../../prover/layered/modelled.ts';
import type { LayeredOutcome } from '../../../../prover/layered/outcome.ts';
import { INTEGER } from '../../../../prover/layered/shorthands.ts';
import { proveLayered } from '../../../../prover/proveLayered.ts';
import type { Solver } from '../../../../prover/smt/solver.ts';
import {
  type History,
  type Host,
  type Message,
  PROOF,
  receive,
  summarize,
  type ToyChanges,
  toySubject,
} from './toy.ts';

interface Flaw extends ToyChanges {
  /** Matches what `summaryOf` returns. */
  readonly expected: RegExp;
}

/** The verdict or its cause, and the obligation or the message. */
export function summaryOf(outcome: LayeredOutcome): string {
  if (outcome.verdict === 'proved' || outcome.verdict === 'partial') return outcome.verdict;
  if (outcome.verdict === 'counterexample')
    return `counterexample: ${outcome.part}: ${outcome.condition}`;
  const { cause, obligation, message } = outcome;
  return cause === 'unproved'
    ? `${cause}: ${obligation?.part}: ${obligation?.condition}`
    : `${cause}: ${message}`;
}

/** A further action, which changes these fields. */
const extra = (change: (host: Host) => Partial<Host>): LocalAction<Host, Message> => ({
  ...summarize,
  name: 'extra',
  step: (host) => ({ state: { ...host, ...change(host) }, sends: [] }),
});

const errorsOf = (count: number): readonly string[] => (count > 9 ? ['too large'] : []);

const isLatest = (h: History, sender: string, latest: number): boolean =>
  h.announced.every(({ host, value }) => host !== sender || value <= latest);

const FALSE_CONDITIONS = {
  'a false rule': {
    add: { rules: { small: (_h, next) => next.announced.every(({ value }) => value < 1_000) } },
    expected: /^counterexample: announce: small$/,
  },
  'a false condition on steps': {
    add: { steps: { still: (_h, { before, step }) => before.best <= step.state.best } },
    expected: /^counterexample: summarize: still$/,
  },
  'knowledge that is false at first': {
    add: { hostInvariants: { started: (_h, { count }) => count > 0 } },
    expected: /^counterexample: the initial state: started$/,
  },
  'knowledge that a step falsifies': {
    add: { hostInvariants: { small: (_h, { count }) => count < 1_000 } },
    expected: /^counterexample: announce: small$/,
  },
  'knowledge that another host falsifies': {
    add: {
      hostInvariants: {
        latest: (h, { count }) => h.announced.every(({ value }) => value <= count),
      },
    },
    expected: /: a step of another host: latest$/,
  },
  'a packet that says something false': {
    add: { packetInvariants: { small: (_h, { msg }) => msg.value < 1_000 } },
    expected: /^counterexample: announce: small$/,
  },
  'a packet that a later step falsifies': {
    add: {
      hostInvariants: { own: (h, { me, count }) => isLatest(h, me, count) },
      packetInvariants: { latest: (h, { src, msg }) => isLatest(h, src, msg.value) },
    },
    expected: /: a step after the sending: latest$/,
  },
  'a false lemma': {
    add: { lemmas: { small: (h) => h.announced.every(({ value }) => value !== 1_000) } },
    expected: /: a step of the abstract protocol: small$/,
  },
  'a false invariant': {
    add: { invariants: { small: (h) => h.announced.every(({ value }) => value !== 1_000) } },
    expected: /: a step of the abstract protocol: small$/,
  },
  'two false invariants that imply each other': {
    add: {
      invariants: {
        first: (h) => h.announced.every(({ value }) => value < 1_000),
        second: (h) => h.announced.every(({ value }) => value <= 999),
      },
    },
    expected: /: a step of the abstract protocol: first$/,
  },
  'a false corollary': {
    add: { corollaries: { still: (h, next) => keeps(next.announced, h.announced) } },
    expected: /: a step of the abstract protocol: still$/,
  },
  'an invariant that is false at first': {
    add: { invariants: { started: (h) => h.announced.some(({ value }) => value > 0) } },
    expected: /^counterexample: the initial state: started$/,
  },
  'a false theorem about hosts': {
    add: { theorems: { idle: (_h, hosts) => hosts.every(({ best }) => best === 0) } },
    expected: /: the theorems: idle$/,
  },
  'a false theorem about two hosts': {
    add: {
      theorems: { agree: (_h, hosts) => hosts.every((a) => hosts.every((b) => a.best === b.best)) },
    },
    expected: /: the theorems: agree$/,
  },
  'a false theorem about packets': {
    add: { theorems: { silent: (_h, _hosts, sent) => sent.length === 0 } },
    expected: /: the theorems: silent$/,
  },
  'a theorem that throws': {
    add: { theorems: { partial: (_h, hosts) => (hosts[1] as Host).best >= 0 } },
    expected: /: the theorems: no exception from reading a property of `undefined`$/,
  },
  'a condition on steps that throws': {
    add: {
      steps: { partial: (_h, { step }) => (step.sends[0] as Packet<Message>).src !== undefined },
    },
    expected: /^unproved: receive: partial$/,
  },
  'a theorem that needs more than half of the hosts to be all of them': {
    add: {
      theorems: {
        unanimous: (_h, hosts) =>
          2 * hosts.map(({ best }) => best).filter((best) => best > 0).length <= hosts.length
          || hosts.every(({ best }) => best > 0),
      },
    },
    expected: /: the theorems: unanimous$/,
  },
  'a theorem that needs two halves to intersect': {
    add: {
      theorems: {
        halves({ hosts }) {
          const indices = hosts.map((_, index) => index);
          const isHalf = (part: readonly number[]): boolean => 2 * part.length >= indices.length;
          return !isHalf(indices.filter((i) => i < 1)) || !isHalf(indices.filter((i) => i >= 1));
        },
      },
    },
    expected: /: the theorems: halves$/,
  },
  'a theorem that overlooks duplicates of a fact': {
    proof: {
      record: (h, { step: { state } }) =>
        state.count > 0
          ? { ...h, announced: [...h.announced, { host: state.me, value: state.count }] }
          : h,
    },
    add: {
      theorems: {
        once: ({ announced, hosts }) =>
          announced.filter(({ host, value }) => host === hosts[0] && value === 1).length <= 1,
      },
    },
    expected: /: the theorems: once$/,
  },
} satisfies Record<string, Flaw>;

const WITH_RESET = messages<Message>([
  ['announce', { value: COUNT }],
  ['reset', { value: COUNT }],
]);

const reset: typeof receive = {
  ...receive,
  name: 'reset',
  guard: (_host, { packet }) => clause('it is a reset', packet.msg.type === 'reset'),
  step: (host) => ({ state: { ...host, best: -1 }, sends: [] }),
};

const local = (name: string, changes: Partial<typeof summarize>): typeof summarize => ({
  ...summarize,
  ...changes,
  name,
});

const guarded = (guard: typeof receive.guard): typeof receive => ({ ...receive, guard });

const cache = new WeakMap<object, number>();

const WRONG_PROTOCOLS = {
  'a prefix by a comparison that is not reflexive': {
    actions: [
      extra(({ count }) => {
        const log = Log.of(1);
        return { count: log.isPrefixOf(log.append(2), (a, b) => a < b) ? -1 : count };
      }),
    ],
    subject: { unread: [LOG] },
    expected: /: extra: never a comparison that is not reflexive$/,
  },
  'a number as the key of a WeakMap': {
    actions: [
      extra(({ count }) => {
        cache.set(count as never, 0);
        return {};
      }),
    ],
    expected: /: extra: no exception/,
  },
  'a forged sender': {
    actions: [
      local('forge', {
        step: (state) => ({
          state,
          sends: state.hosts.map((src) => ({ src, dst: src, msg: { type: 'invalid', value: 0 } })),
        }),
      }),
    ],
    expected: /^counterexample: forge: a host sends only under its own name$/,
  },
  'a packet with a further field': {
    actions: [
      local('mark', {
        step: (state) => ({
          state,
          sends: [
            { src: state.me, dst: state.me, msg: { type: 'invalid', value: 0 }, isUrgent: true },
          ],
        }),
      }),
    ],
    expected: /^unproved: mark: never a packet with other fields/,
  },
  'trust in a stranger': {
    actions: [guarded((_host, { packet }) => clause('any', packet.msg.type === 'announce'))],
    expected: /^counterexample: receive: what it has received was announced$/,
  },
  'a restart that forgets': {
    restart: (host) => ({ ...host, count: 0, received: new Map() }),
    expected: /^counterexample: restart: counts grow$/,
  },
  'a wrong step with 100 hosts': {
    actions: [extra(({ hosts, best }) => ({ best: hosts.length < 100 ? best : -1 }))],
    expected: /: extra: its maximum was announced$/,
  },
  'a wrong step at one time': {
    actions: [
      local('late', {
        step: (host, { now }) => ({
          state: now === 77_777 ? { ...host, best: -1 } : host,
          sends: [],
        }),
      }),
    ],
    expected: /^counterexample: late: its maximum was announced$/,
  },
  'a wrong step for the last choice': {
    actions: [
      local('choose', {
        choices: ({ best }) => [best, 0, -1],
        step: (host, { choice }) => ({ state: { ...host, best: choice as number }, sends: [] }),
      }),
    ],
    expected: /^counterexample: choose: its maximum was announced$/,
  },
  'a wrong step for a choice that is not listed': {
    actions: [
      local('choose', {
        choices: () => [0],
        step: (host, { choice }) => ({ state: { ...host, best: choice as number }, sends: [] }),
      }),
    ],
    subject: { inferredChoices: { choose: INTEGER } },
    expected: /^counterexample: choose: its maximum was announced$/,
  },
  'a listed choice outside of the declared type': {
    actions: [local('choose', { choices: () => [0, 'all'] })],
    subject: { inferredChoices: { choose: INTEGER } },
    expected: /^unproved: choose: never a choice that does not have its declared type$/,
  },
  'a change of durable state without `persists`': {
    actions: [{ ...summarize, persists: false }],
    expected: /^counterexample: summarize: an action that changes durable state declares/,
  },
  'a restart that keeps what no action persists': {
    restart: (host) => host,
    expected: /^counterexample: receive: an action that changes durable state declares/,
  },
  'a step that throws': {
    actions: [
      extra(({ count }) => {
        if (count === 1_000) throw new Error('too many');
        return {};
      }),
    ],
    expected: /^counterexample: extra: no exception, but Error: too many$/,
  },
  'a field that becomes undefined': {
    actions: [extra(({ received, me }) => ({ best: received.get(me) as number }))],
    expected: /: extra: its maximum was announced$/,
  },
  'a new message of the wire format': {
    actions: [reset],
    subject: {
      wire: [
        {
          grammar: WITH_RESET.grammar,
          read: (bytes) => decode(WITH_RESET, bytes) ?? { type: 'invalid', value: 0 },
        },
      ],
    },
    expected: /^counterexample: reset: its maximum was announced$/,
  },
  'a new message that only hosts send': {
    actions: [
      reset,
      local('sendReset', {
        step: (state) => ({
          state,
          sends: [{ src: state.me, dst: state.me, msg: { type: 'reset', value: 0 } }],
        }),
      }),
    ],
    expected: /: reset: its maximum was announced$/,
  },
  'a new message that never arrives': {
    actions: [reset],
    expected: /^contradiction: The premises of reset /,
  },
  'an action that is never enabled': {
    actions: [local('extra', { guard: ({ count }) => clause('never', count < 0) })],
    expected: /^contradiction: The premises of extra /,
  },
  'contradictory settings': {
    subject: { isValid: (hosts) => hosts.length < 1 },
    expected: /^contradiction: /,
  },
  'code outside of the subset': {
    actions: [extra(() => ({ count: Math.sqrt(4) }))],
    expected: /^unsupported: the built-in function `sqrt`$/,
  },
  'code outside of the subset on one path': {
    actions: [extra(({ count }) => ({ count: count > 1_000 ? count * count : count }))],
    expected: /^unproved: extra: never non-linear or bitwise arithmetic$/,
  },
  'a class that is not listed as unread': {
    actions: [extra(() => ({ count: new Uint8Array(1).length }))],
    expected: /^unsupported: a class$/,
  },
  'a constructor whose check is outside of the subset': {
    firstCount({ stride }) {
      if (stride > 9 && !(stride * stride > 0)) throw new Error('impossible');
      return stride > 9 ? -1 : 0;
    },
    expected: /: the initial state: /,
  },
  'a constructor that sorts': {
    firstCount: (_settings, hosts) => (hosts.slice(1).toSorted().length > 0 ? -1 : 0),
    expected: /: the initial state: /,
  },
} satisfies Record<string, Flaw>;

const { successor } = PROOF.contracts;

const isSame = (a: object, b: object): boolean => a === b;
const firstKey = (fields: object): string | undefined => Object.keys(fields)[0];
const positive = (value: number): number | undefined => (value > 0 ? value : undefined);
const outer = (value: number): number => inner(value);
const inner = (value: number): number => value;
const signOf = (value: number): string => (value > 0 ? 'positive' : 'other');
const append = (list: readonly number[], value: number): readonly number[] => [...list, value];
const unlessLarge = (total: number | undefined, value: number) => (value > 9 ? undefined : total);

const zero = (_: number): number => 0;

const scale = (value: number, factor = 1): number => value * factor;

function put(list: number[], value: number): null {
  list.push(value);
  return null;
}

function countTo(end: number): number {
  let count = 1;
  while (count !== end) count++;
  return count;
}

function countBoxed(hosts: readonly string[]): number {
  const box = { list: [1] };
  for (const _ of hosts);
  return box.list.length;
}

const recordUnlessNegative: typeof PROOF.record = (h, hostStep) => {
  while (hostStep.step.state.count < 0);
  return PROOF.record(h, hostStep);
};

const FORGE = local('extra', {
  step: (host) => ({
    state: host,
    sends: [{ src: host.me, dst: host.me, msg: { type: 'announce', value: -1 } }],
  }),
});

const isSmall = (value: number): boolean => value < 1_000;

const WRONG_ANNOTATIONS = {
  'a loop invariant that is false at first': {
    add: {
      loops: {
        maximum: ({ best }: Host, _seen: never, h: History) =>
          h.announced.some(({ value }) => value === best),
      },
    },
    expected: /^unproved: summarize: never a loop invariant that is false at first$/,
  },
  'a loop invariant that an iteration breaks': {
    add: { loops: { maximum: ({ best }: Host) => best === 0 } },
    expected: /^unproved: summarize: never an iteration that breaks the loop invariant$/,
  },
  'a loop without its invariant': {
    proof: { loops: {} },
    expected: /^unproved: summarize: its maximum was announced$/,
  },
  'a false precondition': {
    actions: [extra(({ count }) => ({ count: positive(count) === 0 ? count + 1 : count }))],
    add: { contracts: { positive: { requires: (value: number) => value > 0 } } },
    expected: /^unproved: extra: never a call of `positive` against its precondition$/,
  },
  'a false postcondition': {
    add: {
      contracts: {
        successor: { ...successor, ensures: (next: number, host: Host) => next > host.count + 1 },
      },
    },
    expected: /^counterexample: the contract of `successor`: its postcondition$/,
  },
  'a false postcondition of a transparent contract, with a false lemma': {
    add: {
      contracts: {
        successor: {
          isTransparent: true,
          ensures: (next: number, host: Host) => next > host.count + 1,
          by: () => false,
        },
      },
    },
    expected: /: the contract of `successor`: its postcondition$/,
  },
  'a contract that is its own lemma': {
    actions: [extra(({ count }) => ({ count: zero(count) }))],
    add: {
      contracts: { zero: { ensures: () => false, by: (_: number, value: number) => zero(value) } },
    },
    expected: /^unsupported: .*depends on itself$/,
  },
  'a contract that omits a field': {
    add: { contracts: { successor: { ...successor, reads: ['count'] } } },
    expected: /`settings`, a field that the proof does not list$/,
  },
  'a contract of a function that compares objects': {
    add: {
      contracts: { isSame: {} },
      theorems: { copy: () => [{ id: 1 }].every((a) => isSame(a, a) === isSame(a, { ...a })) },
    },
    expected: /the contract of `isSame`/,
  },
  'a contract of a function that sees the order of fields': {
    add: {
      contracts: { firstKey: {} },
      theorems: { order: () => firstKey({ a: 0, b: 0 }) === firstKey({ b: 0, a: 0 }) },
    },
    expected: /the contract of `firstKey`/,
  },
  'two contracts that assume each other': {
    add: {
      contracts: {
        outer: { ensures: (_result: number, value: number) => value !== 1_000 },
        inner: {
          ensures: (_result: number, value: number) => [outer(value)].length > 0 && value !== 1_000,
        },
      },
      theorems: {
        never: (_h, hosts) => hosts.every(({ count }) => outer(count) < 0 || count !== 1_000),
      },
    },
    expected: /^unsupported: .*depends on itself$/,
  },
  'a theorem that calls a function against its precondition': {
    add: {
      contracts: { signOf: { requires: (value: number) => value > 0 } },
      theorems: { sign: () => signOf(0) === 'positive' },
    },
    expected: /: the theorems: never a call of `signOf` against its precondition$/,
  },
  'a constructor that gets `undefined` from a function with a contract': {
    firstCount: ({ stride }) => (positive(stride) === undefined ? -1 : 0),
    add: { contracts: { positive: {} } },
    expected: /: the initial state: its count is not negative$/,
  },
  'a fold under a quantifier': {
    add: {
      theorems: {
        empty: (_h, hosts) =>
          hosts.every(({ count }) => foldPrefix([count], 1, [], append).length === 0),
      },
    },
    expected: /: the theorems: empty$/,
  },
  'a fold that may yield `undefined`': {
    add: {
      theorems: {
        defined: (_h, hosts) =>
          hosts.every(({ count }) => foldPrefix([count], 1, 0, unlessLarge) !== undefined),
      },
    },
    expected: /: the theorems: defined$/,
  },
  'a majority whose condition has an assumption': {
    add: { theorems: { large: () => isMajority([0], (voter) => voter >> 1 > 9) } },
    expected: /: the theorems: large$/,
  },
  'a contract that unfolds a function outside of its precondition': {
    actions: [extra(({ count }) => ({ count: zero(count) - 1 }))],
    add: {
      contracts: {
        signOf: { requires: (value: number) => value > 0 },
        zero: { unfolds: ['signOf'], ensures: (result: number) => signOf(result) !== 'positive' },
      },
    },
    expected: /^unsupported: unfolding `signOf`, which has a precondition$/,
  },
  'a loop invariant that changes a variable': {
    actions: [extra(({ hosts }) => ({ count: 0 - countBoxed(hosts) }))],
    add: { loops: { countBoxed: ({ box }: { box: { list: number[] } }) => box.list.pop() !== 0 } },
    expected: /^unsupported: a side effect in the code of a proof$/,
  },
  'a `record` that hides a packet': {
    actions: [FORGE],
    proof: {
      record(h, hostStep) {
        if (hostStep.action === 'extra') (hostStep.step.sends as unknown[]).pop();
        return PROOF.record(h, hostStep);
      },
    },
    expected: /^unsupported: a side effect in the code of a proof$/,
  },
  'a `record` that does not return for a bad step': {
    actions: [extra(({ count }) => ({ count: count === 0 ? -1 : count }))],
    proof: { record: recordUnlessNegative },
    expected: /^unproved: .*: never a loop of the proof that may not end$/,
  },
  'a counterexample that does not return once it is shrunk': {
    actions: [extra(({ count }) => ({ count: count - 1 }))],
    proof: { record: recordUnlessNegative },
    expected: /^counterexample: extra: counts grow$/,
  },
  'a theorem that does not return if it is false': {
    add: {
      theorems: {
        still(_h, hosts) {
          while (hosts.some(({ count }) => count > 0));
          return hosts.every(({ count }) => count === 0);
        },
      },
    },
    expected: /^unsupported: a loop of the proof that may not end$/,
  },
  'a contract that denies the guarantee of the wire format': {
    ...WRONG_PROTOCOLS['trust in a stranger'],
    subject: {
      wire: toySubject().wire.map((format) => ({ ...format, guarantees: () => isSmall(0) })),
    },
    add: { contracts: { isSmall: { requires: () => false } } },
  },
  'a theorem about numbers that `>>` cannot take': {
    add: { theorems: { small: (_h, hosts) => hosts.every(({ count }) => count >> 1 < 2 ** 30) } },
    expected: /: the theorems: never `>>` of a number beyond 32 bits$/,
  },
  'a mutating function that returns `null`': {
    actions: [extra(({ count }) => ({ count: put([], count) === undefined ? count : -1 }))],
    add: { contracts: { put: { mutates: true } } },
    expected: /^counterexample: extra: /,
  },
  'the postcondition of a call that `some` skips': {
    actions: [
      extra(({ hosts, count }) => ({
        count: hosts.some((_, index) => countTo(1 - index) === 1) && hosts.length > 1 ? -1 : count,
      })),
    ],
    add: {
      contracts: {
        countTo: { ensures: (result: number, end: number) => end >= 1 && result === end },
      },
      loops: { countTo: ({ count }: Host) => count >= 1 },
    },
    expected: /^(?:counterexample|unproved): extra: /,
  },
  'a loop over a fact that may be repeated': {
    add: {
      theorems: {
        alone({ announced }) {
          const positions: number[] = [];
          let count = 0;
          for (const { host, value } of announced) {
            count++;
            if (host === 'a' && value === 1) positions.push(count);
          }
          return positions.every((a) => positions.every((b) => a === b));
        },
      },
    },
    expected: /: the theorems: alone$/,
  },
  'an argument that the model of unread code ignores': {
    actions: [extra(({ count }) => ({ count: scale(count, -1) }))],
    subject: {
      unread: [{ name: 'scale', file: '', assumption: '', real: scale, model: (n: number) => n }],
    },
    expected: /: extra: never an argument of `scale` that its model lacks$/,
  },
  'a loop invariant that matches nothing': {
    add: { loops: { minimum: () => true } },
    expected: /^annotation: `minimum` has a loop invariant, but no such loop runs\.$/,
  },
  'a contract that matches nothing': {
    add: { contracts: { predecessor: {} } },
    expected: /^annotation: `predecessor` has a contract, but is never called\.$/,
  },
  'an entry of `uses` that matches nothing': {
    add: { uses: { 'only hosts': ['no such words'] } },
    expected: /^annotation: "no such words" in `uses`/,
  },
  'an entry of `usesRules` that matches nothing': {
    add: { usesRules: { 'only hosts': ['no such words'] } },
    expected: /^annotation: "no such words" in `usesRules`/,
  },
  'an entry of `unfolds` that matches nothing': {
    add: { contracts: { successor: { ...successor, unfolds: ['predecessor'] } } },
    expected: /^annotation: `predecessor` in `unfolds` has no contract\.$/,
  },
  'a renamed variable': {
    add: { loops: { maximum: ({ count }: Host) => count >= 0 } },
    expected:
      /^unsupported: `count` in the invariant of `maximum`, whose loop has no such variable$/,
  },
  'a renamed function': {
    proof: { loops: { highest: PROOF.loops.maximum } },
    expected: /^annotation: `highest` has a loop invariant/,
  },
  'a step that calls the unread check of the settings': {
    actions: [extra(({ count }) => ({ count: errorsOf(count).length > 0 ? -1 : count }))],
    subject: {
      unread: [
        {
          name: 'errorsOf',
          file: '',
          assumption: '',
          real: errorsOf,
          model: () => [],
          isForConstructor: true,
        },
      ],
    },
    expected: /^unsupported: a call of `errorsOf` outside of the constructor$/,
  },
  'an entry of the unread code that matches nothing': {
    subject: { unread: [{ name: 'maximum', file: 'other.ts', assumption: '', returns: INTEGER }] },
    expected: /^annotation: `maximum` of other.ts is listed as unread, but is never used\.$/,
  },
} satisfies Record<string, Flaw>;

export type FlawName = keyof typeof FLAWS;

export const FLAWS = { ...FALSE_CONDITIONS, ...WRONG_PROTOCOLS, ...WRONG_ANNOTATIONS };

/** The toy's proof needs far less than the usual effort, and false obligations use all that they get. */
const EFFORT = 0.02;

export const proveToy = (changes: ToyChanges, solver: Solver): Promise<LayeredOutcome> =>
  proveLayered(toySubject(changes), { solver, effort: EFFORT });
