/**
 * # Denials that cannot fail
 *
 * A *denial* is a line with `not` or `impossible`. One that could never match would pass whatever the system does, so
 * it is an error. Each of its values must be like an *example*. The message table yields the examples of messages.
 * States and choices have no declared types, so theirs come from the scenario and from a few random behaviours.
 */

import { existsSync, readFileSync } from 'node:fs';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { HandlerHostState } from '../../../protocol/framework/described/handlerRunner.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { show } from '../../../spec/framework/difference.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import {
  fieldKind,
  type NamedField,
  namedFields,
} from '../../../spec/framework/support/fieldKind.ts';
import type { AnyMessage, Field } from '../../../spec/framework/support/messages.ts';
import type { TakenStep } from '../../explorer/described/leadIn.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { Simulation } from '../../simulator/simulation.ts';
import { receivedTypesOf } from '../compile/compiledSystem.ts';
import { programsOf } from '../compile/roles.ts';
import type { SystemInstance } from '../simulate/instance.ts';
import { requireKnown } from './conditions.ts';
import { MAX_SKIPPED_IDS } from './follower.ts';
import type { FieldPattern, Literal } from './lineReader.ts';
import { entriesOf, hasFields, hostName, itemsFor, partOf, readAs, standsFor } from './literals.ts';
import type { ScenarioLine, StepPattern } from './syntax.ts';

/** Whether a text may occur where these strings do. */
type Admits = (text: string, examples: readonly unknown[]) => boolean;

const SAMPLED_BEHAVIOURS = 8;
const SAMPLED_STEPS = 200;
const SAMPLED_FAULTS = { ...NO_FAULTS, latency: 20, loss: 0.1, partition: 0.02, restart: 0.02 };
const MAX_LISTED_EXAMPLES = 5;

/** The example of a message's field of the kind `string`. */
const ANY_STRING = 'any string';
const BYTES = Uint8Array.of(0, 255);
/** Other text without quotation marks is more likely a mistake, such as `1 and term 2`. */
const SIMPLE_WORD = /^[\p{L}\p{N}_.+-]+$/u;
/** The `max` of the collections among the examples of messages. */
const MAX_SIZES = new WeakMap<object, number | undefined>();

export class DenialChecker {
  readonly #instance: SystemInstance;
  readonly #hosts: readonly string[];
  readonly #file: string;
  readonly #taken: readonly TakenStep[];
  #steps: readonly Partial<TakenStep>[] | undefined;
  #words: ReadonlySet<string> | undefined;

  /** `file` is the description's module, and `taken` has the steps of the scenario. */
  constructor(instance: SystemInstance, file: string, taken: readonly TakenStep[]) {
    this.#instance = instance;
    this.#hosts = instance.configuration.hosts;
    this.#file = file;
    this.#taken = taken;
  }

  /** Throws a UsageError if the line has a denial that could never match. */
  check({ location, command }: ScenarioLine): void {
    try {
      if (command.kind === 'impossible') this.#checkStep(command.step);
      for (const condition of 'conditions' in command ? command.conditions : []) {
        if (!condition.isNegated || 'goal' in condition) continue;
        if ('sent' in condition) this.#checkMessage(condition.sent);
        else requireFields(condition.fields, this.#statesLike(condition.host), this.#isPlausible);
      }
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new UsageError(`${location}\n  This could never fail: ${error.message}`);
    }
  }

  #checkStep(step: StepPattern): void {
    const { who, verb, name, chose } = step;
    const program = this.#instance.programOf(who);
    const { actions, timers, durable } = program;
    if (verb === 'restarts' && !durable)
      throw new UsageError(`${who} has no \`durable\`, so it never restarts`);
    if (verb === 'takes')
      requireKnown(`action of ${who}`, name, Object.keys({ ...actions, ...timers }));
    if (verb === 'receives') requireKnown(`handler of ${who} for`, name, receivedTypesOf(program));
    if (verb === 'receives' || verb === 'sends') this.#checkMessage(step);
    for (const [index, literal] of chose.entries()) {
      const steps = this.#stepsLike(who).filter(
        ({ action = '' }) => handlerOfAction(action) === name,
      );
      const examples = steps.flatMap(({ chose: made = [] }) => made.slice(index, index + 1));
      if (steps.length > 0 && examples.length === 0)
        throw new UsageError(`${name} makes no choice ${index + 1}; leave it out`);
      requireLike(literal, examples, `choice ${index + 1}`, this.#isPlausible);
    }
  }

