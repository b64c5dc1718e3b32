/** # Searches for counterexamples to induction. The results depend on the seed, not on the machine */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { InductionFindings } from '../../search/induction/search.ts';
import { CLI } from '../serverProcess.ts';
import type { Benchmark, Row } from './benchmark.ts';

const PROGRAM = fileURLToPath(new URL('./inductionProcess.js', import.meta.url));
const SYSTEMS = Object.entries({ rsl: 'The replicated service', sht: 'The hash table' });
const SEED = '5';

/** Throws if the program fails, as `ironfleet induction` does when it finds a counterexample. */
const jsonFrom = async <Result>(...args: readonly string[]): Promise<Result> =>
  JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);

export const INDUCTION: Benchmark = {
  name: 'induction',
  parameters: 'STATES',
  title: 'Induction over all invariants together',
  method: `
    The search samples states in which all invariants hold, and tries every step from each. A state comes from a random
    behaviour and is then mutated at random, so it need not be reachable. The project's tests check that such states
    expose deliberate bugs in both protocols.

    Counterexamples to Paxos need rare states, in which a leader learns of two votes for one operation, cast in
    different ballots for different values. So half of the searches begin after several ballots, in each of which only
    some replicas took part.`,
  notes: `
    ### Limits

    - This is not a proof. The states are small and random: two or three hosts, few ballots, keys, clients and numbers.
    - The hosts' constants never change, so only the preservation of R1 is tested.
    - Step invariants are not checked for restarts, and timers are not compared with the clock.
    - States do not record what has taken effect before. So it is not checked whether request numbers increase, nor
    whether repeated replies were executed. Campaigns and the explorer check that.
    - Each field takes only values seen there in random behaviours, or nearby ones. So reads, state transfers, requests
    longer than 128 MiB and table entries without a value are hardly ever tried.`,
  async measure({ quick, numbers: [states = quick ? 2 : 400] }) {
    const rows = await Promise.all(
      SYSTEMS.map(async ([system]) => {
        const args = ['induction', system, '--states', `${states}`, '--seed', SEED];
        const { steps, changing } = await jsonFrom<InductionFindings<never, never>>(
          CLI,
          ...args,
          '--json',
        );
        return [`\`ironfleet ${args.join(' ')}\``, steps, changing, 'none'];
      }),
    );
    const columns = ['search', 'steps', 'that changed the state', 'counterexample'];
    return [{ caption: 'Steps tried', columns, rows }];
  },
};

export const SUPPORTING_INVARIANTS: Benchmark = {
  name: 'induction-table',
  parameters: 'STATES',
  title: 'Induction over each invariant',
  method: `
    Each row claims that a step preserves an invariant if it and those beside it held before. The claims are kept with
    the benchmark, which tests each on a small sample of states. They come from \`ironfleet induction rsl --table\` and
    the same for \`sht\`, which add an invariant when a counterexample needs it, and take much longer. That is sampling
    too, so a row may lack an invariant that no sampled state needed. Invariants without a row are tested only together
    with all others.`,
  notes: `
    The sets are not unique: R8 can assume R12 instead of R7, and R2 can assume R10 instead of R9. Some entries follow
    by argument. If two values were chosen for one operation, the history would change, and R22, R25, R26, B3 and B4
    refer to it; so these assume whatever preserves R2. R6 needs R3 and R7 because the vote that a promise reports may
    be of the ballot in which a value was chosen.

    R31, S26 and S27 only make the others inductive. They hold in every reachable state anyway, so campaigns and the
    explorer cannot show that they are needed.`,
  measure: ({ quick, numbers: [states = quick ? 1 : 100] }) =>
    Promise.all(
      SYSTEMS.map(async ([system, caption]) => ({
        caption,
        columns: ['invariant', 'assumes', 'states', 'steps', 'counterexample'],
        rows: await jsonFrom<readonly Row[]>(PROGRAM, system, `${states}`, SEED),
      })),
    ),
};
