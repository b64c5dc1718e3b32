/** # Random handlers that loop over the hosts, and change local variables and collections */
import type { Random } from '../../../../simulator/random.ts';

/** The variables of the enclosing loops and callbacks. */
interface Scope {
  readonly names: readonly string[];
  readonly numbers: readonly string[];
}

const LOCALS = `let high = 0, low = Infinity, flag = false, name = me, best = { key: -1, name: me };
const list = [], set = new Set(state.seen), numbers = new Set(), map = new Map(state.votes);
const labels = new Map(), queue = [...state.queue], marks = { ...state.marks }, fresh = {};
let count = 1, terms = state.terms;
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
  count: ['count'],
  queue: ['queue.length', 'queue[0]', 'queue[1]', 'queue.at(-1)', 'queue.indexOf(next)'],
  marks: ['marks[me]', '(next in marks)', 'Object.keys(marks).length', 'marks.all'],
  fresh: ['fresh[next]', 'Object.hasOwn(fresh, me)', 'Math.max(-1, ...Object.values(fresh))'],
  terms: [
    'terms[1]',
    "terms['2']",
    'Object.values(terms).length',
    'Math.max(-1, ...Object.keys(terms).map(Number))',
  ],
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

  /** A handler without statements, which observes lists and Sets. */
  query(): string {
    const result = this.#oneOf(
      () => this.#element(OUTERMOST, this.#names(OUTERMOST, 2), 'names'),
      () => this.#element(OUTERMOST, this.#numbers(OUTERMOST, 2), 'numbers'),
      () => `${this.#names(OUTERMOST, 2)}.length + 0 >= hosts.length`,
      () => `${this.#names(OUTERMOST, 1)}.indexOf(next)`,
      () => `${this.#ballot()} ${this.#oneOf('+ 0', '% hosts.length')}`,
      () => `Math.floor((${this.#number(OUTERMOST)} - 1) / hosts.length)`,
      () => `('v' + ${this.#name(OUTERMOST)} + '!' === 'v' + next + '!')`,
      () => `('v' + ${this.#number(OUTERMOST)} === 'v1')`,
      () => `hosts.find((each) => each === ${this.#name(OUTERMOST)})`,
      () => `equal(${this.#names(OUTERMOST, 1)}, ${this.#names(OUTERMOST, 1)})`,
      () =>
        `equal(state.marks, ${this.#oneOf('{}', '{ [me]: 1 }', '{ ...state.marks, [me]: 1 }')})`,
      () =>
        `${this.#set()}.${this.#oneOf('isSubsetOf', 'isSupersetOf', 'isDisjointFrom')}(${this.#set()})`,
      () => `state.votes.values().${this.#oneOf('some', 'every', 'find')}((each) => each > 1)`,
    );
    return `({ hosts, others, me, next, state, equal }) => [${result}]`;
  }

  /** The receivers of a packet. */
  receivers(): string {
    return this.#names(OUTERMOST, 1);
  }

  #ballot(): string {
    return `((${this.#number(OUTERMOST)} - 1) * hosts.length + ${this.#number(OUTERMOST)})`;
  }

  #set(): string {
    return this.#oneOf(
      'state.seen',
      'new Set([me, next])',
      () => `new Set(${this.#names(OUTERMOST, 0)})`,
    );
  }

  #element(scope: Scope, list: string, kind: keyof Scope): string {
    const condition = () => this.#callback(scope, kind, (each) => this.#condition(each));
    return this.#oneOf(
      `${list}[0]`,
      `${list}[${this.#number(scope)}]`,
      `${list}.at(${this.#oneOf('-1', '-2')})`,
      `${list}[Math.floor(hosts.length / 2)]`,
      () => `${list}.${this.#oneOf('find', 'findLast', 'findIndex')}(${condition()})`,
    );
  }

  /** Some of these are no consistent orders. Evaluating that check takes too long for nested lists. */
  #comparator(scope: Scope, kind: keyof Scope): string {
    const keyed = () => this.#callback(scope, kind, (each) => this.#number(each));
    const key = `(${keyed()})`;
    const other = `(${keyed()})`;
    const body = this.#oneOf(
      `${key}(a) - ${key}(b)`,
      `${key}(b) - ${key}(a)`,
      `${key}(a) - ${key}(b) || ${other}(b) - ${other}(a)`,
      `${key}(a) > ${key}(b) ? -1 : ${key}(a) < ${key}(b) ? 1 : 0`,
      'a < b ? -1 : 1',
      'a === b ? 0 : a < b ? 1 : -1',
      `${key}(a) - ${other}(b)`,
    );
    return `(a, b) => (${body})`;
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
      return this.#oneOf(
        'hosts',
        'others',
        '[...state.seen]',
        '[...state.votes.keys()]',
        'state.queue',
        'Object.keys(state.marks)',
        'state.replies.map(({ from }) => from)',
      );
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
      () => `${inner()}.toSorted()`,
      () => `${this.#names(scope, 0)}.toSorted(${this.#comparator(scope, 'names')})`,
      () => `${inner()}.${this.#oneOf('toReversed()', 'slice(1)', 'slice(0, -1)', 'slice(0, 2)')}`,
      () => `(${this.#condition(scope)} ? ${inner()} : ${inner()})`,
      () =>
        `[...${this.#set()}.${this.#oneOf('union', 'intersection', 'difference')}(${this.#set()})]`,
    );
  }

  #numbers(scope: Scope, depth: number): string {
    if (depth === 0)
      return this.#oneOf(
        '[...hosts.keys()]',
        'state.log',
        '[...state.votes.values()]',
        'Object.values(state.marks)',
        'state.replies.map(({ n }) => n)',
      );
    const inner = () => this.#numbers(scope, depth - 1);
    const callback = (body: (each: Scope) => string) => this.#callback(scope, 'numbers', body);
    const ofName = () => this.#callback(scope, 'names', (each) => this.#number(each));
    return this.#oneOf(
      inner,
      () => `${this.#names(scope, depth - 1)}.map(${ofName()})`,
      () => `${inner()}.filter(${callback((each) => this.#condition(each))})`,
      () => `${inner()}.flatMap(${callback((each) => `[${this.#number(each)}, 1]`)})`,
      () => `[...new Set(${inner()})]`,
      () => `${this.#numbers(scope, 0)}.toSorted(${this.#comparator(scope, 'numbers')})`,
      () => `[${this.#number(scope)}, ...${this.#numbers(scope, 0)}].toSorted((a, b) => b - a)`,
      () => `${inner()}.toReversed()`,
      () =>
        `hosts.flatMap(${this.#callback(scope, 'names', (each) => this.#numbers(each, depth - 1))})`,
    );
  }

  #changesOfCountsAndRecords(scope: Scope, name: string, number: string) {
    return {
      count: [
        'count++;',
        `count += ${this.#condition(scope)} ? 1 : 0;`,
        `count += ${number};`,
        'count = count < 3 ? count + 1 : count;',
        `if (${this.#names(scope, 0)}[count] !== me) count++;`,
      ],
      queue: [`queue.push(${name});`, 'queue.shift();', 'queue.pop();', `queue.unshift(${name});`],
      marks: [
        `marks[${name}] = ${number};`,
        `marks[${name}] = (marks[${name}] ?? 0) + 1;`,
        `delete marks[${name}];`,
        `marks.all = ${number};`,
        `Object.assign(marks, Object.fromEntries(others.map((each) => [each, ${number}])));`,
      ],
      fresh: [`fresh[${name}] = ${number};`],
      terms: [
        `terms = { ...terms, [${number}]: ${name} };`,
        `terms = { 2: me, ...terms };`,
        `{ const { [${number}]: _, ...rest } = terms; terms = rest; }`,
      ],
    };
  }

  #change(scope: Scope): string {
    const name = this.#name(scope);
    const number = this.#number(scope, this.#random.pick([0, 0, 1]));
    const exceeds = this.#oneOf('>', '>=', '<');
    const changes: Record<Local, readonly string[]> = {
      high: [
        `if (others.findIndex((_, index) => index > high) > 0) high = Math.max(high, ${number});`,
        `high = Math.max(high, ${number});`,
        `high = ${number};`,
        'high = 1;',
      ],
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
      ...this.#changesOfCountsAndRecords(scope, name, number),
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
 * `seen`, a Set of names, `votes`, a Map from names to small numbers, and `log`, a list of small numbers. It also has
 * `queue`, a list of distinct names, `replies`, a list of records that differ in `from`, `marks`, a record from names to small
 * numbers, and `terms`, a record from small numbers to names.
 */
export function randomHandler(random: Random): string {
  const generator = new HandlerGenerator(random);
  return random.happens(0.5) ? generator.handler() : generator.query();
}

export const randomReceivers = (random: Random): string => new HandlerGenerator(random).receivers();
