/**
 * # Random descriptions
 *
 * Generates small systems that combine the features of the description language. The output is source text, so a
 * description on which checkers disagree can be saved and run like any other. Values have tiny domains, to keep state
 * spaces small.
 *
 * A generated host's state has a number `n` from 0 to 2, a flag `f`, and `left`, which limits its spontaneous sends. It
 * may also have a Set `s`, a Map `m` and a record `r`. The main messages are `p` and `q`. `h` is a handler's argument.
 *
 * `generate` keeps to the features that the naive search knows. `generateWhole` uses every part of a description.
 */
import { Random } from '../../simulator/random.ts';
import { type GeneratedField, randomField } from './generateFields.ts';
import { livenessParts } from './generateLiveness.ts';
import { REGISTER_FIELDS, type Register, randomRegister } from './generateRegister.ts';
import type { HostOptions } from './interpretedHost.ts';

/** The probability that a description uses each feature. */
const FEATURES = {
  timers: 0.55,
  after: 0.4,
  /** Only a timeout reaches the goal of `eventually`, and other steps may restart it. */
  watchdog: 0.3,
  clocks: 0.2,
  wallClock: 0.3,
  roles: 0.25,
  quorum: 0.2,
  defer: 0.25,
  choose: 0.4,
  initialChoice: 0.25,
  restarts: 0.25,
  strangers: 0.08,
  clients: 0.08,
  set: 0.3,
  map: 0.15,
  record: 0.1,
  /** Handlers or invariants depend on the iteration order of a collection. */
  readsOrder: 0.5,
  /** `exploreWhile` bounds the search. */
  constraint: 0.2,
  /** The description has a liveness property, of any kind. */
  eventually: 0.6,
  spec: 0.25,
  packetInvariant: 0.12,
  /** The system has no messages. */
  silent: 0.08,
  throws: 0.02,
  /** An invariant sorts its argument in place. */
  sortsHosts: 0.03,
  /** Handlers use a variable outside the state, so they are not pure. */
  moduleState: 0.02,
  /** Only the delivery of a request reaches the goal of `eventually`, and its handler may defer it. */
  request: 0.05,
};

/** The probability of each feature that only `generateWhole` uses. */
const FURTHER_FEATURES = {
  /** All safety properties hold by construction, unless the setting `wrong` breaks a rule. */
  safe: 0.6,
  wrong: 0.4,
  /** Handlers read settings, and `network`, `clocks` and `durable` are functions. */
  settings: 0.35,
  /** `hosts` lists several numbers. */
  sizes: 0.25,
  /** `q` and the state have a field `d` of a random kind. */
  payload: 0.5,
  /** Clients read and write a register at the first host. */
  register: 0.4,
  ghost: 0.3,
  /** With `clocks`, an invariant relates the true time to a clock reading that a host has seen. */
  timely: 0.6,
  pairInvariant: 0.2,
  failureModel: 0.6,
  /** `about`, `sometimes`, `impossible`, `spec.show` and `clocks.tick`. */
  annotations: 0.4,
  /** `within` is short, and `fuel` prevents livelocks. Otherwise a liveness check may take thousands of steps. */
  briefLiveness: 0.97,
  implementation: 0.65,
  ownState: 0.4,
  ownFormat: 0.4,
  /** The implementation leaves its description, which B1 must refuse. */
  hostBug: 0.08,
};

export type Feature = keyof typeof FEATURES | keyof typeof FURTHER_FEATURES;

/** The features with which a description may violate its safety properties. */
const UNSAFE: readonly Feature[] = ['throws', 'sortsHosts', 'clients'];

/** Real hosts have no wall clock, and one that throws stops. */
const UNIMPLEMENTED: readonly Feature[] = ['wallClock', 'throws'];

export interface GeneratedDescription {
  /** The body of a function that returns the description. Its parameters are in `compile.ts`. */
  readonly source: string;
  readonly features: ReadonlySet<Feature>;
}

