/**
 * # Checking a symmetry
 *
 * Symmetry reduction explores one representative of all states that differ only in names. If the symmetry is valid, a
 * renamed state has the same fingerprint, and its successors are the renamed successors. An invalid symmetry loses
 * states silently. So for a sample of states, a renamed state is expanded too and compared.
 */
import type { SystemRefinement } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { Verdict, Violation } from '../../../spec/framework/verdict.ts';
import type { Model } from '../engine/model.ts';
import type { Symmetry } from './symmetry.ts';
import type { SystemState } from './systemState.ts';

/** Samples the first 128 states, and then 16 for each doubling of their number. */
export const isInSample = (index: number): boolean =>
  index < 128 || index % (1 << (27 - Math.clz32(index))) === 0;

/** The hosts' states and the packets after a renaming. */
export function rename<State, Message, Ghost>(
  s: SystemState<State, Message, Ghost>,
  sent: readonly Packet<Message>[],
  symmetry: Symmetry<Message>,
  renaming: number,
): { readonly states: readonly State[]; readonly packets: readonly Packet<Message>[] } {
  const states = s.hosts.map((): Record<string, unknown> => ({}));
  for (const { place: hostIndex, value } of s.hosts) {
    for (const [name, field] of Object.entries(value as object)) {
      const image = symmetry.field(renaming, hostIndex, name, field);
      (states[image.place] as Record<string, unknown>)[name] = image.value;
    }
  }
  return {
    states: states as State[],
    packets: sent.map((packet) => symmetry.packet(renaming, packet)),
  };
}

/** The fingerprints of a state and of its successors. Each step has a function that formats it. */
export interface ExpandedState {
  readonly print: string;
  readonly steps: readonly { readonly describe: () => string; readonly print: string }[];
}

export function expand<State extends Fingerprint, Label>(
  model: Pick<Model<State, Label>, 'successors' | 'showLabel'>,
  state: State,
): ExpandedState {
  const steps: ExpandedState['steps'][number][] = [];
  model.successors(state, (label, next) => {
    if (next === state) return;
    steps.push({ describe: () => model.showLabel?.(label) ?? '', print: digestOf(next) });
  });
  return { print: digestOf(state), steps };
}

const digestOf = ({ hi, lo }: Fingerprint): string => `${hi} ${lo}`;

/** Checks that a state and its renaming have the same fingerprint, and that their successors do. */
export function compareRenamed(original: ExpandedState, renamed: ExpandedState): Verdict {
  if (original.print !== renamed.print) {
    return symmetryViolation('a renamed state has the same fingerprint as the state itself');
  }
  const unmatched = original.steps.find(isNotIn(renamed)) ?? renamed.steps.find(isNotIn(original));
  return (
    unmatched
    && symmetryViolation(
      `"${unmatched.describe()}" leads to the same as a step of the renamed state`,
    )
  );
}

const isNotIn =
  ({ steps }: ExpandedState) =>
  ({ print }: ExpandedState['steps'][number]): boolean =>
    !steps.some((other) => other.print === print);

const symmetryViolation = (reason: string): Violation => ({
  failed: 'states that differ only in the names of a symmetry lead to the same states',
  because: [
    { failed: reason },
    {
      failed:
        'a symmetry renames all that has a name, and takes for one only what all steps treat alike',
    },
  ],
});

/** Returns the refinement without ghost updates and without checks of steps and packets. */
export const withoutChecks = <State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
): SystemRefinement<State, Message, Ghost, Spec> => ({
  ...refinement,
  copy: (ghost) => ghost,
  act: (ghost) => ghost,
  hear: (ghost) => ghost,
  correspondence: () => undefined,
  packetInvariants: {},
  stepInvariants: {},
});
