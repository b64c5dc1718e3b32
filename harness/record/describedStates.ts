/**
 * # Formatting the states of a user-defined system
 *
 * The state of a `defineSystem` host consists of its author's fields and is small enough to show. The states of the
 * built-in protocols are not.
 */

import { show } from '../../spec/framework/difference.ts';
import { equal } from '../../spec/framework/equal.ts';
import { isInstance } from '../../spec/framework/realms.ts';
import { diffFields } from '../simulator/hosts/stateChange.ts';
import { displayNamesIn } from './displayNames.ts';
import type { BehaviourRecord, RecordedStep } from './record.ts';

/** Length limits for one value, for all changes of a step, and for an initial state. */
const MAX_VALUE_CHARS = 50;
const MAX_CHANGES_CHARS = 120;
const MAX_STATE_CHARS = 300;

/** The boundaries that check an implementation: its wire format, steps, atomicity, recovery and application. */
const IMPLEMENTATION_BOUNDARY = /^B[01256]$/;

/** Returns a user-defined host's fields without its timers, or `undefined` for other hosts. */
export function fieldsOf(host: unknown): unknown {
  const { state, timers } = Object(host);
  return timers === undefined ? undefined : state;
}

/** For a long list, shows only the changed items: they are often at the end, where truncation would hide them. */
function formatAssignments(path: string, from: unknown, to: unknown): readonly string[] {
  const isLong = show(to, MAX_VALUE_CHARS + 1).length > MAX_VALUE_CHARS;
  if (isLong && Array.isArray(from) && Array.isArray(to)) {
    const items = to.flatMap((item, index) =>
      index < from.length && equal(item, from[index])
        ? []
        : `${path}[${index}] = ${show(item, MAX_VALUE_CHARS)}`,
    );
    return to.length < from.length ? [`${path}.length = ${to.length}`, ...items] : items;
  }
  if (isLong && isInstance(from, Map) && isInstance(to, Map)) {
    return [...new Set([...from.keys(), ...to.keys()])]
      .filter((key) => !equal(from.get(key), to.get(key)))
      .map(
        (key) => `${path}[${show(key, MAX_VALUE_CHARS)}] = ${show(to.get(key), MAX_VALUE_CHARS)}`,
      );
  }
  return [`${path} = ${show(to, MAX_VALUE_CHARS)}`];
}

/** Names every changed field. If the text would be too long, the longest assignments lose their values. */
function formatChanges(before: unknown, after: unknown): string {
  const fields = diffFields(before, after)
    // States distinguish -0 from 0, but readers do not.
    .filter(({ from, to }) => from !== to)
    .map(({ path, from, to }) => ({
      name: path.slice(1),
      text: formatAssignments(path.slice(1), from, to === 0 ? 0 : to).join(', '),
    }));
  const joined = (): string => fields.map(({ text }) => text).join(', ');
  for (const field of fields.toSorted((a, b) => b.text.length - a.text.length)) {
    const excess = joined().length - MAX_CHANGES_CHARS;
    const length = Math.max(field.text.length - excess - 1, `${field.name} = `.length);
    if (length + 1 < field.text.length) field.text = `${field.text.slice(0, length)}…`;
  }
  return joined();
}

/**
 * Formats a step's changes, such as `at = 2, isDirty = false`. Returns `undefined` if there are none, or if the
 * implementation deviated from its description.
 */
export function changedFields(record: BehaviourRecord, step: RecordedStep): string | undefined {
  const before = fieldsOf(step.before);
  const after = fieldsOf(step.after);
  if (before === undefined || after === undefined) return undefined;
  const { step: violatingStep = -1, boundary = '' } = record.violation ?? {};
  if (record.steps[violatingStep] === step && IMPLEMENTATION_BOUNDARY.test(boundary))
    return undefined;
  return truncatedChanges(before, after);
}

/** Returns a function that adds to each step what it has changed in the `ghost` of a description, if there is one. */
export function ghostRecorder(monitor: {
  readonly ghost: unknown;
}): (step: { ghost?: string | undefined }) => void {
  const read = (): unknown => Object(monitor.ghost).snapshot?.ghost;
  let previous = read();
  return (step) => {
    const ghost = read();
    if (ghost !== previous) step.ghost = truncatedChanges({ ghost: previous }, { ghost });
    previous = ghost;
  };
}

export function truncatedChanges(before: unknown, after: unknown): string | undefined {
  try {
    return formatChanges(before, after) || undefined;
  } catch (error) {
    // A handler may have stored something that cannot be compared.
    if (error instanceof TypeError) return show(after, MAX_CHANGES_CHARS);
    throw error;
  }
}

/** Formats a step's choices, such as `1, "red"`. */
export const chosenValues = ({ chose }: Pick<RecordedStep, 'chose'>): string | undefined =>
  chose?.map((value) => show(value)).join(', ');

/** Formats the hosts' initial states, with the choices made in `initial`. Hosts with equal states share a line. */
export function initialStates(record: BehaviourRecord): readonly string[] {
  const { participants, config, omitted } = record;
  const rename = displayNamesIn(record);
  const chosen: Readonly<Record<string, readonly unknown[]>> = Object(config).initial ?? {};
  const hostsByText = new Map<string, readonly string[]>();
  const hasFirstSteps = omitted === 0;
  for (const { name, initial } of hasFirstSteps ? participants : []) {
    const fields = fieldsOf(initial);
    if (fields === undefined) continue;
    const chose = chosenValues({ chose: chosen[name] });
    const text = `${show(fields, MAX_STATE_CHARS)}${chose === undefined ? '' : `, by choosing ${chose}`}`;
    hostsByText.set(text, [...(hostsByText.get(text) ?? []), rename(name)]);
  }
  return [...hostsByText].map(
    ([text, names]) => `${names.join(', ')} ${names.length > 1 ? 'begin' : 'begins'} with ${text}`,
  );
}
