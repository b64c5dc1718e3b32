/**
 * # The states of a described system, in words
 *
 * A description's states are its author's own fields, and few enough to be shown. Those of the built-in protocols are not.
 */
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { diffFields } from '../../simulation/stateChange.ts';
import type { BehaviourRecord, RecordedStep } from './record.ts';

/** How many characters are shown of a value, of all that a step changed, and of an initial state. */
const MAX_VALUE = 50;
const MAX_CHANGES = 120;
const MAX_STATE = 300;

/** The fields of a described host, without its timers; nothing for other hosts. */
function fieldsOf(host: unknown): unknown {
  const { state, timers } = Object(host);
  return timers === undefined ? undefined : state;
}

/** A long list is shown by the items that changed, because they are often its last. */
function assignments(path: string, from: unknown, to: unknown): readonly string[] {
  const isLong = show(to, MAX_VALUE + 1).length > MAX_VALUE;
  if (isLong && Array.isArray(from) && Array.isArray(to)) {
    const items = to.flatMap((item, index) =>
      index < from.length && equal(item, from[index])
        ? []
        : `${path}[${index}] = ${show(item, MAX_VALUE)}`,
    );
    return to.length < from.length ? [`${path}.length = ${to.length}`, ...items] : items;
  }
  if (isLong && from instanceof Map && to instanceof Map) {
    return [...new Set([...from.keys(), ...to.keys()])]
      .filter((key) => !equal(from.get(key), to.get(key)))
      .map((key) => `${path}[${show(key, MAX_VALUE)}] = ${show(to.get(key), MAX_VALUE)}`);
  }
  return [`${path} = ${show(to, MAX_VALUE)}`];
}

function formatChanges(before: unknown, after: unknown): string {
  try {
    return diffFields(before, after)
      .flatMap(({ path, from, to }) => assignments(path.slice(1), from, to))
      .join(', ');
  } catch (error) {
    // A handler may have stored something that cannot be compared.
    if (error instanceof TypeError) return show(after);
    throw error;
  }
}

/**
 * What a step changed, such as `at = 2, isDirty = false`. Undefined where its packets and the specification's state
 * explain it, or where a running host did something other than its description.
 */
export function changedFields(record: BehaviourRecord, step: RecordedStep): string | undefined {
  const [before, after] = [fieldsOf(step.before), fieldsOf(step.after)];
  if (before === undefined || after === undefined) return undefined;
  if (record.initial.text !== '' && step.sent.length > 0) return undefined;
  const { step: refused = -1, boundary = '' } = record.refusal ?? {};
  if (record.steps[refused] === step && /^B[01256]$/.test(boundary)) return undefined;
  const text = formatChanges(before, after);
  if (text === '') return undefined;
  return text.length > MAX_CHANGES ? `${text.slice(0, MAX_CHANGES - 1)}…` : text;
}

/** What a step chose, such as `1, "red"`. */
export const chosenValues = ({ chose }: Pick<RecordedStep, 'chose'>): string | undefined =>
  chose?.map((value) => show(value)).join(', ');

/** How the hosts of a described system begin, and what they chose in `initial`. Hosts that begin alike share a line. */
export function initialStates({
  participants,
  config,
  omitted,
}: BehaviourRecord): readonly string[] {
  const chosen: Readonly<Record<string, readonly unknown[]>> = Object(config).initial ?? {};
  const hostsByText = new Map<string, readonly string[]>();
  for (const { name, initial } of omitted === 0 ? participants : []) {
    const fields = fieldsOf(initial);
    if (fields === undefined) continue;
    const chose = chosenValues({ chose: chosen[name] });
    const text = `${show(fields, MAX_STATE)}${chose === undefined ? '' : `, by choosing ${chose}`}`;
    hostsByText.set(text, [...(hostsByText.get(text) ?? []), name]);
  }
  return [...hostsByText].map(
    ([text, names]) => `${names.join(', ')} ${names.length > 1 ? 'begin' : 'begins'} with ${text}`,
  );
}