  #checkMessage({ who, verb, name, fields, peer }: StepPattern): void {
    const instance = this.#instance;
    const examples = recordExamples(namedFields(instance.system.messages[name]));
    const isDisplayName = (text: string) =>
      this.#hosts.includes(hostName(text)) && !this.#isKnown(text);
    requireFields(
      fields,
      examples,
      (text, all) => all.includes(ANY_STRING) && !isDisplayName(text),
    );
    const [src, dst] = verb === 'sends' ? [who, peer] : [peer, who];
    if (src === undefined || this.#hosts.includes(src)) return;
    if (dst !== undefined) requireKnown('host', dst, this.#hosts);
    const isNamed = (request: AnyMessage) => request.type === name && hasFields(request, fields);
    for (let id = 1; id <= MAX_SKIPPED_IDS + this.#taken.length + 1; id++)
      if (instance.requestsWith(id).some(isNamed)) return;
    const requests = listOf(instance.requestsWith(1));
    throw new UsageError(
      `\`clients.request\` generates no such request, but ones like ${requests}`,
    );
  }

  #statesLike(host: string): readonly object[] {
    return this.#stepsLike(host).map(({ state }) => (state as HandlerHostState).state);
  }

  /** The initial states and the steps of the hosts that have the same role as this one. */
  #stepsLike(me: string): readonly Partial<TakenStep>[] {
    const instance = this.#instance;
    this.#steps ??= [...this.#taken, ...sampleSteps(instance)];
    const isAlike = this.#hosts.map((name) => instance.programOf(name) === instance.programOf(me));
    return this.#steps.filter(({ host = -1 }) => isAlike[host]);
  }

  /** Strings that all stand in the description are an enumeration. Its other members stand there too. */
  readonly #isPlausible: Admits = (text, examples) => {
    const strings = examples.filter((each) => typeof each === 'string' && each !== '') as string[];
    return (
      this.#isKnown(text) || strings.length === 0 || !strings.every((each) => this.#isKnown(each))
    );
  };

  /** True for a host or a client, and for a string or an identifier in the description's module, handlers or message table. */
  #isKnown(text: string): boolean {
    const { original: system, clients } = this.#instance;
    this.#words ??= wordsIn(
      [
        JSON.stringify(['', this.#hosts, clients, system.messages, system.settings]),
        existsSync(this.#file) ? readFileSync(this.#file, 'utf8') : '',
        ...programsOf(system)
          .flatMap(({ actions, timers, on }) => [actions, timers, on].flatMap(Object.values))
          .map((handler) => handler.do ?? handler),
      ].join('\n'),
    );
    return this.#words.has(text);
  }
}

