/**
 * # The monitor
 *
 * Follows one behaviour of a running service and checks each step at every boundary: the step of the host against its
 * protocol, and the step of the whole system against the specification.
 *
 *     implementation ──B2──▶ one atomic step ──B0──▶ messages ──B1──▶ protocol step ──B3, B4──▶ specification
 *
 * The first violation is thrown as a `BoundaryViolation`. After that the monitor cannot be used any more.
 */
import { IDLE, unchanged } from '../../protocol/framework/action.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { HeldPackets } from './heldPackets.ts';
import { type HostRefinement, HostStepChecker, type ObservedStep } from './hostStep.ts';
import { StepMatcher } from './stepMatcher.ts';
import { SystemMonitor, type SystemStats } from './systemMonitor.ts';
import { type MonitoredRefinement, RESTART, type SystemStep } from './systemRefinement.ts';
import type { StepLocation } from './violation.ts';
import { HostViolation, RecoveryViolation } from './violation.ts';
import { isFrameOf } from './wire.ts';

/** How a service's implementation refines its protocol, and the protocol its specification. */
export type Refinement<Impl, State, Message, Ghost, Spec> = HostRefinement<Impl, State, Message>
  & MonitoredRefinement<State, Message, Ghost, Spec>;

/** The action name reported for a violation in a host's snapshot. */
export const SAVES = 'saves';

/** Counts of what a monitor has checked so far. */
export interface MonitorStats extends SystemStats {
  /** Byte strings that were read as messages. */
  messages: number;
  /** Recoveries that were checked without a restart. */
  trialRecoveries?: number;
  /** How often hosts have differed from their protocol in a way that it allows, by kind and message type. */
  differences?: Record<string, number>;
}

/** The complete host state is compared at least once in this many steps. */
const FULL_COMPARISON_INTERVAL = 8;

export class Monitor<Impl, State, Message, Ghost, Spec> {
  readonly seen: MonitorStats;
  /**
   * If true, collections that the protocol step does not change are compared only periodically. That is faster, but a
   * wrong change is detected later, by `checkHost` at the latest, and perhaps only through one of its effects.
   */
  comparesOnlyChanges = false;
  /** The clause that a step is expected to violate. See {@link StepMatcher.explain}. */
  presumed: { readonly step: number; readonly clause: string } | undefined;
  readonly #refinement: Refinement<Impl, State, Message, Ghost, Spec>;
  readonly #checker: HostStepChecker<Impl, State, Message>;
  readonly #system: SystemMonitor<State, Message, Ghost, Spec>;
  /** One for each host, if the refinement has a `tolerance`. */
  readonly #matchers: readonly StepMatcher<Impl, State, Message>[];
  #restarts = 0;

  /** Expensive invariants are evaluated once every `sampleEvery` steps. */
  constructor(refinement: Refinement<Impl, State, Message, Ghost, Spec>, sampleEvery?: number) {
    this.#refinement = refinement;
    this.#checker = new HostStepChecker(refinement);
    this.#system = new SystemMonitor(refinement, sampleEvery);
    this.seen = Object.assign(this.#system.seen, { messages: 0 });
    this.seen.actions[IDLE] = 0;
    const { tolerance, protocol } = refinement;
    const wasSent = this.#system.wasSent.bind(this.#system);
    this.#matchers = tolerance
      ? protocol.hosts.map(() => new StepMatcher(refinement, tolerance, wasSent))
      : [];
  }

  /** The packets that a host has delayed or dropped, if it may do so. */
  heldBy(host: number): Pick<HeldPackets<Message>, 'unsent' | 'ignored'> | undefined {
    return this.#matchers[host]?.held;
  }

  get states(): readonly State[] {
    return this.#system.states;
  }

  get spec(): Spec {
    return this.#system.spec;
  }

  /** How much each boundary's checker has checked so far. */
  get checked(): Readonly<Record<'B0' | 'B1' | 'B2' | 'B3' | 'B4' | 'B5', number>> {
    return { ...this.#checker.checked, ...this.#system.checked, B5: this.#restarts };
  }

  /** Checks that an implementation host starts in the protocol's initial state. */
  observeStart(host: number, impl: Impl): void {
    this.#checker.checkStart(this.#location(host, 'begins'), impl, this.states[host] as State);
  }

  /** Records a packet whose sender is not a host, or with `mayImpersonate`, one that the checker has made up. */
  observeStranger(src: EndPoint, dst: EndPoint, bytes: Uint8Array, mayImpersonate = false): void {
    this.#system.observeExternalPacket(
      { src, dst, msg: this.#checker.read(bytes) },
      mayImpersonate,
    );
  }

  /** Checks that a frame on a stream carries `payload`, and nothing else (B0). */
  observeFrame(host: number, frame: Uint8Array, payload: Uint8Array): void {
    // The location is only needed for a violation.
    if (isFrameOf(frame, payload)) return;
    this.#checker.checkFrame(this.#location(host, 'sends'), frame, payload);
  }

  get ghost(): Ghost {
    return this.#system.ghost;
  }

  /**
   * Checks one step of a host at every boundary. `impl` is the host after the step. Returns the corresponding protocol
   * step.
   */
  observe(observed: ObservedStep, impl: Impl): SystemStep<State, Message> {
    const { host, action, io, time } = observed;
    const location = this.#location(host, action);
    const before = this.states[host];
    if (before === undefined) {
      throw new HostViolation(location, { failed: 'the step is taken by a configured host' });
    }
    const matcher = this.#matchers[host];
    if (matcher !== undefined) return this.#observeWith(matcher, location, observed, impl);
    const { packet, now, choice, step } = this.#checker.check(
      location,
      location.host,
      before,
      io,
      impl,
      this.comparesOnlyChanges && location.step % FULL_COMPARISON_INTERVAL !== 0,
    );
    const systemStep = { host, action, before, packet, now, time, choice, step };
    this.#system.observe(systemStep);
    this.seen.messages = this.#checker.messages;
    return systemStep;
  }

  /** Applies the protocol steps that explain the host's step. Together they count as one step. */
  #observeWith(
    matcher: StepMatcher<Impl, State, Message>,
    location: StepLocation,
    { host, action, io, time, took }: ObservedStep,
    impl: Impl,
  ): SystemStep<State, Message> {
    const before = this.states[host] as State;
    const decoded = this.#checker.checkIo(location, location.host, io);
    const { packet, now, sends } = decoded;
    this.#checker.checked.B1++;
    const presumed = this.presumed?.step === location.step ? this.presumed.clause : undefined;
    const explained = matcher.explain(location, before, decoded, impl, took, presumed);
    const { steps, unsent, handled } = explained;
    if (steps.length === 0) {
      const step = unchanged(before);
      this.#system.observe({ host, action: IDLE, before, packet, now, time, step });
    }
    for (const each of steps) {
      this.seen.steps = location.step;
      this.#system.observe({ host, now, time, ...each });
    }
    this.seen.messages = this.#checker.messages;
    for (const each of unsent ?? []) this.#count('sends delayed or omitted', each);
    if (packet && handled?.includes(packet) === false)
      this.#count('packets deferred or ignored', packet);
    if (steps.length > 1) this.#count('batches of steps');
    const step = { state: this.states[host] as State, sends };
    const choice = steps.length === 1 ? steps[0]?.choice : undefined;
    const explanation = steps;
    return { host, action, before, packet, now, time, choice, step, unsent, handled, explanation };
  }

