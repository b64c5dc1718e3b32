/**
 * # The checks of a description's proof, and those that `--only` selects
 *
 * A *check* is a pair of an action and a condition, such as an invariant: that action keeps that condition, at every host.
 * The initial state counts as an action.
 */
import { UsageError } from '../../../impl/support/usageError.ts';
import { NO_EXCEPTION } from '../systems/subject.ts';

/** Each of the actions with each of the conditions. */
export interface Checks {
  readonly actions: readonly string[];
  readonly conditions: readonly string[];
}

export interface CheckResult {
  readonly action: string;
  readonly condition: string;
  /** `implied` means that the condition follows from later invariants in any state, so it holds if those do. */
  readonly result: 'holds' | 'implied' | 'fails' | 'undecided' | 'not tried';
  /** Why it does not hold, as a sentence. */
  readonly message?: string;
  /** `file:line`, with an absolute path. */
  readonly location?: string | undefined;
}

/** Names are given without their backquotes, which a shell would execute. */
export const asArgument = (name: string): string => name.replaceAll('`', '');

export const quotedArgument = (name: string): string =>
  /^[\w-]+$/.test(name) ? name : `"${asArgument(name)}"`;

export const unknownPart = (name: string, known: readonly string[]): UsageError =>
  new UsageError(`the proof has no part "${name}"; it has ${known.map(quotedArgument).join(', ')}`);

/** A boundary is also known by its number, such as `B3`. */
const hasName = (part: string, name: string): boolean =>
  asArgument(part) === asArgument(name) || /^(B\d) \(/.exec(part)?.[1] === name;

/**
 * The named actions with the named conditions. If `only` has no name of one kind, it selects all of that kind. Throws a
 * UsageError for an unknown name.
 */
export function selectChecks({ actions, conditions }: Checks, only: readonly string[]): Checks {
  const known = [...actions, ...conditions];
  const unknown = only.find((name) => !known.some((part) => hasName(part, name)));
  if (unknown !== undefined) throw unknownPart(unknown, known);
  const select = (parts: readonly string[]): readonly string[] => {
    const named = parts.filter((part) => only.some((name) => hasName(part, name)));
    return named.length > 0 ? named : parts;
  };
  // The formulas of a step mean nothing where it throws or leaves the subset, so that is always checked.
  return {
    actions: select(actions),
    conditions: [...new Set([...select(conditions), NO_EXCEPTION])],
  };
}
