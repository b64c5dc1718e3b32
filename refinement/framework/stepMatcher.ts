/**
 * # B1 as refinement
 *
 * Explains each step of one host by zero or more steps of its protocol. They must reach the same state, and the
 * protocol's network must explain every difference between their packets and the host's (`heldPackets.ts`).
 *
 * Nearly always the explanation is the action of the same name, or else a stutter. For a host that takes several steps
 * at once, `batchSearch.ts` finds them.
 *
 * A host shows neither its timers nor its queue, so a step may have several explanations, and the first is a *guess*.
 * If a later step has none, the matcher backtracks: it revises a guess, and explains the steps since then again.
 *
 * A step without an explanation is a violation if no order of the waiting packets explains it, and no older packet comes
 * closer. Otherwise it is undecided. Those searches cost as much as thousands of legal steps, so a rerun may *presume*
 * a violation instead.
 */
import { type Action, IDLE } from '../../protocol/framework/action.ts';
import { choicesOf, guardOf } from '../../protocol/framework/steps.ts';
import { type Difference, difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import {
  type Batch,
  BatchSearch,
  type Budget,
  isCloser,
  type ProtocolStep,
  protocolSteps,
  type StepInput,
  type Target,
} from './batchSearch.ts';
import { distance } from './distance.ts';
import { enabledInstead } from './enabledInstead.ts';
import { appended, HeldPackets, isBalanced, MAX_HELD } from './heldPackets.ts';
import {
  type DecodedIo,
  type HostRefinement,
  NOT_ENABLED,
  type ObservedStep,
  SENDS_MISMATCH,
  STATE_MISMATCH,
  sameSends,
  type Tolerance,
} from './hostStep.ts';
import { HostViolation, type StepLocation, UndecidedStep } from './violation.ts';

export interface Explanation<State, Message> {
  /** Empty for a stutter. */
  readonly steps: readonly ProtocolStep<State, Message>[];
  /** The packets that these steps send, and the host has not sent. */
  readonly unsent?: readonly Packet<Message>[] | undefined;
  /** The packets that these steps receive, unless that is unknown or just the one that the host has received. */
  readonly handled?: readonly Packet<Message>[];
}

/** An observed step, as the input of a search. */
interface HostStep<Message> extends DecodedIo<Message> {
  readonly action: string;
  /** The steps that the host has named. */
  readonly inputs: readonly StepInput<Message>[] | undefined;
  /** For a past step, those of `sends` that the protocol had not sent before it. */
  readonly firstSends?: readonly Packet<Message>[];
}

/** An explanation that has not yet changed the held packets. */
interface Candidate<State, Message> {
  readonly steps: readonly ProtocolStep<State, Message>[];
  /** False if the step can hardly have another explanation. */
  readonly isGuess: boolean;
  accept(): Explanation<State, Message>;
}

interface PastStep<State, Message> {
  readonly observed: HostStep<Message>;
  readonly before: State;
  readonly chosen: Candidate<State, Message>;
  /** Returns the matcher to the time before this step. */
  readonly restore: () => void;
}

const MAX_TIMER_CHANGES = 256;
/** Backtracking reaches this many steps of a host, and tries this many explanations of each guess. */
const MAX_PAST_STEPS = 512;
const MAX_ALTERNATIVES = 6;

/** The tries for all orders of the waiting packets, for each wider search, and for all backtracking. */
const ORDER_TRIES = 10_000;
const WIDE_TRIES = 3_000;
const BACKTRACKING_TRIES = 20_000;
/** The tries for a search in a past step. */
const PAST_STEP_TRIES = 150;
/** The tries for each search in a step whose violation is presumed. */
const PRESUMED_TRIES = 20;
/** The wider searches take this many of the latest deferred packets. */
const WIDTHS = [8, 24, MAX_HELD];

export class StepMatcher<Impl, State, Message> {
  readonly held: HeldPackets<Message>;
  readonly #refinement: HostRefinement<Impl, State, Message>;
  readonly #tolerance: Tolerance<Impl, State, Message>;
  readonly #actions: ReadonlyMap<string, Action<State, Message>>;
  readonly #wasSent: (packet: Packet<Message>) => boolean;
  /** The latest steps for kept packets that changed timers. */
  #timerChanges: ProtocolStep<State, Message>[] = [];
  /** The latest packets that the host has received, and its latest steps since it started. */
  #received: Packet<Message>[] = [];
  #past: PastStep<State, Message>[] = [];
  #stepsSinceGuess = MAX_PAST_STEPS;
  /** The `firstSends` of the step that is being explained. They have been sent by now, but were no repeats then. */
  #firstSends: HostStep<Message>['firstSends'];

  constructor(
    refinement: HostRefinement<Impl, State, Message>,
    tolerance: Tolerance<Impl, State, Message>,
    wasSent: (packet: Packet<Message>) => boolean,
  ) {
    this.#refinement = refinement;
    this.#tolerance = tolerance;
    this.#actions = new Map(refinement.protocol.actions.map((action) => [action.name, action]));
    this.#wasSent = wasSent;
    this.held = new HeldPackets(
      tolerance.guaranteesOf,
      (packet) => !this.#firstSends?.includes(packet) && wasSent(packet),
    );
  }

  /**
   * Explains a step that ends in the current state of `impl`. Throws a HostViolation if it cannot, which is an
   * UndecidedStep if a search has given up. `took` has the steps that the host has named. If a short search suggests
   * that the step violates the clause `presumed`, that is thrown, although a longer search might explain the step.
   */
  explain(
    location: StepLocation,
    before: State,
    { packet, now, sends }: DecodedIo<Message>,
    impl: Impl,
    took?: ObservedStep['took'],
    presumed?: string,
  ): Explanation<State, Message> {
    if (packet) this.#received = appended(this.#received, packet, MAX_HELD);
    const inputs = took?.flatMap((step) => this.#inputOf(location, step) ?? []);
    const observed = { action: location.action, packet, now, sends, inputs };
    const target = this.#targetOf(impl, before);
    if (presumed !== undefined) {
      const suspected = this.#suspect(location, before, observed, target, impl);
      if (suspected?.clause === presumed) throw suspected;
    }
    const chosen = this.#firstCandidate(before, observed, target, UNLIMITED);
    if (chosen !== undefined) return this.#take(before, observed, chosen);
    return this.#explainThoroughly(location, before, observed, target, impl);
  }

  /** Returns the likely violation of a step that a short search cannot explain. */
  #suspect(
    location: StepLocation,
    before: State,
    observed: HostStep<Message>,
    target: Target<State>,
    impl: Impl,
  ): HostViolation | undefined {
    if (this.#firstCandidate(before, observed, target, { tries: 0 })) return undefined;
    const search = this.#search(before, observed, target);
    if (search.run({ tries: PRESUMED_TRIES })) return undefined;
    const [reordered] = search.allOrders(search.waiting, { tries: PRESUMED_TRIES });
    return reordered ? undefined : this.#violationAfter(search, location, before, observed, impl);
  }

  #inputOf(location: StepLocation, step: string | number): StepInput<Message> | undefined {
    if (typeof step === 'number') return this.#received.at(-1 - step);
    if (this.#actions.get(step)?.takes === 'nothing') return step;
    const failed = `\`took\` names a timer, an action or the \`id\` of a packet`;
    throw new HostViolation(location, { failed, because: [{ failed: `it names ${step}` }] });
  }

  /** `observable` maps a state of the protocol to the one that is compared with the host. */
  #targetOf(impl: Impl, before: State, observable = (state: State) => state): Target<State> {
    let distanceOf: Target<State>['distance'] | undefined;
    return {
      distance: (state) => {
        distanceOf ??= this.#tolerance.distanceTo(impl, before);
        return distanceOf(observable(state));
      },
      isReached: (state) => !this.#refinement.compare(impl, observable(state), undefined, before),
    };
  }

  #take(
    before: State,
    observed: HostStep<Message>,
    chosen: Candidate<State, Message>,
  ): Explanation<State, Message> {
    this.#stepsSinceGuess = chosen.isGuess ? 0 : this.#stepsSinceGuess + 1;
    if (this.#stepsSinceGuess < MAX_PAST_STEPS) {
      const { firstSends = observed.sends.filter((each) => !this.#wasSent(each)) } = observed;
      const restore = this.#checkpoint();
      const step = { observed: { ...observed, firstSends }, before, chosen, restore };
      this.#past = appended(this.#past, step, MAX_PAST_STEPS);
    } else if (this.#past.length > 0) this.#past = [];
    return chosen.accept();
  }

  #checkpoint(): () => void {
    const restoreHeld = this.held.checkpoint();
    const timerChanges = this.#timerChanges;
    const { length } = timerChanges;
    return () => {
      restoreHeld();
      this.#timerChanges = timerChanges.slice(0, length);
    };
  }

  /** Returns the likeliest explanation that is cheap to find, and that `isWanted` accepts. */
  #firstCandidate(
    before: State,
    observed: HostStep<Message>,
    target: Target<State>,
    budget: Budget,
    isWanted: (candidate: Candidate<State, Message>) => boolean = () => true,
  ): Candidate<State, Message> | undefined {
    this.#firstSends = observed.firstSends;
    if (observed.inputs !== undefined) {
      const search = this.#search(before, observed, target);
      const batch = search.follow(observed.inputs, { tries: WIDE_TRIES });
      if (search.explains(batch)) return this.#candidateOf(batch);
    }
    const simple = this.#simpleCandidate(before, observed, target, isWanted);
    if (simple !== undefined) return simple;
    const batch = this.#search(before, observed, target).run(budget);
    const candidate = batch && this.#candidateOf(batch);
    return candidate && isWanted(candidate) ? candidate : undefined;
  }

  /** Returns an explanation of one step, or a stutter. */
  #simpleCandidate(
    before: State,
    observed: HostStep<Message>,
    { isReached }: Target<State>,
    isWanted: (candidate: Candidate<State, Message>) => boolean,
  ): Candidate<State, Message> | undefined {
    const { packet, now = 0, sends } = observed;
    const { held } = this;
    const mayDefer = !(packet && this.#tolerance.guaranteesOf(packet)?.isReliable);
    if (packet && mayDefer && sends.length === 0 && held.isBehind(packet) && isReached(before)) {
      const accept = (): Explanation<State, Message> => {
        held.defer(packet);
        // Without `handled`, because the host may have handled a packet that has no effect.
        return { steps: [] };
      };
      const behind = { steps: [], isGuess: false, accept };
      if (isWanted(behind)) return behind;
    }
    const action = this.#actions.get(observed.action);
    const named = action ? this.#stepsOf(action, before, observed) : [];
    const isEqual = ({ step }: ProtocolStep<State, Message>) => sameSends(step.sends, sends);
    if (named.length > 1) named.sort((a, b) => Number(isEqual(b)) - Number(isEqual(a)));
    // A timer of the host's own may stand for an action of the protocol, whose coverage then counts.
    const isOwn = action === undefined && packet === undefined && sends.length > 0;
    const actions = isOwn ? [...this.#actions.values()] : [];
    const alike = actions.flatMap((each) => protocolSteps(each, before, undefined, now));
    const mayBatch = packet === undefined && held.waiting > 0;
    for (const taken of isOwn ? alike.filter(isEqual) : named) {
      const { state, sends: expected } = taken.step;
      const isPlain = isEqual(taken) && (sends.length === 0 || held.unsent.length === 0);
      const account = isPlain ? undefined : held.account(expected, sends);
      if ((account && !isBalanced(account)) || !isReached(state)) continue;
      const steps = [taken];
      const accept = (): Explanation<State, Message> => {
        const unsent = account && held.settle(expected, account);
        if (packet) this.#noteReceived(packet, taken, unsent);
        return { steps, unsent };
      };
      const isUnseen =
        sends.length === 0 && state !== before && !this.#tolerance.hasEffect(before, state);
      const isRival = (other: ProtocolStep<State, Message>): boolean =>
        other !== taken && this.#tolerance.distanceBetween(other.step.state, state) === 0;
      const isGuess = isOwn || mayBatch || isUnseen || named.some(isRival);
      const single = { steps, isGuess, accept };
      if (isWanted(single)) return single;
    }
    const account = held.account([], sends);
    if (!mayDefer || !isBalanced(account) || (packet && account.hasRepeats) || !isReached(before))
      return undefined;
    const accept = (): Explanation<State, Message> => {
      if (sends.length > 0) held.settle([], account);
      if (packet) held.defer(packet);
      return STUTTER;
    };
    const stutter = { steps: [], isGuess: !packet && observed.action !== IDLE, accept };
    return isWanted(stutter) ? stutter : undefined;
  }

  #explainThoroughly(
    location: StepLocation,
    before: State,
    observed: HostStep<Message>,
    target: Target<State>,
    impl: Impl,
  ): Explanation<State, Message> {
    const narrow = this.#search(before, observed, target);
    const { inputs, sends } = observed;
    const budget = { tries: inputs ? PAST_STEP_TRIES : ORDER_TRIES };
    const [reordered] = narrow.allOrders(narrow.waiting, budget);
    if (reordered) return this.#take(before, observed, this.#candidateOf(reordered));
    const revised = this.#backtrack(before, observed, target);
    if (revised) return revised;
    const wide = this.#search(before, observed, target);
    const namedBudget = { tries: WIDE_TRIES };
    const followed = inputs && wide.follow(inputs, namedBudget);
    if (followed && namedBudget.tries > 0)
      throw this.#mismatch(location, before, followed, sends, impl);
    const found = this.#searchWidely(wide, observed);
    if (found) return this.#take(before, observed, this.#candidateOf(found));
    wide.run(UNLIMITED);
    const needsOlder =
      isCloser(wide.closest, narrow.closest)
      && wide.closest.steps.some(({ packet }) => packet && !narrow.waiting.includes(packet));
    const violation = this.#violationAfter(wide, location, before, observed, impl);
    throw budget.tries <= 0 || needsOlder ? new UndecidedStep(location, violation) : violation;
  }

  /** Compares the host with the closest steps of a search that has failed. */
  #violationAfter(
    search: BatchSearch<State, Message>,
    location: StepLocation,
    before: State,
    observed: HostStep<Message>,
    impl: Impl,
  ): HostViolation {
    const action = this.#actions.get(observed.action);
    const named = action ? this.#stepsOf(action, before, observed) : [];
    const closest = search.closestTo(named);
    return action !== undefined && named.length === 0 && !search.isBatch(closest)
      ? this.#disabled(location, action, before, observed)
      : this.#mismatch(location, before, closest, observed.sends, impl);
  }

  /** Also tries packets that the host has passed over, and then those that it has handled before. */
  #searchWidely(
    search: BatchSearch<State, Message>,
    { packet }: HostStep<Message>,
  ): Batch<State, Message> | undefined {
    const { deferred, waiting } = search;
    for (const width of WIDTHS.filter((each) => each > waiting.length)) {
      const [batch] = search.allOrders(deferred.slice(-width), { tries: WIDE_TRIES });
      if (batch) return batch;
      if (width >= deferred.length) break;
    }
    const { closest } = search;
    const handled = new Set([...this.held.handled, ...waiting]);
    const batches = search.allOrders([...handled], { tries: WIDE_TRIES });
    // To answer one packet by handling another again is nearly always a mistake.
    const again = batches.find((batch) => !packet || !batch.deferred.includes(packet));
    search.closest = closest;
    return again;
  }

  /** Tries other explanations of past guesses: first of those with an action that the host has not named. */
  #backtrack(
    before: State,
    observed: HostStep<Message>,
    target: Target<State>,
  ): Explanation<State, Message> | undefined {
    const past = this.#past;
    const restore = this.#checkpoint();
    const stepsSinceGuess = this.#stepsSinceGuess;
    const budget = { tries: BACKTRACKING_TRIES };
    const guesses = past.filter(({ chosen }) => chosen.isGuess).reverse();
    guesses.sort((a, b) => Number(hasUnnamedAction(b)) - Number(hasUnnamedAction(a)));
    for (const guess of guesses) {
      if (budget.tries <= 0) break;
      const index = past.indexOf(guess);
      for (const alternative of this.#alternativesTo(guess, budget)) {
        guess.restore();
        this.#past = past.slice(0, index);
        this.#stepsSinceGuess = 0;
        const state = this.#replay(past.slice(index), alternative, budget);
        const chosen =
          state
          && withShare(budget, (share) => this.#firstCandidate(state, observed, target, share));
        if (state === undefined || chosen === undefined) continue;
        const revision = this.#revisionOf(before, state, this.#past.slice(index - past.length));
        const explanation = this.#take(state, observed, chosen);
        return { ...explanation, steps: [revision, ...explanation.steps] };
      }
    }
    restore();
    this.#past = past;
    this.#stepsSinceGuess = stepsSinceGuess;
    this.#firstSends = undefined;
    return undefined;
  }

  #alternativesTo(guess: PastStep<State, Message>, budget: Budget): Candidate<State, Message>[] {
    const { before, observed, chosen, restore } = guess;
    restore();
    this.#firstSends = observed.firstSends;
    const target = this.#pastTarget(guess);
    const candidates = [chosen];
    const add = (candidate: Candidate<State, Message>): false => {
      if (!candidates.some(({ steps }) => areSameSteps(steps, candidate.steps)))
        candidates.push(candidate);
      return false;
    };
    this.#simpleCandidate(before, observed, target, add);
    const search = this.#search(before, observed, target);
    const inOrder = withShare(budget, (share) => search.follow(search.waiting, share));
    const greedy = withShare(budget, (share) => search.run(share));
    const others = withShare(budget, (share) => [
      ...search.allOrders(search.waiting, share).take(MAX_ALTERNATIVES),
    ]);
    for (const batch of [inOrder, greedy, ...others])
      if (batch && search.explains(batch)) add(this.#candidateOf(batch));
    return candidates.slice(1, 1 + MAX_ALTERNATIVES);
  }

  #pastTarget(step: PastStep<State, Message>): Target<State> {
    const after = stateAfter(step.before, step.chosen);
    const distance = (state: State): number => this.#tolerance.distanceBetween(state, after);
    return { distance, isReached: (state) => distance(state) === 0 };
  }

  /** Explains past steps again, the first by `alternative`. Returns the state after them. */
  #replay(
    steps: readonly PastStep<State, Message>[],
    alternative: Candidate<State, Message>,
    budget: Budget,
  ): State | undefined {
    let state: State | undefined;
    for (const step of steps) {
      const chosen = state === undefined ? alternative : this.#explainAgain(state, step, budget);
      if (chosen === undefined || budget.tries-- <= 0) return undefined;
      const before = state ?? step.before;
      this.#take(before, step.observed, chosen);
      const shown = stateAfter(step.before, step.chosen);
      state = this.#tolerance.withHidden(shown, stateAfter(before, chosen));
    }
    return state;
  }

  /** Avoids actions that the step did not take before. Otherwise it could repeat the guess that is being revised. */
  #explainAgain(
    state: State,
    step: PastStep<State, Message>,
    budget: Budget,
  ): Candidate<State, Message> | undefined {
    const wasTaken = ({ action, packet }: ProtocolStep<State, Message>): boolean =>
      packet !== undefined || step.chosen.steps.some((each) => each.action === action);
    const find = (isWanted?: (candidate: Candidate<State, Message>) => boolean) =>
      withShare(budget, (share) =>
        this.#firstCandidate(state, step.observed, this.#pastTarget(step), share, isWanted),
      );
    return find(({ steps }) => steps.every(wasTaken)) ?? find();
  }

  /** A step that puts the monitor into the revised state, and sends what only the revised steps have sent. */
  #revisionOf(
    before: State,
    state: State,
    revised: readonly PastStep<State, Message>[],
  ): ProtocolStep<State, Message> {
    const sends = revised
      .flatMap(({ chosen }) => chosen.steps.flatMap(({ step }) => step.sends))
      .filter((packet) => !this.#wasSent(packet));
    return { action: IDLE, before, packet: undefined, choice: undefined, step: { state, sends } };
  }

  /**
   * Returns the steps that a killed host has stored and not recorded, given the packets that it has last received and
   * its recovered state. If none lead there, returns the closest.
   */
  unrecorded(
    before: State,
    packets: readonly Packet<Message>[],
    impl: Impl,
  ): readonly ProtocolStep<State, Message>[] {
    const target = this.#targetOf(impl, before, this.#refinement.protocol.restart);
    for (const packet of packets) this.held.defer(packet);
    if (target.isReached(before)) return [];
    const search = this.#search(before, { packet: undefined, now: 0, sends: [] }, target);
    const batch =
      search.run(UNLIMITED)
      ?? search.allOrders(search.waiting, { tries: ORDER_TRIES }).next().value
      ?? search.closest;
    return this.#candidateOf(batch).accept().steps;
  }

  /** If a timer is not due, the host may have dropped the packets that restarted it, provided that it never replied. */
  #stepsOf(
    action: Action<State, Message>,
    before: State,
    { packet, now = 0 }: DecodedIo<Message>,
  ): ProtocolStep<State, Message>[] {
    const steps = protocolSteps(action, before, packet, now);
    if (packet || steps.length > 0) return steps;
    let state = before;
    for (const kept of this.#timerChanges.toReversed()) {
      if (kept.step.sends.every((reply) => this.held.unsent.includes(reply)))
        state = this.#tolerance.undoTimers(state, kept.before, kept.step.state);
    }
    if (state === before) return steps;
    return protocolSteps(action, state, packet, now).map((step) => ({ ...step, before }));
  }

  #search(
    before: State,
    observed: DecodedIo<Message>,
    target: Target<State>,
  ): BatchSearch<State, Message> {
    const { actions } = this.#refinement.protocol;
    return new BatchSearch(actions, this.#tolerance, this.held, before, observed, target);
  }

  /** A host that restarts has probably lost the packets that it had queued. */
  restart(): void {
    this.held.waiting = 0;
    this.#past = [];
  }

  /** If a step has no effect, the host may also have deferred its packet. So that is kept, if the network allows. */
  #noteReceived(
    packet: Packet<Message>,
    taken: ProtocolStep<State, Message>,
    unsent: readonly Packet<Message>[] = [],
  ): void {
    const { before, step } = taken;
    const guarantees = this.#tolerance.guaranteesOf(packet);
    const isConsumed =
      this.#tolerance.hasEffect(before, step.state)
      || (guarantees !== undefined && (guarantees.isReliable || unsent.length < step.sends.length));
    if (isConsumed) this.held.consume(packet);
    else this.held.keep(packet, unsent);
    if (isConsumed || step.state === before) return;
    this.#timerChanges = appended(this.#timerChanges, taken, MAX_TIMER_CHANGES);
  }

  #candidateOf(batch: Batch<State, Message>): Candidate<State, Message> {
    return { steps: batch.steps, isGuess: true, accept: () => this.#accept(batch) };
  }

  #accept(batch: Batch<State, Message>): Explanation<State, Message> {
    const { steps, sends, account, deferred, waiting } = batch;
    this.held.deferred = [...deferred];
    this.held.waiting = waiting;
    const handled = steps.flatMap(({ packet }) => packet ?? []);
    const unsent = this.held.settle(sends, account);
    this.held.withdrawReplies(handled);
    for (const packet of handled)
      if (!this.#tolerance.guaranteesOf(packet)) this.held.noteHandled(packet);
    return { steps, unsent, handled };
  }

  #disabled(
    location: StepLocation,
    action: Action<State, Message>,
    before: State,
    { packet, now = 0 }: DecodedIo<Message>,
  ): HostViolation {
    const input = { packet, now };
    const because = [...choicesOf(action, before, input)]
      .slice(0, 1)
      .flatMap((choice) => guardOf(action, before, input, choice) ?? []);
    return new HostViolation(location, { failed: NOT_ENABLED, because }).withDetails(
      enabledInstead(this.#actions.values(), action, before, input),
    );
  }

  /** Reports a difference from the closest steps that the network cannot explain. */
  #mismatch(
    location: StepLocation,
    before: State,
    closest: Batch<State, Message>,
    sends: readonly Packet<Message>[],
    impl: Impl,
  ): HostViolation {
    const { steps, state, account } = closest;
    const compare = () => this.#refinement.compare(impl, state, undefined, before);
    const violation = isBalanced(account)
      ? new HostViolation(location, STATE_MISMATCH, compare(), state)
      : new HostViolation(location, SENDS_MISMATCH, this.#wrongSend(closest, sends), state);
    const names = steps.map(({ action }) => action);
    const [extra] = account.extra;
    const isBound = extra ? this.held.wasSent(extra) : account.missing.length > 0;
    return violation.withDetails([
      ...(isBound ? [GUARANTEED] : []),
      ...(names.join() === location.action || names.length === 0
        ? []
        : [`    closest   the protocol takes ${names.join(', ')}`]),
    ]);
  }

  /** Compares the host's first unexplained packet with the most similar one of the protocol. */
  #wrongSend(
    { account, sends: expected }: Batch<State, Message>,
    sends: readonly Packet<Message>[],
  ): Difference | undefined {
    const [actual] = account.extra;
    if (actual === undefined) return difference(account.missing[0], undefined, 'packets');
    const { unsent } = this.held;
    const open = [...unsent, ...expected].filter((_, index) => !account.settled.has(index));
    const [similar] = open
      .reverse()
      .map((packet) => [packet, distance(packet, actual)] as const)
      .sort(([, a], [, b]) => a - b);
    return difference(similar?.[0], actual, `packets[${sends.indexOf(actual)}]`);
  }
}

const stateAfter = <State>(before: State, { steps }: Candidate<State, unknown>): State =>
  steps.at(-1)?.step.state ?? before;

const hasUnnamedAction = ({ chosen, observed }: PastStep<unknown, unknown>): boolean =>
  chosen.steps.some(({ action, packet }) => !packet && action !== observed.action);

const areSameSteps = (
  a: readonly ProtocolStep<unknown, unknown>[],
  b: readonly ProtocolStep<unknown, unknown>[],
): boolean =>
  a.length === b.length
  && a.every(({ action, packet, choice }, index) => {
    const other = b[index];
    return action === other?.action && packet === other.packet && equal(choice, other.choice);
  });

/** Runs a search in a past step with a part of the budget. */
function withShare<Result>(budget: Budget, search: (share: Budget) => Result): Result {
  const share = { tries: PAST_STEP_TRIES };
  const result = search(share);
  budget.tries -= PAST_STEP_TRIES - share.tries;
  return result;
}

const UNLIMITED: Budget = { tries: Number.POSITIVE_INFINITY };

const STUTTER = { steps: [], handled: [] };

const GUARANTEED =
  '    because   the `network`, or `exact`, rules out that this packet is lost, repeated or overtaken';
