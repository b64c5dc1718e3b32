/** # Random toy protocols, theorems and mostly false lines of proofs, with which `comparison.ts` tests the rules */
import type {
  Cause,
  Fact,
  Line,
  Lines,
  OfState,
  Proof,
  Reason,
} from '../../../../../refinement/framework/liveness/proof.ts';
import type {
  Assumption,
  FairGroup,
  OfStep,
  Sorts,
} from '../../../../../refinement/framework/liveness/theorem.ts';
import type { Random } from '../../../../simulator/random.ts';
import { turnsIf } from './invalidProofs.ts';
import type { Host, HostName, Move, NumberName, Toy, ToyClaim } from './toy.ts';

export type Kind = keyof Lines<Toy>;

const LEVELS = [0, 1, 2];
const SIGNALS = [0, 1];
const LOCAL = ['work', 'rest', 'poll'];
const ACTIONS = [...LOCAL, 'take', 'drop'];
const GIVEN: Sorts = { a: 'host', b: 'host' };

const SELDOM = 0.2;
const EVEN = 0.5;
const MOSTLY = 0.8;

/** A function of the level. The solver also considers levels that no host reaches. */
function byLevel<Result>(random: Random, results: readonly Result[]): (level: number) => Result {
  const low = random.pick(results);
  const middle = random.pick(results);
  const high = random.pick(results);
  return (level) => {
    if (level === 1) return middle;
    return level < 1 ? low : high;
  };
}

function anyMove(random: Random, name: string): Move {
  return {
    receives: LOCAL.includes(name) ? undefined : random.pick(SIGNALS),
    chooses: name === 'poll' ? random.pick(['any', 'any', 'itself'] as const) : undefined,
    sends: random.happens(name === 'poll' ? MOSTLY : SELDOM) ? random.pick(SIGNALS) : undefined,
    awaitsTimer: name === 'work' && random.happens(EVEN),
    setsTimer: name === 'rest' && random.happens(EVEN),
    ...(random.happens(EVEN) && { when: byLevel(random, [true, true, false]) }),
    ...(random.happens(EVEN) && { to: byLevel(random, LEVELS) }),
  };
}

/** Generates the parts of a proof that can see certain constants. */
export class Generator {
  readonly #random: Random;
  readonly #sorts: Sorts;

  constructor(random: Random, sorts = GIVEN) {
    this.#random = random;
    this.#sorts = sorts;
  }

