/**
 * # Whole programs
 *
 * What an event of the simulated world costs, beside the same programs on real sockets; and a start of a program,
 * beside that of a process.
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
import { alternate, beside, type Row, row, show } from './figures.ts';
import { newFolder } from './machine.ts';

const [RUNS, ROUNDS] = [5, 3_000];

/** Each prints the microseconds of processor time that its rounds took; a round is two events. */
const timed = (setUp: string, round: string): string => `${setUp}
  const began = process.cpuUsage();
  for (let left = ${ROUNDS}; left > 0; left--) { ${round} }
  console.log(Object.values(process.cpuUsage(began)).reduce((a, b) => a + b));
  process.exit();`;

const LISTENS =
  'await new Promise((done) => server.listen(0, done)); const { port } = server.address();';

const EXCHANGES = {
  'a byte over TCP': timed(
    `import net from 'node:net'; const server = net.createServer((each) => each.pipe(each)); ${LISTENS} const socket = net.connect(port);`,
    "socket.write('x'); await new Promise((done) => socket.once('data', done));",
  ),
  'fetch from Express': timed(
    `import express from 'express'; const server = (await import('node:http')).createServer(express().use((_, r) => r.end('ok'))); ${LISTENS}`,
    "await (await fetch('http://localhost:' + port)).text();",
  ),
};

export async function benchPrograms(): Promise<readonly Row[]> {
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
  const rows: Row[] = [];
  for (const [name, source] of Object.entries(EXCHANGES)) {
    const { simulated, real } = measure(name, source);
    const perEvent = (): number => {
      const began = process.cpuUsage();
      simulated();
      const { user, system } = process.cpuUsage(began);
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
        show(ours),
        beside('real sockets', ours, other),
      ),
    );
  }
  const { simulated, real } = measure(
    'start',
    "import express from 'express'; express().listen(0).unref();",
  );
  const lasting = (work: () => unknown) => (): number => {
    const began = performance.now();
    work();
    return performance.now() - began;
  };
  const { ours, other } = await alternate(
    { ours: lasting(simulated), other: lasting(real) },
    2 * RUNS,
  );
  return [
    ...rows,
    row('programs: ms to start Express again', show(ours), beside('a process', ours, other)),
  ];
}

/** Minutes of virtual time for a minute of processor time that campaigns of the servers should reach. */
const TARGET = 10;

/** Behaviours of ten minutes with three servers and ten clients, as campaigns draw them, with all checks. */
export async function benchServerPrograms(): Promise<readonly Row[]> {
  const programs = serverPrograms('store', { traces: REPLICA_TRACES, stores: REPLICA_STORES });
  const options = { hosts: 3, settings: { duration: 600_000 } };
  let seed = 0;
  const speed = (): number => {
    const began = process.cpuUsage();
    const { judge, refusal } = run(
      programs,
      programs.draw(new Random(++seed), undefined, options),
      seed,
      undefined,
    );
    if (refusal) throw refusal;
    const { user, system } = process.cpuUsage(began);
    return (1_000 * (judge.steps.at(-1)?.time ?? 0)) / (user + system);
  };
  const { ours, other } = await alternate({ ours: speed, other: () => TARGET }, RUNS);
  return [
    row(
      'servers of the store: virtual time for processor time',
      show(ours),
      beside('target', ours, other),
    ),
  ];
}
