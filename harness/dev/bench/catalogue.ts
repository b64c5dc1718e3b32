/** # All benchmarks, and the page that shows them */

import { type Benchmark, FULL, type Page } from './benchmark.ts';
import { PLANTED_BUGS } from './bugs.ts';
import { BURST } from './burst.ts';
import { BESIDE_QUINT, COMMANDS } from './commands.ts';
import { COMPARED_STATE } from './comparedState.ts';
import { DEAD_CONNECTION } from './deadConnection.ts';
import { DEEP_BUGS } from './deepBugs.ts';
import { CLIENTS, DEFAULT_DATA } from './deployed/cluster.ts';
import { CONNECTING } from './deployed/connecting.ts';
import { HIGHEST_RATES, LATENCY } from './deployed/rates.ts';
import { DEPLOYED, DEPLOYED_HASH_TABLE } from './deployed/sizes.ts';
import { MIXES, ZIPF_EXPONENT } from './deployed/workload.ts';
import { DISTANT_CLIENT } from './distantClient.ts';
import { DISTANT_FOLLOWER } from './distantFollower.ts';
import { EXPLORER } from './explorers.ts';
import { FAILED_CALLS } from './failedCalls.ts';
import { HISTORIES } from './histories.ts';
import { FAILOVER } from './leaderLoss.ts';
import { OVERLOAD } from './overload.ts';
import { PARTITIONS } from './partitions.ts';
import { INFERRED_PROOFS, PROOFS } from './proofs.ts';
import { REDIS_PORT } from './resp.ts';
import { ROLLING_RESTART } from './rollingRestart.ts';
import { LONG_TRACES, TRACES } from './traces.ts';
import { TRANSFER } from './transfer.ts';
import { VIEWSTAMPED } from './viewstamped.ts';
import { WARM_UP_METHOD } from './warmUp.ts';
import { WATCHES } from './watching.ts';

export const RESULT_PAGE: Page = {
  file: 'harness/docs/reference/benchmarks.md',
  title: 'Benchmarks',
  introduction: `
    Servers and load share one machine, so compare the ratios rather than the absolute numbers. A ratio is the
    project's figure divided by its peer's, from the same run.`,
  method: `
    Unless stated, a figure is the median of at least ${FULL.runs} repetitions that alternate with the peer's, with their
    range in brackets. A difference within the ranges means little. Runs last seconds, so they do not show sustained
    throughput. ${WARM_UP_METHOD} Each section ends with its command, date and [machine](#machines).
    \`npm run bench -- --help\` lists further benchmarks.`,
  sections: [
    {
      heading: 'The store as deployed',
      introduction: `
        Three servers run as [deployed](../operate/deploy.md): with mutual TLS, Ed25519 keys, data on disk and default
        options. ${CLIENTS} clients of the library run YCSB's mixes A (${100 * MIXES.A}% sets) and B (${100 * MIXES.B}% sets).
        Keys have about 25 bytes, and a Zipfian distribution with exponent ${ZIPF_EXPONENT}. Values have ${DEFAULT_DATA.valueBytes} bytes.

        etcd has three members, mutual TLS with an Ed25519 key, and linearizable gets. Its generator writes gRPC frames
        directly to the leader. It is filled by transactions, and never compacted. Both write snapshots at their default
        intervals.`,
      benchmarks: [HIGHEST_RATES, LATENCY, CONNECTING, DEPLOYED],
    },
    { heading: 'Three regions', benchmarks: [DISTANT_CLIENT] },
    { heading: 'Leader failover', benchmarks: [FAILOVER, PARTITIONS] },
    {
      heading: 'Slow links and dead connections',
      introduction: `
        Each repetition has three fresh servers with data on disk. The store has TLS and default options, and etcd
        plain TCP. They run in network namespaces, which need root or unprivileged user namespaces.`,
      benchmarks: [BURST, ROLLING_RESTART, DISTANT_FOLLOWER, DEAD_CONNECTION],
    },
    { heading: 'Watches', benchmarks: [WATCHES] },
    { heading: 'Redis port', benchmarks: [REDIS_PORT] },
    { heading: 'Export and import', benchmarks: [TRANSFER] },
    {
      heading: 'Your own service',
      benchmarks: [OVERLOAD, COMPARED_STATE, FAILED_CALLS, VIEWSTAMPED],
    },
    { heading: 'The hash table as deployed', benchmarks: [DEPLOYED_HASH_TABLE] },
    {
      heading: 'Checks',
      benchmarks: [
        COMMANDS,
        BESIDE_QUINT,
        PLANTED_BUGS,
        DEEP_BUGS,
        INFERRED_PROOFS,
        EXPLORER,
        HISTORIES,
        TRACES,
        LONG_TRACES,
      ],
    },
  ],
};

export const ON_PAGE = RESULT_PAGE.sections.flatMap(({ benchmarks }) => benchmarks);

/** The figures of `PROOFS` are on the page about proofs. */
export const BENCHMARKS: readonly Benchmark[] = [...ON_PAGE, PROOFS];
