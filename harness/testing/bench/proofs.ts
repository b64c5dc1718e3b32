/** # The cost of proofs */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { CLI } from '../serverProcess.ts';
import type { Benchmark } from './benchmark.ts';
import { example } from './described.ts';
import { treeCpuSeconds } from './processTree.ts';
import { alternate } from './stats.ts';

const LIMIT_SECONDS = { lock: 10, paxos: 60 };

async function secondsToProve(...args: readonly string[]): Promise<number> {
  const before = treeCpuSeconds();
  await promisify(execFile)(process.execPath, [CLI, 'prove', ...args, '--jobs', '1']);
  return treeCpuSeconds() - before;
}

export const PROOFS: Benchmark = {
  name: 'proofs',
  title: 'Time to prove the lock and Paxos',
  method: `
    Each figure is one run of \`ironfleet prove\` with one solver process. It includes the start of both, the inference
    of types, and the comparison of the formulas with real steps.`,
  async measure({ quick, runs }) {
    const hosts = quick ? '2' : '3';
    const { lock, paxos } = await alternate(
      {
        lock: () => secondsToProve('lock', '--durable', '--hosts', hosts),
        paxos: () => secondsToProve(example('provedPaxos'), '--hosts', hosts),
      },
      runs,
    );
    const rows = [
      ['durable lock', lock, LIMIT_SECONDS.lock],
      ['Paxos', paxos, LIMIT_SECONDS.paxos],
    ];
    return [
      {
        caption: `Seconds of processor time, with ${hosts} hosts`,
        columns: ['system', 'proof', 'limit'],
        rows,
      },
    ];
  },
};
