/**
 * # Slips in descriptions
 *
 * The compiler finds these mistakes, too. But Node runs TypeScript without it, and then they would show late and far
 * from their place, or never.
 */
import { closest } from '../../impl/commandLine/spelling.ts';
import { notPlainIn } from '../../impl/framework/json.ts';
import { placeOf, tellThrown } from '../../protocol/framework/handlerRunner.ts';
import {
  type ClockBounds,
  type Configuration,
  durableFields,
  type Names,
} from '../../protocol/framework/handlers.ts';
import { show } from '../../spec/framework/difference.ts';
import { fieldKind, namedFields, PLAIN_KINDS } from '../../spec/framework/fieldKind.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import type { Field, Messages } from '../../spec/framework/messages.ts';
import { namesOf } from '../simulation/names.ts';
import { type AnyDescription, valuesOf } from './description.ts';

/** Throws a TypeError that says what is wrong in a description, if something is. */
export function requireWhole(system: AnyDescription): void {
  const slip =
    slipInParts(system)
    ?? slipInsideParts(system)
    ?? slipInMessages(system.messages)
    ?? slipInNames(system)
    ?? slipAtStart(system);
  if (slip !== undefined) throw new TypeError(`${system.name ?? 'a system'}: ${slip}`);
}

/** What a part must be. `others` are checked where they are used, or may be of several kinds. */
type Form = 'function' | 'functions' | 'record' | 'other';

const PARTS: Readonly<Record<keyof AnyDescription, Form>> = {
  name: 'other',
  about: 'other',
  hosts: 'other',
  settings: 'record',
  onlyIfAsked: 'other',
  messages: 'record',
  clocks: 'other',
  initial: 'function',
  timers: 'functions',
  actions: 'functions',
  on: 'functions',
  durable: 'other',
  spec: 'record',
  invariants: 'functions',
  packetInvariants: 'functions',
  impossible: 'function',
  sometimes: 'functions',
  eventually: 'functions',
  within: 'other',
  exploreWhile: 'function',
  clients: 'record',
  strangers: 'other',
  implementation: 'record',
};

function slipInParts(system: AnyDescription): string | undefined {
  const missing = Object.keys(PARTS).filter(
    (name) => system[name as keyof AnyDescription] === undefined,
  );
  for (const [name, part] of Object.entries(system as object)) {
    if (part === undefined) continue;
    if (!Object.hasOwn(PARTS, name)) {
      // Other names are ignored, so a slip is only a name that is nearly that of a missing part.
      const meant = closest(name, missing);
      if (meant?.slice(0, 3) === name.slice(0, 3)) {
        return `there is no \`${name}\`; did you mean \`${meant}\`?`;
      }
      continue;
    }
    const slip = slipIn(name, part, PARTS[name as keyof typeof PARTS]);
    if (slip !== undefined) return slip;
  }
  for (const name of ['name', 'messages', 'initial'] as const) {
    if (system[name] === undefined) return `\`${name}\` is missing`;
  }
  for (const name of ['name', 'about'] as const) {
    const text: unknown = system[name] ?? 'nothing';
    if (typeof text !== 'string' || text === '')
      return `\`${name}\` is a text, and not ${show(text, 40)}`;
  }
  const { strangers = false } = system;
  if (typeof strangers !== 'boolean') {
    return `\`strangers\` is true or false, and not ${show(strangers, 40)}`;
  }
  const slip = slipInNumbers(system) ?? slipInSettings(system);
  if (slip !== undefined) return slip;
  const { spec, invariants, clients } = system;
  return spec || invariants || clients
    ? undefined
    : 'nothing is said about what must be true; add `spec`, `invariants` or `clients`';
}

/** The names inside of parts: those that must be there, and those that may. */
const INSIDE: Readonly<Record<string, readonly [must: readonly string[], may: readonly string[]]>> =
  {
    spec: [['view'], ['next', 'initial', 'packets', 'show']],
    clients: [
      ['request', 'answers', 'machine'],
      ['count', 'sends'],
    ],
    implementation: [['create', 'state'], ['decode']],
    clocks: [[], ['drift', 'skew', 'jump', 'tick']],
  };

