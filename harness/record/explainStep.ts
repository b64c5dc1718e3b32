/**
 * # Replaying a recorded step
 *
 * Actions are pure functions, so a recorded step can be replayed at any time. The record of an implementation does not
 * contain its choices; they are inferred by finding the choice that reproduces the step.
 */
import type { Action, Step } from '../../protocol/framework/action.ts';
import { choicesOf, guardOf, stepOf } from '../../protocol/framework/steps.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { AnyProtocol } from '../simulator/mutation/protocolChanges.ts';
import type { BehaviourRecord } from './record.ts';
import { nameOf } from './transcript.ts';

/** The known inputs and outputs of a step that a host took. */
export interface TakenStep {
  readonly action: string;
  readonly before: unknown;
  readonly packet: Packet<unknown> | undefined;
  readonly now: number | undefined;
  readonly choice?: unknown;
  readonly sends: readonly Packet<unknown>[];
  /** The host's state after the step, if known. */
  readonly after?: unknown;
}

/** Returns a record's step, or `undefined` unless it was taken by a host whose state is known. */
export function takenStepAt(record: BehaviourRecord, index: number): TakenStep | undefined {
  const {
    action,
    before,
    after,
    clock: now,
    choice,
    received,
    sent = [],
  } = record.steps[index] ?? {};
  if (action === undefined || before === undefined) return undefined;
  const packet = received === undefined ? undefined : packetAt(record, received);
  const sends = sent.map((each) => packetAt(record, each));
  return { action, before, packet, now, choice, sends, after };
}

/** Returns a record's packet in the protocol's form. */
export function packetAt(record: BehaviourRecord, index: number): Packet<unknown> {
  const { from = '', to = '', message } = record.packets[index] ?? {};
  return { src: nameOf(record, from), dst: nameOf(record, to), msg: message };
}

/** A protocol step, with the action and the choice that produce it. */
export interface ExplainedStep {
  readonly action: Action<unknown, unknown>;
  readonly choice: unknown;
  readonly step: Step<unknown, unknown>;
}

/**
 * Returns the protocol step that matches a recorded one, or else another enabled step of the same action. Returns
 * `undefined` if the action is disabled or throws.
 */
export function explainStep(protocol: AnyProtocol, taken: TakenStep): ExplainedStep | undefined {
  try {
    return findProtocolStep(protocol, taken);
  } catch {
    return undefined;
  }
}

function findProtocolStep(protocol: AnyProtocol, taken: TakenStep): ExplainedStep | undefined {
  const action = protocol.actions.find(({ name }) => name === taken.action);
  if (action === undefined) return undefined;
  const { before, packet, now = 0, after, sends } = taken;
  const input = { packet, now };
  let fallback: ExplainedStep | undefined;
  const choices = taken.choice === undefined ? choicesOf(action, before, input) : [taken.choice];
  for (const choice of choices) {
    if (guardOf(action, before, input, choice) !== undefined) continue;
    const candidate = { action, choice, step: stepOf(action, before, input, choice) };
    const isSame =
      equal(candidate.step.sends, sends)
      && (after === undefined || equal(candidate.step.state, after));
    if (isSame) return candidate;
    fallback ??= candidate;
  }
  return fallback;
}
