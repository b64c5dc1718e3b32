/**
 * # ITF traces
 *
 * Writes a behaviour in the Informal Trace Format (ADR 15 of Apalache): a sequence of states, each with the step that
 * led to it, under the names that Quint uses. The variables are `hosts`, the state of each host, and `spec`, the state
 * of the specification.
 */

import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { BehaviourRecord, RecordedStep } from '../../record/record.ts';
import { type ItfValue, toItfValue } from './itfValue.ts';
import { snapshotsOf } from './snapshot.ts';

export const ACTION = 'mbt::actionTaken';
export const PICKS = 'mbt::nondetPicks';

export interface ItfTrace {
  readonly '#meta': {
    readonly format: 'ITF';
    readonly 'format-description': string;
    readonly description: string;
    /** Lets `ironfleet replay` reproduce the behaviour. */
    readonly ironfleet?: CampaignFailure | undefined;
  };
  readonly vars: readonly string[];
  readonly states: readonly Readonly<Record<string, ItfValue>>[];
  readonly loop?: number;
}

/** ITF stores every state in full, so only the end of a long behaviour is written. */
const MAX_STATES = 1_000;

/** Serialises a trace, one state per line. */
export function* linesOfItf({ states, ...head }: ItfTrace): Iterable<string> {
  yield `${JSON.stringify(head).slice(0, -1)},"states":[`;
  for (const [index, state] of states.entries()) {
    yield `${JSON.stringify(state)}${index + 1 < states.length ? ',' : ''}`;
  }
  yield ']}';
}

/** `replay` is the failure that produced the record, if any. */
export function toItf(record: BehaviourRecord, replay?: CampaignFailure): ItfTrace {
  const { system, steps, violation, cycle } = record;
  // A step changes little of the global state, so conversions are cached.
  const cache = new WeakMap<object, ItfValue>();
  const convert = (state: unknown): ItfValue => {
    if (typeof state !== 'object' || state === null) return toItfValue(state);
    const converted = cache.get(state) ?? toItfValue(state);
    cache.set(state, converted);
    return converted;
  };
  const first = Math.max(0, steps.length + 1 - MAX_STATES);
  const states: Record<string, ItfValue>[] = [];
  let index = 0;
  for (const { hosts, spec } of snapshotsOf(record)) {
    if (index >= first) {
      states.push({
        '#meta': { index: index + record.omitted },
        hosts: { '#map': Object.entries(hosts).map(([name, state]) => [name, convert(state)]) },
        spec: convert(spec),
        ...stepVariables(record, steps[index - 1]),
      });
    }
    index++;
  }
  return {
    '#meta': {
      format: 'ITF',
      'format-description': 'https://apalache-mc.org/docs/adr/015adr-trace.html',
      description: violation?.message ?? `a behaviour of ${system}`,
      ...(replay && { ironfleet: replay }),
    },
    vars: ['hosts', 'spec', ACTION, PICKS],
    states,
    ...(cycle !== undefined && cycle >= first && { loop: cycle - first }),
  };
}

/** The step that led to a state, as `quint run --mbt` writes it. */
function stepVariables(
  { system, participants, packets }: BehaviourRecord,
  step: RecordedStep | undefined,
): Readonly<Record<string, ItfValue>> {
  const { participant = -1, action, clock, choice, received = -1 } = step ?? {};
  const packet = packets[received];
  const picks = {
    host: participants[participant]?.name,
    from: packet && participants[packet.from]?.name,
    message: packet?.message,
    clock,
    choice,
  };
  return {
    [ACTION]: step === undefined ? 'init' : storedActionNames(system).encode(action ?? 'send'),
    [PICKS]: Object.fromEntries(
      Object.entries(picks).map(([name, value]) => [
        name,
        value === undefined ? toItfValue(value) : { tag: 'Some', value: toItfValue(value) },
      ]),
    ),
  };
}
