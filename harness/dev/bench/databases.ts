/** # Real database servers */
import { execFile, execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { run } from '../../programs/behaviour.ts';
import {
  DATABASE_KINDS,
  DATABASES,
  type DatabaseKind,
  postgres,
} from '../../programs/databases/definitions.ts';
import { Deployment } from '../../programs/deployment.ts';
import type { AnyProgramsDescription } from '../../programs/description.ts';
import { Random } from '../../simulator/random.ts';
import { FOLDER } from '../testing/durability/systems.ts';
import { ROOT } from '../testing/pages.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { processTree, treeCpuSeconds, treeResidentBytes } from './processTree.ts';
import { alternate } from './stats.ts';

/** Returns a function that measures the CPU milliseconds of a behaviour in which the server only starts and listens. */
function startupBenchmark(
  db: AnyProgramsDescription['programs'][string],
  starts: number,
): () => number {
  const description = { name: 'start', programs: { db } };
  const deployment = new Deployment(description, `${ROOT}/harness/examples/jobs/jobs.ts`);
  const scenario = {
    counts: {},
    leftOut: [],
    latency: 1,
    faults: [],
    calls: [],
    healsAt: 0,
    endsAt: 250,
  };
  const start = (seed: number): void => {
    const { violation } = run(deployment, scenario, seed, undefined);
    if (violation) throw violation;
  };
  start(0);
  return () => {
    const startedAt = treeCpuSeconds();
    for (let seed = 1; seed <= starts; seed++) start(seed);
    return (1_000 * (treeCpuSeconds() - startedAt)) / starts;
  };
}

/** Counts the seeds that give the same behaviour in two processes. One runs them in reverse, to expose leaked state. */
async function countReproducible(kind: DatabaseKind, count: number): Promise<number> {
  const seeds = Array.from({ length: count }, (_, index) => index + 1);
  const module = JSON.stringify(new URL('../testing/durability/digests.js', import.meta.url));
  const digestsOf = async (seedList: readonly number[]): Promise<readonly string[]> => {
    const source = `import(${module}).then(({ digestsOf }) => console.log(digestsOf('${kind}', [${seedList}]).join()))`;
    return (await promisify(execFile)(process.execPath, ['-e', source])).stdout.trim().split(',');
  };
  const [one, other] = await Promise.all([digestsOf(seeds), digestsOf(seeds.toReversed())]);
  return one.filter((digest, index) => digest === other.at(-1 - index)).length;
}

export const DATABASE_STARTS: Benchmark = {
  name: 'databases',
  parameters: 'SEEDS',
  title: 'Starting a database server',
  method: `
    Each behaviour starts the installed server in the simulator, from the files that \`prepare\` has left. The peer is
    PGlite, PostgreSQL compiled to WebAssembly, in the same simulator. The time includes the server's processes, but
    not \`prepare\`. Lower is better. To check determinism, two processes run the same seeds with all faults, in
    opposite orders, and compare every step.`,
  peers: ['PostgreSQL', 'Redis', 'MariaDB', 'cc'],
  async measure({ quick, runs, numbers: [seeds = quick ? 1 : 3] }) {
    // Processor time has a resolution of 10 ms, so a measurement of a fast server covers several starts.
    const native = (kind: DatabaseKind) => startupBenchmark({ database: { kind } }, quick ? 1 : 10);
    const starts = await alternate(
      {
        pglite: startupBenchmark({ run: './postgres.ts', prepare: './schema.ts' }, quick ? 1 : 2),
        postgres: native('postgres'),
        redis: native('redis'),
        mariadb: native('mariadb'),
      },
      runs,
    );
    const rows: Row[] = [];
    for (const kind of DATABASE_KINDS) {
      const same = `${await countReproducible(kind, seeds)} of ${seeds}`;
      rows.push([DATABASES[kind].title, ...beside(starts[kind], starts.pglite), same]);
    }
    const columns = ['server', 'start', 'PGlite', 'ratio', 'seeds reproduced'];
    return [{ caption: 'Milliseconds of processor time', columns, rows }];
  },
};

export const DATABASE_GROWTH: Benchmark = {
  name: 'database-growth',
  parameters: 'BEHAVIOURS',
  title: 'Leaks in a long campaign with PostgreSQL',
  method: `
    One program writes to PostgreSQL in many short behaviours, in which the server crashes, stops and loses power. No
    column of resources should grow.`,
  peers: ['PostgreSQL', 'cc'],
  async measure({ quick, numbers: [count = quick ? 3 : 10_000] }) {
    const programs = {
      db: postgres({ prepare: './schema.sql', crashes: true }),
      writer: { run: './writer.js', env: { KIND: 'postgres' } },
    };
    const description = { name: 'growth', programs, duration: 250, within: 50 };
    const deployment = new Deployment(description, `${FOLDER}/systems.ts`);
    const rows: Row[] = [];
    for (let seed = 1; seed <= count; seed++) {
      const scenario = deployment.generateScenario(new Random(seed), undefined);
      const { worldConfig: setup, violation } = run(deployment, scenario, seed, undefined);
      if (violation) throw violation;
      await nextTurn();
      if (seed % Math.ceil(count / 10) !== 0) continue;
      const folder = setup.machines[0]?.database?.temporary ?? '';
      const kilobytes = Number.parseInt(`${execFileSync('du', ['-sk', folder])}`, 10);
      const used = [processTree().length, readdirSync('/proc/self/fd').length];
      rows.push([seed, treeResidentBytes() / 1e6, ...used, kilobytes / 1e3]);
    }
    const columns = ['behaviours', 'MB resident', 'processes', 'file descriptors', 'MB on disk'];
    return [{ caption: 'Resources in use, servers included', columns, rows }];
  },
};
