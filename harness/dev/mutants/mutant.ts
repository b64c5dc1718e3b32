/**
 * # Mutants
 *
 * A mutant is a deliberate bug that some boundary check must kill. A surviving mutant shows that the checkers miss an
 * entire class of bugs.
 *
 * A protocol bug is a {@link Mutation}: a function that changes the protocol. Any other bug is a patch, applied to a
 * temporary copy of the source. Shipped code never contains a mutant.
 */

import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { Mutation, Survival } from '../../campaign/generation/mutation.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import type { MutationCatalogue } from '../../campaign/generation/wrongSetting.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import type { AnyProtocolChange } from '../../simulator/mutation/protocolChanges.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { ENABLED, INITIAL_STATE, RECOVERS, SENDS, STATE } from './clauses.ts';

/** A text replacement in a source file. `find` must occur exactly once. */
export interface Patch {
  /** Relative to the root of the project. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** Test drivers, which kill some mutants sooner than full behaviours do. */
export const TEST_DRIVERS = [
  'arbitrary states',
  'lone hosts',
  'applications alone',
  'messages alone',
  'chunked messages',
  'stores alone',
] as const;
export type TestDriverName = (typeof TEST_DRIVERS)[number];

/** The check that kills a mutant: a boundary, or `coverage` if the mutant disables a boundary check. */
export type KillingCheck = CampaignFailure['refusal']['boundary'] | 'coverage';

export interface KillReason {
  readonly boundary: KillingCheck;
  readonly clause: string;
}

export interface Mutant {
  readonly service: string;
  /** The level at which hosts are simulated. Defaults to the service's first. */
  readonly level?: Level;
  /** The test driver to use instead of the service's behaviours. */
  readonly driver?: TestDriverName;
  /** The bug, in a few words. */
  readonly name: string;
  /** The bug: a change to the protocol, patches to the source, or both. */
  readonly change?: AnyProtocolChange;
  readonly patches?: readonly Patch[];
  /** The check that must kill it. If absent, any check with one of `clauses` may. */
  readonly caughtBy?: KillingCheck | undefined;
  /**
   * One of these clauses must fail. Each is named directly or by an enclosing clause, such as an invariant's number.
   * List several if any of them may fail first. An empty list accepts any clause.
   */
  readonly clauses: readonly string[];
  /** The campaign options to generate test cases with. Given several, each test case uses one. */
  readonly options?: CampaignOptions | readonly CampaignOptions[];
  /** The reason why no check can kill this mutant. If set, killing it counts as a failure. */
  readonly survives?: Survival;
}

/**
 * Returns the same bug, to be killed by a default campaign with any violation. Only the driver 'lone hosts' is kept,
 * because a default campaign includes it.
 */
export const withDefaultCampaign = ({
  driver,
  options: _options,
  caughtBy: _caughtBy,
  ...mutant
}: Mutant): Mutant => ({ ...mutant, clauses: [], ...(driver === 'lone hosts' && { driver }) });

/** The part of a service that is needed to test a mutant. */
export type TestDriver = Pick<AnyCampaignService, 'shapes' | 'behaviours' | 'usual'>;

/** The exports of a system's mutants module. */
export interface SystemMutants {
  readonly mutants: readonly Omit<Mutant, 'service'>[];
  /** The test drivers that some of the mutants use. */
  readonly testDrivers?: Readonly<Partial<Record<TestDriverName, TestDriver>>>;
  /**
   * Returns the length of the explorer's shortest counterexample at B3 or B4, if any, for the protocol with `change`.
   * It is the baseline for how well campaigns shrink.
   */
  shortestCounterexample?(change?: AnyProtocolChange): number | undefined;
}

/** Turns protocol mutations into protocol-level mutants. */
export const protocolMutants = <State, Message>(
  mutations: readonly Mutation<State, Message>[],
): SystemMutants['mutants'] => mutations.map((mutation) => ({ ...mutation, level: 'protocol' }));

/**
 * Returns mutants in which correct hosts are checked against a mutated protocol. They differ from it just as mutated
 * hosts would from the correct protocol, so B1 or B5 must report a violation. Skips the mutations in `except`.
 */
export function hostMutants(
  catalogue: MutationCatalogue,
  except: readonly string[] = [],
): SystemMutants['mutants'] {
  const excluded = except.map((name) => catalogue.find(name));
  return catalogue
    .at('impl')
    .filter((mutation) => !excluded.includes(mutation))
    .map(({ name, change, options = {} }) => ({
      name: `B1: ${name}`,
      level: 'impl',
      clauses: [INITIAL_STATE, SENDS, STATE, RECOVERS, ENABLED],
      change,
      options,
    }));
}

/** A patch mutant whose service and level, and possibly its killing check, are filled in elsewhere. */
export type ServiceMutant = Omit<Mutant, 'service' | 'level' | 'change'>
  & Required<Pick<Mutant, 'patches'>>;

export const patch = (file: string, find: string, replace: string): Patch => ({
  file,
  find,
  replace,
});

/** The fields shared by mutants that are killed in the same way. */
type ExpectedKill = Omit<ServiceMutant, 'name' | 'patches'>;

/** Expects one of `clauses` to fail, under these campaign options and this test driver. */
export const killedBy = (
  clauses: string | readonly string[],
  options?: Mutant['options'],
  driver?: TestDriverName,
): ExpectedKill => ({
  clauses: [clauses].flat(),
  ...(options && { options }),
  ...(driver && { driver }),
});

export type Edit = readonly [find: string, replace: string];

/** Defines mutants of one source file that are killed in the same way. `bugs` maps each name to its edits. */
export const bugsIn = (
  file: string,
  expected: ExpectedKill,
  bugs: Readonly<Record<string, Edit | readonly Edit[]>>,
): readonly ServiceMutant[] =>
  Object.entries(bugs).map(([name, change]) => {
    const edits = typeof change[0] === 'string' ? [change as Edit] : (change as readonly Edit[]);
    return { name, ...expected, patches: edits.map((edit) => patch(file, ...edit)) };
  });

/** Throws unless `find` occurs exactly once in `source`. */
export function applyPatch({ file, find, replace }: Patch, source: string): string {
  const parts = source.split(find);
  if (parts.length === 2) return parts.join(replace);
  throw new Error(
    `${file} has ${parts.length - 1} occurrences of this text, but must have one:\n${find}`,
  );
}

/** True if `clause` is the clause `name` or is nested in it. */
export const isWithin = (clause: string, name: string): boolean =>
  clause === name || clause.startsWith(`${name}:`);

/** Returns a description of an unexpected outcome, or `undefined` if the outcome is as expected. */
export function checkOutcome(
  mutant: Mutant,
  violation: KillReason | undefined,
): string | undefined {
  const { caughtBy, clauses, survives } = mutant;
  if (survives !== undefined) {
    return violation && `should survive, but ${violation.boundary} kills it: ${violation.clause}`;
  }
  if (violation === undefined) return 'survives';
  const { boundary, clause } = violation;
  if (caughtBy !== undefined && boundary !== caughtBy) {
    return `is killed by ${boundary}, not ${caughtBy}, because of "${clause}"`;
  }
  return clauses.length === 0 || clauses.some((name) => isWithin(clause, name))
    ? undefined
    : `is killed because of "${clause}", not "${clauses.join('" or "')}"`;
}
