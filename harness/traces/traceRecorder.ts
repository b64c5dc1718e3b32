/**
 * # Recording a checked trace
 *
 * Builds a behaviour record from the steps of real servers, in the causal order in which the monitor checks them. Each
 * method's `check` callback passes the step to the monitor.
 */
import type { ObservedStep } from '../../refinement/framework/hostStep.ts';
import type { Monitor, Refinement } from '../../refinement/framework/monitor.ts';
import { PacketKeys } from '../../refinement/framework/packetKeys.ts';
import { RESTART, type SystemStep } from '../../refinement/framework/systemRefinement.ts';
import { type BoundaryViolation, HostViolation } from '../../refinement/framework/violation.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { withDependencies } from '../record/dependencies.ts';
import { ghostRecorder } from '../record/describedStates.ts';
import type { BehaviourRecord, RecordedSpec } from '../record/record.ts';
import {
  type DraftPacket,
  type DraftStep,
  draftViolation,
  expectedStateAfter,
  formatIo,
  RecordBuilder,
} from '../record/recordBuilder.ts';
import { isOfClass } from '../simulator/isOfClass.ts';
import { ReplyViolation } from './replies/replyCheck.ts';

/** Only this many of the latest steps are kept. */
const MAX_STEPS = 10_000;

export class TraceRecorder<Impl, State, Message, Ghost, Spec> {
  readonly #refinement: Refinement<Impl, State, Message, Ghost, Spec>;
  readonly #monitor: Monitor<Impl, State, Message, Ghost, Spec>;
  readonly #showSpec: (spec: Spec) => string;
  readonly #builder: RecordBuilder;
  readonly #recordGhost: (step: DraftStep) => void;
  #spec: RecordedSpec;
  readonly #keys = new PacketKeys();
  /** The sent packets, in two generations: the current one and the previous one. */
  #sent = new Map<string, DraftPacket>();
  #sentBefore = new Map<string, DraftPacket>();

  constructor(
    refinement: Refinement<Impl, State, Message, Ghost, Spec>,
    monitor: Monitor<Impl, State, Message, Ghost, Spec>,
    showSpec: (spec: Spec) => string,
  ) {
    this.#refinement = refinement;
    this.#monitor = monitor;
    this.#recordGhost = ghostRecorder(monitor);
    this.#showSpec = showSpec;
    this.#spec = this.#lazySpec(monitor.spec);
    this.#builder = new RecordBuilder(this.#spec, MAX_STEPS);
    for (const [host, name] of refinement.protocol.hosts.entries()) {
      this.#builder.addParticipant({ name, kind: 'host', initial: monitor.states[host] });
    }
  }

  /** Records a packet sent by a client. */
  stranger(src: EndPoint, dst: EndPoint, bytes: Uint8Array, check: () => void): void {
    this.#builder.addParticipant({ name: src, kind: 'client' });
    const step = this.#builder.add({ participant: src, sent: [] });
    this.#send(step, { src, dst, msg: this.#refinement.read(bytes) });
    check();
    step.spec = this.#currentSpec();
  }