/** A comment is one word, so that its own words do not count. */
const wordsIn = (source: string): ReadonlySet<string> =>
  new Set(
    source
      .matchAll(/\/\/.*|\/\*[\s\S]*?\*\/|(["'`])((?:\\.|[^\\\n])*?)\1|\b[a-z_]\w*/gi)
      .map(([word, , quoted]) => quoted ?? word),
  );

function sampleSteps(instance: SystemInstance): readonly Partial<TakenStep>[] {
  const steps: Partial<TakenStep>[] = [];
  const behaviours = instance.behaviours('protocol');
  for (let seed = 0; seed < SAMPLED_BEHAVIOURS; seed++) {
    behaviours.drive?.((world) => {
      steps.push(...world.names.map((_, host) => ({ host, state: world.stateOf(host) })));
      world.coverage = { step: ({ host, action, step }) => steps.push({ host, action, ...step }) };
      // A behaviour that is cut short skips its liveness check, which would take much longer.
      const plan = { seed, steps: 2 * SAMPLED_STEPS, faults: SAMPLED_FAULTS };
      new Simulation(world, plan, undefined, (count) => count >= SAMPLED_STEPS).run();
    });
  }
  return steps;
}

/** Values that have, between them, each member of each enumeration in a field. */
function examplesOf(field: Field): readonly unknown[] {
  const kind = fieldKind(field);
  const limited = (collection: object) => {
    MAX_SIZES.set(collection, 'max' in kind ? kind.max : undefined);
    return collection;
  };
  switch (kind.kind) {
    case 'word':
      return kind.words;
    case 'list':
      return examplesOf(kind.of).map((item) => limited([item]));
    case 'set':
      return examplesOf(kind.of).map((item) => limited(new Set([item])));
    case 'map':
      return examplesOf(kind.of).flatMap((item) =>
        examplesOf(kind.key).map((key) => limited(new Map([[key, item]]))),
      );
    case 'record':
      return recordExamples(kind.fields);
    default:
      return [{ number: 1, boolean: true, string: ANY_STRING, bytes: BYTES }[kind.kind]];
  }
}

function recordExamples(fields: readonly NamedField[]): readonly object[] {
  const first = Object.fromEntries(fields.map(({ name, field }) => [name, examplesOf(field)[0]]));
  return fields.flatMap(({ name, field, isOptional }) =>
    [...examplesOf(field), ...(isOptional ? [undefined] : [])].map((value) => ({
      ...first,
      [name]: value,
    })),
  );
}

function requireFields(
  fields: readonly FieldPattern[],
  records: readonly object[],
  admits: Admits,
): void {
  for (const { name, path, value } of fields) {
    const examples = Object.hasOwn(records[0] ?? {}, name)
      ? records.map((record) => Reflect.get(record, name))
      : path.reduce<readonly unknown[]>(
          (parents, key) => examplesAt(parents, key, `\`${name}\``, admits),
          records,
        );
    requireLike(value, examples, `\`${name}\``, admits);
  }
}

/** The examples of a part of these values. */
function examplesAt(
  parents: readonly unknown[],
  key: Literal,
  name: string,
  admits: Admits,
): readonly unknown[] {
  const present = withoutNothing(parents);
  const lists = present.filter(Array.isArray);
  if (lists.length > 0 && standsFor(key, 'length')) return [0];
  if (lists.length > 0 && /^\d+$/.test(key.source)) return [undefined, ...lists.flat()];
  const tables = present.filter(entriesOf).map((each) => entriesOf(each) ?? []);
  if (tables.length === 0 && present.length > 0)
    throw new UsageError(`${name} has no part ${key.source}, in values like ${listOf(present)}`);
  const keys = tables.flat().map(([each]) => each);
  const isRecord = present.some((each) => kindOf(each) === 'record');
  const names = new Set(keys);
  const isFixed = isRecord && names.size > 0 && tables.every(({ length }) => length === names.size);
  requireLike(key, keys, `a key in ${name}`, isFixed ? () => false : admits);
  if (isFixed) return parents.map((each) => partOf(each, key));
  return [
    undefined,
    ...(isRecord
      ? present.map((each) => partOf(each, key))
      : tables.flat().map(([, part]) => part)),
  ];
}

/** Throws a UsageError unless the literal can stand for a value of the same type as an example. */
function requireLike(
  literal: Literal,
  all: readonly unknown[],
  name: string,
  admits: Admits,
): void {
  const examples = [...new Set(all)];
  const fail = (problem: string): never => {
    throw new UsageError(`${name} ${problem}`);
  };
  if (literal.kind !== 'prefix' && examples.some((each) => standsFor(literal, each))) return;
  if (literal.kind === 'prefix' || ('text' in literal && /(?:…|\.\.\.)$/.test(literal.text)))
    fail('is cut off; write the whole value, or name a part, as in `log[0].term 1`');
  const alike = examples.filter((each) => hasTypeOf(literal, each));
  const isAdmitted =
    !('text' in literal)
    || alike.some((each) => typeof each !== 'string')
    || admits(literal.text, alike);
  if (withoutNothing(examples).length > 0 && (alike.length === 0 || !isAdmitted))
    fail(
      `is never ${literal.source}, but a value like ${listOf(examples)}. Correct it, or expect what does hold.`,
    );
  if (literal.kind === 'word' && !SIMPLE_WORD.test(literal.text) && !readAs(literal.text, BYTES))
    fail(
      `is compared with the text "${literal.text}". If you mean that, put it in quotation marks.`,
    );
  if ('text' in literal) return;
  const size = 'items' in literal ? literal.items.length : literal.entries.length;
  const max = MAX_SIZES.get(alike[0] as object) ?? size;
  if (size > max) fail(`has at most ${max} elements`);
  if ('items' in literal) {
    const items = alike.flatMap((each) => itemsFor(literal.kind, each) ?? []);
    for (const item of literal.items) requireLike(item, items, `an element of ${name}`, admits);
    return;
  }
  for (const [key, part] of literal.entries)
    requireLike(part, examplesAt(alike, key, name, admits), `${key.source} in ${name}`, admits);
  const missing = Object.keys(alike[0] ?? {}).find(
    (key) =>
      alike.every(
        (each) => kindOf(each) === 'record' && Reflect.get(Object(each), key) !== undefined,
      ) && !literal.entries.some(([each]) => standsFor(each, key)),
  );
  if (missing !== undefined)
    fail(`always has \`${missing}\`. Write all its fields, or name one, as in \`vote.term 1\`.`);
}

function hasTypeOf(literal: Literal, example: unknown): boolean {
  if ('entries' in literal) return entriesOf(example) !== undefined;
  if ('items' in literal) return itemsFor(literal.kind, example) !== undefined;
  if (typeof example !== 'string') return readAs(literal.text, example) !== undefined;
  return !/^(?:nothing|undefined|null|true|false)$/.test(literal.source);
}

const withoutNothing = (values: readonly unknown[]): readonly unknown[] =>
  [...new Set(values)].filter((value) => value !== undefined && value !== null);

const listOf = (examples: readonly unknown[]): string =>
  [...new Set(examples.map((each) => show(each, 60)))].slice(0, MAX_LISTED_EXAMPLES).join(', ');