export function generate(
  seed: number,
  without: readonly Feature[] = [],
  needed: readonly Feature[] = [],
): GeneratedDescription {
  const random = new Random(seed);
  const features = new Set(drawFeatures(FEATURES, random));
  for (const name of without) features.delete(name);
  for (const name of needed) features.add(name);
  if (features.has('watchdog')) features.add('timers').add('eventually');
  if (!features.has('clocks'))
    for (const name of ['wallClock', 'timely'] as const) features.delete(name);
  if (features.has('request')) {
    features.add('eventually').delete('silent');
    features.delete('watchdog');
  }
  if (features.has('silent')) {
    for (const name of ['quorum', 'defer', 'clients', 'strangers'] as const) features.delete(name);
    for (const name of ['payload', 'register', 'pairInvariant'] as const) features.delete(name);
  }
  if (features.has('safe')) for (const name of UNSAFE) features.delete(name);
  if (features.has('register')) features.delete('clients');
  if (!features.has('restarts')) features.delete('failureModel');
  if (features.has('implementation')) for (const name of UNIMPLEMENTED) features.delete(name);
  else for (const name of ['ownState', 'ownFormat', 'hostBug'] as const) features.delete(name);
  const writer = new DescriptionWriter(random, features, new Random(~seed));
  return { source: writer.description(), features };
}

/** An impure description has no verdict on which tools could agree. */
export function generateWhole(
  seed: number,
  without: readonly Feature[] = [],
  needed: readonly Feature[] = [],
): GeneratedDescription {
  const random = new Random(seed + 2 ** 30);
  const further = drawFeatures(FURTHER_FEATURES, random);
  // Restarts and clocks meet more of the further features than any other does.
  if (random.happens(0.3)) further.push(random.pick(['restarts', 'restarts', 'clocks']));
  const kept = further.filter((name) => !without.includes(name));
  return generate(seed, [...without, 'moduleState'], [...kept, ...needed]);
}

const drawFeatures = (table: Partial<Record<Feature, number>>, random: Random): Feature[] =>
  Object.entries(table).flatMap(([name, rate]) => (random.happens(rate) ? [name as Feature] : []));

/** Hosts set `bad` only under the wrong rule. */
const WRONG_RULE = "if (h.settings.wrong === 'careless') h.update({ bad: true });";

const NETWORKS = ["'lossy'", "'lossy'", "'reliable'", "'in order'", "['reliable', 'in order']"];
const DELAYS = [30, 50, 100, 150, 400];
const TIMERS = ['t', 'u'];
const SUBMIT =
  "(h) => { if (h.state.left < 0) return; h.update({ left: -1 }); h.send(h.hosts.at(-1), { type: 'p', v: 1 }); }";
const USE_FUEL = 'if (h.state.fuel === 0) return; h.update({ fuel: h.state.fuel - 1 });';
const EXPIRE = '(h) => { h.update({ f: true }); }';

/** The type of the message that a handler receives; the empty string for actions and timers. */
type Trigger = '' | 'p' | 'q';

class DescriptionWriter {
  readonly #random: Random;
  readonly #livenessRandom: Random;
  readonly #features: ReadonlySet<Feature>;
  readonly #network: string;
  readonly #hosts: number;
  /** The delays of the actions with `after`; roles must agree on them. */
  readonly #delays: readonly number[];
  readonly #payload: GeneratedField | undefined;
  readonly #register: Register | undefined;

