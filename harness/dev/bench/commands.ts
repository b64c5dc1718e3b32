/** # The processor time of the checkers, measured through their commands */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { showCount } from '../../../impl/support/counts.ts';
import { forEachConcurrently } from '../../load/program.ts';
import { parseExamples } from '../manual/examples.ts';
import { ROOT } from '../testing/pages.ts';
import { BASELINE, BASELINE_SEPARATOR, type Benchmark, beside, type Row } from './benchmark.ts';
import { cliOf } from './checkout.ts';
import { deployStore } from './deployed/ownServers.ts';
import { newFolder } from './machine.ts';
import { exitedChildrenCpuSeconds } from './processTree.ts';
import { summarise } from './stats.ts';

const SERVICE_PAGE = 'harness/docs/develop/service.md';
const TRACED_SETS = 1_000;
const SETS_IN_FLIGHT = 10;
/** The kernel counts processor time in steps of 10 ms, so a bare Node is started several times. */
const BARE_STARTS = 10;

const SEEDED = '--seed 1 --jobs 1';
const SHORT_CAMPAIGN = 'campaign raft.ts --runs 1';
/** Too few runs for a deep search. */
const LONG_CAMPAIGN = 'campaign raft.ts --runs 200';
const LONGEST_CAMPAIGN = 'campaign store --runs 2';

/** The arguments that the page shows, and the others. */
const WORKLOADS: Readonly<Record<string, string>> = {
  '--help': '',
  'explore paxos.ts': '--jobs 1',
  'campaign paxos.ts --wrong minority': SEEDED,
  [SHORT_CAMPAIGN]: SEEDED,
  [LONG_CAMPAIGN]: SEEDED,
  'campaign raftHost.ts --runs 30': SEEDED,
  'campaign poll.ts --runs 100': SEEDED,
  'campaign bank.ts': SEEDED,
  'campaign rsl --runs 60': SEEDED,
  'campaign sht --runs 60': SEEDED,
  'campaign sharding --runs 10': SEEDED,
  [LONGEST_CAMPAIGN]: SEEDED,
  'induction inductiveRing.ts --states 300': '--seed 1',
  'prove inductiveRing.ts --hosts 3': '--jobs 1',
  'check-trace traces': '',
};

/** The first count in a report. */
const WORK = /(?:Checked |sequences, |^ *)([\d,]+) (steps|requests|states)\b/m;
/** A proof lists its conditions. */
const CONDITIONS = /(?<=^These conditions hold.*\n)(?: .*\n)+/m;

interface Run {
  readonly seconds: number;
  readonly count: number;
  readonly unit: string;
}

const SIMPLE_BUG = '✗ at most one value is chosen';
const LOST_UPDATE = '✗ the responses are those of some serial order';

function runNode(args: readonly string[], cwd: string): Run {
  const before = exitedChildrenCpuSeconds();
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  const seconds = exitedChildrenCpuSeconds() - before;
  // A short campaign may miss coverage goals.
  const isExpected = ['NOT GREEN: no violation was found, but this never', SIMPLE_BUG, LOST_UPDATE];
  if (status !== 0 && !isExpected.some((text) => stdout.includes(text)))
    throw new Error(`${args.join(' ')} exited with ${status}\n${stdout}${stderr}`);
  const conditions = CONDITIONS.exec(stdout)?.[0].trimEnd().split('\n');
  if (conditions) return { seconds, count: conditions.length, unit: 'conditions' };
  const [, count = '0', unit = ''] = WORK.exec(stdout)?.filter(Boolean) ?? [];
  return { seconds, count: Number(count.replaceAll(',', '')), unit };
}

