/**
 * # The enabled actions of a host
 *
 * Finds the actions that a host may take now, with the choices in each, and picks one. Counts how often a guard
 * refused an action, and by which clause.
 *
 * Where chance decides, each host often puts off some actions that depend on no clock, such as writing a
 * checkpoint, so that much can happen in between. Optional actions are taken seldom, and never where everything has
 * its turn.
 */
import type { Action, Protocol } from '../../protocol/framework/action.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import { disabledByClauseKey } from '../search/campaign/coverage.ts';
import { Random } from './random.ts';
import type { Clauses } from './service.ts';

const NOTHING: readonly never[] = [];

/** The share of its actions that a host puts off, and how often it does so. */
const UNHURRIED = 0.15;
const PUT_OFF = 0.9;
/** How often an optional action is considered. */
const OPTIONAL = 0.01;

/** How often a clause of an action's guard was the one that refused. */
interface ClauseCount {
  readonly clause: string;
  count: number;
}

/** An action and what is counted of it. */
interface Slot<State, Message> {
  readonly action: Action<State, Message>;
  /** Its place among all actions, by which they have their turns. */
  readonly place: number;
  refused: number;
  /** Those of its clauses that have refused it: few, so that looking through them is quick. */
  readonly clauses: ClauseCount[];
}

export type Slots<State, Message> = readonly Slot<State, Message>[];

/** An action that may be taken, and what is chosen in it. */
export interface Picked<State, Message> {
  readonly action: Action<State, Message>;
  readonly choice: unknown;
}

export class ProtocolMoves<State, Message> {
  /** The actions that take no packet. */
  readonly local: Slots<State, Message>;
  /** The action that was looked at last. */
  latest: Action<State, Message> | undefined;
  readonly #slots: Slots<State, Message>;
  readonly #byNames = new Map<readonly string[], Slots<State, Message>>();
  /** From which action on each host looks for the next, where everything has its turn. */
  readonly #turns: number[];
  /** Draws what is chosen where everything has its turn. */
  #fair = new Random(0);
  /** By their places, the actions that each host is in no hurry to take; once that is drawn. */
  readonly #unhurried: boolean[][];
  /**
   * The actions that may be taken now, and for each what may be chosen, if anything: the first `#count`. The
   * arrays never shrink, because they would have to be allocated anew each time.
   */
  #count = 0;
  readonly #allowed: Slot<State, Message>[] = [];
  readonly #choices: (readonly unknown[] | undefined)[] = [];

