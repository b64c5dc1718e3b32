/**
 * # The cost of simulating complete programs
 *
 * Compares the cost of a simulated event with that of the same program on real sockets, and the start of a simulated
 * program with that of a process.
 */
import { spawnSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import { REPLICA_STORES } from '../../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../../services/rsl/trace.ts';
import { serverPrograms } from '../../services/servers/campaign.ts';
import { Random } from '../../simulation/random.ts';
import { ROOT } from '../pages.ts';
import { newFolder } from './machine.ts';
import { alternate, formatComparison, formatStats, type ReportRow, row } from './stats.ts';

const [RUNS, ROUNDS] = [5, 3_000];

/** Returns a program that prints the CPU microseconds that its rounds took. A round is two events. */
const timedProgram = (setUp: string, round: string): string => `${setUp}
  const began = process.cpuUsage();
  for (let left = ${ROUNDS}; left > 0; left--) { ${round} }
  console.log(Object.values(process.cpuUsage(began)).reduce((a, b) => a + b));
  process.exit();`;

const LISTEN =
  'await new Promise((done) => server.listen(0, done)); const { port } = server.address();';

const EXCHANGES = {
  'a byte over TCP': timedProgram(
    `import net from 'node:net'; const server = net.createServer((each) => each.pipe(each)); ${LISTEN} const socket = net.connect(port);`,
    "socket.write('x'); await new Promise((done) => socket.once('data', done));",
  ),
  'fetch from Express': timedProgram(
    `import express from 'express'; const server = (await import('node:http')).createServer(express().use((_, r) => r.end('ok'))); ${LISTEN}`,
    "await (await fetch('http://localhost:' + port)).text();",
  ),
};

export async function benchPrograms(): Promise<readonly ReportRow[]> {
  const folder = newFolder();
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  const measure = (name: string, source: string) => {
    const file = join(folder, `${name.replaceAll(' ', '')}.mjs`);
    writeFileSync(file, source);
    const deployment = new Deployment({ name, programs: { a: { run: file, exit: 'done' } } }, file);
    const scenario = {
      counts: {},
      leftOut: [],
      latency: 1,
      healsAt: 0,
      endsAt: 2_000,
      faults: [],
      calls: [],
    };
    return {
      simulated: () => run(deployment, scenario, 1, undefined),
      real: () => spawnSync(process.execPath, [file], { encoding: 'utf8', env: {} }).stdout,
    };
  };
  const rows: ReportRow[] = [];
  for (const [name, source] of Object.entries(EXCHANGES)) {
    const { simulated, real } = measure(name, source);
    const perEvent = (): number => {
      const startedAt = process.cpuUsage();
      simulated();
      const { user, system } = process.cpuUsage(startedAt);
      return (user + system) / (2 * ROUNDS);
    };
    const { ours, other } = await alternate(
      { ours: perEvent, other: () => Number(real()) / (2 * ROUNDS) },
      // The first few runs include the warm-up of the world's thread.
      3 * RUNS,
    );
    rows.push(
      row(
        `programs, ${name}: µs of processor time an event`,
        formatStats(ours),
        formatComparison('real sockets', ours, other),
      ),
    );
  }
  const { simulated, real } = measure(
    'start',
    "import express from 'express'; express().listen(0).unref();",
  );
  const durationOf = (work: () => unknown) => (): number => {
    const startedAt = performance.now();
    work();
    return performance.now() - startedAt;
  };
  const { ours, other } = await alternate(
    { ours: durationOf(simulated), other: durationOf(real) },
    2 * RUNS,
  );
  return [
    ...rows,
    row(
      'programs: ms to start Express again',
      formatStats(ours),
      formatComparison('a process', ours, other),
    ),
  ];
}

/** The target ratio of virtual time to CPU time in server campaigns. */
const TARGET = 10;

/** Runs random ten-minute behaviours with three servers and ten clients, with all checks. */
export async function benchServerPrograms(): Promise<readonly ReportRow[]> {
  const programs = serverPrograms('store', { traces: REPLICA_TRACES, stores: REPLICA_STORES });
  const options = { hosts: 3, settings: { duration: 600_000 } };
  let seed = 0;
  const speed = (): number => {
    const startedAt = process.cpuUsage();
    const { checker, violation } = run(
      programs,
      programs.generateScenario(new Random(++seed), undefined, options),
      seed,
      undefined,
    );
    if (violation) throw violation;
    const { user, system } = process.cpuUsage(startedAt);
    return (1_000 * (checker.steps.at(-1)?.time ?? 0)) / (user + system);
  };
  const { ours, other } = await alternate({ ours: speed, other: () => TARGET }, RUNS);
  return [
    row(
      'servers of the store: virtual time for processor time',
      formatStats(ours),
      formatComparison('target', ours, other),
    ),
  ];
}
