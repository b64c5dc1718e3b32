/**
 * # Observing the healed phases of a behaviour
 *
 * While the simulator checks progress without faults, this monitor passes each step to the service's observers, such as
 * `FairGroups` and `Duties`. They check that hosts meet the assumptions of the liveness theorems.
 *
 * The monitor causes no event and draws no random number. It keeps its first violation until the running check of
 * progress has ended, so that a failure which clients can see is reported first.
 */
import { RESTART, type SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import { LivenessViolation } from '../../../refinement/framework/violation.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { HealedConditions, LastingFaults } from '../liveness.ts';
import { SIMULATOR_WAIVERS, type WaiverLog } from '../waivers.ts';
import type { HealedPhase, PhaseObserver } from './healedPhase.ts';

interface ObservedWorld<State> {
  readonly names: readonly EndPoint[];
  readonly time: number;
  readonly monitor: { readonly states: readonly State[] };
  readonly seen: { readonly steps: number };
  readonly waived: WaiverLog;
}

type CreateObservers<State, Message> = (
  phase: HealedPhase<State>,
) => readonly PhaseObserver<State, Message>[];

const hasFaults = ({ slowDisk, isCut }: LastingFaults, live: readonly number[]): boolean =>
  slowDisk !== undefined || live.some((from) => live.some((to) => isCut(from, to)));

export class FairnessMonitor<State, Message> {
  readonly #world: ObservedWorld<State>;
  readonly #createObservers: CreateObservers<State, Message>;
  /** Each host's highest clock reading since it started. */
  readonly #highestClocks: number[];
  /** Undefined while there are faults. */
  #observers: readonly PhaseObserver<State, Message>[] | undefined;
  #beganAt = 0;
  #slowFlushMs = 0;
  #violation: LivenessViolation | undefined;

  constructor(world: ObservedWorld<State>, createObservers: CreateObservers<State, Message>) {
    this.#world = world;
    this.#createObservers = createObservers;
    this.#highestClocks = world.monitor.states.map(() => 0);
  }

  /** Called before each check of progress. A phase lasts for consecutive checks without faults. */
  beginCheck(healed: HealedConditions, faults: LastingFaults | undefined): void {
    const { monitor, waived, time } = this.#world;
    // The others are client programs.
    const live = healed.live.filter((host) => host < monitor.states.length);
    const isFaulty = faults !== undefined && hasFaults(faults, live);
    if (waived.count(SIMULATOR_WAIVERS.lastingFaults, isFaulty)) {
      this.#slowFlushMs = Math.max(this.#slowFlushMs, faults?.slowDisk?.flushMs ?? 0);
      this.endPhase();
      return;
    }
    if (this.#observers !== undefined) return;
    this.#beganAt = time;
    const setBackMs = live.map(
      (host) => (this.#highestClocks[host] ?? 0) - (healed.clocks[host] ?? 0),
    );
    this.#observers = this.#createObservers({
      ...healed,
      live,
      states: monitor.states,
      settlingMs: Math.max(0, this.#slowFlushMs, ...setBackMs),
      waived,
      violate: (host, sentence, details) => this.#violate(host, sentence, details),
    });
  }

  /** Throws the first violation, if there was one. */
  endCheck(): void {
    if (this.#violation !== undefined) throw this.#violation;
  }

  endPhase(): void {
    this.#observers = undefined;
  }

  /** Called when the world's time has advanced. */
  advance(): void {
    if (this.#observers === undefined) return;
    for (const observer of this.#observers) observer.advanceTo?.(this.#world.time - this.#beganAt);
  }

  step(step: SystemStep<State, Message>): void {
    const { host, action, now = 0 } = step;
    this.#highestClocks[host] =
      action === RESTART ? 0 : Math.max(this.#highestClocks[host] ?? 0, now);
    if (this.#observers === undefined) return;
    for (const observer of this.#observers) observer.step(step, this.#world.time - this.#beganAt);
  }

  #violate(host: number, sentence: string, details: string): void {
    const { names, seen } = this.#world;
    this.#violation ??= new LivenessViolation(
      { host: names[host] as EndPoint, step: seen.steps, action: 'wait' },
      { failed: sentence, because: [{ failed: `${names[host]}: ${details}` }] },
    );
  }
}