/** Misspelled or missing names inside of a part, and in actions that wait. */
function slipInsideParts(system: AnyDescription): string | undefined {
  for (const [part, [must, may]] of Object.entries(INSIDE)) {
    const inside = system[part as keyof AnyDescription];
    if (typeof inside !== 'object' || inside === null) continue;
    const slip = slipInKeys(part, inside, must, may);
    if (slip !== undefined) return slip;
  }
  const machine =
    system.clients
    && slipInKeys('clients.machine', Object(system.clients.machine), ['handle'], ['initial']);
  if (machine !== undefined) return machine;
  for (const [name, action] of Object.entries(system.actions ?? {})) {
    if (typeof action !== 'object') continue;
    const slip = slipInKeys(`actions.${name}`, action as object, ['after', 'do'], []);
    if (slip !== undefined) return slip;
  }
  return undefined;
}

function slipInKeys(
  part: string,
  inside: object,
  must: readonly string[],
  may: readonly string[],
): string | undefined {
  const known = [...must, ...may];
  const missing = must.find((name) => !(name in inside));
  for (const name of Object.keys(inside)) {
    if (known.includes(name)) continue;
    const meant = closest(name, known) ?? missing;
    if (meant !== undefined) return `\`${part}\` has no \`${name}\`; did you mean \`${meant}\`?`;
  }
  return missing && `\`${part}\` lacks \`${missing}\``;
}

function slipIn(name: string, part: unknown, form: Form): string | undefined {
  if (form === 'other') return undefined;
  if (form === 'function') {
    return typeof part === 'function'
      ? undefined
      : `\`${name}\` is a function, and not ${show(part, 40)}`;
  }
  if (typeof part !== 'object' || part === null || Array.isArray(part)) {
    const what = form === 'record' ? 'an object' : 'an object with a function under each name';
    return `\`${name}\` is ${what}, and not ${show(part, 40)}`;
  }
  if (form === 'record') return undefined;
  const wrong = Object.entries(part as object).find(
    ([, each]) => typeof each !== 'function' && typeof each?.do !== 'function',
  );
  return wrong && `\`${name}\` has ${show(wrong[1], 40)} under "${wrong[0]}", and not a function`;
}

/** Handlers without a message, and names that mean two things. */
function slipInNames(system: AnyDescription): string | undefined {
  const { messages, actions = {}, on = {}, timers = {} } = system;
  const types = Object.keys(messages);
  const unknown = Object.keys(on).find((type) => !types.includes(type));
  if (unknown !== undefined) {
    const meant = closest(unknown, types);
    const question = meant === undefined ? '' : `; did you mean \`${meant}\`?`;
    return `\`on.${unknown}\` is for a message that \`messages\` does not list${question}`;
  }
  const taken = new Set(['ignore', ...Object.keys(on)]);
  for (const [part, names] of Object.entries({ actions, timers })) {
    for (const name of Object.keys(names)) {
      if (taken.has(name))
        return `give \`${part}.${name}\` another name, for there is one of this name`;
      taken.add(name);
    }
  }
  return undefined;
}

/** What `clocks` and `impossible` give, if they are functions. */
function slipInFunctions(
  { clocks, impossible }: AnyDescription,
  configuration: Configuration<never>,
): string | undefined {
  try {
    if (typeof clocks === 'function') {
      const bounds: unknown = clocks(configuration);
      if (kindOf(bounds) !== 'record') {
        return `\`clocks\` gives how wrong clocks can be, such as { drift: 0.01 }, and not ${show(bounds, 40)}`;
      }
      const slip = slipInNumbers({ clocks: bounds as ClockBounds });
      if (slip !== undefined) return slip;
    }
    const actions: unknown = impossible?.(configuration) ?? [];
    return Array.isArray(actions)
      ? undefined
      : `\`impossible\` gives a list of actions, and not ${show(actions, 40)}`;
  } catch (thrown) {
    return `\`clocks\` or \`impossible\`: ${tellThrown(thrown)}`;
  }
}

