/** # Random handlers that loop over the hosts, and change local variables and collections */
import type { Random } from '../../../../simulator/random.ts';

/** The variables of the enclosing loops and callbacks. */
interface Scope {
  readonly names: readonly string[];
  readonly numbers: readonly string[];
}

const LOCALS = `let high = 0, low = Infinity, flag = false, name = me, best = { key: -1, name: me };
const list = [], set = new Set(state.seen), numbers = new Set(), map = new Map(state.votes);
const labels = new Map();
let record = { seen: state.seen, votes: state.votes };`;

const OUTERMOST: Scope = { names: [], numbers: [] };

/** What a handler may return after changing a local. */
const OBSERVATIONS = {
  high: ['high'],
  low: ['low', '(low === Infinity)'],
  flag: ['flag'],
  name: ['name'],
  best: ['best.key', 'best.name'],
  list: [
    'list.length',
    'list[0]',
    'list.at(-1)',
    'list.indexOf(next)',
    'list.includes(next)',
    'new Set(list).size',
    'list.filter((each) => each === me).length',
  ],
  set: ['set.size', 'set.has(next)', '[...set].length', '[...set].filter((x) => x < me).length'],
  numbers: ['numbers.size', 'numbers.has(2)', 'Math.max(-1, ...numbers)', '[...numbers].length'],
  map: ['map.size', 'map.get(next)', 'map.get(me)', 'Math.max(-1, ...map.values())'],
  labels: ['labels.size', 'labels.get(1)', 'labels.has(2)', '(labels.get(0) === me)'],
  record: [
    'record.seen.size',
    'record.seen.has(next)',
    'record.votes.get(next)',
    'record.votes.size',
  ],
} as const;

type Local = keyof typeof OBSERVATIONS;

class HandlerGenerator {
  readonly #random: Random;
  readonly #locals: readonly Local[];
  #variables = 0;

  constructor(random: Random) {
    const locals = Object.keys(OBSERVATIONS) as Local[];
    this.#random = random;
    this.#locals = [random.pick(locals), random.pick(locals)];
  }

