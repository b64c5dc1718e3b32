/** # The cost of proofs, and whether their verdicts depend on the solver */

import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { CLI } from '../testing/serverProcess.ts';
import type { Benchmark, BenchOptions, Row, Table } from './benchmark.ts';
import { findPeers, formatMissing } from './peers.ts';
import { treeCpuSeconds, treePeakBytes } from './processTree.ts';
import { summariseField } from './stats.ts';

const example = (name: string): string =>
  fileURLToPath(new URL(`../../examples/${name}.js`, import.meta.url));

const MAX_MEGABYTES = 2_000;
const SAMPLE_MS = 100;
/** Liveness may add this fraction of the time of safety. */
const MAX_LIVENESS_SHARE = 0.5;
const ONLY_SAFETY = ['--property', 'safety'];

interface Subject {
  readonly name: string;
  readonly args: readonly string[];
  readonly maxSeconds: number;
}

const SERVICES: readonly Subject[] = [
  { name: 'lock', args: ['lock'], maxSeconds: 90 },
  { name: 'RSL', args: ['rsl'], maxSeconds: 90 },
  { name: 'SHT', args: ['sht'], maxSeconds: 90 },
];

const paxosModel = (hosts: number): Subject => ({
  name: `model of Paxos, ${hosts} hosts`,
  args: [example('provedPaxos'), '--hosts', `${hosts}`],
  maxSeconds: 60,
});

const protocol = (name: string) =>
  [new URL(`../testing/prover/protocols/${name}.js`, import.meta.url), name] as const;

/** The title, the module and its export, and the goal in seconds. */
const TEXTBOOK = [
  ['lock server', ...protocol('lockServer'), 10],
  ['leader election in a ring', ...protocol('ringLeader'), 10],
  ['toy consensus', ...protocol('toyConsensus'), 10],
  ["Raft's election", ...protocol('election'), 60],
  ['Paxos', ...protocol('paxos'), 120],
  ['`twoPhase.ts`, with its invariants', pathToFileURL(example('twoPhase')), 'default', 60],
] as const;

const SOLVERS = [
  { name: 'z3-solver', args: [] },
  { name: 'z3', args: ['--solver', 'z3'] },
];

interface ProofRun {
  readonly verdict: string;
  readonly seconds: number;
  readonly megabytes: number;
}

/** Runs `ironfleet prove` with one solver process. Throws if it ends without a verdict. */
async function prove(args: readonly string[]): Promise<ProofRun> {
  const command = [CLI, 'prove', ...args, '--jobs', '1', '--json'];
  const before = treeCpuSeconds();
  let bytes = 0;
  // A solver that outlives its parent leaves the tree, and takes its time with it.
  let sampledSeconds = before;
  const output = await new Promise<string>((resolve, reject) => {
    const child = execFile(process.execPath, command, (error, stdout) => {
      clearInterval(sampler);
      if (stdout.startsWith('{')) resolve(stdout);
      else reject(error ?? new Error(`prove ${args.join(' ')} printed no verdict`));
    });
    const sampler = setInterval(() => {
      sampledSeconds = Math.max(sampledSeconds, treeCpuSeconds());
      bytes = Math.max(bytes, treePeakBytes(`${child.pid}`));
    }, SAMPLE_MS);
  });
  const { verdict } = JSON.parse(output);
  const seconds = Math.max(sampledSeconds, treeCpuSeconds()) - before;
  return { verdict, seconds, megabytes: bytes / 1e6 };
}

const COST_COLUMNS = [
  'property',
  'processor seconds',
  'limit',
  'ratio',
  'peak MB',
  'limit',
  'ratio',
];

/** The ratios are those of the worst run. */
function costsOf(runs: readonly ProofRun[], maxSeconds: number): Row {
  const seconds = summariseField(runs, 'seconds');
  const megabytes = summariseField(runs, 'megabytes');
  return [
    seconds,
    maxSeconds,
    { ratio: seconds.max / maxSeconds },
    megabytes,
    MAX_MEGABYTES,
    { ratio: megabytes.max / MAX_MEGABYTES },
  ];
}

/** Both proofs share one reading of the code, so the time of liveness is a difference. */
function rowsOf(
  { maxSeconds }: Subject,
  safety: readonly ProofRun[],
  both: readonly ProofRun[],
): readonly Row[] {
  const first = ['safety', ...costsOf(safety, maxSeconds)];
  if (both.length === 0) return [first];
  const { median } = summariseField(safety, 'seconds');
  const added = both.map((run) => ({ ...run, seconds: run.seconds - median }));
  return [first, ['liveness', ...costsOf(added, MAX_LIVENESS_SHARE * median)]];
}