/** What no host has at the start: fields that are kept after a crash, and timers. */
function slipAtStart(system: AnyDescription): string | undefined {
  const { hosts = 3, initial } = system;
  const names = namesOf(Math.min(...[hosts].flat())) as Names;
  const settings = Object.fromEntries(
    Object.entries(valuesOf(system)).map(([name, [first]]) => [name, first]),
  );
  const configuration = { hosts: names, settings: settings as never };
  const slip = slipInFunctions(system, configuration);
  if (slip !== undefined) return slip;
  let kept: readonly string[];
  let states: readonly Readonly<Record<string, unknown>>[];
  const known = Object.keys(system.timers ?? {});
  const timers = new Set<string>();
  const set = (timer: string): undefined => void timers.add(timer);
  try {
    kept = durableFields(system, configuration);
    states = names.map((me) => initial({ ...placeOf(configuration, me), set, cancel: set }));
  } catch {
    return undefined; // A campaign tells what `initial` throws, and where.
  }
  for (const state of states) {
    if (kindOf(state) !== 'record') {
      return `\`initial\` gives the state of a host, such as { term: 0 }, and not ${show(state, 40)}`;
    }
    const field = notPlainIn(state);
    if (field !== undefined) {
      return `\`initial\` gives a host \`${field}\`, which is no plain data: numbers, strings, records, lists, sets, maps and bytes`;
    }
  }
  const fields = states.flatMap(Object.keys);
  const unheard = [...timers].find((timer) => !known.includes(timer));
  if (unheard !== undefined) {
    return `\`initial\` sets the timer \`${unheard}\`, which \`timers\` does not handle`;
  }
  if (!Array.isArray(kept)) return `\`durable\` is a list of fields, and not ${show(kept, 40)}`;
  const unknown = kept.find((field) => !fields.includes(field));
  if (unknown === undefined) return undefined;
  const meant = closest(unknown, fields);
  const question = meant === undefined ? '' : `; did you mean \`${meant}\`?`;
  return `\`durable\` has \`${unknown}\`, which \`initial\` does not give a host${question}`;
}

// Slips in a table of messages.

/** Names that other languages and tools have for kinds of fields. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  int: 'number',
  integer: 'number',
  float: 'number',
  double: 'number',
  bigint: 'number',
  text: 'string',
  buffer: 'bytes',
  uint8array: 'bytes',
};

/** What is wrong in a table of messages, with the message and the field; nothing if it is right. */
export function slipInMessages(messages: Messages): string | undefined {
  for (const [type, fields] of Object.entries(messages)) {
    if (kindOf(fields) !== 'record') {
      return `\`messages.${type}\` is an object with the message's fields, and not ${show(fields, 40)}`;
    }
    if (Object.hasOwn(fields, 'type')) {
      return `\`messages.${type}\` has a field \`type\`, and each message has one already; rename it`;
    }
    for (const { name, field } of namedFields(fields)) {
      const slip = slipInField(`messages.${type}.${name}`, field);
      if (slip !== undefined) return slip;
    }
  }
  return undefined;
}

function slipInField(place: string, field: Field): string | undefined {
  if (Array.isArray(field) && field.length === 1 && kindNear(field[0]) === field[0]) {
    const [of] = field;
    return `\`${place}\` is the word "${of}" and nothing else; a list is \`{ list: '${of}' }\``;
  }
  try {
    const kind = fieldKind(field);
    switch (kind.kind) {
      case 'list':
      case 'set':
        return slipInField(`${place}.${kind.kind}`, kind.of);
      case 'map':
        return slipInField(`${place}.map[0]`, kind.key) ?? slipInField(`${place}.map[1]`, kind.of);
      case 'record':
        for (const each of kind.fields) {
          const slip = slipInField(`${place}.${each.name}`, each.field);
          if (slip !== undefined) return slip;
        }
    }
    return undefined;
  } catch (error) {
    const near = kindNear(typeof field === 'function' ? (field as { name: string }).name : field);
    const hint = near === undefined ? '' : `; did you mean '${near}'?`;
    return `\`${place}\`: ${(error as Error).message}${hint}`;
  }
}

