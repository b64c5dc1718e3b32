/** # The processor time of short commands */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../testing/pages.ts';
import { CLI } from '../testing/serverProcess.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { busySeconds, newFolder } from './machine.ts';
import { alternate } from './stats.ts';

const MODEL = `import { defineSystem } from 'ironfleet/harness';
export default defineSystem({
  name: 'counter',
  hosts: 2,
  messages: { count: { n: 'number' } },
  initial: () => ({ n: 0 }),
  actions: { offer({ state, next, send }) { if (state.n < 2) send(next, { type: 'count', n: state.n + 1 }); } },
  on: { count({ state, message, update }) { update({ n: Math.max(state.n, message.n) }); } },
  invariants: { 'no host counts past two': ({ hosts }) => hosts.every(({ state }) => state.n <= 2) },
});`;

const COMMANDS = [
  'campaign ./model.ts --runs 10 --seed 1',
  'explore ./model.ts',
  'campaign lock --runs 1 --seed 1',
];

/** Links the clone into a new project. Returns a function that runs a command there, and returns its milliseconds. */
function createProject(): (command: string) => number {
  const cwd = newFolder();
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/ironfleet'));
  writeFileSync(join(cwd, 'model.ts'), MODEL);
  return (command) => {
    const startedAt = busySeconds();
    execFileSync(process.execPath, [CLI, ...command.split(' ')], { cwd });
    return (busySeconds() - startedAt) * 1_000;
  };
}

export const START_UP: Benchmark = {
  name: 'start',
  parameters: 'RUNS',
  title: 'Short commands',
  method: `
    Each figure is a whole command on an otherwise idle machine, with warm caches. The model has ten lines. The build
    is a clone, so the figures include the check for a stale build.`,
  async measure({ quick, numbers: [times = quick ? 1 : 9] }) {
    const run = createProject();
    const rows: Row[] = [];
    for (const command of COMMANDS) {
      run(command);
      const { warm } = await alternate({ warm: () => run(command) }, times);
      rows.push([command, warm]);
    }
    const caption = 'Milliseconds of processor time';
    return [{ caption, columns: ['command', 'time'], rows }];
  },
};
