/**
 * # No timer stays overdue
 *
 * Each timer of the description, and each action with `after`, is a fair group
 * (`harness/simulator/fairness/fairGroups.ts`). The audit lasts until the hosts have taken or restarted those that were
 * pending when it began. Lazy timers pass:
 *
 * - A timer is pending only while firing it would have an effect.
 * - It may be late by some multiples of its duration, and by the description's deadline.
 * - A timer that sends nothing may be evaluated only when a packet needs it, as a lease may. So it must be punctual only
 *   if some host has fired it without a packet.
 */

import { actionOfHandler, entryOf } from '../../../../protocol/framework/described/names.ts';
import { protocolSteps } from '../../../../refinement/framework/batchSearch.ts';
import { equal } from '../../../../spec/framework/equal.ts';
import { FairGroups } from '../../../simulator/fairness/fairGroups.ts';
import { type Audit, type HealedPhase, worldOf } from '../../../simulator/fairness/healedPhase.ts';
import type { LastingFaults } from '../../../simulator/liveness.ts';
import { Random } from '../../../simulator/random.ts';
import type { CompiledSystem } from '../../compile/compiledSystem.ts';
import { deadlineOf } from '../progress.ts';
import {
  type AuditedSystem,
  formatAcceptance,
  type HostState,
  type HostStep,
  type Message,
  stepsReceiving,
} from './auditedSystem.ts';

/** A timer may take this multiple of its duration. Even an exact one takes twice as long if its clock is set back. */
const LAZY_FACTOR = 4;
const EXACT_FACTOR = 2;

/** Longer timers are awaited in a share of the behaviours, so that the mean wait stays the same. */
const ALWAYS_AWAITED_MS = 500;
const MAX_AWAITED_MS = 600_000;

export interface TimedAction {
  readonly name: string;
  readonly action: string;
  readonly kind: 'timer' | 'delayed' | 'eager';
  /** For an action with `after`. */
  readonly delayMs: number;
  readonly isExact: boolean;
}

/** The timers and actions that hosts must not put off. An action without `after` is one only if it is exact. */
export function timedActionsOf(system: CompiledSystem): readonly TimedAction[] {
  const { actions, timers, exact, inexact } = system;
  return Object.keys({ ...actions, ...timers }).flatMap((name): TimedAction[] => {
    const definition = entryOf(actions, name);
    const isExact = exact.includes(name);
    if (inexact.includes(name) || (typeof definition === 'function' && !isExact)) return [];
    const common = { name, action: actionOfHandler(name), delayMs: 0, isExact };
    if (typeof definition === 'object')
      return [{ ...common, kind: 'delayed', delayMs: definition.after }];
    return [{ ...common, kind: definition ? 'eager' : 'timer' }];
  });
}

/** The description's actions that some host has taken without a packet. */
export class PromptActions {
  /** For each of them, the host's own names of those steps. */
  readonly #names = new Map<string, Set<string>>();
  /** The names of steps that have handled queued packets. */
  readonly #batches = new Set<string>();

  step({ action, packet, handled, explanation }: HostStep): void {
    if (packet !== undefined || explanation === undefined) return;
    if (handled?.length) this.#batches.add(action);
    else
      for (const each of explanation)
        this.#names.getOrInsertComputed(each.action, () => new Set()).add(action);
  }

