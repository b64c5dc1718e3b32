/** # A tiny system to which tests of the prover add one feature each */

import { compile } from '../../../models/compile/compile.ts';
import type { AnyDescription, SystemDescription } from '../../../models/describe/description.ts';
import { proveSubject } from '../../../prover/proof/induction.ts';
import type { Outcome } from '../../../prover/proof/outcome.ts';
import type { Solver } from '../../../prover/smt/solver.ts';
import { describedSubject } from '../../../prover/systems/described.ts';

const MESSAGES = {
  value: { n: 'number' },
  parts: {
    n: { optional: 'number' },
    list: { optional: { list: 'number', max: 2 } },
    keyed: { optional: { set: { set: 'number' }, map: { map: ['number', 'number'] } } },
  },
} as const;

export interface State {
  readonly n: number;
  readonly seen: number;
  readonly word: string | undefined;
  readonly list: readonly number[];
  readonly set: ReadonlySet<number>;
}

export const ZERO: State = { n: 0, seen: 0, word: 'low', list: [], set: new Set() };

export type Parts = Partial<
  SystemDescription<
    typeof MESSAGES,
    State,
    Record<never, never>,
    number,
    { readonly type: 'value'; readonly n: number },
    number,
    never,
    number
  >
>;

/** The name of the invariant that `always` states. */
export const SAFE = 'safe';

export const always = (holds: (state: State) => boolean): Parts => ({
  invariants: { [SAFE]: ({ hosts }) => hosts.every(({ state }) => holds(state)) },
});

/** Clients that only ever send the number 0. Their `machine` is no part of a proof. */
export const CLIENTS: NonNullable<Parts['clients']> = {
  sends: ['value'],
  request: () => ({ type: 'value', n: 0 }),
  answers: ({ type }) => type === 'parts',
  machine: { initial: 0, handle: (state) => ({ state, reply: { type: 'parts' } }) },
};

/** By default, one host increments `n`, and `seen` never exceeds it. */
export function counter(parts: Parts): AnyDescription {
  const description: Parts = {
    name: 'counter',
    hosts: 1,
    messages: MESSAGES,
    initial: () => ZERO,
    ...always(({ n, seen }) => seen <= n),
    ...parts,
    actions: { tick: ({ state, update }) => update({ n: state.n + 1 }), ...parts.actions },
  };
  return description as unknown as AnyDescription;
}

export function proveDescription(description: AnyDescription, solver: Solver): Promise<Outcome> {
  const system = compile(description);
  return proveSubject(() => describedSubject(system, system.sizes[0], {}), { solver });
}