  constructor(random: Random, features: ReadonlySet<Feature>, livenessRandom: Random) {
    this.#random = random;
    this.#livenessRandom = livenessRandom;
    this.#features = features;
    // A real host loses packets when it crashes, and when its description defers them.
    const losesPackets =
      features.has('implementation')
      && (['restarts', 'defer', 'request'] as const).some((name) => features.has(name));
    this.#network = random.pick(
      NETWORKS.filter((name) => !(losesPackets && name.includes('reliable'))),
    );
    this.#hosts = random.pick(features.has('roles') ? [2, 2, 2, 3] : [1, 2, 2, 2, 2, 3]);
    this.#delays = Array.from({ length: 3 }, () => random.pick(DELAYS));
    this.#payload = features.has('payload') ? randomField(random) : undefined;
    this.#register = features.has('register') ? randomRegister(random) : undefined;
  }

  description(): string {
    const has = this.#has;
    const roles = () =>
      `roles: (role) => ({\nx: role({\n${this.#program()}\n}),\ny: role({\n${this.#program()}\n}),\n})`;
    const counts = (first: number) => (has('sizes') ? `[${first}, ${first + 1}]` : first);
    const parts = [
      "name: 'generated'",
      has('annotations') && "about: 'a random system'",
      `hosts: ${has('roles') ? `{ x: 1, y: ${counts(this.#hosts - 1)} }` : counts(this.#hosts)}`,
      ...this.#settings(),
      `network: ${this.#computed(this.#network)}`,
      `messages: { ${has('silent') ? '' : this.#messages()} }`,
      has('clocks') && this.#clocks(),
      has('roles') ? roles() : this.#program(),
      has('initialChoice')
        && this.#maybe(0.4, 'initially: ({ hosts }) => hosts[0].state.n >= hosts.at(-1).state.n'),
      has('strangers') && 'strangers: true',
      has('clients') && CLIENTS,
      this.#register?.clients,
      has('ghost') && GHOST,
      ...this.#properties(),
    ];
    const moduleState = has('moduleState') ? 'const seen = new Set();\n' : '';
    const description = `{\n${join(parts, ',\n')},\n}`;
    return `${moduleState}return ${has('implementation') ? this.#implemented(description) : description};`;
  }

  #implemented(description: string): string {
    const random = this.#random;
    const options: HostOptions = {
      hasOwnState: this.#has('ownState'),
      format: this.#has('ownFormat') ? 'own' : random.pick(['table', 'table', 'own parser']),
      namesSteps: random.happens(0.3),
      // A real host drops the packets that its description defers.
      exact: this.#has('defer') ? undefined : random.pick([undefined, 'list', 'record']),
      hasBug: this.#has('hostBug'),
    };
    return `implemented(${description}, ${JSON.stringify(options)})`;
  }

  #settings(): readonly Fragment[] {
    const has = this.#has;
    const wrong = () =>
      this.#pick("['none', 'careless']", "{ none: 'the right rule', careless: 'a wrong rule' }");
    const settings = join([
      has('wrong') && `wrong: ${wrong()}`,
      has('settings') && "limit: [2, 1], eager: [false, true], mode: ['plain', 'two words']",
    ]);
    return [
      settings !== '' && `settings: { ${settings} }`,
      has('wrong') && "onlyIfAsked: ['wrong']",
    ];
  }

  /** Returns a part that may also be a function of the configuration. */
  #computed(value: string): string {
    return this.#has('settings') ? `() => (${value})` : value;
  }

  readonly #has = (feature: Feature): boolean => this.#features.has(feature);

  get #hasFuel(): boolean {
    return (
      this.#has('briefLiveness') && (['eventually', 'clients', 'register'] as const).some(this.#has)
    );
  }

  get #hasWatchdogTimer(): boolean {
    return this.#has('watchdog') && !this.#has('after');
  }

  #maybe(probability: number, text: string): string | false {
    return this.#random.happens(probability) && text;
  }

  /** Picks a random option, ignoring those that are `false`. */
  #pick(...options: readonly (string | false)[]): string {
    return this.#random.pick(options.filter((option) => option !== false));
  }

  #messages(): string {
    const payload = this.#payload !== undefined && `d: ${this.#payload.declaration}`;
    return join([
      `p: { v: 'number' }, q: { ${join([this.#has('set') && "s: { set: 'number' }", payload])} }`,
      this.#register?.messages,
      this.#has('quorum') && "vote: { v: 'number' }",
      this.#has('clients') && "get: { v: 'number' }, ok: { v: 'number' }",
    ]);
  }

  #clocks(): string {
    const bounds = [
      `drift: ${this.#pick('0', '0', '0.25')}`,
      this.#maybe(this.#has('timely') ? 1 : 0.6, 'skew: 0'),
      this.#maybe(this.#has('timely') ? 0 : 0.1, 'jump: 50'),
      this.#has('wallClock') && `wall: ${this.#pick('0', '60')}`,
      this.#has('annotations') && 'tick: 50',
    ];
    return `clocks: ${this.#computed(`{ ${join(bounds)} }`)}`;
  }

  #program(): string {
    const has = this.#has;
    const handler = (trigger: Trigger) => `(h) => { ${this.#body(trigger)} }`;
    const fuelled = this.#hasFuel ? USE_FUEL : '';
    const actions = [
      this.#maybe(
        has('timers') || has('after') ? 0.4 : 1,
        `go: (h) => { ${fuelled} ${this.#body('')} }`,
      ),
      has('after') && has('watchdog') && `expire: { after: ${this.#delays[2]}, do: ${EXPIRE} }`,
      has('after') && `slow: { after: ${this.#delays[0]}, do: ${handler('')} }`,
      has('after') && this.#maybe(0.4, `slower: { after: ${this.#delays[1]}, do: ${handler('')} }`),
      has('request') && `submit: ${SUBMIT}`,
      has('quorum') && `decide: (h) => { ${fuelled} ${this.#quorum()} }`,
    ];
    const on = [
      has('request') ? `p: ${this.#serve()}` : this.#maybe(0.9, `p: ${handler('p')}`),
      this.#maybe(0.7, `q: ${handler('q')}`),
      has('clients')
        && `get: (h) => { ${this.#update('p')} h.send(h.from, { type: 'ok', v: ${this.#pick('h.message.v', 'h.message.v', 'h.state.n')} }); }`,
      this.#register?.handlers,
    ];
    const timers = TIMERS.map(
      (name) =>
        `${name}: (h) => { ${this.#maybe(0.5, this.#setTimer(name)) || ''} ${this.#body('')} }`,
    );
    const durable = ['left', 'n', 'f', has('set') && 's'].filter(
      (field) => field === 'left' || (field && this.#random.happens(0.5)),
    );
    if (has('register')) durable.push(...REGISTER_FIELDS);
    if (has('payload')) durable.push('d');
    if (has('timely')) durable.push('isLate');
    return join(
      [
        this.#initial(),
        has('restarts')
          && this.#maybe(
            has('failureModel') ? 1 : 0.85,
            `durable: ${this.#computed(JSON.stringify(durable))}`,
          ),
        `actions: {\n${join(actions, ',\n')}\n}`,
        has('timers')
          && `timers: {\n${join([...timers, this.#hasWatchdogTimer && `w: ${EXPIRE}`], ',\n')}\n}`,
        !has('silent') && `on: {\n${join(on, ',\n')}\n}`,
        has('quorum') && "collects: ['vote']",
      ],
      ',\n',
    );
  }

  #serve(): string {
    const isBusy = this.#pick(
      this.#condition('p'),
      this.#has('choose') && 'h.choose([true, false])',
    );
    return `(h) => { if (${isBusy}) return h.defer(); h.update({ f: true }); }`;
  }

  #initial(): string {
    const has = this.#has;
    const fields = [
      `n: ${has('initialChoice') ? 'h.choose([0, 1])' : 0}, f: false, left: ${this.#pick('1', '2')}`,
      has('set') && 's: new Set()',
      has('map') && 'm: new Map()',
      has('record') && 'r: {}',
      has('wrong') && 'bad: false',
      has('timely') && 'isLate: false',
      this.#hasFuel && 'fuel: 3',
      this.#payload !== undefined && `d: ${this.#payload.value()}`,
      this.#register?.initial,
    ];
    const timers = (has('timers') ? TIMERS : []).map((name) =>
      this.#pick(
        this.#setTimer(name),
        `if (h.me === h.hosts[0]) ${this.#setTimer(name)}`,
        `if (h.me !== h.hosts[0]) ${this.#setTimer(name)}`,
      ),
    );
    if (this.#hasWatchdogTimer) timers.push(this.#setTimer('w'));
    return `initial: (h) => { ${timers.join(' ')} return { ${join(fields)} }; }`;
  }

  #setTimer(name: string): string {
    const delay = this.#random.pick(DELAYS);
    return `h.set('${name}', ${this.#pick(`${delay}`, `${delay}`, `[${delay}, ${2 * delay}]`)});`;
  }

  #body(trigger: Trigger): string {
    const has = this.#has;
    const timer = this.#random.pick(TIMERS);
    const statements = [
      this.#maybe(0.3, `if (h.me ${this.#pick('===', '!==')} h.hosts[0]) return;`),
      this.#maybe(0.5, `if (${this.#condition(trigger)}) return;`),
      has('defer')
        && trigger !== ''
        && this.#maybe(0.5, `if (${this.#condition(trigger)}) return h.defer();`),
      has('moduleState') && this.#maybe(0.4, 'if (seen.has(h.me)) return; seen.add(h.me);'),
      has('throws') && this.#maybe(0.3, "if (h.state.n === 2) throw new Error('two');"),
      has('wrong') && this.#maybe(0.5, `if (${this.#condition(trigger)}) { ${WRONG_RULE} }`),
      has('timely') && 'if (h.now >= 100) h.update({ isLate: true });',
      has('payload') && trigger === 'q' && 'h.update({ d: h.message.d });',
      this.#maybe(0.65, this.#update(trigger)),
      this.#maybe(0.2, `if (${this.#condition(trigger)}) ${this.#update(trigger)}`),
      has('timers')
        && this.#maybe(
          0.35,
          this.#pick(this.#setTimer(timer), this.#setTimer(timer), `h.cancel('${timer}');`),
        ),
      this.#hasWatchdogTimer && this.#maybe(0.3, this.#setTimer('w')),
      !has('silent') && this.#maybe(trigger === '' ? 0.65 : 0.35, this.#send(trigger)),
    ];
    return join(statements, ' ');
  }

  #condition(trigger: Trigger): string {
    const has = this.#has;
    return this.#pick(
      'h.state.f',
      '!h.state.f',
      `h.state.n ${this.#pick('===', '!==')} ${this.#random.below(3)}`,
      trigger === 'p' && `h.message.v ${this.#pick('<', '===', '>')} h.state.n`,
      has('choose') && 'h.choose([true, false])',
      has('set') && this.#pick('h.state.s.has(1)', 'h.state.s.size > 1'),
      has('clocks') && `h.now ${this.#pick('<', '>=')} ${this.#pick('90', '110', '200')}`,
      has('settings')
        && this.#pick('h.settings.eager', 'h.state.n >= h.settings.limit', "h.settings.mode > 'q'"),
      has('wallClock') && `h.wallClock ${this.#pick('<', '>=')} 150`,
    );
  }

  /** Returns an expression whose value is 0, 1 or 2. */
  #value(trigger: Trigger): string {
    const has = this.#has;
    return this.#pick(
      'h.state.n',
      `${this.#random.below(3)}`,
      trigger === 'p' && 'h.message.v',
      trigger === 'p' && 'h.message.v',
      trigger !== '' && 'Math.max(0, h.hosts.indexOf(h.from))',
      has('choose') && 'h.choose([0, 1])',
      has('readsOrder') && has('set') && this.#maybe(0.3, '([...h.state.s].at(-1) ?? 0)'),
      has('readsOrder') && has('set') && trigger === 'q' && '([...h.message.s][0] ?? 0)',
    );
  }

  #update(trigger: Trigger): string {
    const value = this.#value(trigger);
    const collections = [
      this.#has('set')
        && `s: new Set(${this.#pick(`[...h.state.s, ${value}]`, `[...h.state.s, ${value}]`, `[${value}, ...h.state.s]`, trigger === 'q' && '[...h.state.s, ...h.message.s]')})`,
      this.#has('map') && `m: new Map(h.state.m).set(${value}, h.state.f)`,
      this.#has('record')
        && `r: { ${this.#pick(`...h.state.r, ['k' + ${value}]: 1`, `['k' + ${value}]: 1, ...h.state.r`)} }`,
    ];
    const change = this.#pick(
      `n: ${this.#pick(value, '(h.state.n + 1) % 3', 'Math.min(h.state.n + 1, 2)')}`,
      !this.#has('watchdog')
        && !this.#has('request')
        && `f: ${this.#pick('true', 'true', 'false', '!h.state.f')}`,
      ...collections,
      ...collections,
      this.#has('readsOrder') && (collections[2] ?? false),
    );
    return `h.update({ ${change} });`;
  }

  #send(trigger: Trigger): string {
    const has = this.#has;
    const message = this.#pick(
      `type: 'p', v: ${this.#value(trigger)}`,
      join(["type: 'q'", has('set') && 's: h.state.s', this.#sentPayload()]),
      has('quorum') && `type: 'vote', v: ${this.#pick('0', 'h.state.n')}`,
    );
    const to = this.#pick(
      'h.next',
      'h.next',
      'h.hosts[0]',
      trigger === '' ? 'h.others' : 'h.from',
      has('roles') && trigger === '' && 'h.roles.y',
    );
    const send = `h.send(${to}, { ${message} });`;
    // If the network queues messages, their number must be bounded. Replying to a message does not increase it.
    if (this.#network === "'lossy'" || has('constraint') || trigger !== '') return send;
    return `if (h.state.left > 0) { h.update({ left: h.state.left - 1 }); ${send} }`;
  }

  #sentPayload(): string | false {
    if (this.#payload === undefined) return false;
    const { value } = this.#payload;
    const chosen = this.#has('choose') && `h.choose([${value()}, ${value()}])`;
    return `d: ${this.#pick('h.state.d', value(), value(), chosen)}`;
  }

  #quorum(): string {
    const size = this.#pick('1', 'Math.min(2, h.hosts.length)');
    const pattern = this.#pick(
      '',
      ', v: 0',
      this.#has('choose') ? ', v: h.choose([0, 1])' : ', v: h.state.n',
    );
    const change = this.#pick(
      'f: true',
      'n: Math.max(0, ...votes.map(({ message }) => message.v))',
    );
    return `const votes = h.quorum(${size}, { type: 'vote'${pattern} }); h.update({ ${change} });`;
  }

  #properties(): readonly Fragment[] {
    const has = this.#has;
    const invariants = [
      has('sortsHosts')
        && 'sorted: ({ hosts }) => hosts.sort((a, b) => b.state.n - a.state.n).length > 0',
      'observe',
      !has('safe') && this.#maybe(0.5, `random: ({ hosts, time }) => ${this.#invariant()}`),
      has('wrong') && 'careful: ({ hosts }) => hosts.every(({ state }) => !state.bad)',
      has('ghost') && GHOST_INVARIANT,
      has('timely') && TIMELY,
    ];
    const bounds = [
      has('clocks') && `time <= ${this.#pick('100', '200', '200')}`,
      has('constraint')
        && (this.#network === "'lossy'"
          ? 'hosts[0].state.n < 2'
          : `packets.length < ${this.#pick('2', '3')}`),
    ];
    const bound = join(bounds, ' && ');
    const parameters = `{ hosts, time }${bound.includes('packets') ? ', packets' : ''}`;
    const goal = this.#pick(
      'hosts.at(-1).state.f',
      'hosts.some(({ state }) => state.f)',
      'hosts.some(({ state }) => state.f || state.n > 0)',
      'hosts.at(-1).state.n > 0',
      'hosts[0].state.n !== then.hosts[0].state.n',
      'hosts.every(({ state }) => state.n === hosts[0].state.n)',
    );
    const liveness = has('eventually')
      ? livenessParts(
          this.#livenessRandom,
          has('watchdog') || has('request') ? 'hosts.at(-1).state.f' : goal,
          has('roles'),
        )
      : undefined;
    const faults = join([liveness?.tolerance, has('failureModel') && this.#crashLimits()]);
    return [
      `invariants: {\n${join(invariants, ',\n')}\n}`,
      has('spec') && (has('safe') ? this.#safeSpec() : this.#spec()),
      has('packetInvariant') && has('safe') && SAFE_PACKETS,
      has('pairInvariant') && this.#pairInvariants(),
      has('packetInvariant')
        && !has('safe')
        && `packetInvariants: { current: ({ src, msg }, { hosts }) => msg.type !== '${this.#pick('p', 'vote')}' || hosts.every(({ name, state }) => name !== src || ${this.#pick('msg.v <= state.n', '!state.f')}) }`,
      liveness?.property,
      faults !== '' && `faults: { ${faults} }`,
      has('briefLiveness') && 'within: 600',
      has('annotations') && GOALS,
      bound !== '' && `exploreWhile: (${parameters}) => ${bound}`,
    ];
  }

  #crashLimits(): string {
    const condition = this.#pick(
      '({ state }) => !state.f',
      '(_, { hosts }) => hosts[0].state.n < 2',
    );
    const mayCrash = `mayCrash: ${this.#pick(condition, `{ 'it is calm': ${condition} }`)}`;
    return this.#pick(mayCrash, 'restarts: 2', `${mayCrash}, restarts: 1`);
  }

  #pairInvariants(): string {
    const condition = this.#has('safe')
      ? '[a, b].every(({ src }) => hosts.some(({ name }) => name === src))'
      : this.#pick(
          "a.msg.type !== 'p' || b.msg.type !== 'q'",
          'a.dst === b.dst || !hosts[0].state.f',
        );
    return `pairInvariants: { pair: (a, b, { hosts }) => ${condition} }`;
  }

  /** The view remembers whether the first host has ever had its flag. */
  #safeSpec(): string {
    const relation = (part: string, name: string, parameters: string, condition: string) =>
      this.#pick(
        `${part}: { ${name}: ${parameters} => ${condition} }`,
        `${part}: ${parameters} => (${condition} ? undefined : { failed: '${name}' })`,
      );
    const parts = [
      'view: ({ hosts }, before) => before === true || hosts[0].state.f',
      relation('initial', 'lowered', '(view)', '!view'),
      relation('next', 'raised', '(before, after)', '!before && after'),
      relation('packets', 'addressed', '({ dst })', 'dst !== undefined'),
      'invariants: { remembered: (view, { hosts }) => view || !hosts[0].state.f }',
      this.#has('annotations') && "show: (view) => (view ? 'raised' : 'lowered')",
    ];
    return `spec: { ${join(parts)} }`;
  }

  #invariant(): string {
    const has = this.#has;
    const keys = [
      has('set') && '[...$.state.s]',
      has('map') && '[...$.state.m.keys()]',
      has('record') && 'Object.keys($.state.r)',
    ].filter((each) => each !== false);
    if (has('readsOrder') && keys.length > 0) {
      const list = this.#random.pick(keys);
      const [first, last] = ['hosts[0]', 'hosts.at(-1)'].map((host) => list.replace('$', host));
      return this.#pick(
        `${last}.join() === ${last}.sort().join()`,
        `${last}.join() === ${last}.sort().reverse().join()`,
        `${first}.sort().join() !== ${last}.sort().join() || ${first}.join() === ${last}.join()`,
      );
    }
    return this.#pick(
      `!(hosts.at(-1).state.n === ${this.#pick('1', '2')} && hosts[0].state.f)`,
      'hosts.some(({ state }) => state.n < 2)',
      '!hosts.every(({ state }) => state.f && state.n > 0)',
      has('clocks')
        && `time >= ${this.#pick('100', '200')} || hosts.every(({ state }) => !state.f)`,
    );
  }

  #spec(): string {
    const view = this.#pick(
      '({ hosts }) => hosts[0].state.n',
      '({ hosts }, before) => Math.max(before ?? 0, ...hosts.map(({ state }) => state.n))',
    );
    const parts = [
      `view: ${view}`,
      `next: { step: (before, after) => ${this.#pick('after > before', 'after !== before + 2', 'after < 3')} }`,
      this.#maybe(0.1, 'initial: { zero: (view) => view === 0 }'),
      this.#maybe(
        0.6,
        `packets: { recent: ({ msg }, view) => ${this.#pick("msg.type !== 'q' || view < 2", "msg.type !== 'p' || msg.v >= view")} }`,
      ),
    ];
    return `spec: { ${join(parts)} }`;
  }
}

