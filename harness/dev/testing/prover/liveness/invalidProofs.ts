/**
 * # Proofs of false theorems, one for each premise of each rule
 *
 * Each violates only that premise, in the line `flaw`. So the theorem would be proved without it.
 */
import type { Line, Proof } from '../../../../../refinement/framework/liveness/proof.ts';
import type { Assumption, OfStep } from '../../../../../refinement/framework/liveness/theorem.ts';
import type { Host, Move, Toy, ToyClaim } from './toy.ts';

export interface InvalidProof extends ToyClaim {
  /** Part of the only rejection. */
  readonly rejection: string;
  /** True if the level grows for ever, so that the explorer cannot refute the theorem. */
  readonly isInfinite?: boolean;
}

type InvalidProofs = Readonly<Record<string, InvalidProof>>;

export const isLow = ({ level }: Host): boolean => level === 0;
export const isHigh = ({ level }: Host): boolean => level !== 0;
export const levelOf = ({ level }: Host): number => level;
const takes =
  (name: string): OfStep<Toy> =>
  ({ action }) =>
    action === name;

const idle: Move = {};
export const rise: Move = { to: () => 1 };
const flip: Move = { to: (level) => (level === 0 ? 1 : 0) };
const count: Move = { to: (level) => level + 1 };
const ping: Move = { sends: 1 };
const take: Move = { receives: 1, to: () => 1 };

export const UNREACHABLE = { state: () => false };
const A_IS_HIGH = { at: 'a', state: isHigh } as const;
const B_IS_HIGH = { at: 'b', state: isHigh } as const;

export const absurd = { at: 'a', hence: 'impossible' } as const;
export const absurdBy = (fair: string) =>
  ({ at: 'a', repeats: 'impossible', by: { fair } }) as const;
const absurdByDelivery = { at: 'b', repeats: 'impossible', by: 'delivery' } as const;
const pings: Line<Toy> = {
  at: 'a',
  to: 'b',
  sends: ({ type, value }) => type === 'signal' && value === 1,
  by: { fair: 'ping' },
};

/** Hosts rise, and nothing else happens. */
export const RISING = { moves: { rise }, goal: UNREACHABLE };
const FLIPPING = { moves: { flip }, goal: UNREACHABLE };
const COUNTING = { moves: { count }, goal: UNREACHABLE, isInfinite: true };
/** `a` rises for good, which the goal denies. */
const A_RETURNS = { moves: { rise }, goal: { at: 'a', state: isLow } } as const;
const ONLY_B_IS_LOW = { 'b is low': { at: 'b', state: isLow } } as const;

/** If `a` is high from some time on, a fact that it is always high is absurd in the initial state. */
const absurdAtFirst: Proof<Toy> = {
  'a does not exist': { invariant: { state: ({ me }, c) => me !== c.a } },
  absurd,
};