/** Returns a folder with the examples of a checkout, and with traces of its servers. Later checkouts can read both. */
async function writeInputs(root: string): Promise<string> {
  const folder = newFolder();
  for (const examples of ['harness/examples', 'harness/examples/bank'])
    cpSync(join(root, examples), folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  for (const step of parseExamples(readFileSync(join(root, SERVICE_PAGE), 'utf8'))) {
    if (step.kind === 'save') writeFileSync(join(folder, step.path), step.lines.join('\n'));
  }
  const traces = join(folder, 'traces');
  mkdirSync(traces);
  const store = await deployStore({ root, traces });
  store.start();
  const client = await store.connect();
  await forEachConcurrently(TRACED_SETS, SETS_IN_FLIGHT, async (key) => {
    await client.set(key, Buffer.from('value'));
  });
  client.close();
  await store.stop();
  return folder;
}

/** Returns a function that runs a checkout's command in a user's project with these inputs. */
function install(root: string, inputs: string): (command: string, options?: string) => Run {
  const project = newFolder();
  cpSync(inputs, project, { recursive: true });
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(root, join(project, 'node_modules/ironfleet'));
  for (const name of ['express', 'pg'])
    symlinkSync(join(ROOT, 'node_modules', name), join(project, 'node_modules', name));
  return (command, options = WORKLOADS[command]) =>
    runNode([cliOf(root), ...`${command} ${options}`.trim().split(' ')], project);
}

const workOf = ([run]: readonly Run[]): string =>
  run?.unit ? `${showCount(run.count)} ${run.unit}` : '';

/** Both campaigns start and explore alike, so their difference is the random steps. */
const stepsPerSecond = (short: readonly Run[], long: readonly Run[]) =>
  summarise(
    long.map(({ count, seconds }, index) => {
      const fixed = short[index] ?? { count: 0, seconds: 0 };
      return (count - fixed.count) / (seconds - fixed.seconds);
    }),
  );

export const COMMANDS: Benchmark = {
  name: 'commands',
  parameters: 'RUNS',
  title: 'Whole commands',
  method: `
    Each command runs on one thread with a fixed seed, in a project that has the examples. Its processor time includes
    its start, its first exploration and the solver. \`poll.ts\` is [a user's class](../develop/service.md), and
    \`bank.ts\` ends with its shrunk race. The traces are of ${showCount(TRACED_SETS)} sets in a durable store.`,
  peers: ['PostgreSQL'],
  alternatesWithBaseline: true,
  timeoutMinutes: 20,
  async measure({ quick, runs, numbers: [times = runs], baselineRoot }) {
    const inputs = await writeInputs(baselineRoot ?? ROOT);
    const commands = Object.keys(WORKLOADS).filter(
      (each) => !quick || ![LONG_CAMPAIGN, LONGEST_CAMPAIGN].includes(each),
    );
    const sides = (baselineRoot === undefined ? [ROOT] : [ROOT, baselineRoot]).map((root) => ({
      run: install(root, inputs),
      results: new Map(commands.map((command): [string, Run[]] => [command, []])),
    }));
    const bareStarts: number[] = [];
    for (let time = 0; time < times; time++) {
      for (const command of commands) {
        const starts = Array.from({ length: BARE_STARTS }, () => runNode(['-e', '0'], inputs));
        bareStarts.push(starts.reduce((sum, { seconds }) => sum + seconds, 0) / BARE_STARTS);
        for (const { run, results } of sides) results.get(command)?.push(run(command));
      }
    }
    const bareSeconds = summarise(bareStarts).median;
    const runsOf = (command: string) => sides.map(({ results }) => results.get(command) ?? []);
    const multiples = (each: readonly Run[]) =>
      summarise(each.map(({ seconds }) => seconds / bareSeconds));
    const rows = commands.map((command): Row => {
      const [ours = [], ...others] = runsOf(command);
      const work = new Set(runsOf(command).map(workOf));
      const label = [...work].join(BASELINE_SEPARATOR);
      return [`\`${command}\``, label, ...beside(multiples(ours), ...others.map(multiples))];
    });
    const compared = baselineRoot === undefined ? [] : [BASELINE, 'ratio'];
    const caption = 'Processor time, as a multiple of that of `node -e 0`';
    const table = { caption, columns: ['command', 'work', 'time', ...compared], rows };
    if (quick) return [table];
    const [rate = summarise([]), ...otherRates] = sides.map(({ results }) =>
      stepsPerSecond(results.get(SHORT_CAMPAIGN) ?? [], results.get(LONG_CAMPAIGN) ?? []),
    );
    return [
      table,
      {
        caption: 'Random steps per second of processor time',
        columns: ['model', 'steps', ...compared],
        rows: [['`raft.ts`', ...beside(rate, ...otherRates)]],
        isOffPage: true,
      },
    ];
  },
};

const QUINT_SAMPLES = 400;
const QUINT_STEPS = 100;

/** Returns the steps per processor second. */
function runQuint(folder: string, samples: number): number {
  const options = `--max-samples ${samples} --max-steps ${QUINT_STEPS} --seed 1 --verbosity 1`;
  const before = exitedChildrenCpuSeconds();
  execFileSync('quint', `run twoPhase.qnt --backend typescript ${options}`.split(' '), {
    cwd: folder,
  });
  return (samples * QUINT_STEPS) / (exitedChildrenCpuSeconds() - before);
}

export const BESIDE_QUINT: Benchmark = {
  name: 'quint',
  title: 'Random steps of a model',
  method: `
    \`campaign\` runs the protocol of \`twoPhase.ts\`, with faults and all checks. Quint's TypeScript simulator runs
    \`twoPhase.qnt\`, which has neither. Both times include the start, and the campaign's its first exploration.`,
  peers: ['Quint'],
  async measure({ quick, runs }) {
    const examples = join(ROOT, 'harness/examples');
    const run = install(ROOT, await writeInputs(ROOT));
    const pairs = Array.from({ length: runs }, () => {
      const { count, seconds } = run('campaign twoPhase.ts --level protocol --runs 200', SEEDED);
      return { ours: count / seconds, quint: runQuint(examples, quick ? 1 : QUINT_SAMPLES) };
    });
    const rates = beside(
      summarise(pairs.map(({ ours }) => ours)),
      summarise(pairs.map(({ quint }) => quint)),
    );
    const caption = 'Steps per processor second of the whole command';
    return [{ caption, columns: ['campaign', 'Quint', 'ratio'], rows: [rates] }];
  },
};