  #count(kind: string, packet?: Packet<Message>): void {
    const difference = packet ? `${kind}: ${this.#refinement.tolerance?.typeOf(packet.msg)}` : kind;
    this.seen.differences ??= {};
    this.seen.differences[difference] = (this.seen.differences[difference] ?? 0) + 1;
  }

  /**
   * Checks that a restarted host has recovered the state that the protocol's restart step preserves (B5). Throws a
   * RangeError if the protocol has no restart step.
   */
  observeRestart(host: number, impl: Impl): SystemStep<State, Message> {
    const systemStep = this.#system.restartOf(host);
    this.#restarts++;
    this.#matchers[host]?.restart();
    this.#checkRecovered(this.#location(host, RESTART), impl, systemStep);
    this.#system.observe(systemStep);
    return systemStep;
  }

  /**
   * Called when a host's disk or snapshot is copied. Returns a function for checking later that a host recovered from that
   * copy matches the protocol's restart step, applied to the current state (B5).
   */
  observeSave(host: number, action = SAVES): (recovered: Impl) => void {
    const restart = this.#system.restartOf(host);
    return (recovered) => {
      this.seen.trialRecoveries = (this.seen.trialRecoveries ?? 0) + 1;
      this.#checkRecovered(this.#location(host, action), recovered, restart);
    };
  }

  #checkRecovered(
    location: StepLocation,
    impl: Impl,
    { before, step }: SystemStep<State, Message>,
  ): void {
    const diff = this.#refinement.compare(impl, step.state, undefined, before);
    if (diff === undefined) return;
    const clauseName = 'the host recovers what the protocol lets it keep';
    throw new RecoveryViolation(location, { failed: clauseName }, diff);
  }

  /** See {@link StepMatcher.unrecorded}. Returns `undefined` if the refinement has no `tolerance`. */
  unrecordedSteps(
    host: number,
    packets: readonly Packet<Message>[],
    impl: Impl,
  ): readonly SystemStep<State, Message>[] | undefined {
    const steps = this.#matchers[host]?.unrecorded(this.states[host] as State, packets, impl);
    return steps?.map((step) => ({ host, ...step }));
  }

  /** Applies a protocol step that must have occurred, but was not recorded. */
  follow(systemStep: SystemStep<State, Message>): void {
    this.#system.observe(systemStep);
  }

  /** Checks that a host's state is unchanged after a step could not be written to disk. */
  observeUnwritten(host: number, impl: Impl): void {
    const diff = this.#refinement.compare(impl, this.states[host] as State);
    if (diff === undefined) return;
    const clauseName = 'a step changes nothing before its record is on disk';
    throw new RecoveryViolation(this.#location(host, 'writes'), { failed: clauseName }, diff);
  }

  /** Compares the complete state of a host between two steps, including the parts that `comparesOnlyChanges` skips. */
  checkHost(host: number, impl: Impl): void {
    if (!this.comparesOnlyChanges) return;
    this.#checker.checkState(this.#location(host, 'is checked'), impl, this.states[host] as State);
  }

  /** Frees memory during a long behaviour. Future steps are checked as before. */
  forget(): void {
    this.#system.forget();
  }

  /** Evaluates all host and system invariants, including the expensive ones. */
  checkAll(): void {
    this.#system.checkAll();
  }

  #location(host: number, action: string): StepLocation {
    const name = this.#refinement.protocol.hosts[host] ?? `host ${host}`;
    return { host: name, step: this.seen.steps, action };
  }
}