/** The kind that was probably meant, also for `bool`, `Int` or the class `String`. */
function kindNear(word: unknown): string | undefined {
  if (typeof word !== 'string' || word === '') return undefined;
  const small = word.toLowerCase();
  return (
    OTHER_NAMES[small]
    ?? PLAIN_KINDS.find((kind) => kind.startsWith(small))
    ?? closest(word, PLAIN_KINDS)
  );
}

// Slips in the numbers and settings of a description.

/** With more hosts a behaviour says little in a reasonable time. */
export const MAX_HOSTS = 100;
const MAX_CLIENTS = 100;

/** The longest time, in milliseconds: about a month. */
const MAX_TIME = 2 ** 31;

type Slip = string | undefined;

/** A number that is out of its range, or no number. */
export function slipInNumbers(
  system: Partial<Pick<AnyDescription, 'hosts' | 'within' | 'clients' | 'clocks' | 'actions'>>,
): Slip {
  const { hosts, within, clients, clocks, actions = {} } = system;
  const counts = [hosts].flat();
  if (counts.length === 0 || counts.some((each) => each !== undefined && !Number.isInteger(each))) {
    return `\`hosts\` is how many there are, such as 3 or [3, 5], and not ${show(hosts, 40)}`;
  }
  const { drift, skew, jump, tick } = typeof clocks === 'object' ? clocks : {};
  if (drift !== undefined && !(drift >= 0 && drift < 1)) {
    return `\`clocks.drift\` is a share, such as 0.01 for one per cent, and not ${show(drift)}`;
  }
  const { count } = clients ?? {};
  if (count !== undefined && !Number.isInteger(count)) {
    return `\`clients.count\` is how many there are, and not ${show(count, 40)}`;
  }
  const waits = Object.entries(actions).map(
    ([name, does]) => [`actions.${name}.after`, Object(does).after, 0, MAX_TIME] as const,
  );
  const ranges: readonly (readonly [string, unknown, number, number])[] = [
    ...counts.map((each) => ['hosts', each, 1, MAX_HOSTS] as const),
    ['clients.count', count, 1, MAX_CLIENTS],
    ['within', within, 1, MAX_TIME],
    ['clocks.skew', skew, 0, MAX_TIME],
    ['clocks.jump', jump, 0, MAX_TIME],
    ['clocks.tick', tick, 1, MAX_TIME],
    ...waits,
  ];
  const wrong = ranges.find(
    ([, value, least, most]) =>
      value !== undefined && !(typeof value === 'number' && value >= least && value <= most),
  );
  if (wrong === undefined) return undefined;
  const [name, value, least, most] = wrong;
  return `\`${name}\` is a number from ${least} to ${most}, and not ${show(value, 40)}`;
}

/** A setting without values, or with some that no command line could give. */
export function slipInSettings({ settings = {}, onlyIfAsked }: AnyDescription): Slip {
  for (const [name, given] of Object.entries(settings as object)) {
    const values = Array.isArray(given) ? given : Object.keys(Object(given));
    const isRight =
      typeof given === 'object'
      && values.length > 0
      && values.every(
        (each) => ['string', 'boolean'].includes(typeof each) || Number.isFinite(each),
      );
    if (!isRight) {
      return `\`settings.${name}\` is a list of the values that it can have, such as [1, 2], and not ${show(given, 40)}`;
    }
  }
  if (onlyIfAsked === undefined) return undefined;
  if (!Array.isArray(onlyIfAsked)) {
    return `\`onlyIfAsked\` is a list of settings, and not ${show(onlyIfAsked, 40)}`;
  }
  const unknown = onlyIfAsked.find((name) => !Object.hasOwn(settings, name));
  return unknown && `\`onlyIfAsked\` has \`${String(unknown)}\`, which is no setting`;
}
