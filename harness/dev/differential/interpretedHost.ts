/**
 * # An implementation of any generated description
 *
 * Its hosts run the description's handlers in the naive interpreter, which shares no code with the checkers. So they
 * refine the description, and a tool that refuses one of their steps is wrong.
 */
import { fromJson, toJson } from '../../../impl/framework/json.ts';
import { decode, encode } from '../../../impl/framework/messageBytes.ts';
import type { RunningHost, World } from '../../../impl/framework/runningHost.ts';
import {
  allChoices,
  type HandlerEffect,
  hasEffect,
  type NaivePacket,
  runHandler,
  serialise,
  type Untyped,
} from './naiveHost.ts';

export interface HostOptions {
  /** The fields of the host's state have other names than the description's, so it needs `toModel`. */
  readonly hasOwnState: boolean;
  readonly format: 'table' | 'own parser' | 'own';
  /** Hosts call `world.took`. */
  readonly namesSteps: boolean;
  /** The form of `implementation.exact`. */
  readonly exact: 'list' | 'record' | undefined;
  /** A step that raises the flag also sets `left` to a value that no handler gives it. */
  readonly hasBug: boolean;
}

interface Codec {
  encode(message: Untyped): Uint8Array;
  decode(bytes: Uint8Array): Untyped;
}

/** Hosts look for an enabled action at this interval. Without a pause, an action that only sends would never stop. */
const POLL_MS = 10;

const OWN_PREFIX = 'own ';

const JSON_FORMAT: Codec = {
  encode: (message) => new TextEncoder().encode(JSON.stringify(toJson(message))),
  decode: (bytes) => fromJson(JSON.parse(new TextDecoder().decode(bytes))),
};

const withKeys = (state: object, rename: (key: string) => string): object =>
  Object.fromEntries(Object.entries(state).map(([key, value]) => [rename(key), value]));

/** Returns the description with an `implementation`. */
export function implemented(description: Untyped, options: HostOptions): Untyped {
  const { hasOwnState, format, exact } = options;
  const { messages, roles } = description;
  const programs: Untyped = roles?.((program: unknown) => program) ?? { all: description };
  const table: Codec = {
    encode: (message) => encode(messages, message as never),
    decode: (bytes) => decode(messages, bytes),
  };
  const codec = format === 'own' ? JSON_FORMAT : table;
  // JSON_FORMAT keeps a key for an absent field. The description's handlers get none.
  const hostCodec: Codec = {
    encode: codec.encode,
    decode: (bytes) =>
      format === 'own' ? table.decode(table.encode(codec.decode(bytes))) : table.decode(bytes),
  };
  const ownName = (field: string): string => (hasOwnState ? OWN_PREFIX + field : field);
  const toModel = (state: object): object => withKeys(state, (key) => key.replace(OWN_PREFIX, ''));
  const durableOf = ({ durable = [] }: Untyped): readonly string[] =>
    typeof durable === 'function' ? durable() : durable;
  const durable = [...new Set(Object.values(programs).flatMap(durableOf))];
  const implementation = {
    ...(hasOwnState && { toModel }),
    create({ choose, ...configuration }: Untyped, recovered: object = {}) {
      const role = Object.keys(programs).find((name) =>
        configuration.roles?.[name].includes(configuration.me),
      );
      const program = programs[role ?? 'all'];
      const host = new InterpretedHost(program, configuration, choose, hostCodec, options);
      const stored: Untyped = toModel(recovered);
      for (const field of durableOf(program))
        if (field in stored) host.state = { ...host.state, [field]: stored[field] };
      return host;
    },
    state: ({ state }: InterpretedHost) => withKeys(state, ownName),
    ...(hasOwnState
      && Object.values(programs).some((program) => 'durable' in Object(program)) && {
        durable: durable.map(ownName),
      }),
    ...('p' in messages && exact && { exact: exact === 'list' ? ['q'] : { q: true, p: false } }),
    ...(format === 'own' && codec),
    ...(format === 'own parser' && { decode: table.decode }),
  };
  return { ...description, implementation };
}