async function repeatProof(
  { name, args }: Subject,
  runs: number,
  ...options: readonly string[]
): Promise<readonly ProofRun[]> {
  const all: ProofRun[] = [];
  while (all.length < runs) {
    const run = await prove([...args, ...options]);
    if (run.verdict !== 'proved') throw new Error(`${name}: ${run.verdict}, not proved`);
    all.push(run);
  }
  return all;
}

async function measureCosts({ quick, runs }: BenchOptions): Promise<Table> {
  const rows: Row[] = [];
  for (const subject of [...SERVICES, paxosModel(quick ? 2 : 3)]) {
    const safety = await repeatProof(subject, runs, ...ONLY_SAFETY);
    const both = SERVICES.includes(subject) ? await repeatProof(subject, runs) : [];
    rows.push(...rowsOf(subject, safety, both).map((row) => [subject.name, ...row]));
  }
  return { caption: 'The cost of a proof', columns: ['system', ...COST_COLUMNS], rows };
}

async function compareSolvers(seeds: number): Promise<Table> {
  const { missing } = await findPeers(['Z3']);
  if (missing.length > 0) throw new Error(formatMissing(missing));
  const rows: Row[] = [];
  const unproved: string[] = [];
  for (const subject of SERVICES) {
    for (const solver of SOLVERS) {
      const runs: ProofRun[] = [];
      for (let seed = 1; seed <= seeds; seed++) {
        const run = await prove([...subject.args, ...solver.args, '--seed', `${seed}`]);
        const result = `${subject.name}, ${solver.name}, seed ${seed}: ${run.verdict}`;
        console.log(result);
        if (run.verdict !== 'proved') unproved.push(result);
        runs.push(run);
      }
      const safety = await repeatProof(subject, 1, ...solver.args, ...ONLY_SAFETY);
      rows.push(...rowsOf(subject, safety, runs).map((row) => [subject.name, solver.name, ...row]));
    }
  }
  if (unproved.length > 0) throw new Error(unproved.join('; '));
  return {
    caption: `The cost of a proof, with the solver's seeds 1 to ${seeds}`,
    columns: ['system', 'solver', ...COST_COLUMNS],
    rows,
  };
}

export const PROOFS: Benchmark = {
  name: 'proofs',
  parameters: 'SEEDS',
  title: 'Time to prove the three services and a model',
  method: `
    Each figure is one run of \`ironfleet prove\` with one solver process. It includes the start of both, and the
    inference of types. For a model it also includes the comparison of the formulas with real steps. Memory is the sum
    of the peak resident sizes of both processes. A ratio compares the worst run with the limit.

    Safety is a run with \`--property safety\`. Liveness is the time that a full run adds, and its limit is half of safety's.

    With \`proofs=5\`, each service is proved with five seeds of the solver, both by the package z3-solver and by the
    executable \`z3\`. The benchmark fails unless every run is a proof. Safety alone runs once, with the default seed.`,
  async measure(options) {
    const [seeds] = options.numbers;
    return [await (seeds === undefined ? measureCosts(options) : compareSolvers(Math.ceil(seeds)))];
  },
};

export const INFERRED_PROOFS: Benchmark = {
  name: 'inference',
  parameters: 'RUNS',
  title: 'Time to prove a protocol for any number of hosts',
  method: `
    Each figure is one run of \`prove --hosts any\` with z3-solver, from the guarantee alone. It includes the start, the
    inference of invariants, and the comparison with real steps. The inference was developed with these protocols.`,
  timeoutMinutes: 20,
  async measure({ quick, runs, numbers: [count = runs] }) {
    const rows: Row[] = [];
    using folder = mkdtempDisposableSync(join(tmpdir(), 'ironfleet-bench-'));
    const file = join(folder.path, 'system.mjs');
    for (const [name, url, exported, maxSeconds] of quick ? TEXTBOOK.slice(0, 1) : TEXTBOOK) {
      writeFileSync(file, `export { ${exported} as default } from ${JSON.stringify(url)};`);
      const subject = { name, args: [file, '--hosts', 'any'], maxSeconds };
      const proofs = await repeatProof(subject, count, ...ONLY_SAFETY);
      rows.push([name, summariseField(proofs, 'seconds'), maxSeconds]);
    }
    return [
      { caption: 'Seconds of processor time', columns: ['protocol', 'seconds', 'goal'], rows },
    ];
  },
};
