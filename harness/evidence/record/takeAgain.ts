/**
 * # A recorded step, taken once more
 *
 * Actions are pure functions, so a step of a record can be taken again at any time. A record of hosts
 * that run does not say what they chose; the choice is the one that explains what they did.
 */
import type { Action, Protocol, Step } from '../../../protocol/framework/action.ts';
import { choicesOf, guardOf, stepOf } from '../../../protocol/framework/steps.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { BehaviourRecord } from './record.ts';
import { nameOf } from './story.ts';

/** A protocol whose types are not known. */
export interface AnyProtocol
  extends Pick<
    Protocol<unknown, unknown>,
    'name' | 'hosts' | 'actions' | 'init' | 'describe' | 'mayRestart'
  > {
  restart?(state: unknown): unknown;
}

/** A step that a host has taken, as far as it is known. */
export interface TakenStep {
  readonly action: string;
  readonly before: unknown;
  readonly packet: Packet<unknown> | undefined;
  readonly now: number | undefined;
  readonly choice?: unknown;
  readonly sends: readonly Packet<unknown>[];
  /** The host's state after it; nothing where it is not known. */
  readonly after?: unknown;
}

/** A step of a record; nothing if it is none of a host whose state is known. */
export function takenAt(record: BehaviourRecord, place: number): TakenStep | undefined {
  const {
    action,
    before,
    after,
    clock: now,
    choice,
    received,
    sent = [],
  } = record.steps[place] ?? {};
  if (action === undefined || before === undefined) return undefined;
  const packet = received === undefined ? undefined : packetAt(record, received);
  const sends = sent.map((each) => packetAt(record, each));
  return { action, before, packet, now, choice, sends, after };
}

/** A packet of a record, as hosts send it. */
export function packetAt(record: BehaviourRecord, place: number): Packet<unknown> {
  const { from = '', to = '', message } = record.packets[place] ?? {};
  return { src: nameOf(record, from), dst: nameOf(record, to), msg: message };
}

/** A step of the protocol with all that it was given. */
export interface ExplainedStep {
  readonly action: Action<unknown, unknown>;
  readonly choice: unknown;
  readonly step: Step<unknown, unknown>;
}

/**
 * The step of the protocol that a recorded one is. Where none does the same, it is one that the protocol
 * allows instead; nothing if it allows none, or breaks down.
 */
export function explain(protocol: AnyProtocol, taken: TakenStep): ExplainedStep | undefined {
  try {
    return find(protocol, taken);
  } catch {
    return undefined;
  }
}

function find(protocol: AnyProtocol, taken: TakenStep): ExplainedStep | undefined {
  const action = protocol.actions.find(({ name }) => name === taken.action);
  if (action === undefined) return undefined;
  const { before, packet, now = 0, after, sends } = taken;
  const given = { packet, now };
  let instead: ExplainedStep | undefined;
  const choices = taken.choice === undefined ? choicesOf(action, before, given) : [taken.choice];
  for (const choice of choices) {
    if (guardOf(action, before, given, choice) !== undefined) continue;
    const found = { action, choice, step: stepOf(action, before, given, choice) };
    const isSame =
      equal(found.step.sends, sends) && (after === undefined || equal(found.step.state, after));
    if (isSame) return found;
    instead ??= found;
  }
  return instead;
}
