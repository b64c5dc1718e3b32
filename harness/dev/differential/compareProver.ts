/**
 * # Differential test of the prover on one description
 *
 * A random system gets random properties. Each counterexample removes one, until the rest is proved, as in Houdini. The
 * explorer must then find no violation of them. Nor may it find one, at any size, of a property that is proved for any number
 * of hosts.
 */

import { explore } from '../../explorer/engine/breadthFirst.ts';
import type { ExploredInstance } from '../../explorer/exploration.ts';
import { compile } from '../../models/compile/compile.ts';
import { resolveSettings } from '../../models/compile/settings.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import { proveParameterized } from '../../prover/parameterized/induction.ts';
import type { Solver } from '../../prover/smt/solver.ts';
import { CORRESPONDS, REFINES } from '../../prover/systems/subject.ts';
import { Random } from '../../simulator/random.ts';
import { proveDescription } from '../testing/prover/counter.ts';
import { load } from './compare.ts';
import type { CheckerComparison } from './disagreement.ts';
import { type Feature, generate } from './generate.ts';
import type { Untyped } from './naiveHost.ts';

/** The features that are outside the subset that the prover supports. */
export const UNPROVABLE: readonly Feature[] = [
  'clocks',
  'clients',
  'record',
  'readsOrder',
  'moduleState',
];

const MAX_STATES = 3_000;
/** Most random properties are false, so the search for invariants gives up early. */
const SEARCH_EFFORT = 0.1;

type Predicate = (...args: Untyped[]) => boolean;

const stateOf = (host: string, { hosts }: Untyped): Untyped =>
  (hosts.find(({ name }: Untyped) => name === host) ?? hosts[0]).state;

/**
 * The candidate properties, by kind. Each system gets one of each kind, named by its key, so a counterexample's
 * `condition` is the key to remove. `REFINES` and `CORRESPONDS` are the prover's fixed names for the checks of a spec:
 * of a change of the view (the first host's `n`), and of a packet against the view.
 *
 * The fields come from `generate.ts`. A host has a number `n` from 0 to 2 and a flag `f`, and may have a Set `s` of
 * numbers and a Map `m` from numbers to flags. A message of type 'p' has a number `v`; one of type 'q' may have its
 * sender's `s`. `ghost` is a number that `withProperties` adds.
 */
const PROPERTIES: Readonly<Record<string, readonly Predicate[]>> = {
  invariant: [
    ({ hosts }) => hosts.every(({ state }: Untyped) => state.n < 2),
    ({ hosts }) => hosts.every(({ state }: Untyped) => !state.f || state.n > 0),
    ({ hosts }) => hosts[0].state.n >= hosts.at(-1).state.n,
    ({ hosts }) => !hosts.at(-1).state.f,
    ({ hosts: [{ state }] }) => {
      const { s, m, n } = { s: undefined, m: undefined, ...state };
      return !s?.has(1) && m?.get(0) !== true && n < 3;
    },
    ({ hosts, ghost }) => ghost <= Math.max(...hosts.map(({ state }: Untyped) => state.n)),
  ],
  packet: [
    ({ msg }) => (msg.v ?? 0) < 2,
    ({ src, msg }, snapshot) => (msg.v ?? 0) <= stateOf(src, snapshot).n,
    ({ dst, msg }, snapshot) => msg.type !== 'p' || !stateOf(dst, snapshot).f,
    ({ src, msg }, snapshot) => [...(msg.s ?? [])].every((v) => stateOf(src, snapshot).s.has(v)),
    ({ msg }, { ghost }) => (msg.v ?? 0) <= ghost,
  ],
  pair: [
    (a, b) => a.src !== b.src || a.dst !== b.dst || (a.msg.v ?? 0) <= (b.msg.v ?? 2),
    (a, b) => a.src !== b.src || a.msg.type !== b.msg.type || a.dst === b.dst,
    (a, b) => a.msg.type !== 'p' || b.msg.type !== 'p',
    (a, b, { hosts }) => a.msg.type === b.msg.type || !hosts[0].state.f,
  ],
  [REFINES]: [(before, after) => after > before, (before, after) => after <= before + 1],
  [CORRESPONDS]: [
    ({ msg }, view) => msg.v !== view + 1,
    ({ msg }, view) => msg.type !== 'q' || view < 2,
  ],
};

