/**
 * # Mutations: deliberate bugs in a protocol
 *
 * Each service lists its mutations once, in its folder under `harness/services`. Campaigns, the explorer, the search
 * for induction failures and `npm run mutants` must all kill the resulting mutants.
 */
import type { Boundary } from '../../../../refinement/framework/violation.ts';
import { lacks, type ProtocolChange } from '../../../simulation/mutation/protocolChanges.ts';
import type { Clauses } from '../../../simulation/service.ts';
import type { CampaignOptions } from './settings.ts';

export interface Mutation<State, Message> {
  /** Describes the bug as a verb phrase, such as "votes below its promise". */
  readonly name: string;
  readonly change: ProtocolChange<State, Message>;
  /** The boundary that must kill the mutant. If absent, any boundary with one of the clauses may. */
  readonly refusedBy?: Boundary;
  /**
   * One of these clauses must fail. Each is identified by its own name or that of an enclosing clause, such as an
   * invariant's number. There are several if the first to fail depends on the behaviour.
   */
  readonly clauses: readonly string[];
  /** The campaign options used to generate behaviours, or several alternatives. */
  readonly options?: CampaignOptions | readonly CampaignOptions[];
  /** Why no check can kill the mutant. */
  readonly survives?: Survival;
}

export interface Survival {
  readonly class: 'equivalent' | 'masked' | 'out of scope';
  readonly reason: string;
}

type ExpectedResult<State, Message> = Omit<Mutation<State, Message>, 'name' | 'change'>;

/** Builds mutations that differ only in their names and changes. */
export const mutations = <State, Message>(
  common: ExpectedResult<State, Message>,
  changes: Readonly<Record<string, ProtocolChange<State, Message>>>,
): readonly Mutation<State, Message>[] =>
  Object.entries(changes).map(([name, change]) => ({ name, change, ...common }));

/** Looks up mutations by name, in the order of `names`. Throws if a name is unknown. */
export const mutationsNamed = <State, Message>(
  all: readonly Mutation<State, Message>[],
  names: readonly string[],
): readonly Mutation<State, Message>[] =>
  names.map((name) => {
    const mutation = all.find((each) => each.name === name);
    if (mutation === undefined) throw new Error(`unknown mutation "${name}"`);
    return mutation;
  });

/** Builds one mutation per guard clause, which deletes that clause. `expectedFor` returns how it must be killed. */
export const clauseDeletions = <State, Message>(
  clauses: Clauses,
  expectedFor: (action: string, clause: string) => ExpectedResult<State, Message>,
): readonly Mutation<State, Message>[] =>
  Object.entries(clauses).flatMap(([action, names]) =>
    names.map((clause) => ({
      name: `${action} lacks the clause "${clause}"`,
      change: lacks(action, clause),
      ...expectedFor(action, clause),
    })),
  );

/**
 * Looks up the expected result of deleting a clause. `neededFor` has the violations, by clause. `notNeeded` has the
 * reasons for surviving, by action and clause.
 */
export const expectedWithoutClause =
  <State, Message>(
    neededFor: Readonly<Record<string, ExpectedResult<State, Message>>>,
    notNeeded: Readonly<Record<string, Readonly<Record<string, string>>>>,
  ) =>
  (action: string, clause: string): ExpectedResult<State, Message> => {
    const reason = notNeeded[action]?.[clause];
    if (reason !== undefined) return { clauses: [], survives: { class: 'masked', reason } };
    const expected = neededFor[clause];
    if (expected === undefined)
      throw new Error(`no expected violation is listed for the clause "${clause}"`);
    return expected;
  };
