/** # Converts a behaviour record to the JSON that a report page embeds */

import { terminalLine } from '../../../impl/support/terminalText.ts';
import {
  type Boundary,
  describeBoundary,
  formatBoundary,
} from '../../../refinement/framework/violation.ts';
import { isBinary, show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { withoutRepetition } from '../../../spec/framework/verdict.ts';
import {
  clausesOf,
  findAction,
  findClause,
  findHostAction,
  loadedSources,
  type Source,
} from '../../campaign/counterexamples/sourceLocation.ts';
import { causalSlice } from '../../record/causalSlice.ts';
import { outputOf, withConnectionLanes } from '../../record/connections.ts';
import { withDisplayNames } from '../../record/displayNames.ts';
import type { BehaviourRecord, RecordedViolation } from '../../record/record.ts';
import { effectsOf, formatEffects } from '../../record/transcript.ts';
import type {
  PageBehaviour,
  PageStep,
  PageValue,
  PageViolation,
  SourceNote,
  SourceNotes,
  ValueChange,
} from './pageData.ts';
import { commentedNames, noteAt } from './sourceNotes.ts';
import { stepAnchors } from './stepAnchors.ts';

export function behaviourData(
  original: BehaviourRecord,
  sources: readonly Source[] = loadedSources(original.system),
): PageBehaviour {
  const record = withConnectionLanes(withDisplayNames(original));
  const { connections, statements } = record;
  const { system, level, source, faults, omitted, healed, cycle, initial, violation } = record;
  const steps = stepsOf(record);
  const hasSpec = initial.text !== '' || steps.some(({ specText }) => specText !== undefined);
  const { distances, near } = causalSlice(original);
  const packets = record.packets.map(({ message, ...packet }) => ({
    ...packet,
    type: typeOf(message),
  }));
  return {
    system,
    level,
    source,
    mistake: record.mistake,
    faults,
    omitted,
    healed,
    cycle,
    steps,
    packets,
    ...(statements && { connections, statements }),
    participants: record.participants.map(({ initial: state, ...participant }) => ({
      ...participant,
      ...(state !== undefined && { initial: toPageValue(state) }),
    })),
    initial: hasSpec ? { state: toPageValue(initial.state), text: initial.text } : undefined,
    violation: violation && violationData(violation, level, sources),
    led: { distances: [...distances], near },
    notes: notesOf(sources, steps, new Set(packets.flatMap(({ type }) => type ?? []))),
  };
}

function typeOf(message: unknown): string | undefined {
  const { type } = Object(message) as { readonly type?: unknown };
  return typeof type === 'string' ? type : undefined;
}

/** Replaces the states in each step with a diff against the previous state. */
function stepsOf(record: BehaviourRecord): readonly PageStep[] {
  const { participants, steps, initial } = record;
  const states = participants.map((participant) => participant.initial);
  let spec = initial;
  const anchors = stepAnchors(record);
  return steps.map((recorded, index) => {
    const { before, after, spec: nextSpec, choice, chose, waitsFor, ...step } = recorded;
    const effects = formatEffects(effectsOf(record, recorded));
    const changed = after === undefined ? [] : diffValues(states[step.participant], after);
    if (after !== undefined) states[step.participant] = after;
    const previous = spec;
    spec = nextSpec ?? spec;
    // Prefer the chosen values (`chose`) to their identifier (`choice`). A single value is not shown as a list.
    const chosen = chose ?? choice;
    const shownChoice = chose?.length === 1 ? chose[0] : chosen;
    const isNextStateUnknown = before !== undefined && after === undefined;
    return {
      ...step,
      anchor: anchors[index] ?? '',
      ...(waitsFor && { output: outputOf(record, recorded) }),
      ...(chosen !== undefined && { choice: toPageValue(shownChoice) }),
      ...(effects.length > 0 && { effects }),
      changes: changed,
      ...(isNextStateUnknown && { isOpen: true }),
      specChanges: diffValues(previous.state, spec.state),
      ...(spec.text !== previous.text && { specText: spec.text }),
    };
  });
}

const isClauseLine = (line: string): boolean => /^\s*✗/.test(line);

function violationData(
  { step, boundary, place: location, reason, message, values }: RecordedViolation,
  level: string,
  sources: readonly Source[],
): PageViolation {
  // For a liveness violation, `host` names the properties that were awaited, so their source can be found.
  const awaited = boundary === 'liveness' ? location?.host : undefined;
  const clause = findClause(sources, reason, awaited);
  const clauses = clausesOf(withoutRepetition(reason)).toReversed();
  // The innermost clause of a missed deadline is not the property, but says who missed it.
  const isDeadline = awaited !== undefined && clauses.length > 1;
  const lines = message.split('\n').slice(1);
  const missed = isDeadline ? lines.filter(isClauseLine).slice(-1) : [];
  return {
    step,
    boundary,
    between: describeBoundary(boundary as Boundary, level),
    boundaryLabel: boundary && formatBoundary(boundary, { level }),
    clauses: isDeadline ? clauses.slice(0, -1) : clauses,
    // The printed violation, without its headline and its clauses (marked ✗), which the page shows separately.
    facts: [...missed, ...lines.filter((line) => !isClauseLine(line))]
      .map((line) => line.replace(/^\s*✗/, '').trim())
      .join('\n'),
    values,
    note: clause && noteAt(clause),
  };
}

/** Collects the source comments on the actions, fields and message types that occur in the steps. */
function notesOf(
  sources: readonly Source[],
  steps: readonly PageStep[],
  types: ReadonlySet<string>,
): SourceNotes {
  const actions = new Set(steps.flatMap(({ action }) => action ?? []));
  const fields = new Set(
    steps.flatMap(({ changes: changed, specChanges, dependsOn }) => [
      ...[...changed, ...specChanges].flatMap(({ path }) => path),
      ...dependsOn.flatMap(({ field }) => field?.split('.') ?? []),
    ]),
  );
  const inProtocol = sources.filter(({ path, isBuiltIn }) => !isBuiltIn || /^protocol/.test(path));
  // The first comment on a name wins, so the protocol's sources and the user's own go first.
  const comments = commentedNames([...inProtocol, ...sources]);
  const pick = (names: ReadonlySet<string>, commentsByName: ReadonlyMap<string, string>) =>
    Object.fromEntries([...commentsByName].filter(([name]) => names.has(name)));
  return {
    actions: Object.fromEntries(
      [...actions].flatMap((action): readonly [string, readonly SourceNote[]][] => {
        const locations = [findAction(sources, action), findHostAction(sources, action)];
        return [[action, locations.flatMap((location) => (location ? noteAt(location) : []))]];
      }),
    ),
    fields: pick(fields, comments.fields),
    messages: pick(types, comments.messages),
  };
}

// Values for the page. States are plain data of many kinds, and the page receives them as JSON. It receives only the
// diff of each step, and the browser reconstructs the full states.

/** How many items of a value, and how many characters of a text, are shown on a page. */
const MAX_ITEMS = 500;
const MAX_TEXT_LENGTH = 500;

/** Converts any value to JSON. A large value is truncated, with a marker for the omitted part. */
export function toPageValue(value: unknown): PageValue {
  const fields = fieldsOf(value);
  if (fields !== undefined) {
    const visible = fields
      .slice(0, MAX_ITEMS)
      .map(([key, item]) => [key, toPageValue(item)] as const);
    const omitted = fields.length - visible.length;
    return Object.fromEntries(omitted > 0 ? [...visible, ['…', `${omitted} more`]] : visible);
  }
  const items = itemsOf(value);
  if (items !== undefined) {
    const visible = items.slice(0, MAX_ITEMS).map(toPageValue);
    return items.length > visible.length
      ? [...visible, `… ${items.length - visible.length} more`]
      : visible;
  }
  if (value === null || typeof value === 'boolean' || Number.isFinite(value))
    return value as PageValue;
  if (typeof value !== 'string' || isBinary(value)) return show(value, MAX_TEXT_LENGTH);
  return value.length > MAX_TEXT_LENGTH
    ? `${value.slice(0, MAX_TEXT_LENGTH)}… ${value.length} characters`
    : value;
}

/** The items of a list or a set. */
function itemsOf(value: unknown): readonly unknown[] | undefined {
  const kind = kindOf(value);
  return kind === 'array' || kind === 'log' || kind === 'set'
    ? [...(value as Iterable<unknown>)]
    : undefined;
}

/** Returns the entries of a record or a map. Undefined record fields are skipped. */
function fieldsOf(value: unknown): readonly (readonly [key: string, value: unknown])[] | undefined {
  switch (kindOf(value)) {
    case 'record':
      return Object.entries(value as object).filter(([, field]) => field !== undefined);
    case 'map':
    case 'orderedMap':
      return Array.from(value as Iterable<readonly [unknown, unknown]>, ([key, item]) => [
        terminalLine(typeof key === 'string' ? key : show(key)),
        item,
      ]);
    default:
      return undefined;
  }
}

/** Returns the differences between two values, each at the deepest possible path. */
export function diffValues(
  before: unknown,
  after: unknown,
  path: readonly string[] = [],
): readonly ValueChange[] {
  if (before === after) return [];
  const added = addedItems(before, after);
  if (added !== undefined) {
    return added.map(([index, item]) => ({
      path: [...path, String(index)],
      after: toPageValue(item),
    }));
  }
  const oldParts = partsOf(before, after);
  const newParts = partsOf(after, before);
  if (oldParts === undefined || newParts === undefined || kindOf(before) !== kindOf(after)) {
    if (equal(before, after)) return [];
    return [
      {
        path,
        ...(before !== undefined && { before: toPageValue(before) }),
        ...(after !== undefined && { after: toPageValue(after) }),
      },
    ];
  }
  return [...new Set([...oldParts.keys(), ...newParts.keys()])].flatMap((key) =>
    diffValues(oldParts.get(key), newParts.get(key), [...path, key]),
  );
}

/** If `after` only appends to the list `before`, returns the new items with their indices. */
function addedItems(
  before: unknown,
  after: unknown,
): readonly (readonly [index: number, item: unknown])[] | undefined {
  const oldParts = itemsOf(before);
  const newParts = itemsOf(after);
  if (oldParts === undefined || newParts === undefined || kindOf(before) !== kindOf(after))
    return undefined;
  const isLonger =
    newParts.length > oldParts.length
    && oldParts.every((item, index) => equal(item, newParts[index]));
  return isLonger ? [...newParts.entries()].slice(oldParts.length) : undefined;
}

/** Returns the parts that can be diffed separately. A list has them only if its items are records and none shifts. */
function partsOf(value: unknown, other: unknown): ReadonlyMap<string, unknown> | undefined {
  const isTable =
    Array.isArray(value)
    && value.length === Object(other).length
    && value.every((item) => kindOf(item) === 'record');
  const fields = isTable ? Object.entries(value) : fieldsOf(value);
  return fields && new Map(fields);
}
