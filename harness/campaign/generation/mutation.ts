/**
 * # Mutations: deliberate bugs in a protocol
 *
 * Each service lists its mutations once, in its folder under `harness/services`. Campaigns, the explorer, the search
 * for induction failures and `npm run mutants` must all kill the resulting mutants.
 */
import { closest } from '../../../impl/support/spelling.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { storedActionNames } from '../../../impl/trace/storedActionNames.ts';
import type { Boundary } from '../../../refinement/framework/violation.ts';
import {
  type AnyProtocolChange,
  dropsClause,
  type ProtocolChange,
} from '../../simulator/mutation/protocolChanges.ts';
import type { Clauses } from '../../simulator/service.ts';
import { type CampaignOptions, LIST } from './settings.ts';

export interface Mutation<State, Message> {
  /** Describes the bug as a verb phrase, such as "votes below its promise". */
  readonly name: string;
  readonly change: ProtocolChange<State, Message>;
  /** The boundary that must kill the mutant. If absent, any boundary with one of the clauses may. */
  readonly caughtBy?: Boundary;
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

/** A mutation with its type parameters erased. */
export interface AnyMutation
  extends Pick<Mutation<unknown, unknown>, 'name' | 'options' | 'survives'> {
  readonly change: AnyProtocolChange;
}

/** Returns the mutation's change, which also labels the protocol with the mistake. */
export const labelledChange =
  ({ name, change }: AnyMutation): AnyProtocolChange =>
  (protocol) => ({ ...change(protocol), mistake: { name, correctProtocol: () => protocol } });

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
      change: dropsClause(action, clause),
      ...expectedFor(action, clause),
    })),
  );

/**
 * Looks up the expected result of deleting a clause. `neededFor` has the violations, by clause. `notNeeded` has the
 * reasons for surviving, by action and clause. A new clause expects no violation in particular, which a test rejects.
 */
export const expectedWithoutClause =
  <State, Message>(
    neededFor: Readonly<Record<string, ExpectedResult<State, Message>>>,
    notNeeded: Readonly<Record<string, Readonly<Record<string, string>>>>,
  ) =>
  (action: string, clause: string): ExpectedResult<State, Message> => {
    const reason = notNeeded[action]?.[clause];
    if (reason !== undefined) return { clauses: [], survives: { class: 'masked', reason } };
    return neededFor[clause] ?? { clauses: [] };
  };

/**
 * Returns a name's command-line form: `startEpoch forgets a client’s reply` becomes
 * `start-epoch-forgets-a-clients-reply`.
 */
export const toSlug = (name: string): string =>
  name
    .replace(/([a-z])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .replace(/['’"]/g, '')
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '');

const MAX_SUGGESTIONS = 5;

/** A name that quotes a clause changes with its sentence. Commands and failure files may have the released one. */
const RELEASED_NAMES: ReadonlyMap<string, string> = new Map([
  [
    'decide lacks the clause "the operation is known to be chosen"',
    'decide lacks the clause "a quorum has voted for the operation"',
  ],
]);

/** The input may call an action of `system` by its stored name. Throws a UsageError with suggestions if nothing matches. */
export function findMutation(
  mutations: readonly AnyMutation[],
  input: string,
  system?: string,
): AnyMutation {
  const slug = toSlug(input);
  const withoutHyphens = (text: string): string => text.replaceAll('-', '');
  const matches = (name: string): boolean => withoutHyphens(toSlug(name)) === withoutHyphens(slug);
  const found = mutations.find(({ name }) =>
    [name, storedActionNames(system).encodeAll(name), RELEASED_NAMES.get(name) ?? name].some(
      matches,
    ),
  );
  if (found !== undefined) return found;
  const names = mutations.map(({ name }) => toSlug(name));
  const parts = slug.split('-').filter((part) => part.length > 2);
  const similar = names
    .map((name) => ({ name, shared: parts.filter((part) => name.includes(part)).length }))
    .filter(({ shared }) => shared > 0)
    .sort((a, b) => b.shared - a.shared)
    .map(({ name }) => name);
  const correction = closest(slug, names);
  const nearest = correction === undefined ? similar.slice(0, MAX_SUGGESTIONS) : [correction];
  const suggested = nearest.length > 0 ? `; the nearest are ${nearest.join(', ')}` : '';
  throw new UsageError(
    `There is no mistake "${input}"${suggested}. \`--wrong ${LIST}\` lists all ${names.length}`,
  );
}
