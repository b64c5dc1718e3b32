/** # The cost of simulating complete programs */
import { execFileSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../programs/behaviour.ts';
import { Deployment } from '../../programs/deployment.ts';
import type { ProgramSystem } from '../../programs/programSystem.ts';
import type { AnyScenario } from '../../programs/scenario.ts';
import { serverPrograms } from '../../servers/cluster/campaign.ts';
import { coordinationPrograms } from '../../servers/coordination/campaign.ts';
import { REPLICA_STORES } from '../../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../../services/rsl/trace.ts';
import { Random } from '../../simulator/random.ts';
import { ROOT } from '../testing/pages.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { processorTime } from './processors.ts';
import { alternate, summarise } from './stats.ts';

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

export const SERVER_PROGRAMS: Benchmark = {
  name: 'server-programs',
  parameters: 'SECONDS',
  title: "The store's servers in the simulator",
  method: `
    Three servers of the store and their clients run as whole programs, with faults and all checks, from another seed
    each time. The time goes mainly to TLS handshakes, the replicas and the check of their traces. The ratio says how
    much faster than real time the simulation runs; a longer behaviour spreads the cost of starting over more virtual
    time.`,
  async measure({ quick, runs, numbers: [seconds = quick ? 5 : 60] }) {
    const programs = serverPrograms('store', { traces: REPLICA_TRACES, stores: REPLICA_STORES });
    const options = { hosts: 3, settings: { duration: 1_000 * seconds } };
    const virtual: number[] = [];
    const processor: number[] = [];
    for (let seed = 1; seed <= runs; seed++) {
      const startedAt = processorTime();
      const scenario = programs.generateScenario(new Random(seed), undefined, options);
      const { checker, violation } = run(programs, scenario, seed, undefined);
      if (violation) throw violation;
      processor.push(processorTime() - startedAt);
      virtual.push((checker.steps.at(-1)?.time ?? 0) / 1_000);
    }
    const rows = [beside(summarise(virtual), summarise(processor))];
    return [
      {
        caption: 'Seconds for one behaviour',
        columns: ['virtual time', 'processor time', 'ratio'],
        rows,
      },
    ];
  },
};

/** Returns a function that runs the next `count` default behaviours, and returns their number per processor minute. */
function behaviourRate<Scenario extends AnyScenario>(
  programs: ProgramSystem<Scenario>,
  count: number,
): () => number {
  let seed = 0;
  const runNext = (): void => {
    for (const last = seed + count; seed < last; seed++) {
      const scenario = programs.generateScenario(new Random(seed), undefined, {});
      const { violation } = run(programs, scenario, seed, undefined);
      if (violation) throw violation;
    }
  };
  return () => (60 * count) / durationOf(runNext, processorTime);
}

export const COORDINATION: Benchmark = {
  name: 'coordination',
  title: "The store's two campaigns",
  method: `
    Both campaigns run default behaviours with all their checks, after a warm-up. A behaviour of coordination is
    shorter. It seldom has TLS or traces.`,
  async measure({ quick, runs }) {
    const rates = {
      coordination: behaviourRate(coordinationPrograms(), quick ? 5 : 100),
      store: behaviourRate(
        serverPrograms('store', { traces: REPLICA_TRACES, stores: REPLICA_STORES }),
        1,
      ),
    };
    if (!quick) for (const warmUp of Object.values(rates)) warmUp();
    const { coordination, store } = await alternate(rates, runs);
    const columns = ['coordination', 'store', 'ratio'];
    const rows = [beside(coordination, store)];
    return [{ caption: 'Behaviours per minute of processor time', columns, rows }];
  },
};