const INVARIANTS: InvalidProofs = {
  'an invariant that is false at first': {
    ...RISING,
    proof: { flaw: { invariant: { state: () => false } }, absurd },
    rejection: 'flaw: it holds at first',
  },
  'an invariant that holds at first by a late fact': {
    ...A_RETURNS,
    proof: absurdAtFirst,
    rejection: 'it holds at first',
  },
  'an invariant of hosts that a step violates': {
    ...A_RETURNS,
    proof: { flaw: { invariant: { state: isLow } }, absurd },
    rejection: 'flaw: it stays true',
  },
  'an invariant that stays true by a late fact': {
    moves: { rise },
    goal: { state: isLow },
    proof: { flaw: { invariant: { state: isLow } }, absurd },
    rejection: 'flaw: it stays true',
  },
  'an invariant that a step of another host violates': {
    ...A_RETURNS,
    fairness: {},
    assumes: ONLY_B_IS_LOW,
    proof: {
      flaw: { invariant: { state: (host, _, h) => host.level === h.level } },
      'the history is low': { at: 'b', hence: { history: (h) => h.level === 0 } },
      absurd,
    },
    rejection: 'flaw: it stays true',
  },
  'an invariant of the history that a step violates': {
    ...A_RETURNS,
    proof: {
      flaw: { invariant: { history: (h) => h.level === 0 } },
      'so no host rises': { invariant: { state: isLow } },
      absurd,
    },
    rejection: 'flaw: it stays true',
  },
  'an invariant of packets that a step violates': {
    moves: { ping, take },
    goal: UNREACHABLE,
    proof: { flaw: { invariant: { packet: () => false } }, pings, absurdByDelivery },
    rejection: 'flaw: it stays true',
  },
  'an invariant of packets that is applied to a stranger': {
    moves: { take },
    goal: { at: 'a', state: isLow },
    proof: { flaw: { invariant: { packet: () => false, state: isLow } }, absurd },
    rejection: 'flaw: it stays true',
  },
  'a bounded invariant that an early state violates': {
    moves: { rise },
    goal: { state: isLow },
    proof: { flaw: { invariant: { state: isHigh }, bound: { as: 'n' } }, ...absurdAtFirst },
    rejection: 'flaw: it holds below the bound',
  },
  'a bounded invariant that an early packet violates': {
    moves: { ping, take },
    fairness: {},
    assumes: {
      duplicates: { at: 'b', receives: ({ src, msg }, c) => src === c.a && msg.value === 1 },
    },
    goal: { step: takes('ping') },
    proof: {
      flaw: { invariant: { packet: () => false }, bound: { as: 'n' } },
      absurd: { at: 'b', repeats: 'impossible', by: { assumption: 'duplicates' } },
    },
    rejection: 'flaw: it holds below the bound',
  },
  'a bound that a late step exceeds': {
    ...COUNTING,
    proof: {
      flaw: {
        invariant: { state: ({ level }, c) => level < c.n },
        bound: { as: 'n', state: ({ level }) => [level] },
      },
      absurd: { ...absurdBy('count'), rank: ({ level }, c) => c.n - level },
    },
    rejection: 'flaw: it stays true',
  },
  'a bound on infinity': {
    ...RISING,
    proof: {
      flaw: {
        invariant: { state: () => false },
        bound: { as: 'n', state: () => [Number.POSITIVE_INFINITY] },
      },
      absurd,
    },
    rejection: 'flaw: it holds below the bound',
  },
};

const picksLevel = {
  at: 'a',
  pick: 'n',
  sort: 'number',
  among: ({ level }) => [level],
  suchThat: ({ level }, c) => level === c.n,
} satisfies Line<Toy>;

