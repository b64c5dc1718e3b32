/**
 * # The text of a scenario
 *
 * A header of `key: value` lines is followed by one step or command a line. A step is a pattern: it names as many fields
 * and choices as it takes to tell it from the other possible steps.
 */

import { UsageError } from '../../../impl/support/usageError.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { ViewedStep } from '../../explorer/engine/hostsView.ts';
import { type FieldPattern, LineReader, type Literal } from './lineReader.ts';
import { hasFields, hostName, showAll, standsFor } from './literals.ts';

/** A step of a host or client. `name` is that of an action or a message type, and `peer` the packet's other end. */
export interface ScenarioStep {
  readonly who: string;
  readonly verb: 'takes' | 'receives' | 'sends' | 'restarts';
  readonly name: string;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly peer?: string | undefined;
  readonly chose: readonly unknown[];
  /** What the host's clock reads. */
  readonly clock?: number | undefined;
}

export interface StepPattern extends Omit<ScenarioStep, 'fields' | 'chose'> {
  readonly fields: readonly FieldPattern[];
  readonly chose: readonly Literal[];
  /** As it was written, without the clock reading. */
  readonly source: string;
}

/** A goal of `sometimes`, fields of a host's state, or a packet that a host has sent. */
export type Condition = { readonly isNegated: boolean } & (
  | { readonly goal: string }
  | { readonly host: string; readonly fields: StepPattern['fields'] }
  | { readonly sent: StepPattern }
);

export type Command =
  | { readonly kind: 'step' | 'impossible'; readonly step: StepPattern }
  | { readonly kind: 'expect' | 'reach'; readonly conditions: readonly Condition[] }
  | { readonly kind: 'deliver'; readonly hosts: readonly string[] }
  | { readonly kind: 'wait'; readonly ms: number }
  | {
      readonly kind: 'heal';
      readonly seed: number;
      readonly clocks: readonly number[];
      readonly without: readonly string[];
    };

export interface ScenarioLine {
  /** Such as `lost.scenario:12: a restarts`. */
  readonly location: string;
  readonly command: Command;
}

export interface ScenarioHeader {
  /** The path of the description's module, relative to the scenario. */
  system?: string;
  level?: 'impl' | 'protocol';
  hosts?: number;
  settings?: readonly FieldPattern[];
  /** The values that each host chooses in `initial`. */
  initial?: Readonly<Record<string, readonly Literal[]>>;
}

export interface Scenario extends Readonly<ScenarioHeader> {
  readonly name: string;
  readonly lines: readonly ScenarioLine[];
}

const KEYWORDS =
  /^(?:impossible|expect|reach|deliver|wait|heal|not|restarts|receives|sends|sent|sets|choosing|chooses|at|[A-Z])$/;

/** Throws a UsageError that names the line. */
export function parseScenario(name: string, text: string): Scenario {
  const header: ScenarioHeader = {};
  const lines: ScenarioLine[] = [];
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    const reader = new LineReader(line);
    if (reader.isAtEnd) continue;
    const location = `${name}:${index + 1}: ${line.trim()}`;
    try {
      const key = reader.take(/^\w+:/)?.slice(0, -1);
      if (lines.at(-1)?.command.kind === 'heal') throw new SyntaxError('`heal` must be last');
      if (key === undefined) lines.push({ location, command: parseCommand(reader) });
      else if (lines.length > 0) throw new SyntaxError('the header must precede the steps');
      else if (Object.hasOwn(header, key)) throw new SyntaxError(`the header has \`${key}\` twice`);
      else Object.assign(header, parseHeader(key, reader));
      if (!reader.isAtEnd)
        reader.fail(FORMS[key ?? lines.at(-1)?.command.kind ?? ''] ?? 'it ends before that');
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw new UsageError(`${location}\n  ${error.message}`);
    }
  }
  if (lines.length === 0) throw new UsageError(`the scenario ${name} has no steps`);
  return { ...header, name, lines };
}