  /** Records a host's step. */
  step({ host, action, io }: ObservedStep, check: () => void): void {
    const step = this.#beginStep(host, action);
    const name = step.participant;
    step.io = io.map((operation) => formatIo(operation, this.#formatBytes));
    for (const operation of io) {
      if (operation.type === 'clock') step.clock = operation.now;
      if (operation.type === 'receive') {
        this.#receive(step, this.#packet(operation.src, name, operation.bytes));
      }
      if (operation.type === 'send') {
        this.#send(step, this.#packet(name, operation.dst, operation.bytes));
      }
    }
    check();
    this.#endStep(step, host);
  }

  /** Records a step that is missing from the host's trace. None of its packets left the host. */
  unrecorded({ host, action, packet }: SystemStep<State, Message>, check: () => void): void {
    const step = this.#beginStep(host, action);
    step.note = 'the server was killed before it recorded this step, but its disk remembers it';
    if (packet !== undefined) this.#receive(step, packet);
    check();
    this.#endStep(step, host);
  }

  /** Records a crash and restart. */
  restart(host: number, check: () => void): void {
    const before = this.#builder.count;
    const step = this.#beginStep(host, RESTART);
    const participants = [step.participant];
    this.#builder.faults.push({ kind: 'host crashed', participants, before, until: before + 1 });
    check();
    this.#endStep(step, host);
  }

  /** Returns the record, at the end of the traces or after a violation. */
  finish(system: string, violation: BoundaryViolation | undefined): BehaviourRecord {
    const last = this.#builder.steps.at(-1);
    const violatingStep = last?.spec === undefined ? last : undefined;
    if (violatingStep !== undefined) {
      const { protocol } = this.#refinement;
      this.#recordGhost(violatingStep);
      violatingStep.after = isOfClass(violation, HostViolation)
        ? violation.after
        : expectedStateAfter(protocol, violatingStep);
    }
    // A wrong reply may be found only some steps later.
    const blamedStep =
      violation && this.#builder.steps.findLast(({ number }) => number === violation.place.step);
    const header = { system, level: 'impl', source: 'trace' } as const;
    const record = this.#builder.finish(
      header,
      violation
        && draftViolation(
          violation,
          isOfClass(violation, ReplyViolation) ? blamedStep : violatingStep,
        ),
    );
    return withDependencies(record, this.#refinement.protocol);
  }

  #beginStep(host: number, action: string): DraftStep {
    const { states, seen } = this.#monitor;
    const participant = this.#refinement.protocol.hosts[host] ?? `host ${host}`;
    const number = seen.steps;
    const before = states[host];
    return this.#builder.add({ participant, number, action, sent: [], before });
  }

  #endStep(step: DraftStep, host: number): void {
    step.after = this.#monitor.states[host];
    this.#recordGhost(step);
    step.spec = this.#currentSpec();
  }

  #packet(src: EndPoint, dst: EndPoint, bytes: Uint8Array): Packet<Message> {
    return { src, dst, msg: this.#refinement.read(bytes) };
  }

  #send(step: DraftStep, packet: Packet<Message>): void {
    if (this.#sent.size >= 2 * MAX_STEPS) {
      this.#sentBefore = this.#sent;
      this.#sent = new Map();
    }
    const draft = this.#draft(packet, step);
    this.#sent.set(this.#keyOf(packet), draft);
    step.sent.push(draft);
  }

  #receive(step: DraftStep, packet: Packet<Message>): void {
    const key = this.#keyOf(packet);
    const sent = this.#sent.get(key) ?? this.#sentBefore.get(key) ?? this.#draft(packet);
    sent.receivedBy.push(step);
    step.received = sent;
  }

  #keyOf(packet: Packet<Message>): string {
    const { hi, lo } = this.#keys.of(packet);
    return `${hi} ${lo}`;
  }

  #draft({ src, dst, msg }: Packet<Message>, sentBy?: DraftStep): DraftPacket {
    const text = this.#refinement.protocol.describe(msg);
    return { from: src, to: dst, message: msg, text, ...(sentBy && { sentBy }), receivedBy: [] };
  }

  readonly #formatBytes = (bytes: Uint8Array): string => {
    const { protocol, read } = this.#refinement;
    return protocol.describe(read(bytes));
  };

  #currentSpec(): RecordedSpec {
    const { spec } = this.#monitor;
    if (spec !== this.#spec.state) this.#spec = this.#lazySpec(spec);
    return this.#spec;
  }

  /** The text is computed on demand, because nearly all steps of a long trace are dropped. */
  #lazySpec(state: Spec): RecordedSpec {
    const show = this.#showSpec;
    let text: string | undefined;
    return {
      state,
      get text() {
        text ??= show(state);
        return text;
      },
    };
  }
}
