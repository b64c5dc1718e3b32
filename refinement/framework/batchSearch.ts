/**
 * # The protocol steps of a batch
 *
 * A host that batches takes several steps of its protocol at once: it handles packets that it has deferred, and takes
 * spontaneous actions. Three searches find them, guided by the distance to the host's state and sends:
 *
 * - `follow` takes the steps in a given order, such as the one that the host has named.
 * - `run` is greedy. It first tries all waiting packets in their order of arrival, so an ordinary batch costs one try
 *   for each step.
 * - `allOrders` tries every order of some packets, and visits no state twice. Only its failure shows that there is no
 *   such order.
 */
import type { Action, Step } from '../../protocol/framework/action.ts';
import { choicesOf, guardOf, stepOf } from '../../protocol/framework/steps.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { fingerprintKey } from '../../spec/framework/support/fingerprint.ts';
import { type HeldPackets, isBalanced, type SendAccount } from './heldPackets.ts';
import type { DecodedIo, Tolerance } from './hostStep.ts';

/** One step of the protocol, with its input. */
export interface ProtocolStep<State, Message> {
  readonly action: string;
  readonly before: State;
  readonly packet: Packet<Message> | undefined;
  readonly choice: unknown;
  readonly step: Step<State, Message>;
}

/** Returns an action's steps for all choices that its guard allows. */
export function protocolSteps<State, Message>(
  action: Action<State, Message>,
  before: State,
  packet: Packet<Message> | undefined,
  now: number,
): ProtocolStep<State, Message>[] {
  const input = { packet, now };
  const steps: ProtocolStep<State, Message>[] = [];
  for (const choice of choicesOf(action, before, input)) {
    if (guardOf(action, before, input, choice) !== undefined) continue;
    const step = stepOf(action, before, input, choice);
    steps.push({ action: action.name, before, packet, choice, step });
  }
  return steps;
}

/** A sequence of steps, and where it leads. */
export interface Batch<State, Message> extends Pick<HeldPackets<Message>, 'deferred' | 'waiting'> {
  readonly steps: readonly ProtocolStep<State, Message>[];
  readonly state: State;
  readonly sends: readonly Packet<Message>[];
  readonly account: SendAccount<Message>;
  /** The distance to the host's state, plus the number of its sends that are still unexplained. */
  readonly cost: number;
  /** The steps that had an effect and did not lower the cost. They make the search postpone a batch. */
  readonly detours: number;
  /** Produced on demand. */
  successors?: Iterator<ProtocolStep<State, Message>>;
}

/** A packet, or the name of a spontaneous action. */
export type StepInput<Message> = Packet<Message> | string;

/** The number of tries that are left. Several searches may share it. */
export interface Budget {
  tries: number;
}

/** `run` gives up after this many tries without getting closer, and some more for each deferred packet. */
const MAX_TRIES = 1_000;
const TRIES_PER_PACKET = 10;

/** `allOrders` inserts at most this many spontaneous steps that do not lower the cost. They can go on for ever. */
const MAX_SPONTANEOUS_DETOURS = 2;

const rankOf = ({ cost, detours }: Batch<unknown, unknown>): number => cost + detours;

export const isCloser = (a: Batch<unknown, unknown>, b: Batch<unknown, unknown>): boolean =>
  (a.account.extra.length - b.account.extra.length || a.cost - b.cost) < 0;

const byCost = (a: { cost: number }, b: { cost: number }): number => a.cost - b.cost;

/** Keeps `open` sorted by falling rank. Among equal ranks, the newest comes last and is extended first. */
function insert<Item extends Batch<unknown, unknown>>(open: Item[], batch: Item): void {
  const rank = rankOf(batch);
  let low = 0;
  for (let high = open.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (rankOf(open[middle] as Item) >= rank) low = middle + 1;
    else high = middle;
  }
  open.splice(low, 0, batch);
}

/** The state that the host has reached. */
export interface Target<State> {
  distance(state: State): number;
  isReached(state: State): boolean;
}