function parseHeader(key: string, reader: LineReader): ScenarioHeader {
  switch (key) {
    case 'system':
      // A path may contain `#1`, so here a comment needs a space after its mark, too.
      return { system: reader.quoted() ?? reader.take(/^.*?(?=\s#\s|$)/) ?? '' };
    case 'hosts':
      return { hosts: parseNumber(reader) };
    case 'settings':
      return { settings: reader.fields() };
    case 'level': {
      const level = reader.name();
      if (level === 'impl' || level === 'protocol') return { level };
      throw new SyntaxError('the level must be impl or protocol');
    }
    case 'initial': {
      const hosts = reader.list(() => [
        parseHost(reader),
        reader.list(() => reader.value(), reader.take(/^\(/)),
      ]);
      return { initial: Object.fromEntries(hosts) };
    }
    default:
      throw new SyntaxError('the header has system, level, hosts, settings and initial');
  }
}

function parseCommand(reader: LineReader): Command {
  const kind = reader.keyword('impossible', 'expect', 'reach', 'deliver', 'wait', 'heal') ?? 'step';
  const hosts = () => reader.list(() => parseHosts(reader)).flat();
  switch (kind) {
    case 'expect':
    case 'reach':
      if (reader.isAtEndOfItem) throw new SyntaxError(`\`${kind}\` needs a condition`);
      return { kind, conditions: reader.list(() => parseConditions(reader)).flat() };
    case 'deliver':
      return { kind, hosts: hosts() };
    case 'wait':
      return { kind, ms: parseNumber(reader) };
    case 'heal':
      return {
        kind,
        seed: /^\d/.test(reader.rest) ? parseNumber(reader) : 0,
        clocks: reader.keyword('at') ? reader.list(() => parseClock(reader)) : [],
        without: reader.take(/^without\s+(?=[^\s#])/) ? hosts() : [],
      };
    default:
      return { kind, step: parseStep(reader) };
  }
}

const STEP_FORMS =
  'a step is `a ACTION`, `a receives TYPE(FIELD VALUE) from b`, `client1 sends TYPE to a` or `a restarts`';
const CONDITION_FORMS =
  'a condition is `"GOAL"`, `a(FIELD VALUE)` or `a sent TYPE to b`, and commas separate them';

/** What to write, by the kind of a line. */
const FORMS: Readonly<Record<string, string>> = {
  step: STEP_FORMS,
  impossible: STEP_FORMS,
  expect: CONDITION_FORMS,
  reach: CONDITION_FORMS,
  heal: 'write `heal`, `heal SEED` or `heal SEED at CLOCK, …`, and then `without HOST, …` if any stay down',
};

function parseStep(reader: LineReader): StepPattern {
  const start = reader.rest;
  const who = parseHost(reader);
  const verb = reader.keyword('restarts', 'receives', 'sends') ?? 'takes';
  const subject =
    verb === 'receives' || verb === 'sends'
      ? parseMessage(reader)
      : { name: verb === 'takes' ? reader.name(STEP_FORMS) : '', fields: [] };
  const hasPeer =
    verb === 'sends' ? reader.keyword('to') : verb === 'receives' && reader.keyword('from');
  const peer = hasPeer ? parseHost(reader) : undefined;
  const hasChoices =
    (verb === 'takes' || verb === 'receives') && reader.take(/^,?\s*choos(?:ing|es)\b/);
  const chose = hasChoices ? reader.list(() => reader.value()) : [];
  const source = reader.since(start);
  const clock = reader.keyword('at') && parseClock(reader);
  return { who, verb, ...subject, peer, chose, source, clock };
}

/** Parses `vote`, `vote(term 1)` or `{type: "vote", term: 1}`. */
function parseMessage(reader: LineReader): Pick<StepPattern, 'name' | 'fields'> {
  if (!reader.take(/^\{/))
    return { name: reader.name(STEP_FORMS), fields: reader.take(/^\(/) ? reader.fields('(') : [] };
  const fields = reader.fields('{');
  const type = fields.find(({ name }) => name === 'type')?.value;
  if (type === undefined || !('text' in type)) throw new SyntaxError('a message needs its `type`');
  return { name: type.text, fields: fields.filter(({ value }) => value !== type) };
}

/** `a sent vote to b c` is one condition for each receiver. */
function parseConditions(reader: LineReader): readonly Condition[] {
  const isNegated = reader.keyword('not') !== undefined;
  const start = reader.rest;
  const goal = reader.name(CONDITION_FORMS);
  if (reader.isAtEndOfItem) return [{ isNegated, goal }];
  reader.rest = start;
  const who = parseHost(reader);
  if (reader.keyword('sent', 'sends')) {
    const sent = { who, verb: 'sends', ...parseMessage(reader), chose: [], source: '' } as const;
    const peers = reader.keyword('to') ? parseHosts(reader) : [undefined];
    return peers.map((peer) => ({ isNegated, sent: { ...sent, peer } }));
  }
  const fields = reader.fields(
    reader.keyword('sets') ?? reader.take(/^[({]/) ?? reader.fail(CONDITION_FORMS),
  );
  if (fields.length === 0) throw new SyntaxError(CONDITION_FORMS);
  return [{ isNegated, host: who, fields }];
}

const parseHost = (reader: LineReader): string =>
  reader.quoted() ?? hostName(reader.name('a host is missing'));

function parseHosts(reader: LineReader): readonly string[] {
  const first = parseHost(reader);
  return reader.isAtEndOfItem ? [first] : [first, ...parseHosts(reader)];
}

function parseNumber(reader: LineReader, form = /^\d+(?:_\d+)*(?=[\s,#]|$)/): number {
  const number = Number(reader.take(form)?.replaceAll('_', ''));
  return Number.isSafeInteger(number) ? number : reader.fail('write a whole number, such as 100');
}

const parseClock = (reader: LineReader): number =>
  parseNumber(reader, /^-?\d+(?:_\d+)*(?=[\s,#]|$)/);

/** Quotes a name that would be read as something else. */
export const formatName = (name: string): string =>
  /^[\w.-]+$/.test(name) && !KEYWORDS.test(name) ? name : JSON.stringify(name);

export const formatFields = (fields: ScenarioStep['fields']): string =>
  Object.entries(fields)
    .map(([name, value]) => `${formatName(name)} ${showAll(value)}`)
    .join(', ');

export function formatStep({ who, verb, name, fields, peer, chose, clock }: ScenarioStep): string {
  const inner = formatFields(fields);
  return [
    formatName(who),
    ...(verb === 'takes' ? [] : [verb]),
    ...(verb === 'restarts' ? [] : [formatName(name) + (inner && `(${inner})`)]),
    ...(peer === undefined ? [] : [verb === 'sends' ? 'to' : 'from', formatName(peer)]),
    ...(chose.length === 0 ? [] : ['choosing', chose.map(showAll).join(', ')]),
    ...(clock === undefined ? [] : ['at', clock]),
  ].join(' ');
}

/** The pattern that names all fields and choices of a step. */
export const patternOf = (step: ScenarioStep): StepPattern =>
  parseStep(new LineReader(formatStep(step)));

export const hasChoices = (chose: readonly unknown[], pattern: StepPattern): boolean =>
  pattern.chose.every((literal, index) => index < chose.length && standsFor(literal, chose[index]));

export const matches = (step: ScenarioStep, pattern: StepPattern): boolean =>
  step.who === pattern.who
  && step.verb === pattern.verb
  && step.name === pattern.name
  && (pattern.peer ?? step.peer) === step.peer
  && hasFields(step.fields, pattern.fields)
  && hasChoices(step.chose, pattern);

/** The step in which a packet is sent or received. */
export function packetStep(
  verb: 'sends' | 'receives',
  { src, dst, msg }: { readonly src: string; readonly dst: string; readonly msg: unknown },
  chose: readonly unknown[] = [],
): ScenarioStep {
  const { type: name, ...fields } = Object(msg);
  const [who, peer] = verb === 'sends' ? [src, dst] : [dst, src];
  return { who, verb, name, fields, peer, chose };
}

/** Converts a step of the simulator or the explorer. A client's has the index -1. */
export function hostStep({
  who,
  host,
  action,
  packet,
  sends: [sent],
  chose = [],
}: Omit<ViewedStep, 'now' | 'choice'>): ScenarioStep {
  if (host < 0 && sent !== undefined) return packetStep('sends', sent);
  if (packet !== undefined) return packetStep('receives', packet, chose);
  if (action === RESTART) return { who, verb: 'restarts', name: '', fields: {}, chose: [] };
  return { who, verb: 'takes', name: handlerOfAction(action), fields: {}, chose };
}