function withProperties(description: Untyped, properties: ReadonlyMap<string, Predicate>): Untyped {
  const table = (name: string) =>
    properties.has(name) ? { [name]: properties.get(name) } : undefined;
  return {
    ...description,
    ghost: {
      initial: () => 0,
      changed: (highest: number, { after }: Untyped) => (after.f ? after.n : highest),
      sent: (highest: number, { msg }: Untyped) => Math.max(highest, msg.v ?? 0),
    },
    spec: {
      view: ({ hosts }: Untyped) => hosts[0].state.n,
      next: table(REFINES),
      packets: table(CORRESPONDS),
    },
    invariants: table('invariant'),
    packetInvariants: table('packet'),
    pairInvariants: table('pair'),
  };
}

async function isViolated(description: Untyped): Promise<boolean> {
  const [instance] = (await defineSystem(description).exploration()).instances({});
  const model = (instance as ExploredInstance).model();
  return explore(model, { maxStates: MAX_STATES }).counterexample !== undefined;
}

/** The numbers of hosts at which the explorer checks a proof for any number. */
const EXPLORED_SIZES = [1, 2, 3, 4];

/** Proves each property alone, for any number of hosts and with inferred invariants. */
async function compareAnyNumber(
  description: Untyped,
  properties: ReadonlyMap<string, Predicate>,
  solver: Solver,
): Promise<CheckerComparison> {
  const outcomes: string[] = [];
  for (const [name, holds] of properties) {
    const system = withProperties(description, new Map([[name, holds]]));
    const compiled = compile(system);
    const options = { solver, inference: 'first', effort: SEARCH_EFFORT } as const;
    const outcome = await proveParameterized(compiled, resolveSettings(compiled, {}), options);
    if (outcome.verdict === 'undecided') {
      if (outcome.cause === 'mismatch') return { outcomes, disagreement: outcome.message };
      outcomes.push(`any number: ${outcome.cause}`);
      continue;
    }
    outcomes.push('any number: proved');
    const sizes = system.roles
      ? [system.hosts]
      : EXPLORED_SIZES.filter((size) => size >= (outcome.leastHosts ?? 0));
    for (const hosts of sizes)
      if (await isViolated({ ...system, hosts }))
        return {
          outcomes,
          disagreement: `the explorer refutes a proof for any number of hosts: ${holds}`,
        };
  }
  return { outcomes };
}

export async function compareProver(seed: number, solver: Solver): Promise<CheckerComparison> {
  const generated = generate(seed, UNPROVABLE);
  const { description } = load(generated);
  const random = new Random(seed + 1);
  const properties = new Map(
    Object.entries(PROPERTIES).map(([name, options]) => [name, random.pick(options)]),
  );
  // A quorum needs `collects`, with which the prover supports pair invariants only on a lossy network.
  if (description.network !== 'lossy' && generated.features.has('quorum'))
    properties.delete('pair');
  const general = await compareAnyNumber(description, properties, solver);
  if (general.disagreement) return general;
  const outcomes = [...general.outcomes];
  if (await isViolated(withProperties(description, properties))) outcomes.push('violated at first');
  while (properties.size > 0) {
    const system = withProperties(description, properties);
    const outcome = await proveDescription(system, solver);
    if (outcome.verdict === 'undecided') {
      const text = `${outcome.cause}: ${outcome.message}`;
      // 'mismatch' means that the prover's formulas disagree with the real code. Other causes are not failures.
      return outcome.cause === 'mismatch'
        ? { outcomes, disagreement: text }
        : { outcomes: [...outcomes, text] };
    }
    outcomes.push(outcome.verdict);
    if (outcome.verdict === 'proved' && (await isViolated(system)))
      return {
        outcomes,
        disagreement: `the explorer refutes a proof: ${[...properties.values()]}`,
      };
    if (outcome.verdict !== 'counterexample' || !properties.delete(outcome.condition)) break;
  }
  return { outcomes };
}