  handler(): string {
    const statements = this.#locals.slice(this.#random.below(2)).map(() =>
      this.#oneOf(
        () => this.#loop(OUTERMOST, 1),
        () => this.#loop(OUTERMOST, 0),
        () => this.#statement(OUTERMOST, 1),
      ),
    );
    const results = this.#locals.map((local) => this.#observation(local));
    return `({ hosts, others, me, next, state }) => {
${LOCALS}
${statements.join('\n')}
return [${results.join(', ')}];
}`;
  }

  #oneOf(...options: readonly (string | (() => string))[]): string {
    const option = this.#random.pick(options);
    return typeof option === 'string' ? option : option();
  }

  #observation(local = this.#random.pick(this.#locals)): string {
    return this.#oneOf(...OBSERVATIONS[local]);
  }

  /** Writes code with one more variable. */
  #bind(scope: Scope, kind: keyof Scope, write: (name: string, inner: Scope) => string): string {
    const name = `v${this.#variables++}`;
    return write(name, { ...scope, [kind]: [...scope[kind], name] });
  }

  #callback(scope: Scope, kind: keyof Scope, body: (inner: Scope) => string): string {
    return this.#bind(scope, kind, (name, inner) => `(${name}) => ${body(inner)}`);
  }

  #name({ names, numbers }: Scope): string {
    const indexed = numbers.map((each) => `(hosts[${each}] ?? me)`);
    return this.#oneOf(...names, ...names, ...names, ...indexed, this.#oneOf('me', 'next'));
  }

  #number(scope: Scope, depth = 0): string {
    const { numbers } = scope;
    const simple = [
      ...numbers,
      ...numbers,
      () => this.#oneOf('0', '1', '2', '3'),
      () => `hosts.indexOf(${this.#name(scope)})`,
      () => `(state.votes.get(${this.#name(scope)}) ?? 1)`,
    ];
    if (depth === 0) return this.#oneOf(...simple);
    return this.#oneOf(
      ...simple,
      () => `(${this.#number(scope)} + 1) % ${this.#oneOf('2', 'hosts.length')}`,
      () => `${this.#names(scope, 1)}.length`,
      () => `new Set(${this.#numbers(scope, 1)}).size`,
      () => `Math.max(0, ...${this.#numbers(scope, 1)})`,
      () =>
        `hosts.findLastIndex(${this.#callback(scope, 'names', (each) => this.#condition(each))})`,
      () => `[1, ...${this.#numbers(scope, 1)}].reduce((a, b) => (a % 2 < b % 2 ? b : a))`,
    );
  }

  #condition(scope: Scope, depth = 0): string {
    const compare = () => this.#oneOf('===', '!==', '<', '>=');
    return this.#oneOf(
      () => `${this.#name(scope)} ${compare()} ${this.#name(scope)}`,
      () => `${this.#number(scope, depth)} ${compare()} ${this.#number(scope)}`,
      () => `${this.#number(scope)} ${compare()} 2`,
      () => `state.seen.has(${this.#name(scope)})`,
      ...(depth === 0 ? [] : [() => `${this.#observation()} ${this.#oneOf('===', '!==')} 1`]),
    );
  }

  #names(scope: Scope, depth: number): string {
    if (depth === 0)
      return this.#oneOf('hosts', 'others', '[...state.seen]', '[...state.votes.keys()]');
    const inner = () => this.#names(scope, depth - 1);
    const callback = (body: (each: Scope) => string) => this.#callback(scope, 'names', body);
    return this.#oneOf(
      inner,
      () => `hosts.slice(${this.#oneOf('1', '0, -1', 'hosts.indexOf(me)')})`,
      () => `${inner()}.filter(${callback((each) => this.#condition(each))})`,
      () => `${inner()}.map(${callback((each) => this.#name(each))})`,
      () =>
        `${inner()}.flatMap(${callback((each) => `[${this.#name(each)}, ${this.#name(each)}]`)})`,
      () => `[${this.#name(scope)}, ...${inner()}]`,
      () => `[...${inner()}, ...${inner()}]`,
      () => `[...new Set(${inner()})]`,
      () => `[...new Set(${inner()}).add(${this.#name(scope)})]`,
    );
  }

  #numbers(scope: Scope, depth: number): string {
    if (depth === 0)
      return this.#oneOf('[...hosts.keys()]', 'state.log', '[...state.votes.values()]');
    const inner = () => this.#numbers(scope, depth - 1);
    const callback = (body: (each: Scope) => string) => this.#callback(scope, 'numbers', body);
    const ofName = () => this.#callback(scope, 'names', (each) => this.#number(each));
    return this.#oneOf(
      inner,
      () => `${this.#names(scope, depth - 1)}.map(${ofName()})`,
      () => `${inner()}.filter(${callback((each) => this.#condition(each))})`,
      () => `${inner()}.flatMap(${callback((each) => `[${this.#number(each)}, 1]`)})`,
      () => `[...new Set(${inner()})]`,
    );
  }

  #change(scope: Scope): string {
    const name = this.#name(scope);
    const number = this.#number(scope, this.#random.pick([0, 0, 1]));
    const exceeds = this.#oneOf('>', '>=', '<');
    const changes: Record<Local, readonly string[]> = {
      high: [`high = Math.max(high, ${number});`, `high = ${number};`, 'high = 1;'],
      low: [
        `if (${number} < low) low = ${number};`,
        `low = low === Infinity ? ${this.#oneOf('1', number)} : Math.min(low, ${number});`,
      ],
      flag: ['flag = true;', 'flag = !flag;', `flag ||= ${this.#condition(scope)};`],
      name: [
        `if (${number} ${exceeds} high) { high = ${number}; name = ${name}; }`,
        `if (${name} ${exceeds} name) name = ${name};`,
        `name = ${name};`,
      ],
      best: [
        `if (${number} ${exceeds} best.key) best = { key: ${number}, name: ${name} };`,
        `best = ${number} ${exceeds} best.key ? { ...best, key: ${number} } : best;`,
      ],
      list: [`list.push(${name});`, `list.push(${name}, me);`, `list.push(...others);`],
      set: [`set.add(${name});`, `set.delete(${name});`],
      numbers: [`numbers.add(${number});`, `numbers.delete(${number});`],
      map: [
        `map.set(${name}, ${number});`,
        `map.delete(${name});`,
        `map.set(${name}, (map.get(${name}) ?? 0) + 1);`,
      ],
      labels: [
        `labels.set(${number}, ${name});`,
        `if (labels.get(${number} - 1) !== me) labels.set(${number}, ${name});`,
        `labels.delete(${number});`,
      ],
      record: [
        `record = { ...record, seen: new Set(record.seen).add(${name}) };`,
        `if (record.seen.has(${name})) record = { ...record, votes: new Map(record.votes).set(${name}, ${number}) };`,
      ],
    };
    return this.#oneOf(...changes[this.#random.pick(this.#locals)]);
  }

  #statement(scope: Scope, depth: number): string {
    const change = () => this.#change(scope);
    const when = (body: string) => `if (${this.#condition(scope, 1)}) { ${body} }`;
    const isInLoop = scope !== OUTERMOST;
    const exits = ['return [0];', ...(isInLoop ? ['break;', 'continue;'] : [])];
    return this.#oneOf(
      change,
      change,
      () => when(change()),
      () => `${when(change())} else { ${change()} }`,
      () => `${when(this.#oneOf(...exits))} ${change()}`,
      () => when(`${change()} ${this.#oneOf(...exits)}`),
      () => `${change()} ${change()}`,
      ...(depth === 0 ? [] : [() => this.#loop(scope, 0), () => when(this.#loop(scope, 0))]),
    );
  }

  #loop(scope: Scope, depth: number): string {
    const over = (kind: keyof Scope, source: string) =>
      this.#bind(
        scope,
        kind,
        (name, inner) => `for (const ${name} of ${source}) { ${this.#statement(inner, depth)} }`,
      );
    const nesting = this.#random.pick([0, 1, 1, 2]);
    return this.#oneOf(
      () => over('names', this.#names(scope, nesting)),
      () => over('names', this.#names(scope, nesting)),
      () => over('numbers', this.#numbers(scope, nesting)),
      () =>
        this.#bind(
          scope,
          'numbers',
          (name, inner) =>
            `for (let ${name} = 0; ${name} < ${this.#number(scope)}; ${name}++) { ${this.#statement(inner, 0)} }`,
        ),
    );
  }
}

/**
 * The source of a function of `hosts`, `others`, `me`, `next` and `state`, which returns a list of primitives. The state has
 * `seen`, a Set of names, `votes`, a Map from names to small numbers, and `log`, a list of small numbers.
 */
export const randomHandler = (random: Random): string => new HandlerGenerator(random).handler();
