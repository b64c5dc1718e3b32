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
import { IDLE } from '../../protocol/framework/action.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { type HostRefinement, HostStepChecker, type ObservedStep } from './hostStep.ts';
import { SystemMonitor, type SystemSeen } from './systemMonitor.ts';
import { RESTART, type SystemRefinement, type SystemStep } from './systemRefinement.ts';
import type { StepLocation } from './violation.ts';
import { HostViolation, RecoveryViolation } from './violation.ts';
import { isFrameOf } from './wire.ts';

/** How a service's implementation refines its protocol, and the protocol its specification. */
export type Refinement<Impl, State, Message, Ghost, Spec> = HostRefinement<Impl, State, Message> &
  SystemRefinement<State, Message, Ghost, Spec>;

/** The action that is reported if the whole state of a host is refused. */
export const SAVES = 'saves';

/** What a monitor has checked so far. */
export interface Seen extends SystemSeen {
  /** Byte strings that were read as messages. */
  messages: number;
}

/** The whole host is compared at least once in this number of steps. */
const WHOLE_EVERY = 8;

export class Monitor<Impl, State, Message, Ghost, Spec> {
  readonly seen: Seen;
  /**
   * Whether collections in the state of a host are compared only in some steps, if the protocol
   * does not change them. That is faster, but a wrong change is refused later, by `checkHost` at
   * the latest, and perhaps only for one of its effects.
   */
  comparesOnlyChanges = false;
  readonly #refinement: Refinement<Impl, State, Message, Ghost, Spec>;
  readonly #checker: HostStepChecker<Impl, State, Message>;
  readonly #system: SystemMonitor<State, Message, Ghost, Spec>;
  #restarts = 0;

  /** The invariants that take long are evaluated once in `sampleEvery` steps. */
  constructor(refinement: Refinement<Impl, State, Message, Ghost, Spec>, sampleEvery?: number) {
    this.#refinement = refinement;
    this.#checker = new HostStepChecker(refinement);
    this.#system = new SystemMonitor(refinement, sampleEvery);
    this.seen = Object.assign(this.#system.seen, { messages: 0 });
    this.seen.actions[IDLE] = 0;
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

  /** Checks that an implementation host begins as the protocol says. */
  observeStart(host: number, impl: Impl): void {
    this.#checker.checkStart(this.#place(host, 'begins'), impl, this.states[host] as State);
  }

  /** Records a packet that was sent by someone who is not a host. */
  observeStranger(src: EndPoint, dst: EndPoint, bytes: Uint8Array): void {
    this.#system.hear({ src, dst, msg: this.#checker.read(bytes) });
  }

  /** Checks that a frame on a stream carries `payload`, and nothing else (B0). */
  observeFrame(host: number, frame: Uint8Array, payload: Uint8Array): void {
    // Only a refusal has a place.
    if (isFrameOf(frame, payload)) return;
    this.#checker.checkFrame(this.#place(host, 'sends'), frame, payload);
  }

  get ghost(): Ghost {
    return this.#system.ghost;
  }

  /**
   * Checks one step of a host at every boundary; `impl` is the host as it is after the step. Gives
   * what the step was.
   */
  observe({ host, action, io, time }: ObservedStep, impl: Impl): SystemStep<State, Message> {
    const place = this.#place(host, action);
    const before = this.states[host];
    if (before === undefined) {
      throw new HostViolation(place, { failed: 'the step is taken by a configured host' });
    }
    const { packet, now, step } = this.#checker.check(
      place,
      place.host,
      before,
      io,
      impl,
      this.comparesOnlyChanges && place.step % WHOLE_EVERY !== 0,
    );
    const act = { host, action, before, packet, now, time, step };
    this.#system.observe(act);
    this.seen.messages = this.#checker.messages;
    return act;
  }

  /**
   * Checks that a host that has started again recovered what the protocol's restart step keeps of
   * its state (B5). Throws a RangeError where the protocol has no such step.
   */
  observeRestart(host: number, impl: Impl): SystemStep<State, Message> {
    const act = this.#system.restartOf(host);
    this.#restarts++;
    this.#checkRecovered(this.#place(host, RESTART), impl, act.step.state);
    this.#system.observe(act);
    return act;
  }

  /**
   * A host saves its whole state as it is now. Gives the check, for later, that a host which
   * recovers from it is what the protocol's restart step makes of this state (B5).
   */
  observeSave(host: number): (recovered: Impl) => void {
    const { state } = this.#system.restartOf(host).step;
    return (recovered) => this.#checkRecovered(this.#place(host, SAVES), recovered, state);
  }

  #checkRecovered(place: StepLocation, impl: Impl, state: State): void {
    const found = this.#refinement.compare(impl, state);
    if (found === undefined) return;
    const law = 'the host recovers what the protocol lets it keep';
    throw new RecoveryViolation(place, { failed: law }, found);
  }

  /** Takes a step of the protocol that must have been taken, though it was not recorded. */
  follow(act: SystemStep<State, Message>): void {
    this.#system.observe(act);
  }

  /**
   * Checks that a host is still in the state after its latest step, because the next one could not
   * be saved.
   */
  observeUnwritten(host: number, impl: Impl): void {
    const found = this.#refinement.compare(impl, this.states[host] as State);
    if (found === undefined) return;
    const law = 'a step changes nothing before its record is on disk';
    throw new RecoveryViolation(this.#place(host, 'writes'), { failed: law }, found);
  }

  /**
   * Checks the whole state of a host between two steps, including what `comparesOnlyChanges` has
   * left out.
   */
  checkHost(host: number, impl: Impl): void {
    if (!this.comparesOnlyChanges) return;
    this.#checker.checkState(this.#place(host, 'is checked'), impl, this.states[host] as State);
  }

  /** Frees memory, as a long behaviour needs. Steps to come are checked as before. */
  forget(): void {
    this.#system.forget();
  }

  /** Evaluates all invariants of hosts and of the system, including those that take long. */
  checkAll(): void {
    this.#system.checkAll();
  }

  #place(host: number, action: string): StepLocation {
    const name = this.#refinement.protocol.hosts[host] ?? `host ${host}`;
    return { host: name, step: this.seen.steps, action };
  }
}