class InterpretedHost implements RunningHost {
  state: Untyped = {};
  readonly #program: Untyped;
  readonly #configuration: Untyped;
  readonly #codec: Codec;
  readonly #options: HostOptions;
  /** For each timer that is set, the clock reading at which it is due. */
  #timers: Readonly<Record<string, number>> = {};
  readonly #collected: NaivePacket[] = [];
  /** The clock reading from which `after` counts. */
  #since = 0;
  #nextPoll = Number.NEGATIVE_INFINITY;
  #nextAction = 0;
  /** Counts the choices, so that all options take turns. */
  #choices = 0;

  constructor(
    program: Untyped,
    configuration: Untyped,
    choose: Untyped,
    codec: Codec,
    options: HostOptions,
  ) {
    this.#program = program;
    this.#configuration = configuration;
    this.#codec = codec;
    this.#options = options;
    const { state, timers } = runHandler(program.initial, this.#view(), this.#context(0), choose);
    this.state = state;
    this.#timers = timers;
  }

  start(world: World): void {
    this.#since = world.now();
    for (const [timer, delay] of Object.entries(this.#timers)) world.set(timer, delay);
  }

  receive(src: string, bytes: Uint8Array, world: World, id: number): void {
    const packet = { src, dst: this.#configuration.me, msg: this.#codec.decode(bytes) };
    const { on = {}, collects = [] } = this.#program;
    if (collects.includes(packet.msg.type)) {
      const keyOf = ({ src, msg }: NaivePacket) => serialise([src, msg]);
      if (this.#collected.every((each) => keyOf(each) !== keyOf(packet)))
        this.#collected.push(packet);
    }
    const effect = this.#pick(this.#effects(on[packet.msg.type] ?? (() => {}), world, packet));
    if (effect !== undefined) this.#apply(effect, world, id);
  }

  timer(name: string, world: World): void {
    const { [name]: _, ...others } = this.#timers;
    this.#timers = others;
    const effect = this.#pick(this.#effects(this.#program.timers[name], world));
    if (effect !== undefined) this.#apply(effect, world, name);
  }

  act(world: World): string | undefined {
    const now = world.now();
    this.#nextPoll = now + POLL_MS;
    const actions = Object.entries<Untyped>(this.#program.actions);
    for (let tried = 0; tried < actions.length; tried++) {
      const [name, action] = actions[this.#nextAction++ % actions.length] as [string, Untyped];
      if (Math.abs(now - this.#since) < (action.after ?? 0)) continue;
      const effects = this.#effects(action.do ?? action, world);
      const effect = this.#pick(effects.filter((each) => hasEffect(this.#view(), each)));
      if (effect === undefined) continue;
      if (action.after !== undefined) this.#since = now;
      this.#apply(effect, world, name);
      return name;
    }
    return undefined;
  }

  wakeAt(): number {
    return this.#nextPoll;
  }

  #view() {
    const { state } = this;
    return {
      name: this.#configuration.me,
      state,
      timers: this.#timers,
      collected: this.#collected,
    };
  }

  #context(now: number) {
    return { configuration: this.#configuration, now, wallClock: [now], hasClocks: true };
  }

  /** The possible effects of a handler, without those that defer or lack a quorum. */
  #effects(handler: Untyped, world: World, packet?: NaivePacket): readonly HandlerEffect[] {
    const context = this.#context(world.now());
    return allChoices((choose) =>
      runHandler(handler, this.#view(), context, choose, packet),
    ).filter(({ isBlocked }) => !isBlocked);
  }

  #pick(effects: readonly HandlerEffect[]): HandlerEffect | undefined {
    return effects[effects.length > 1 ? this.#choices++ % effects.length : 0];
  }

  #apply({ state, timers, timersSet, sends }: HandlerEffect, world: World, step: string | number) {
    if (this.#options.namesSteps) world.took(step);
    if (serialise(state, true) !== serialise(this.state, true)) this.#since = world.now();
    this.state = this.#options.hasBug && state.f ? { ...state, left: 7 } : state;
    for (const timer of Object.keys(this.#timers)) if (!(timer in timers)) world.cancel(timer);
    for (const timer of timersSet) {
      const due = timers[timer];
      if (due !== undefined) world.set(timer, due - world.now());
    }
    this.#timers = timers;
    for (const { dst, msg } of sends) world.send(dst, this.#codec.encode(msg));
  }
}