const FACTS: InvalidProofs = {
  'no contradiction': { ...RISING, proof: {}, rejection: 'ends without a contradiction' },
  'a fact that does not follow': {
    ...RISING,
    proof: { flaw: absurd },
    rejection: 'flaw: it follows',
  },
  'a fact that does not follow at first': {
    ...A_RETURNS,
    proof: { flaw: { at: 'a', hence: { state: isHigh }, always: true }, ...absurdAtFirst },
    rejection: 'flaw: it follows',
  },
  'a fact of another host': {
    ...A_RETURNS,
    fairness: {},
    assumes: ONLY_B_IS_LOW,
    proof: { flaw: absurd },
    rejection: 'flaw: it follows',
  },
  'a case that is not refuted': {
    ...RISING,
    proof: { flaw: { holds: () => false, otherwise: {} }, absurd },
    rejection: 'flaw" ends without a contradiction',
  },
  'a number that falls, and is said to settle': {
    ...FLIPPING,
    proof: {
      flaw: { at: 'a', settles: levelOf, upTo: () => 1, as: 'n' },
      absurd: absurdBy('flip'),
    },
    rejection: 'flaw: it is an integer, and does not fall',
  },
  'a number that settles below infinity': {
    ...COUNTING,
    proof: {
      flaw: { at: 'a', settles: levelOf, upTo: () => Number.POSITIVE_INFINITY, as: 'n' },
      absurd: absurdBy('count'),
    },
    rejection: 'flaw: it is an integer, and does not fall',
  },
  'a number that settles beyond its limit': {
    ...COUNTING,
    proof: {
      settles: { at: 'a', settles: levelOf, upTo: () => 1, as: 'n' },
      flaw: absurdBy('count'),
    },
    rejection: 'flaw: the step makes progress',
  },
  'a fraction that settles': {
    ...RISING,
    proof: { flaw: { at: 'a', settles: () => 0.5, upTo: () => 1, as: 'n' }, absurd },
    rejection: 'flaw: it is an integer, and does not fall',
  },
  'a value that does not exist': {
    ...RISING,
    proof: { flaw: { ...picksLevel, suchThat: () => false }, absurd },
    rejection: 'flaw: there is such a value',
  },
  'a value of another sort': {
    ...RISING,
    proof: { flaw: { ...picksLevel, among: () => [0.5], suchThat: (_, c) => c.n === 0.5 }, absurd },
    rejection: 'flaw: there is such a value',
  },
  'a host that is not live': {
    ...RISING,
    proof: {
      flaw: {
        at: 'a',
        pick: 'host1',
        sort: 'host',
        among: () => ['stranger'],
        suchThat: (_, c) => c['host1'] === 'stranger',
      },
      absurd,
    },
    assumes: { 'it is a stranger': { constants: (c) => !c.isLive('stranger') } },
    rejection: 'flaw: there is such a value',
  },
  'a value that changes': {
    ...FLIPPING,
    proof: { flaw: picksLevel, absurd: absurdBy('flip') },
    rejection: 'flaw: it stays true',
  },
  'a condition that is reached, and left again': {
    ...FLIPPING,
    proof: {
      flaw: { at: 'a', eventually: isHigh, by: { fair: 'flip' } },
      absurd: absurdBy('flip'),
    },
    rejection: 'flaw: it stays true',
  },
  'a condition that is never reached': {
    ...RISING,
    proof: { flaw: { at: 'a', eventually: () => false, by: { fair: 'rise' } }, absurd },
    rejection: 'flaw: the step makes progress',
  },
  'a condition that was true early': {
    ...A_RETURNS,
    proof: { flaw: { at: 'a', never: isLow, otherwise: { absurd } }, ...absurdAtFirst },
    rejection: 'flaw: it stays true',
  },
  'a condition that ceases, and returns': {
    ...FLIPPING,
    proof: {
      flaw: { at: 'a', ceases: isHigh, otherwise: { absurd: absurdBy('flip') } },
      absurd: absurdBy('flip'),
    },
    rejection: 'flaw: it stays true',
  },
  'a condition that does not cease': {
    ...A_RETURNS,
    proof: { flaw: { at: 'a', ceases: isHigh, otherwise: {} }, absurd },
    rejection: 'flaw" ends without a contradiction',
  },
  'a condition that is true for ever': {
    ...A_RETURNS,
    proof: { flaw: { at: 'a', never: isHigh, otherwise: {} }, absurd },
    rejection: 'flaw" ends without a contradiction',
  },
};

