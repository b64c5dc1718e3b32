/**
 * # Scheduling the actions of a protocol host
 *
 * Finds a host's enabled actions, with the choices in each, and picks one. Counts how often each action was disabled,
 * and by which clause.
 *
 * Under random scheduling, a random few of each host's actions are *lazy*: they are usually deferred, so that much can
 * happen before, say, a checkpoint is written. An action can be lazy if it does not read the clock, unless `mayWait`
 * overrides that. Optional actions are taken rarely, and never under fair (round-robin) scheduling.
 */
import type { Action, Protocol } from '../../../protocol/framework/action.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Verdict } from '../../../spec/framework/verdict.ts';
import { Random } from '../random.ts';
import type { Clauses } from '../service.ts';

/** The coverage item for an action being disabled by one clause of its guard. */
export const disabledByClauseKey = (action: string, clause: string): string =>
  `${action} is not allowed, because this is false: ${clause}`;

const NO_CHOICES: readonly never[] = [];

/** The share of a host's actions that are lazy, and the probability that a lazy action is deferred. */
const LAZY_SHARE = 0.15;
const DEFER_RATE = 0.9;
/** The probability that an optional action is considered. */
const OPTIONAL_RATE = 0.01;

/** How often a guard clause disabled its action. */
interface ClauseCount {
  readonly clause: string;
  count: number;
}

/** An action and its counters. */
interface ActionSlot<State, Message> {
  readonly action: Action<State, Message>;
  /** The action's index, which is its position in the round-robin order. */
  readonly place: number;
  disabled: number;
  /** The clauses that have disabled it. There are few, so a linear search is fast. */
  readonly clauses: ClauseCount[];
}

export type ActionSlots<State, Message> = readonly ActionSlot<State, Message>[];

/** An enabled action and the value chosen for it. */
export interface EnabledAction<State, Message> {
  readonly action: Action<State, Message>;
  readonly choice: unknown;
}

export class ActionScheduler<State, Message> {
  /** The actions that receive no packet. */
  readonly local: ActionSlots<State, Message>;
  /** The action whose guard was evaluated last. It locates a step that hangs. */
  lastEvaluated: Action<State, Message> | undefined;
  readonly #slots: ActionSlots<State, Message>;
  readonly #byNames = new Map<readonly string[], ActionSlots<State, Message>>();
  /** Each host's position in the round-robin order. */
  readonly #cursors: number[];
  /** Samples choices under fair scheduling. */
  #fairRandom = new Random(0);
  /** By host and action index, whether the action is lazy. Sampled on first use. */
  readonly #isLazy: boolean[][];
  /**
   * The first `#enabledCount` elements of these arrays are the enabled actions and their choices. The arrays are reused
   * and never shrink, to avoid allocation.
   */
  #enabledCount = 0;
  readonly #enabled: ActionSlot<State, Message>[] = [];
  readonly #choices: (readonly unknown[] | undefined)[] = [];