  /** A toy and a theorem, without a proof. */
  claim(): ToyClaim {
    const random = this.#random;
    const signal = random.pick(SIGNALS);
    const requests: Assumption<Toy> = {
      ...this.#hosts(),
      receives: ({ msg }) => msg.type === 'signal' && msg.value === signal,
    };
    return {
      moves: Object.fromEntries(ACTIONS.map((name) => [name, anyMove(random, name)])),
      fairness: Object.fromEntries(
        LOCAL.filter(() => random.happens(MOSTLY)).map((name) => [name, this.#group(name)]),
      ),
      assumes: {
        ...(random.happens(SELDOM) && { requests }),
        ...(random.happens(MOSTLY) && { turns: { ...this.#hosts(), ...turnsIf(this.#ofHost()) } }),
        ...(random.happens(SELDOM) && {
          constraint: { ...this.#condition(), always: random.happens(SELDOM) },
        }),
      },
      goal: { ...this.#condition(), once: random.happens(SELDOM) },
      proof: {},
    };
  }

  /** Changes one move or one part of the theorem. It may also replace a line of the proof. */
  mutantOf(claim: ToyClaim): ToyClaim {
    const random = this.#random;
    const name = random.pick(ACTIONS);
    const other = { ...this.claim(), moves: { ...claim.moves, [name]: anyMove(random, name) } };
    const part = random.pick(['moves', 'moves', 'fairness', 'assumes', 'goal'] as const);
    const edit = random.happens(SELDOM) && {
      [random.pick(Object.keys(claim.proof))]: this.contradiction(),
    };
    return { ...claim, [part]: other[part], proof: { ...claim.proof, ...edit } };
  }

  contradiction(): Line<Toy> {
    const at = this.#host();
    return this.#random.happens(SELDOM)
      ? { at, hence: 'impossible' }
      : { at, repeats: 'impossible', ...this.#progress() };
  }

  /** The kinds of the lines of a proof. Some need a certain line before them. */
  plan(): readonly Kind[] {
    return this.#random.pick<readonly Kind[]>([
      [this.#kind(), this.#kind()],
      [this.#kind(), this.#kind(), this.#kind()],
      ['lemma', 'apply'],
      ['repeats', 'repeats', 'pigeonhole'],
      ['sends', 'repeats', 'eventually'],
    ]);
  }

  /** One line with its sentence. */
  line(kind = this.#kind()): Proof<Toy> {
    const generate = this.kinds[kind];
    return { [kind === 'lemma' ? kind : `${kind} ${this.#random.fraction()}`]: generate() };
  }

  get kinds(): { readonly [Each in Kind]: () => Lines<Toy>[Each] } {
    const at = this.#host();
    return {
      invariant: () => this.#invariant(),
      hence: () => ({ at, hence: this.#fact(), always: this.#random.happens(EVEN) }),
      holds: () => ({ holds: this.#ofConstants(), otherwise: this.#refutation() }),
      settles: () => ({
        at,
        settles: this.#measure(),
        upTo: this.#number(),
        as: this.#fresh('number'),
      }),
      pick: () => this.#pick(),
      eventually: () => ({ at, eventually: this.#ofState(), ...this.#reason() }),
      never: () => ({ at, never: this.#ofState(), otherwise: this.#refutation() }),
      ceases: () => ({ at, ceases: this.#ofState(), otherwise: this.#refutation() }),
      repeats: () => ({ at, repeats: this.#ofStep(), ...this.#reason() }),
      pigeonhole: () => {
        const as = this.#fresh('number');
        return { pigeonhole: this.#with({ [as]: 'number' }).#ofStep(), below: this.#number(), as };
      },
      sends: () => {
        const signal = this.#random.pick(SIGNALS);
        const sends = (msg: Toy['message']): boolean =>
          msg.type === 'signal' && msg.value === signal;
        return { at, to: this.#host(), sends, ...this.#reason() };
      },
      forEachLive: () => {
        const name = this.#fresh('host');
        return { forEachLive: name, proof: this.#with({ [name]: 'host' }).line() };
      },
      lemma: () => {
        const lemma = { host0: 'host', number0: 'number' } as const;
        const inner = this.#with(lemma);
        return { lemma, premises: [{ at: inner.#host(), ...inner.#fact() }], proof: inner.line() };
      },
      apply: () => {
        const number = this.#number();
        const index = this.#random.below(2);
        return {
          apply: 'lemma',
          with: (c) => ({ host0: c.hosts[index] ?? c.a, number0: number(c) }),
        };
      },
    };
  }

  #kind(): Kind {
    return this.#random.pick(Object.keys(this.kinds)) as Kind;
  }

  #with(sorts: Sorts): Generator {
    return new Generator(this.#random, { ...this.#sorts, ...sorts });
  }

  #fresh<Sort extends 'host' | 'number'>(sort: Sort): `${Sort}${number}` {
    return `${sort}${Object.keys(this.#sorts).length}`;
  }

  /** It prefers the latest constant. */
  #nameOf(sort: string): string | undefined {
    const names = Object.keys(this.#sorts).filter((name) => this.#sorts[name] === sort);
    return names.length === 0 || this.#random.happens(SELDOM)
      ? names.at(-1)
      : this.#random.pick(names);
  }

  #host(): HostName {
    return this.#nameOf('host') as HostName;
  }

  #hosts(): Pick<Assumption<Toy>, 'at'> {
    return this.#random.pick([{}, { at: 'live' }, { at: 'a' }, { at: 'b' }] as const);
  }

  #number(): (c: Toy['constants']) => number {
    const name = this.#nameOf('number') as NumberName | undefined;
    const literal = this.#random.pick(LEVELS);
    return name && this.#random.happens(MOSTLY) ? (c) => c[name] as number : () => literal;
  }

  #ofNumber(): (number: number, c: Toy['constants']) => boolean {
    const other = this.#number();
    return this.#random.pick<(number: number, c: Toy['constants']) => boolean>([
      byLevel(this.#random, [true, false]),
      (number, c) => number === other(c),
      (number, c) => number < other(c),
    ]);
  }

  #ofHost(): (host: Host) => boolean {
    const holds = byLevel(this.#random, [true, false]);
    return ({ level }) => holds(level);
  }

  #ofConstants(): (c: Toy['constants']) => boolean {
    const holds = this.#ofNumber();
    const number = this.#number();
    const host = this.#host();
    return this.#random.happens(MOSTLY) ? (c) => holds(number(c), c) : (c) => c[host] === c.a;
  }

  #measure(): OfState<Toy, number> {
    const valueAt = byLevel(this.#random, LEVELS);
    return this.#random.pick<OfState<Toy, number>>([
      (host) => host.level,
      (host) => valueAt(host.level),
      (_, __, h) => valueAt(h.level),
      (host, _, h) => (host.level === h.level ? 0 : 1),
    ]);
  }

  #ofState(): OfState<Toy> {
    const holds = this.#ofNumber();
    const measure = this.#measure();
    return (host, c, h) => holds(measure(host, c, h), c);
  }

  #ofStep(): OfStep<Toy> {
    const name = this.#random.pick(ACTIONS);
    const holds = this.#ofNumber();
    const peer = this.#host();
    return this.#random.pick<OfStep<Toy>>([
      ({ action }) => action === name,
      ({ action }) => action === 'poll',
      () => true,
      ({ step }, c) => holds(step.state.level, c),
      ({ step }, c) => step.sends.some(({ dst }) => dst === c[peer]),
      ({ packet }) => packet !== undefined,
    ]);
  }

  #condition(): Pick<Assumption<Toy>, 'at' | 'state' | 'step'> {
    return {
      ...this.#hosts(),
      ...(this.#random.happens(EVEN) ? { state: this.#ofHost() } : { step: this.#ofStep() }),
    };
  }

  #group(name: string): FairGroup<Host> {
    return {
      actions: this.#random.happens(SELDOM) ? [name, this.#random.pick(LOCAL)] : [name],
      ...(this.#random.happens(SELDOM) && { when: this.#ofHost() }),
      ...(this.#random.happens(SELDOM) && { at: this.#host() }),
    };
  }

  #fact(): Fact<Toy> {
    const holds = this.#ofNumber();
    if (this.#random.happens(EVEN)) return { state: this.#ofState() };
    return this.#random.happens(EVEN)
      ? { history: (h, c) => holds(h.level, c) }
      : { constants: this.#ofConstants() };
  }

  #invariant(): Lines<Toy>['invariant'] {
    const as = this.#fresh('number');
    const isBounded = this.#random.happens(EVEN);
    const inner = this.#with(isBounded ? { [as]: 'number' } : {});
    const holds = inner.#ofNumber();
    const invariant = this.#random.pick<Lines<Toy>['invariant']['invariant']>([
      { state: inner.#ofState() },
      { history: (h, c) => holds(h.level, c) },
      { packet: ({ msg }, c) => holds(msg.value, c) },
    ]);
    const bound = this.#random.pick<NonNullable<Lines<Toy>['invariant']['bound']>>([
      { as, state: ({ level }) => [level] },
      { as, history: ({ level }) => [level] },
      { as, packet: ({ msg }) => [msg.value] },
    ]);
    return { invariant, ...(isBounded && { bound }) };
  }

  #pick(): Lines<Toy>['pick'] {
    const at = this.#host();
    if (this.#random.happens(MOSTLY)) {
      const pick = this.#fresh('number');
      const suchThat = this.#with({ [pick]: 'number' }).#ofState();
      return { at, pick, sort: 'number', among: () => LEVELS, suchThat };
    }
    const pick = this.#fresh('host');
    const isAnother: OfState<Toy> = ({ me }, c) => c[pick] !== me;
    return { at, pick, sort: 'host', among: (host) => host.hosts, suchThat: isAnother };
  }

  #progress(): Reason<Toy> {
    const fair = this.#random.pick(LOCAL);
    const by = this.#random.pick<Cause<Toy>>([
      { fair },
      { fair, due: (host) => host.deadline },
      this.#random.happens(MOSTLY) ? { fair } : { fair, due: () => Number.POSITIVE_INFINITY },
      'delivery',
      'event',
      { assumption: 'requests' },
      { assumption: 'turns', peer: this.#host() },
      { assumption: 'turns', peer: this.#host() },
    ]);
    return { by, ...(this.#random.happens(EVEN) && { rank: this.#measure() }) };
  }

  #reason(): Reason<Toy> {
    return this.#random.happens(MOSTLY) ? this.#progress() : { otherwise: this.#refutation() };
  }

  #refutation(): Proof<Toy> {
    return {
      ...(this.#random.happens(SELDOM) && this.line()),
      ...(this.#random.happens(MOSTLY) && { contradiction: this.contradiction() }),
    };
  }
}