  has(action: string): boolean {
    const names = [...(this.#names.get(action) ?? [])];
    return names.some((name) => name === action || !this.#batches.has(name));
  }
}

export class OverdueTimers implements Audit<HostState, Message> {
  readonly faults: LastingFaults | undefined;
  readonly #system: AuditedSystem;
  readonly #phase: HealedPhase<HostState>;
  readonly #prompt: PromptActions;
  readonly #timed: ReadonlyMap<string, TimedAction>;
  readonly #groups: FairGroups<HostState, Message>;

  /** If `isIsolated`, all links between hosts are cut. */
  constructor(
    system: AuditedSystem,
    phase: HealedPhase<HostState>,
    timed: readonly TimedAction[],
    prompt: PromptActions,
    isIsolated: boolean,
  ) {
    this.#system = system;
    this.#phase = phase;
    this.#prompt = prompt;
    this.#timed = new Map(timed.map((each) => [each.action, each]));
    this.faults = isIsolated ? { isCut: (from, to) => from !== to } : undefined;
    const bySentence = new Map(timed.map((each) => [sentenceOf(each), each]));
    const violate: HealedPhase<HostState>['violate'] = (host, sentence, details) => {
      const { name } = bySentence.get(sentence) as TimedAction;
      if (this.#mayBeCancelled(host, name)) return;
      const cut = isIsolated ? '\nthe links between hosts were cut meanwhile' : '';
      phase.violate(host, sentence, `${details}${cut}\n${formatAcceptance(name)}`);
    };
    const awaitedMs = ALWAYS_AWAITED_MS / new Random(phase.seed ?? 0).fraction();
    const maxMs = Math.min(awaitedMs, MAX_AWAITED_MS);
    const { actions, hosts } = system.protocol;
    // Packets in flight may still restart a timer. A clock that was set back extends the bounds instead.
    const settlingMs = isIsolated ? phase.latency : 0;
    this.#groups = new FairGroups(
      { ...phase, settlingMs, violate },
      {
        fairness: Object.fromEntries(
          [...bySentence].map(([sentence, { action }]) => [sentence, { actions: [action] }]),
        ),
        actions,
        world: worldOf(undefined, hosts, phase.live),
        delaysMs: () => Object.fromEntries(timed.map((each) => [each.action, this.#boundOf(each)])),
        isEnabled: (action, state, now) => this.#isPending(action, state, now, maxMs),
        isTaken: (action, step) => this.#isTakenOrRestarted(action, step),
        isAudit: true,
      },
    );
  }

  get isDone(): boolean {
    return this.#groups.isDone;
  }

  advanceTo(time: number): void {
    this.#groups.advanceTo(time);
  }

  step(step: HostStep, time: number): void {
    this.#groups.step(step, time);
  }

  #boundOf(timed: TimedAction): number {
    const { states, settlingMs, deadlineFactor = 1 } = this.#phase;
    const duration = Math.max(...states.map((state) => durationOf(timed, state)));
    if (timed.isExact) return settlingMs + EXACT_FACTOR * duration;
    const deadline = deadlineOf(this.#system.compiled) * deadlineFactor;
    return settlingMs + LAZY_FACTOR * duration + deadline;
  }

  /** The steps of the action, as if it were due. */
  #stepsOf({ name, action }: TimedAction, state: HostState, now: number) {
    const timer = entryOf(state.timers, name);
    const due = timer ? Math.max(now, timer.at + timer.runs) : now;
    return this.#system.protocol.actions
      .filter((each) => each.name === action)
      .flatMap((each) => protocolSteps(each, state, undefined, due))
      .map(({ step }) => step);
  }

  #isPending(action: string, state: HostState, now: number, maxMs: number): boolean {
    const timed = this.#timed.get(action) as TimedAction;
    if (durationOf(timed, state) > maxMs) return false;
    const steps = this.#stepsOf(timed, state, now);
    // An action's choices without an effect are no steps, so a host may have made one of those.
    if (steps.length === 0 || (timed.kind !== 'timer' && steps[0]?.chose?.length)) return false;
    const isPrompt = timed.isExact || this.#prompt.has(action);
    return steps.every(({ state: after, sends }) => {
      const setsTimer = Object.keys(after.timers).some((name) => !entryOf(state.timers, name));
      return sends.length > 0 || (isPrompt && (setsTimer || !equal(after.state, state.state)));
    });
  }

  /** Also true if the step has another explanation in which that happens. */
  #isTakenOrRestarted(action: string, hostStep: HostStep): boolean {
    const { before, step, packet, now = 0, explanation = [] } = hostStep;
    const timed = this.#timed.get(action) as TimedAction;
    if (explanation.some((each) => each.action === action)) return true;
    const isRestartedIn = (after: HostState): boolean =>
      timed.kind === 'delayed'
        ? after.state !== before.state
        : entryOf(after.timers, timed.name) !== entryOf(before.timers, timed.name);
    if (isRestartedIn(step.state)) return true;
    const isDelayed = (name: string): boolean => this.#timed.get(name)?.kind === 'delayed';
    if (isDelayed(action) && explanation.some((each) => isDelayed(each.action))) return true;
    const deferred =
      packet && explanation.length === 0 ? stepsReceiving(this.#system, before, packet, now) : [];
    if (deferred.some((each) => isRestartedIn(each.step.state))) return true;
    if (step.sends.length === 0) return false;
    return this.#stepsOf(timed, before, now).some(
      ({ state, sends }) =>
        sends.some((sent) => step.sends.some((each) => equal(each, sent)))
        && (state.state === before.state || equal(state.state, step.state.state)),
    );
  }

  /** A host does not show that it has handled a packet which only cancels a timer. */
  #mayBeCancelled(host: number, timer: string): boolean {
    const state = this.#phase.states[host] as HostState;
    const ignored = (this.#phase.heldBy(host)?.ignored ?? []) as NonNullable<HostStep['packet']>[];
    const now = this.#phase.clocks[host] ?? 0;
    return (
      entryOf(state.timers, timer) !== undefined
      && ignored
        .flatMap((packet) => stepsReceiving(this.#system, state, packet, now))
        .some(({ step }) => step.state.state === state.state && !entryOf(step.state.timers, timer))
    );
  }
}

const durationOf = ({ name, delayMs }: TimedAction, { timers }: HostState): number =>
  entryOf(timers, name)?.longest ?? delayMs;

const sentenceOf = ({ name, kind }: TimedAction): string =>
  `the ${kind === 'timer' ? 'timer' : 'action'} ${name} does not stay overdue`;
