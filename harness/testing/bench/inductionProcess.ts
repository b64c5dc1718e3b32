/** # The process that tests what each invariant of one system needs; see `induction.ts` */
import { loadSystem } from '../../registry/load.ts';
import { relativeClaim } from '../../search/induction/induction.ts';
import { search } from '../../search/induction/search.ts';
import type { Row } from './benchmark.ts';

const R2_SUPPORT = 'R2 R3 R5 R6 R7 R9 R10';

const alone = (invariants: string) =>
  Object.fromEntries(invariants.split(' ').map((name) => [name, '']));

/** The claims to test: what each invariant assumes. `ironfleet induction SYSTEM --only INVARIANT` finds a row. */
const SUPPORT: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  rsl: {
    ...alone('R1 R9 R13 R14 R16 R17 R18 R21 R28 R33'),
    R2: 'R3 R5 R6 R7 R9',
    R3: 'R4 R18',
    R4: 'R18',
    R5: 'R4 R21',
    R6: 'R3 R4 R5 R7 R9 R10 R12 R21',
    R7: 'R12',
    R8: 'R3 R7 R13',
    R10: 'R8 R9 R14',
    R11: 'R13',
    R12: 'R14',
    R15: 'R4 R17',
    R19: 'R4 R18',
    R20: 'R4 R12 R18',
    R22: `${R2_SUPPORT} R24`,
    R23: 'R3 R7',
    R24: 'R23 R38',
    R25: `${R2_SUPPORT} R22 R24`,
    R26: `${R2_SUPPORT} R22 R24 R25`,
    R27: 'R4 R12 R21',
    R29: 'R19 R31',
    R30: 'R4 R12 R14 R15 R19 R21 R22',
    R31: 'R29',
    B3: R2_SUPPORT,
    B4: `${R2_SUPPORT} R22 R24 R25 R27`,
  },
  sht: {
    ...alone('S2 S7 S9 S10 S14 S17 S18 S19'),
    S1: 'S15',
    S3: 'S18',
    S4: 'S7 S10 S11 S12 S13 S15 S18 S19 S26',
    S5: 'S6 S7 S15',
    S6: 'S10',
    S8: 'S9',
    S11: 'S10 S12',
    S12: 'S9',
    S13: 'S12',
    S15: 'S10 S18',
    S16: 'S7 S18',
    S20: 'S7 S15 S21 S27',
    B3: 'S4 S5 S7 S8 S10 S13 S18 S19',
  },
};

const [system = '', states, seed] = process.argv.slice(2);
const options = { states: Number(states), seed: Number(seed), enough: 1, strange: 3 };
const claims = Object.entries(SUPPORT[system] ?? {}).sort(([a], [b]) =>
  a.localeCompare(b, 'en', { numeric: true }),
);
const rows = (await (await loadSystem(system)).induction?.())?.use((models) =>
  claims.map(([invariant, needs]): Row => {
    const found = search(models, relativeClaim(invariant, needs.match(/\w+/g) ?? []), options);
    const verdict = found.counterexamples.length === 0 ? 'none' : '**found**';
    return [invariant, needs || 'only itself', found.states, found.steps, verdict];
  }),
);
process.stdout.write(JSON.stringify(rows));
