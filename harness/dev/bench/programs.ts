/** # The cost of simulating complete programs */
import { execFileSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import { ROOT } from '../testing/pages.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { processorTime } from './processors.ts';
import { alternate } from './stats.ts';

/** Returns a program that prints the CPU microseconds that its rounds took. A round is two events. */
const timedProgram =
  (setUp: string, round: string) =>
  (rounds: number): string =>
    `${setUp}
  const began = process.cpuUsage();
  for (let left = ${rounds}; left > 0; left--) { ${round} }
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

/** Returns functions that run a program in the simulator, and as a process. */
function deploy(name: string, source: string) {
  const folder = newFolder();
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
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
    simulated(): void {
      const { violation } = run(deployment, scenario, 1, undefined);
      if (violation) throw violation;
    },
    real: () => execFileSync(process.execPath, [file], { encoding: 'utf8', env: {} }),
  };
}

function durationOf(work: () => unknown, clock = () => performance.now()): number {
  const startedAt = clock();
  work();
  return clock() - startedAt;
}

export const PROGRAMS: Benchmark = {
  name: 'programs',
  title: 'Node programs in the simulator',
  method: `
    The same program runs in the warm simulator, and as a new process with real sockets. An event is the arrival of a
    packet, and is measured in processor time. A restart is measured in elapsed time.`,
  async measure({ quick, runs }) {
    const rounds = quick ? 50 : 2_000;
    const rows: Row[] = [];
    const compare = async (label: string, simulated: () => number, real: () => number) => {
      simulated(); // Warms up the world's thread.
      const measured = await alternate({ simulated, real }, runs);
      rows.push([label, ...beside(measured.simulated, measured.real)]);
    };
    for (const [name, source] of Object.entries(EXCHANGES)) {
      const { simulated, real } = deploy(name, source(rounds));
      await compare(
        `${name}, µs per event`,
        () => (1e6 * durationOf(simulated, processorTime)) / (2 * rounds),
        () => Number(real()) / (2 * rounds),
      );
    }
    const { simulated, real } = deploy(
      'start',
      "import express from 'express'; express().listen(0).unref();",
    );
    await compare(
      'restarting Express, ms',
      () => durationOf(simulated),
      () => durationOf(real),
    );
    return [{ caption: 'Time taken', columns: ['work', 'simulated', 'real', 'ratio'], rows }];
  },
};