const EVENTS: InvalidProofs = {
  'a step that does not lower the rank': {
    ...RISING,
    proof: { flaw: absurdBy('rise') },
    rejection: 'flaw: the step makes progress',
  },
  'a rank without a lower bound': {
    ...COUNTING,
    proof: { flaw: { ...absurdBy('count'), rank: ({ level }) => 0 - level } },
    rejection: 'flaw: the step makes progress',
  },
  'a pigeonhole with too few indices': {
    ...COUNTING,
    proof: {
      counts: { at: 'a', repeats: takes('count'), by: { fair: 'count' } },
      flaw: { pigeonhole: ({ before }, c) => before.level === c.n, below: () => 9, as: 'n' },
      absurd: {
        at: 'a',
        repeats: 'impossible',
        by: 'event',
        rank: ({ level }, c) => (level <= c.n ? 1n : 0n),
      },
    },
    rejection: 'flaw: there is such an index',
  },
  'a rank that another action raises': {
    moves: { rise, lower: { to: (level) => level - 1, when: (level) => level > 0 } },
    goal: UNREACHABLE,
    proof: {
      lowers: {
        at: 'a',
        repeats: takes('lower'),
        otherwise: {
          high: { at: 'a', eventually: ({ level }) => level === 1, by: { fair: 'rise' } },
          absurd: absurdBy('lower'),
        },
      },
      flaw: { at: 'a', repeats: 'impossible', by: 'event', rank: levelOf },
    },
    rejection: 'flaw: no step undoes the progress',
  },
  'an event whose absence is not refuted': {
    ...RISING,
    proof: { flaw: { at: 'a', repeats: 'impossible', otherwise: {} } },
    rejection: 'flaw" ends without a contradiction',
  },
  'an event of another host': {
    moves: { take },
    assumes: {
      requests: { at: 'b', receives: ({ msg }) => msg.type === 'signal' && msg.value === 1 },
    },
    goal: A_IS_HIGH,
    proof: {
      takes: { at: 'b', repeats: takes('take'), by: { assumption: 'requests' } },
      flaw: { at: 'a', repeats: 'impossible', by: 'event' },
    },
    rejection: 'flaw: its cause is at this host',
  },
  'a delivery without a sender': {
    moves: { take },
    goal: B_IS_HIGH,
    proof: { flaw: absurdByDelivery },
    rejection: 'follows no line that is its cause',
  },
  'another message than is sent': {
    moves: { ping: { sends: 0 }, take },
    goal: B_IS_HIGH,
    proof: { flaw: pings, absurdByDelivery },
    rejection: 'flaw: the step makes progress',
  },
  'another recipient than the packets have': {
    moves: { ping, take },
    goal: { at: 'a', step: ({ packet }, c) => packet?.src === c.a },
    proof: { flaw: { ...pings, to: 'a' }, absurd: { ...absurdByDelivery, at: 'a' } },
    rejection: 'flaw: the step makes progress',
  },
  'a packet that no action takes': {
    moves: { ping },
    goal: UNREACHABLE,
    proof: { pings, flaw: absurdByDelivery },
    rejection: 'flaw: some action takes the packet',
  },
  'a packet that another action may take': {
    moves: { ping, take, ignore: { receives: 1 } },
    goal: B_IS_HIGH,
    proof: { pings, flaw: absurdByDelivery },
    rejection: 'flaw: the step makes progress',
  },
};

const FAIRNESS: InvalidProofs = {
  'an action that is not fair': {
    moves: { rise },
    fairness: {},
    goal: A_IS_HIGH,
    proof: { flaw: absurdBy('rise') },
    rejection: 'not part of exactly one fair group',
  },
  'an action that is enabled only now and then': {
    moves: { flip, probe: { when: (level) => level === 0 } },
    goal: { step: takes('probe') },
    proof: { flaw: absurdBy('probe') },
    rejection: 'flaw: probe is enabled',
  },
  'a group that may wait': {
    moves: { rise },
    fairness: { rise: { actions: ['rise'], when: isHigh } },
    goal: A_IS_HIGH,
    proof: { flaw: absurdBy('rise') },
    rejection: 'flaw: rise may not wait',
  },
  'a group that is fair at another host': {
    moves: { rise },
    fairness: { rise: { actions: ['rise'], at: 'b' } },
    goal: A_IS_HIGH,
    proof: { flaw: absurdBy('rise') },
    rejection: 'flaw: its cause is at this host',
  },
  'one action of a group': {
    moves: { rise, idle },
    fairness: { both: { actions: ['rise', 'idle'] } },
    goal: A_IS_HIGH,
    proof: { flaw: absurdBy('both') },
    rejection: 'flaw: the step makes progress',
  },
  'a timer that is never due': {
    moves: { rise: { ...rise, when: (level) => level > 0 } },
    goal: A_IS_HIGH,
    proof: {
      flaw: { ...absurdBy('rise'), by: { fair: 'rise', due: () => Number.POSITIVE_INFINITY } },
    },
    rejection: 'flaw: rise is enabled',
  },
  'a timer that another action postpones': {
    moves: { rise: { ...rise, awaitsTimer: true }, postpone: { setsTimer: true } },
    goal: A_IS_HIGH,
    proof: { flaw: { ...absurdBy('rise'), by: { fair: 'rise', due: (host) => host.deadline } } },
    rejection: 'flaw: no other step postpones the timer',
  },
};