export class BatchSearch<State, Message> {
  readonly #actions: readonly Action<State, Message>[];
  readonly #tolerance: Tolerance<never, State, Message>;
  readonly #held: HeldPackets<Message>;
  readonly #observed: DecodedIo<Message>;
  readonly #target: Target<State>;
  readonly #root: Batch<State, Message>;
  /** The batch that explains the most sends, and of those the cheapest. */
  closest: Batch<State, Message>;

  constructor(
    actions: readonly Action<State, Message>[],
    tolerance: Tolerance<never, State, Message>,
    held: HeldPackets<Message>,
    before: State,
    observed: DecodedIo<Message>,
    target: Target<State>,
  ) {
    const { packet, sends } = observed;
    this.#actions = actions;
    this.#tolerance = tolerance;
    this.#held = held;
    this.#observed = observed;
    this.#target = target;
    const account = held.account([], sends);
    this.#root = {
      steps: [],
      state: before,
      sends: [],
      deferred: packet ? [...held.deferred, packet] : held.deferred,
      waiting: held.waiting + (packet ? 1 : 0),
      account,
      cost: this.#target.distance(before) + account.extra.length,
      detours: 0,
    };
    this.closest = this.#root;
  }

  /** The packets that the host has probably queued, and the one that it has just received. */
  get waiting(): readonly Packet<Message>[] {
    const { deferred, waiting } = this.#root;
    return deferred.slice(Math.max(0, deferred.length - waiting));
  }

  /** All packets that the protocol can still receive. */
  get deferred(): readonly Packet<Message>[] {
    return this.#root.deferred;
  }

  /**
   * Takes a step for each input, and skips those that the protocol cannot take. Tries the cheapest choices first.
   * Returns the first batch that explains the host's step, or else the first.
   */
  follow(inputs: readonly StepInput<Message>[], budget: Budget): Batch<State, Message> {
    const open = [{ batch: this.#root, position: 0 }];
    let first: Batch<State, Message> | undefined;
    for (let node = open.pop(); node !== undefined; node = open.pop()) {
      if (budget.tries-- <= 0 && first) break;
      const { batch, position } = node;
      const input = inputs[position];
      if (input === undefined) {
        if (this.explains(batch)) return batch;
        first ??= batch;
        continue;
      }
      const next = this.#stepsFor(batch, input).map((step) => this.#extend(batch, step));
      for (const each of next.length > 0 ? next.sort(byCost).reverse() : [batch])
        open.push({ batch: each, position: position + 1 });
    }
    return first ?? this.#root;
  }

  #stepsFor(
    { state, deferred }: Batch<State, Message>,
    input: StepInput<Message>,
  ): ProtocolStep<State, Message>[] {
    if (typeof input === 'string')
      return this.#stepsWith(state, undefined).filter(({ action }) => action === input);
    const mayArrive = this.#tolerance.guaranteesOf(input) === undefined || deferred.includes(input);
    return mayArrive ? this.#stepsWith(state, input) : [];
  }

  /**
   * Yields the batches that explain the host's step with some of `packets`, each at most once. If some of the budget is
   * left at the end, there are no others.
   */
  *allOrders(
    packets: readonly Packet<Message>[],
    budget: Budget,
  ): Generator<Batch<State, Message>> {
    const keys = packets.map(({ src, msg }) => fingerprintKey([src, msg]));
    const numbers = new Map(keys.map((key, index) => [key, index]));
    /** Equal packets have the same number. */
    const contents = new Map(
      packets.map((packet, index) => [packet, numbers.get(keys[index] as string) as number]),
    );
    const open = [{ ...this.#root, spontaneous: 0 }];
    /** For each visited batch, the fewest spontaneous detours with which it was reached. */
    const visited = new Map<string, number>();
    for (let batch = open.pop(); batch !== undefined; batch = open.pop()) {
      for (const input of [...this.#distinctUnused(batch, contents), undefined]) {
        if (--budget.tries <= 0) return;
        for (const step of this.#stepsWith(batch.state, input)) {
          const next = this.#extendIfChanged(batch, step);
          if (next === undefined) continue;
          const spontaneous = batch.spontaneous + Number(!input && !(next.cost < batch.cost));
          if (spontaneous > MAX_SPONTANEOUS_DETOURS) continue;
          const key = this.#identityOf(next, contents);
          if ((visited.get(key) ?? Number.POSITIVE_INFINITY) <= spontaneous) continue;
          visited.set(key, spontaneous);
          if (isCloser(next, this.closest)) this.closest = next;
          if (this.explains(next)) yield next;
          insert(open, { ...next, spontaneous });
        }
      }
    }
  }

  /** Of equal packets, only the first needs to be tried. */
  *#distinctUnused(
    { steps, deferred }: Batch<State, Message>,
    contents: ReadonlyMap<Packet<Message>, number>,
  ): Generator<Packet<Message>> {
    const used = new Set(steps.map(({ packet }) => packet));
    const tried = new Set<number>();
    for (const [packet, content] of contents) {
      if (used.has(packet) || (tried.has(content) && packet !== this.#observed.packet)) continue;
      if (this.#tolerance.guaranteesOf(packet) && !deferred.includes(packet)) continue;
      tried.add(content);
      yield packet;
    }
  }

  /** Batches with the same identity have the same continuations. */
  #identityOf(
    { state, steps, sends, account, deferred }: Batch<State, Message>,
    contents: ReadonlyMap<Packet<Message>, number>,
  ): string {
    const received = steps.flatMap(({ packet }) => (packet && contents.get(packet)) ?? []).sort();
    const guaranteed = sends.filter((packet) => this.#tolerance.guaranteesOf(packet));
    const isPending = deferred.at(-1) === this.#observed.packet;
    const extra = account.extra.map((packet) => this.#observed.sends.indexOf(packet));
    return [
      fingerprintKey([state, guaranteed]),
      received,
      extra,
      account.hasRepeats,
      isPending,
    ].join(';');
  }

  /** Skips a step that changes nothing, not even a timer, and explains no send. */
  #extendIfChanged(
    batch: Batch<State, Message>,
    next: ProtocolStep<State, Message>,
  ): Batch<State, Message> | undefined {
    const { packet, step } = next;
    const matters = step.state !== batch.state || (packet && packet === this.#observed.packet);
    if (!matters && step.sends.length === 0) return undefined;
    const extended = this.#extend(batch, next);
    return matters || !equal(extended.account.extra, batch.account.extra) ? extended : undefined;
  }

  /** Returns a batch that explains the host's step, or `undefined` if it finds none. Changes nothing. */
  run(budget: Budget): Batch<State, Message> | undefined {
    const open = [this.#root];
    const maxTries = MAX_TRIES + TRIES_PER_PACKET * this.#root.deferred.length;
    let tries = 0;
    let lowest = this.#root.cost;
    const add = (batch: Batch<State, Message>): void => {
      if (isCloser(batch, this.closest)) this.closest = batch;
      if (batch.cost < lowest) {
        // Spontaneous steps do not count, because they can go on for ever.
        if (batch.steps.at(-1)?.packet) tries = 0;
        lowest = batch.cost;
      }
      insert(open, batch);
    };
    for (const batch of this.#inOrderOfArrival()) {
      if (this.explains(batch)) return batch;
      add(batch);
    }
    while (tries++ < maxTries && budget.tries-- > 0) {
      const batch = open.at(-1);
      if (batch === undefined) return undefined;
      batch.successors ??= this.#successorsOf(batch);
      const { done, value: step } = batch.successors.next();
      if (done) {
        open.pop();
        continue;
      }
      const next = this.#extendIfUseful(batch, step);
      if (next === undefined) continue;
      if (this.explains(next)) return next;
      add(next);
    }
    return undefined;
  }

  /** After a failed search, returns the batch to compare the host with. `named` are the steps that it claims to take. */
  closestTo(named: readonly ProtocolStep<State, Message>[]): Batch<State, Message> {
    const closest = this.closest;
    const batches = named.map((step) => this.#extend(this.#root, step));
    const [single] = batches.sort(byCost);
    return single && !(this.isBatch(closest) && isCloser(closest, single)) ? single : closest;
  }

  /** True if it handles a packet that the host has deferred. */
  isBatch({ steps }: Batch<State, Message>): boolean {
    const { ignored } = this.#held;
    return steps.some(({ packet }) => packet && ignored.includes(packet));
  }

  explains({ account, deferred, state, cost }: Batch<State, Message>): boolean {
    const { packet } = this.#observed;
    const mustHandle =
      packet && (account.hasRepeats || this.#tolerance.guaranteesOf(packet)?.isReliable);
    if (mustHandle && deferred.includes(packet)) return false;
    return isBalanced(account) && !(cost > 0) && this.#target.isReached(state);
  }

  /** Yields the batch after each waiting packet, and then after each spontaneous step that lowers the cost. */
  *#inOrderOfArrival(): Generator<Batch<State, Message>> {
    let batch = this.#root;
    const cheapestWith = (packet: Packet<Message> | undefined) =>
      this.#stepsWith(batch.state, packet)
        .flatMap((step) => this.#extendIfUseful(batch, step) ?? [])
        .sort(byCost)[0];
    for (const packet of this.waiting) {
      const next = cheapestWith(packet);
      if (next === undefined) continue;
      batch = next;
      yield batch;
    }
    for (let count = 0; count < MAX_TRIES; count++) {
      const next = cheapestWith(undefined);
      if (next === undefined || !(next.cost < batch.cost)) return;
      batch = next;
      yield batch;
    }
  }

  /** Without a packet, returns the spontaneous steps. */
  #stepsWith(state: State, packet: Packet<Message> | undefined): ProtocolStep<State, Message>[] {
    const { now = 0 } = this.#observed;
    return this.#actions
      .filter(({ takes }) => (takes === 'packet') === (packet !== undefined))
      .flatMap((action) => protocolSteps(action, state, packet, now));
  }

  *#successorsOf(batch: Batch<State, Message>): Generator<ProtocolStep<State, Message>> {
    const { deferred, waiting, state } = batch;
    const first = Math.max(0, deferred.length - waiting);
    const passed = deferred.slice(0, first).reverse();
    const inputs = [...deferred.slice(first), undefined, ...passed];
    for (const packet of inputs) yield* this.#stepsWith(state, packet);
  }

  /** Skips a deferred packet that explains nothing. It may restart a timer, though the host has not handled it now. */
  #extendIfUseful(
    batch: Batch<State, Message>,
    next: ProtocolStep<State, Message>,
  ): Batch<State, Message> | undefined {
    const { packet, step } = next;
    if (packet && packet === this.#observed.packet) return this.#extend(batch, next);
    const isEmpty = step.sends.length === 0 && !this.#tolerance.hasEffect(batch.state, step.state);
    if (packet && isEmpty) return undefined;
    const extended = this.#extend(batch, next);
    return extended.cost < batch.cost || extended.detours > batch.detours ? extended : undefined;
  }

  #extend(batch: Batch<State, Message>, next: ProtocolStep<State, Message>): Batch<State, Message> {
    const { packet, step } = next;
    const hasSends = step.sends.length > 0;
    const sends = hasSends ? [...batch.sends, ...step.sends] : batch.sends;
    const account = hasSends ? this.#held.account(sends, this.#observed.sends) : batch.account;
    const cost = this.#target.distance(step.state) + account.extra.length;
    // A spontaneous step may matter only because it sets a timer. On an ordered channel, a send may overtake others.
    const hasEffect = packet
      ? this.#tolerance.hasEffect(batch.state, step.state)
        || !equal(account.extra, batch.account.extra)
      : batch.state !== step.state;
    const later = batch.deferred.length - (packet ? batch.deferred.indexOf(packet) + 1 : 0);
    return {
      steps: [...batch.steps, next],
      state: step.state,
      sends,
      deferred: packet ? this.#held.after(batch.deferred, packet) : batch.deferred,
      waiting: Math.min(batch.waiting, later),
      account,
      cost,
      detours: batch.detours + Number(hasEffect && !(cost < batch.cost)),
    };
  }
}