const CLIENTS = `clients: {
count: 1,
sends: ['get'],
request: ({ choose }) => ({ type: 'get', v: choose([0, 1]) }),
answers: ({ type }) => type === 'ok',
machine: { initial: 0, handle: (state, { v }) => ({ state, reply: { type: 'ok', v } }) },
}`;

const GHOST = `ghost: {
initial: () => ({ flagged: new Set(), lastSender: '' }),
changed: (ghost, { name, after }) => after.f ? { ...ghost, flagged: new Set([...ghost.flagged, name]) } : ghost,
sent: (ghost, { src }) => ({ ...ghost, lastSender: src }),
}`;

const GHOST_INVARIANT =
  'recorded: ({ hosts, ghost }) => hosts.every(({ name, state }) => !state.f || ghost.flagged.has(name))';

const TIMELY =
  'timely: ({ hosts, time }) => time >= 20 || hosts.every(({ state }) => !state.isLate)';

const SAFE_PACKETS =
  'packetInvariants: { local: ({ src, dst }, { hosts }) => hosts.some(({ name }) => name === src || name === dst) }';

const GOALS = `sometimes: { 'a flag is raised': ({ hosts }) => hosts.some(({ state }) => state.f) },
impossible: ({ hosts }) => (hosts.length === 1 ? ['a flag is raised'] : [])`;

/** A fragment of source text that may be left out. */
type Fragment = string | false | undefined;

const join = (parts: readonly Fragment[], separator = ', '): string =>
  parts.filter((part) => typeof part === 'string').join(separator);
