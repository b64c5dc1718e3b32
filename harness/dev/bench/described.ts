/** # Campaigns and explorations of systems that are described in one file */
import { fileURLToPath } from 'node:url';
import { type Benchmark, beside } from './benchmark.ts';
import { warmCampaign } from './campaigns.ts';
import { exploreBesideLock } from './explorers.ts';
import { alternate } from './stats.ts';

export const example = (name: string): string =>
  fileURLToPath(new URL(`../../examples/${name}.js`, import.meta.url));

const EXPLORED = [
  ['Paxos Commit', example('paxosCommit')],
  ["Lamport's mutual exclusion", example('mutex')],
  ['lease', example('lease')],
  ['Raft', example('raft')],
] as const;

export const DESCRIBED: Benchmark = {
  name: 'described',
  title: 'Systems described with defineSystem',
  method: `
    Examples that are written with \`defineSystem\` are compared with the protocol of the built-in lock. In a campaign
    their clients also send requests, which take time but do not count as steps, and Raft's messages are long.

    The explorer runs a handler once for each state of a host, not of the system. A description with all variables in
    one host gains nothing from that, and is slower. The figures include the check that functions are pure, but not
    the second search that distinguishes the orders of Sets.`,
  async measure(options) {
    const warm = (system: string) => warmCampaign([system, 'protocol'], options);
    const { lock, ...others } = await alternate(
      {
        lock: await warm('lock'),
        register: await warm(example('register')),
        Raft: await warm(example('raft')),
      },
      options.runs,
    );
    const campaigns = {
      caption: 'Checked steps per second of processor time',
      columns: ['system', 'campaign', 'built-in lock', 'ratio'],
      rows: Object.entries(others).map(([name, rate]) => [name, ...beside(rate, lock)]),
    };
    return [campaigns, await exploreBesideLock(EXPLORED, options)];
  },
};
