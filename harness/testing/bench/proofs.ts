/** # The cost of proofs */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { CLI } from '../serverProcess.ts';
import type { Benchmark } from './benchmark.ts';
import { example } from './described.ts';
import { treeCpuSeconds } from './processTree.ts';
import { alternate } from './stats.ts';

const LIMIT_SECONDS = { lock: 90, rsl: 90, sht: 90, paxos: 60 };

async function secondsToProve(...args: readonly string[]): Promise<number> {
  const before = treeCpuSeconds();
  await promisify(execFile)(process.execPath, [CLI, 'prove', ...args, '--jobs', '1']);
  return treeCpuSeconds() - before;
}

export const PROOFS: Benchmark = {
  name: 'proofs',
  title: 'Time to prove the three services and a model of Paxos',
  method: `
    Each figure is one run of \`ironfleet prove\` with one solver process. It includes the start of both, and the
    inference of types. For the model it also includes the comparison of the formulas with real steps.`,
  async measure({ quick, runs }) {
    const hosts = quick ? '2' : '3';
    const { lock, rsl, sht, paxos } = await alternate(
      {
        lock: () => secondsToProve('lock'),
        rsl: () => secondsToProve('rsl'),
        sht: () => secondsToProve('sht'),
        paxos: () => secondsToProve(example('provedPaxos'), '--hosts', hosts),
      },
      runs,
    );
    const rows = [
      ['lock', lock, LIMIT_SECONDS.lock],
      ['RSL', rsl, LIMIT_SECONDS.rsl],
      ['SHT', sht, LIMIT_SECONDS.sht],
      [`model of Paxos, ${hosts} hosts`, paxos, LIMIT_SECONDS.paxos],
    ];
    return [
      {
        caption: 'Seconds of processor time',
        columns: ['system', 'proof', 'limit'],
        rows,
      },
    ];
  },
};