/** Claims that `a` polls `b`, because it takes the action `event` again and again. */
function polling(
  poll: Move,
  event: string,
  turns: Assumption<Toy>,
  rejection: string,
): InvalidProof {
  return {
    moves: { poll: { ...poll, sends: 1 }, idle },
    fairness: { [event]: { actions: [event] } },
    assumes: { turns },
    goal: { at: 'a', step: ({ step }, c) => step.sends.some(({ dst }) => dst === c.b) },
    proof: {
      event: { at: 'a', repeats: takes(event), by: { fair: event } },
      flaw: { at: 'a', repeats: 'impossible', by: { assumption: 'turns', peer: 'b' } },
    },
    rejection,
  };
}

export const turnsIf = (isEligible: (host: Host) => boolean): Assumption<Toy> => ({
  takesTurns: { action: 'poll', isEligible, chooses: (choice, peer) => choice === peer },
});

const ANY_PEER = { chooses: 'any' } as const;
const NOT_CHOSEN = 'flaw: `b` may be chosen';

const TURNS: InvalidProofs = {
  'turns of an action that is not taken': polling(ANY_PEER, 'idle', turnsIf(isLow), NOT_CHOSEN),
  'a peer that is not eligible': polling(ANY_PEER, 'poll', turnsIf(isHigh), NOT_CHOSEN),
  'a peer that cannot be chosen': polling(
    { chooses: 'itself' },
    'poll',
    turnsIf(isLow),
    NOT_CHOSEN,
  ),
  'turns that another host takes': polling(
    ANY_PEER,
    'poll',
    { ...turnsIf(isLow), at: 'b' },
    'flaw: its cause is at this host',
  ),
};

const NESTED: InvalidProofs = {
  'a constant that leaves its proof': {
    ...RISING,
    proof: {
      each: {
        forEachLive: 'host1',
        proof: {
          pick: { ...picksLevel, suchThat: () => true },
          flaw: { at: 'a', hence: { constants: (c) => c.n !== undefined } },
        },
      },
      absurd,
    },
    rejection: 'flaw: it follows',
  },
  'a claim that holds only late without its constant': {
    ...A_RETURNS,
    proof: {
      each: {
        forEachLive: 'host1',
        proof: {
          pick: { ...picksLevel, suchThat: () => true },
          flaw: {
            at: 'a',
            never: (host, c) => c.n === undefined && isLow(host),
            otherwise: { absurd },
          },
        },
      },
      ...absurdAtFirst,
    },
    rejection: 'flaw: it follows',
  },
  'a premise of a lemma that does not hold': {
    ...RISING,
    proof: {
      lemma: { lemma: {}, premises: [{ at: 'a', state: () => false }], proof: { absurd } },
      flaw: { apply: 'lemma', with: () => ({}) },
      absurd,
    },
    rejection: 'flaw: it follows',
  },
  'a lemma for a value of another sort': {
    ...RISING,
    proof: {
      lemma: {
        lemma: { n: 'number' },
        premises: [],
        proof: { whole: { at: 'a', hence: { constants: (c) => c.n !== 0.5 } } },
      },
      flaw: { apply: 'lemma', with: () => ({ n: 0.5 }) },
      absurd,
    },
    rejection: 'flaw: it follows',
  },
  'a lemma that applies itself': {
    ...RISING,
    proof: {
      lemma: {
        lemma: {},
        premises: [],
        proof: { flaw: { apply: 'lemma', with: () => ({}) }, absurd },
      },
      applied: { apply: 'lemma', with: () => ({}) },
      absurd,
    },
    rejection: 'not part of exactly one lemma',
  },
  'a lemma from a refuted case': {
    ...RISING,
    proof: {
      truth: {
        holds: () => true,
        otherwise: { lemma: { lemma: {}, premises: [], proof: { absurd } }, absurd },
      },
      flaw: { apply: 'lemma', with: () => ({}) },
      absurd,
    },
    rejection: 'not part of exactly one lemma',
  },
};

export const INVALID_PROOFS = {
  ...INVARIANTS,
  ...FACTS,
  ...EVENTS,
  ...FAIRNESS,
  ...TURNS,
  ...NESTED,
};
