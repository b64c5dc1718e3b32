/**
 * # How fast Redis clients are served
 *
 * `redis-benchmark` sets values in a replicated store through `resp=`, at the leader; beside it, in turn and on
 * the same servers, as many clients do so in the service's own protocol.
 */
import { plural } from '../../../impl/commandLine/counts.ts';
import { vacantPorts } from '../serverProcess.ts';
import { alternate, beside, type Row, row, show } from './figures.ts';
import { percents } from './processors.ts';
import { benchmarkRedis, hasRedis } from './redis.ts';
import { startService } from './services.ts';
import { SETS, startLoad } from './storeLoad.ts';

const CLIENTS = 50;
const RUNS = 5;
const TIMES = { warmUpMs: 500, measuredMs: 2000 };
/** About as many as are answered in that time. */
const REQUESTS = 50_000;

export async function benchResp(): Promise<readonly Row[]> {
  if (!hasRedis()) return [];
  const ports = await vacantPorts(3);
  const { target } = await startService('IronRSLStore', {
    optionsOf: (number) => [`resp=${ports[number - 1]}`],
  });
  const [port = 0] = ports;
  const redis = { type: 'redis', port, useTls: false, pids: target.pids } as const;
  const asked = { ...SETS, clients: CLIENTS };
  const measure = await startLoad(target, { ...asked, ...TIMES });
  const rows: Row[] = [];
  for (const inFlight of [1, 16]) {
    const requests = REQUESTS * Math.min(inFlight, 4);
    const resp = () => benchmarkRedis(redis, { ...asked, inFlight, keys: 1, requests });
    await resp(); // The other load warms up by itself.
    const { served, own } = await alternate(
      { served: resp, own: () => measure({ inFlight }) },
      RUNS,
    );
    rows.push(
      row(
        `Redis clients, sets a second, ${plural(CLIENTS, 'client')} with ${plural(inFlight, 'request')} in flight`,
        show(served),
        `${beside("in the service's own protocol", served, own)}, target 0.80; the leader had `
          + `${percents(served.shares)[0]} of a processor, and ${percents(own.shares)[0]}`,
      ),
    );
  }
  return rows;
}
