/**
 * # Throughput of Redis clients
 *
 * `redis-benchmark` sets values in a replicated store through the leader's `resp=` port. In alternating runs on the
 * same servers, the same number of clients use the service's native protocol.
 */
import { plural } from '../../../impl/commandLine/counts.ts';
import { freePorts } from '../serverProcess.ts';
import { formatPercents } from './processors.ts';
import { benchmarkRedis, hasRedis } from './redis.ts';
import { startService } from './services.ts';
import { alternate, formatComparison, formatStats, type ReportRow, row } from './stats.ts';
import { SETS, startLoad } from './storeLoad.ts';

const CLIENTS = 50;
const RUNS = 5;
const TIMES = { warmUpMs: 500, measuredMs: 2000 };
/** Roughly the number of requests answered in that time. */
const REQUESTS = 50_000;

export async function benchResp(): Promise<readonly ReportRow[]> {
  if (!hasRedis()) return [];
  const ports = await freePorts(3);
  const { target } = await startService('IronRSLStore', {
    optionsOf: (number) => [`resp=${ports[number - 1]}`],
  });
  const [port = 0] = ports;
  const redis = { type: 'redis', port, useTls: false, pids: target.pids } as const;
  const workload = { ...SETS, clients: CLIENTS };
  const measure = await startLoad(target, { ...workload, ...TIMES });
  const rows: ReportRow[] = [];
  for (const inFlight of [1, 16]) {
    const requests = REQUESTS * Math.min(inFlight, 4);
    const resp = () => benchmarkRedis(redis, { ...workload, inFlight, keys: 1, requests });
    await resp(); // Warm-up. The native load has its own.
    const { viaResp, native } = await alternate(
      { viaResp: resp, native: () => measure({ inFlight }) },
      RUNS,
    );
    rows.push(
      row(
        `Redis clients, sets a second, ${plural(CLIENTS, 'client')} with ${plural(inFlight, 'request')} in flight`,
        formatStats(viaResp),
        `${formatComparison("in the service's own protocol", viaResp, native)}, target 0.80; the leader had `
          + `${formatPercents(viaResp.shares)[0]} of a processor, and ${formatPercents(native.shares)[0]}`,
      ),
    );
  }
  return rows;
}