  constructor({ actions, hosts }: Protocol<State, Message>) {
    this.#slots = actions.map((action, place) => ({
      action,
      place,
      refused: 0,
      clauses: [],
    }));
    this.local = this.#slots.filter(({ action }) => action.takes === 'nothing');
    this.#turns = hosts.map(() => 0);
    this.#unhurried = hosts.map(() => []);
  }

  /** The actions of these names, of which the same array is to be given for the same ones. */
  named(names: readonly string[]): Slots<State, Message> {
    let slots = this.#byNames.get(names);
    if (slots === undefined) {
      slots = this.#slots.filter(({ action }) => names.includes(action.name));
      this.#byNames.set(names, slots);
    }
    return slots;
  }

  /** How often each action was looked at and not allowed. */
  refused(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#slots.map(({ action, refused }) => [action.name, refused]));
  }

  /**
   * How often each clause of an action's guard was the first that refused it, 0 for `declared` ones that
   * never were. Where something may be chosen, that is counted for each choice.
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

  /** From now on everything has its turn, and choices are drawn from this. */
  beginFair(random: Random): void {
    this.#fair = random;
  }

  /**
   * One of the actions that may be taken, if there is any: by chance or, without it, the next whose
   * turn it is.
   */
  pick(
    slots: Slots<State, Message>,
    host: number,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
    chance: Random | undefined,
  ): Picked<State, Message> | undefined {
    this.#count = 0;
    for (const slot of slots) {
      if (this.#isPutOff(slot, host, chance)) continue;
      this.#consider(slot, state, packet, now);
    }
    const count = this.#count;
    if (count === 0) return undefined;
    const picked = chance === undefined ? this.#inTurn(host) : chance.below(count);
    const { action } = this.#allowed[picked] as Slot<State, Message>;
    const choices = this.#choices[picked];
    if (choices === undefined) return { action, choice: undefined };
    return { action, choice: (chance ?? this.#fair).pick(choices) };
  }

  /** Goes through what may be chosen in an action, which never ended before if nothing was. */
  lookForChoices(
    name: string,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
  ): void {
    const slot = this.#slots.find(({ action }) => action.name === name);
    if (slot?.action.choices !== undefined) this.#consider(slot, state, packet, now);
  }

  /** The action of this name, if it may be taken with this choice. */
  find(
    name: string,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
    choice: unknown,
  ): Picked<State, Message> | undefined {
    const action = this.#slots.find((slot) => slot.action.name === name)?.action;
    if (action === undefined || (action.takes === 'packet') !== (packet !== undefined)) {
      return undefined;
    }
    this.latest = action;
    const verdict = ask(action, state, packet, now, choice);
    return verdict === undefined ? { action, choice } : undefined;
  }

  #isPutOff(
    { action, place }: Slot<State, Message>,
    host: number,
    chance: Random | undefined,
  ): boolean {
    if (action.takes === 'packet') return false;
    if (action.optional) return chance?.happens(OPTIONAL) !== true;
    if (chance === undefined || !(action.mayWait ?? !action.readsClock)) return false;
    const unhurried = this.#unhurried[host] as boolean[];
    unhurried[place] ??= chance.happens(UNHURRIED);
    return unhurried[place] && chance.happens(PUT_OFF);
  }

  #consider(
    slot: Slot<State, Message>,
    state: State,
    packet: Packet<Message> | undefined,
    now: number,
  ): void {
    const { action } = slot;
    this.latest = action;
    if (action.choices === undefined) {
      const verdict = ask(action, state, packet, now, undefined);
      if (verdict === undefined) {
        this.#allow(slot, undefined);
      } else {
        slot.refused++;
        countClause(slot.clauses, verdict.failed);
      }
      return;
    }
    let choices: unknown[] | undefined;
    for (const choice of choicesIn(action, state, packet, now)) {
      const verdict = ask(action, state, packet, now, choice);
      if (verdict !== undefined) countClause(slot.clauses, verdict.failed);
      else if (choices === undefined) choices = [choice];
      else choices.push(choice);
    }
    if (choices === undefined) slot.refused++;
    else this.#allow(slot, choices);
  }

  #allow(slot: Slot<State, Message>, choices: readonly unknown[] | undefined): void {
    this.#allowed[this.#count] = slot;
    this.#choices[this.#count++] = choices;
  }

  /** The first of the allowed actions from the host's turn on. */
  #inTurn(host: number): number {
    const turn = this.#turns[host] as number;
    let picked = 0;
    while (picked < this.#count && (this.#allowed[picked]?.place ?? 0) < turn) picked++;
    if (picked === this.#count) picked = 0;
    this.#turns[host] = (this.#allowed[picked]?.place ?? 0) + 1;
    return picked;
  }
}

const NO_PACKET: Verdict = { failed: 'there is a packet' };

/** What the guard says, as plainly as can be: this is asked very often. */
function ask<State, Message>(
  action: Action<State, Message>,
  state: State,
  packet: Packet<Message> | undefined,
  now: number,
  choice: unknown,
): Verdict {
  if (action.takes === 'nothing') return action.guard(state, { now, choice });
  return packet === undefined ? NO_PACKET : action.guard(state, { packet, now, choice });
}

/** Names of clauses are literals, so that comparing them is comparing where they are. */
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
  if (action.takes === 'nothing') return action.choices?.(state, now) ?? NOTHING;
  return packet === undefined ? NOTHING : (action.choices?.(state, now, packet) ?? NOTHING);
}
