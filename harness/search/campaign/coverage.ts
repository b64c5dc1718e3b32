/**
 * # What a campaign has come across
 *
 * Nothing is learnt about what never happened. So a campaign counts: how often each action was
 * taken, and how often it was looked at and not allowed, and by which clause of its guard; how often
 * each kind of fault happened; in how many behaviours each coverage goal was met. What cannot happen in
 * a behaviour is not counted there, and so not missed if it can happen in none.
 */
import type { FaultCounts } from '../../simulation/faults.ts';
import type { Tally } from './batch.ts';

export interface Coverage {
  readonly actions: Record<string, number>;
  /** How often each action was not allowed; unknown for hosts that decide for themselves. */
  readonly refused: Record<string, number>;
  /**
   * By {@link refusingClause}, how often a clause of an action's guard was the one that refused it. A
   * clause that could refuse and never did has 0.
   */
  readonly clauses: Record<string, number>;
  readonly faults: Record<string, number>;
  readonly sometimes: Record<string, number>;
}

export const noCoverage = (): Coverage => ({
  actions: {},
  refused: {},
  clauses: {},
  faults: {},
  sometimes: {},
});

/** The name under which a configuration says that an action is always allowed there. */
export const refusing = (action: string): string => `${action} is not allowed`;

/** The name under which it is counted that a clause of an action's guard has refused it. */
export const refusingClause = (action: string, clause: string): string =>
  `${action} is not allowed, because this is false: ${clause}`;

/** Adds up counts of the same names. */
export function addCounts(
  into: Record<string, number>,
  from: Readonly<Record<string, number>>,
): void {
  for (const [name, count] of Object.entries(from)) into[name] = (into[name] ?? 0) + count;
}

/** What one behaviour has come across; `never` is what its configuration cannot have, and goals that it need not meet. */
export function cover(into: Coverage, from: Coverage, never: readonly string[] = []): void {
  const add = (table: keyof Coverage, nameOf: (name: string) => string): void => {
    for (const [name, count] of Object.entries(from[table])) {
      const isMet = table === 'sometimes' && count > 0;
      if (isMet || !never.includes(nameOf(name))) addCounts(into[table], { [name]: count });
    }
  };
  const same = (name: string): string => name;
  add('actions', same);
  add('refused', refusing);
  add('clauses', same);
  add('faults', same);
  add('sometimes', same);
}

/** What was counted but never happened: a campaign in which it did not proves little about it. */
export function neverHappened({
  actions,
  refused,
  clauses,
  faults,
  sometimes,
}: Coverage): string[] {
  const zero = (
    counts: Readonly<Record<string, number>>,
    say: (name: string) => string,
  ): readonly string[] =>
    Object.entries(counts).flatMap(([name, count]) => (count === 0 ? [say(name)] : []));
  return [
    ...zero(actions, (name) => `a host takes ${name}`),
    ...zero(refused, refusing),
    ...zero(clauses, (name) => name),
    ...zero(faults, (name) => name),
    ...zero(sometimes, (name) => name),
  ];
}

const RESTARTED: keyof FaultCounts = 'a host was started again';

/**
 * What a campaign has checked nothing of, so that it proves nothing; nothing if there is none. If no
 * host was started again there was nothing to check at B5: that is a coverage goal that was missed.
 */
export function vacuityOf(
  { specSteps, checked, faults }: Pick<Tally, 'specSteps' | 'checked' | 'faults'>,
  specifiesOnlyPackets = false,
): string | undefined {
  // Programs need not have a specification.
  if (specSteps === 0 && checked['runtime'] === undefined && !specifiesOnlyPackets)
    return 'the specification never took a step';
  const idle = Object.keys(checked).filter(
    (boundary) =>
      !(Number(checked[boundary]) > 0) && (boundary !== 'B5' || faults[RESTARTED] !== 0),
  );
  return idle.length === 0 ? undefined : `nothing was checked at ${idle.join(', ')}`;
}

/** What share of all promises of progress, or of all histories, may be given up on. */
const GIVEN_UP = 0.01;

/** Histories without a verdict, where they are too many to say nothing about. */
export const leftUnclear = ({
  histories,
  unclear,
}: Pick<Tally, 'histories' | 'unclear'>): number => (unclear > GIVEN_UP * histories ? unclear : 0);

/** Promises of progress that were given up on, where they are too many to say nothing about. */
export function givenUp({ kept, undecided }: Pick<Tally, 'kept' | 'undecided'>): number {
  return kept === 0 || undecided > GIVEN_UP * (kept + undecided) ? undecided : 0;
}
