/**
 * # Snapshots of a system
 *
 * Exported traces consist of snapshots, and the traces of models are compared with them.
 */
import type { BehaviourRecord } from '../../record/record.ts';

export interface TraceSnapshot {
  /** The state of each host, by its name. */
  readonly hosts: Readonly<Record<string, unknown>>;
  readonly spec: unknown;
}

/** A handler-based host wraps the user's state together with timing data. Returns the user's state. */
export function unwrapState(state: unknown): unknown {
  const { me, since, state: inner, error } = Object(state);
  if (typeof me !== 'string' || typeof since !== 'number') return state;
  return error === undefined ? inner : { ...inner, error };
}

/** Yields the initial state and the state after each step. A violating step, if any, is the last. */
export function* snapshotsOf(record: BehaviourRecord): Iterable<TraceSnapshot> {
  const { participants, initial, steps } = record;
  let spec = initial.state;
  let hosts: TraceSnapshot['hosts'] = Object.fromEntries(
    participants.flatMap(({ kind, name, initial: state }) =>
      kind === 'host' ? [[name, unwrapState(state)]] : [],
    ),
  );
  yield { hosts, spec };
  for (const { participant, after, spec: next } of steps) {
    const { kind, name = '' } = participants[participant] ?? {};
    if (kind === 'host' && after !== undefined) hosts = { ...hosts, [name]: unwrapState(after) };
    if (next !== undefined) spec = next.state;
    yield { hosts, spec };
  }
}
