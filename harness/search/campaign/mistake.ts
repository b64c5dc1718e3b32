/**
 * # Deliberate mistakes of a protocol
 *
 * Each service lists its mistakes once, such as those of the lock in `harness/services/lock/mistakes.ts`. Campaigns, the
 * explorer, the search for induction failures and `npm run mutants` all must refuse them.
 */
import type { Boundary } from '../../../refinement/framework/violation.ts';
import { type Change, lacks } from '../../simulation/changes.ts';
import type { Clauses } from '../../simulation/service.ts';
import type { CampaignOptions } from './services.ts';

export interface Mistake<State, Message> {
  /** What the wrong protocol does, as the end of a sentence: "votes below its promise". */
  readonly name: string;
  readonly change: Change<State, Message>;
  /** The boundary that refuses it; where this is absent, whatever has one of the clauses. */
  readonly refusedBy?: Boundary;
  /**
   * The clauses of which one must fail, each by its name or by that of a clause that contains it,
   * such as the number of an invariant; more than one where it depends on what comes first.
   */
  readonly clauses: readonly string[];
  /** Behaviours are drawn as for these options of a campaign, or for one of several. */
  readonly options?: CampaignOptions | readonly CampaignOptions[];
  /** Why nothing can refuse it. */
  readonly survives?: Survival;
}

export interface Survival {
  readonly class: 'equivalent' | 'masked' | 'out of scope';
  readonly reason: string;
}

type WhatRefuses<State, Message> = Omit<Mistake<State, Message>, 'name' | 'change'>;

/** Mistakes that have all but their names and changes in common. */
export const mistakes = <State, Message>(
  common: WhatRefuses<State, Message>,
  changes: Readonly<Record<string, Change<State, Message>>>,
): readonly Mistake<State, Message>[] =>
  Object.entries(changes).map(([name, change]) => ({ name, change, ...common }));

/** Those of these names, in their order. Throws an Error if there is none of a name. */
export const mistakesNamed = <State, Message>(
  all: readonly Mistake<State, Message>[],
  names: readonly string[],
): readonly Mistake<State, Message>[] =>
  names.map((name) => {
    const found = all.find((each) => each.name === name);
    if (found === undefined) throw new Error(`there is no mistake "${name}"`);
    return found;
  });

/** For each clause of a guard a protocol that lacks it. `rest` says what refuses it. */
export const lackingClauses = <State, Message>(
  clauses: Clauses,
  rest: (action: string, clause: string) => WhatRefuses<State, Message>,
): readonly Mistake<State, Message>[] =>
  Object.entries(clauses).flatMap(([action, names]) =>
    names.map((clause) => ({
      name: `${action} lacks the clause "${clause}"`,
      change: lacks(action, clause),
      ...rest(action, clause),
    })),
  );

/** What refuses a protocol that lacks a clause, by the clause; or by action and clause, why nothing does. */
export const refusedWithout =
  <State, Message>(
    neededFor: Readonly<Record<string, WhatRefuses<State, Message>>>,
    notNeeded: Readonly<Record<string, Readonly<Record<string, string>>>>,
  ) =>
  (action: string, clause: string): WhatRefuses<State, Message> => {
    const reason = notNeeded[action]?.[clause];
    if (reason !== undefined) return { clauses: [], survives: { class: 'masked', reason } };
    const refused = neededFor[clause];
    if (refused === undefined) throw new Error(`it is not known what needs "${clause}"`);
    return refused;
  };