  constructor({ actions, hosts }: Protocol<State, Message>) {
    this.#slots = actions.map((action, index) => ({
      action,
      place: index,
      disabled: 0,
      clauses: [],
    }));
    this.local = this.#slots.filter(({ action }) => action.takes === 'nothing');
    this.#cursors = hosts.map(() => 0);
    this.#isLazy = hosts.map(() => []);
  }

  /** Returns the actions with these names. Cached by the array's identity, so callers should reuse it. */
  named(names: readonly string[]): ActionSlots<State, Message> {
    let slots = this.#byNames.get(names);
    if (slots === undefined) {
      slots = this.#slots.filter(({ action }) => names.includes(action.name));
      this.#byNames.set(names, slots);
    }
    return slots;
  }

  /** Returns how often each action was tried and found disabled. */
  disabled(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#slots.map(({ action, disabled }) => [action.name, disabled]));
  }

  /**
   * Returns how often each guard clause was the first to fail, with 0 for `declared` clauses that never were. Each
   * choice of an action counts separately.
   */
  clauses(declared: Clauses): Readonly<Record<string, number>> {
    const all: Record<string, number> = {};
    for (const { action, clauses } of this.#slots) {
      for (const clause of declared[action.name] ?? [])
        all[disabledByClauseKey(action.name, clause)] = 0;
      for (const { clause, count } of clauses)
        all[disabledByClauseKey(action.name, clause)] = count;
    }
    return all;
  }

  /** Sets the source of choices for fair scheduling. */
  beginFair(random: Random): void {
    this.#fairRandom = random;
  }

  /** Picks an enabled action, if there is one: at random, or round-robin if `random` is undefined. */
  pick(
    slots: ActionSlots<State, Message>,
    host: number,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
    random: Random | undefined,
  ): EnabledAction<State, Message> | undefined {
    this.#enabledCount = 0;
    for (const slot of slots) {
      if (this.#isDeferred(slot, host, random)) continue;
      this.#consider(slot, state, packet, now);
    }
    const count = this.#enabledCount;
    if (count === 0) return undefined;
    const picked = random === undefined ? this.#nextRoundRobin(host) : random.below(count);
    const { action } = this.#enabled[picked] as ActionSlot<State, Message>;
    const choices = this.#choices[picked];
    if (choices === undefined) return { action, choice: undefined };
    return { action, choice: (random ?? this.#fairRandom).pick(choices) };
  }

  /**
   * Evaluates an action's choices, and discards the result. If a recorded step lacks its choice, the original run hung
   * in this enumeration, and the replay must hang there too.
   */
  enumerateChoices(
    name: string,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
  ): void {
    const slot = this.#slots.find(({ action }) => action.name === name);
    if (slot?.action.choices !== undefined) this.#consider(slot, state, packet, now);
  }

  /** Returns the named action if it is enabled with this choice. */
  find(
    name: string,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
    choice: unknown,
  ): EnabledAction<State, Message> | undefined {
    const action = this.#slots.find((slot) => slot.action.name === name)?.action;
    if (action === undefined || (action.takes === 'packet') !== (packet !== undefined)) {
      return undefined;
    }
    this.lastEvaluated = action;
    const verdict = evaluateGuard(action, state, packet, now, choice);
    return verdict === undefined ? { action, choice } : undefined;
  }

  #isDeferred(
    { action, place: index }: ActionSlot<State, Message>,
    host: number,
    random: Random | undefined,
  ): boolean {
    if (action.takes === 'packet') return false;
    if (action.optional) return random?.happens(OPTIONAL_RATE) !== true;
    if (random === undefined || !(action.mayWait ?? !action.readsClock)) return false;
    const isLazy = this.#isLazy[host] as boolean[];
    isLazy[index] ??= random.happens(LAZY_SHARE);
    return isLazy[index] && random.happens(DEFER_RATE);
  }

  #consider(
    slot: ActionSlot<State, Message>,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
  ): void {
    const { action } = slot;
    this.lastEvaluated = action;
    if (action.choices === undefined) {
      const verdict = evaluateGuard(action, state, packet, now, undefined);
      if (verdict === undefined) {
        this.#addEnabled(slot, undefined);
      } else {
        slot.disabled++;
        countClause(slot.clauses, verdict.failed);
      }
      return;
    }
    let choices: unknown[] | undefined;
    for (const choice of choicesIn(action, state, packet, now)) {
      const verdict = evaluateGuard(action, state, packet, now, choice);
      if (verdict !== undefined) countClause(slot.clauses, verdict.failed);
      else if (choices === undefined) choices = [choice];
      else choices.push(choice);
    }
    if (choices === undefined) slot.disabled++;
    else this.#addEnabled(slot, choices);
  }

  #addEnabled(slot: ActionSlot<State, Message>, choices: readonly unknown[] | undefined): void {
    this.#enabled[this.#enabledCount] = slot;
    this.#choices[this.#enabledCount++] = choices;
  }

  /** Returns the index of the first enabled action at or after the host's cursor, and advances the cursor. */
  #nextRoundRobin(host: number): number {
    const cursor = this.#cursors[host] as number;
    let picked = 0;
    while (picked < this.#enabledCount && (this.#enabled[picked]?.place ?? 0) < cursor) picked++;
    if (picked === this.#enabledCount) picked = 0;
    this.#cursors[host] = (this.#enabled[picked]?.place ?? 0) + 1;
    return picked;
  }
}

const NO_PACKET: Verdict = { failed: 'there is a packet' };

/** Kept minimal, because this is a hot path. */
function evaluateGuard<State, Message>(
  action: Action<State, Message>,
  state: State,
  packet: Packet<Message> | undefined,
  now: number,
  choice: unknown,
): Verdict {
  if (action.takes === 'nothing') return action.guard(state, { now, choice });
  return packet === undefined ? NO_PACKET : action.guard(state, { packet, now, choice });
}

/** Clause names are string literals, so comparing them is a pointer comparison. */
function countClause(counts: ClauseCount[], clause: string): void {
  for (const each of counts) {
    if (each.clause === clause) {
      each.count++;
      return;
    }
  }
  counts.push({ clause, count: 1 });
}

function choicesIn<State, Message>(
  action: Action<State, Message>,
  state: State,
  packet: Packet<Message> | undefined,
  now: number,
): Iterable<unknown> {
  if (action.takes === 'nothing') return action.choices?.(state, now) ?? NO_CHOICES;
  return packet === undefined ? NO_CHOICES : (action.choices?.(state, now, packet) ?? NO_CHOICES);
}
