/**
 * # Building a behaviour record
 *
 * During a behaviour, draft steps and packets refer to each other directly, and to participants by name. Indices are
 * assigned at the end, so that the first steps of a long behaviour can be dropped.
 */

import type { ObservedIo } from '../../refinement/framework/hostStep.ts';
import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import type { AnyProtocol } from '../simulator/mutation/protocolChanges.ts';
import { explainStep } from './explainStep.ts';
import type {
  BehaviourRecord,
  Participant,
  RecordedFault,
  RecordedPacket,
  RecordedSpec,
  RecordedStep,
  RecordedViolation,
} from './record.ts';

/** By default, a record keeps this many of the latest steps. */
const MAX_STEPS = 100_000;

type Writable<T> = { -readonly [Field in keyof T]: T[Field] };

export interface DraftStep
  extends Writable<Omit<RecordedStep, 'participant' | 'received' | 'sent' | 'dependsOn'>> {
  participant: string;
  received?: DraftPacket | undefined;
  sent: DraftPacket[];
}

export interface DraftPacket
  extends Writable<Omit<RecordedPacket, 'from' | 'to' | 'sentBy' | 'receivedBy' | 'repeats'>> {
  from: string;
  to: string;
  sentBy?: DraftStep;
  receivedBy: DraftStep[];
  repeats?: DraftPacket | undefined;
}

/** `before` and `until` count all steps, including omitted ones. */
export interface DraftFault extends Writable<Omit<RecordedFault, 'participants'>> {
  participants: string[];
}

export interface DraftViolation extends Omit<RecordedViolation, 'step'> {
  readonly step: DraftStep | undefined;
}

type RecordHeader = Pick<BehaviourRecord, 'system' | 'level' | 'source' | 'config'>;

export class RecordBuilder {
  steps: DraftStep[] = [];
  readonly faults: DraftFault[] = [];
  /** The step count when the network healed. */
  healed: number | undefined;
  #omitted = 0;
  #initial: RecordedSpec;
  readonly #participants = new Map<string, Writable<Participant>>();

  readonly #maxSteps: number;

  constructor(initial: RecordedSpec, maxSteps = MAX_STEPS) {
    this.#initial = initial;
    this.#maxSteps = maxSteps;
  }

  /** The number of steps so far, including omitted ones. */
  get count(): number {
    return this.#omitted + this.steps.length;
  }

  /** Ignores a participant whose name is already known. */
  addParticipant(participant: Participant): void {
    const { name } = participant;
    if (!this.#participants.has(name)) this.#participants.set(name, { ...participant });
  }

  add(step: DraftStep): DraftStep {
    if (this.steps.length >= 2 * this.#maxSteps) this.#omit(this.#maxSteps);
    this.steps.push(step);
    return step;
  }

  /** Drops the first `count` steps, and advances the initial states past them. */
  #omit(count: number): void {
    for (const { participant, after, spec } of this.steps.slice(0, count)) {
      const host = this.#participants.get(participant);
      if (host !== undefined && after !== undefined) host.initial = after;
      if (spec !== undefined) this.#initial = spec;
    }
    this.steps = this.steps.slice(count);
    this.#omitted += count;
  }

  finish(header: RecordHeader, violation?: DraftViolation): BehaviourRecord {
    const excess = this.steps.length - this.#maxSteps;
    if (excess > 0) this.#omit(excess);
    const participants = [...this.#participants.values()];
    const participantIndex = new Map(participants.map(({ name }, index) => [name, index]));
    const stepIndex = new Map(this.steps.map((step, index) => [step, index]));
    const drafts = new Set<DraftPacket>();
    for (const { received, sent } of this.steps) {
      if (received !== undefined) drafts.add(received);
      for (const packet of sent) drafts.add(packet);
    }
    const packetIndex = new Map([...drafts].map((packet, index) => [packet, index]));
    const shift = (count: number) => Math.max(0, count - this.#omitted);
    return {
      ...header,
      participants,
      initial: this.#initial,
      steps: this.steps.map(({ participant, received, sent, ...step }) => ({
        ...step,
        participant: participantIndex.get(participant) as number,
        ...(received && { received: packetIndex.get(received) as number }),
        sent: sent.map((packet) => packetIndex.get(packet) as number),
        dependsOn: [],
      })),
      packets: [...drafts].map(({ sentBy, receivedBy, repeats, ...packet }) => ({
        ...packet,
        from: participantIndex.get(packet.from) as number,
        to: participantIndex.get(packet.to) ?? packet.to,
        sentBy: sentBy && stepIndex.get(sentBy),
        receivedBy: receivedBy.flatMap((step) => stepIndex.get(step) ?? []),
        ...(repeats && { repeats: packetIndex.get(repeats) }),
      })),
      faults: this.faults
        .filter(({ until }) => until === undefined || until >= this.#omitted)
        .map(({ participants: names, before, until, ...fault }) => ({
          ...fault,
          participants: names.map((name) => participantIndex.get(name) as number),
          before: shift(before),
          ...(until !== undefined && { until: shift(until) }),
        })),
      omitted: this.#omitted,
      ...(this.healed !== undefined && { healed: shift(this.healed) }),
      ...(violation && {
        violation: { ...violation, step: violation.step && stepIndex.get(violation.step) },
      }),
    };
  }
}

export function draftViolation(violation: BoundaryViolation, step?: DraftStep): DraftViolation {
  const { boundary, place: location, difference, message } = violation;
  const { host, action, step: number, about } = location;
  return {
    step,
    place: { host, action, step: number },
    boundary,
    reason: violation.reason,
    ...(about !== undefined && { about }),
    ...(difference && { difference }),
    message,
  };
}

/** Returns the state that the protocol expects after a violating step, if the action is enabled at all. */
export const expectedStateAfter = (protocol: AnyProtocol, step: DraftStep): unknown =>
  allowedStep(protocol, step)?.state;

/** Returns the protocol step that corresponds to a violating one. Prefers the one that reaches `after`, if given. */
export function allowedStep(
  protocol: AnyProtocol,
  { action, before, received, clock, choice, sent }: DraftStep,
  after?: unknown,
) {
  if (action === undefined || before === undefined) return undefined;
  const packetOf = ({ from: src, to: dst, message: msg }: DraftPacket) => ({ src, dst, msg });
  const taken = { action, before, now: clock, choice, sends: sent.map(packetOf) };
  const packet = received && packetOf(received);
  return explainStep(protocol, { ...taken, packet, after })?.step;
}

export function formatIo(operation: ObservedIo, describe: (bytes: Uint8Array) => string): string {
  switch (operation.type) {
    case 'receive':
      return `receives ${describe(operation.bytes)} from ${operation.src}`;
    case 'timeout':
      return 'receives nothing';
    case 'clock':
      return `reads the clock: ${operation.now}`;
    case 'send':
      return `sends ${describe(operation.bytes)} to ${operation.dst}`;
  }
}
