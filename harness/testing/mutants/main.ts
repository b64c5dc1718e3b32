/**
 * # `npm run mutants`
 *
 * Lets every mutant live until a boundary refuses it, and says which one did, after how many steps,
 * and how short a behaviour shows it. A mutant that survives, or that another boundary or law than
 * its own refuses, fails the command.
 */
import { parseArgs } from 'node:util';
import { Judge, type Result } from './judge.ts';
import { allMutants } from './list.ts';
import { byDefault, type Mutant } from './mutant.ts';
import { tryOrdinary } from './ordinaryHunt.ts';
import { RefusedIn } from './refusedIn.ts';
import { homeOf, leadings, lengths, summaries, tables, tell } from './report.ts';
import { tryAll } from './tryAll.ts';

const OPTIONS = {
  only: { type: 'string', default: '' },
  service: { type: 'string', default: '' },
  level: { type: 'string', default: '' },
  every: { type: 'string', default: '1' },
  seed: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '120' },
  shrink: { type: 'string', default: '1' },
  default: { type: 'boolean', default: false },
  again: { type: 'boolean', default: false },
  led: { type: 'boolean', default: false },
  ordinary: { type: 'string', default: '' },
  keep: { type: 'boolean', default: false },
  json: { type: 'boolean', default: false },
  help: { type: 'boolean', default: false },
} as const;

const HELP = `Lets every mutant live until a boundary refuses it.

  --service NAME, --level protocol|impl, --only TEXT   which mutants
  --every N       only every Nth
  --seed N
  --seconds N     how long a mutant may live; 120 by default
  --shrink N      how many seconds to shorten what was found; 1 by default
  --default       hunt each as a default campaign does, and not where it shows soonest
  --led           look for the bug in what led to the refusal
  --again         first try the behaviour that refused each mutant before; with --keep, write those down
  --json

Or tries the mistakes that programmers ordinarily make, in behaviours of campaigns. A program makes them.

  --ordinary PATH in a folder or a module of impl/ or protocol/, such as protocol/rsl; with --service,
                  --level, --every, --seed and --json as above; in a client/ folder only if it is named
  --keep          try known survivors too, and write down which survive; only others fail the command then
`;

/** Whether a campaign should refuse it, and does not only count that nothing was checked. */
const isRefusedInBehaviours = ({ survives, refusedBy }: Mutant): boolean =>
  survives === undefined && refusedBy !== 'coverage';

function describe(results: readonly Result[]): string {
  const failed = results.filter(({ complaint }) => complaint !== undefined);
  return [
    tables(results),
    ...failed.map(({ mutant, complaint }) => `✗ ${homeOf(mutant)}: "${mutant.name}" ${complaint}`),
    ...summaries(results).map(tell),
    ...lengths(results),
    ...leadings(results),
    `${results.length - failed.length} as they should be, ${failed.length} not`,
  ].join('\n');
}

async function main(): Promise<void> {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.help) {
    process.stdout.write(HELP);
    return;
  }
  const numberOf = (name: 'every' | 'seed' | 'seconds' | 'shrink'): number => {
    const value = Number(values[name]);
    if (values[name] !== '' && Number.isFinite(value) && value >= 0) return value;
    throw new RangeError(`--${name} takes a number that is not negative, not "${values[name]}"`);
  };
  const every = Math.max(1, Math.floor(numberOf('every')));
  if (values.ordinary !== '') {
    await tryOrdinary({ ...values, path: values.ordinary, seed: numberOf('seed'), every });
    return;
  }
  if (values.again && (values.default || values.seed !== OPTIONS.seed.default)) {
    throw new RangeError('--again knows the behaviours of seed 1 only, and not those of --default');
  }
  const refusedIn = values.again ? new RefusedIn() : undefined;
  const all = await allMutants();
  const chosen = (values.default ? all.filter(isRefusedInBehaviours).map(byDefault) : all)
    .filter(
      ({ name, service, level }) =>
        name.includes(values.only)
        && (values.service === '' || service === values.service)
        && (values.level === '' || level === values.level),
    )
    .filter((_, index) => index % every === 0);
  if (chosen.length === 0) throw new RangeError('there is no such mutant');
  const trial = {
    seed: numberOf('seed'),
    limit: numberOf('seconds'),
    shrinking: numberOf('shrink'),
    unpatched: values.led ? new URL('list.js', import.meta.url).href : undefined,
  };
  // Those without patches share all modules, so they are tried in the same threads, one after another.
  const queue = chosen.toSorted(
    (a, b) => Number(a.patches !== undefined) - Number(b.patches !== undefined),
  );
  await tryAll(
    queue,
    () => {
      const judge = new Judge();
      return {
        judge: (mutant) => judge.judge(mutant, { ...trial, first: refusedIn?.numberOf(mutant) }),
        end: () => judge.end(),
      };
    },
    (found) => {
      if (values.keep) refusedIn?.keep(all, found);
      const results = chosen.flatMap((mutant) => found.get(mutant) ?? []);
      return values.json
        ? JSON.stringify({ summaries: summaries(results), results })
        : describe(results);
    },
  );
}

try {
  await main();
} catch (error) {
  // Options that mean nothing: the one for `parseArgs`, the other for us.
  if (!(error instanceof RangeError || error instanceof TypeError)) throw error;
  process.stderr.write(`ERROR - ${error.message}\n`);
  process.exitCode = 2;
}
