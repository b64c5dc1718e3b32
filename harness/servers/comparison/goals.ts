/** # The coverage goals of a comparison. Only calls that were compared meet them. */
import { type Call, SMALL_BYTES } from './calls.ts';
import type { Comparison } from './rule.ts';
import { OPERATIONS, routeOf, type Setup } from './scenario.ts';

const FAR_MS = 5;
const LARGE_BURST = 200;
const MEGABYTE = 1_000_000;

export const MIXED_GOALS = {
  clients: 'later clients use earlier servers',
  servers: 'earlier clients use later servers',
} as const;

export function goalsOf(
  setup: Setup,
  { compared, kept, skipped }: Comparison,
): Readonly<Record<string, boolean>> {
  const some = (holds: (call: Call) => boolean): boolean => compared.some(holds);
  const hasCalls = compared.length > 0;
  const isBesideSkipped = ({ load }: Call): boolean => skipped.some((call) => call.load === load);
  const byRoute = Object.entries(OPERATIONS).flatMap(([route, operations]) => {
    const own = compared.filter(({ load }) => routeOf(load) === route);
    const bursts = own.filter(({ load }) => load.pattern.type === 'burst');
    return [
      ...operations.map((op) => [`${route}: ${op}`, own.some((call) => call.op === op)]),
      [`${route}: a burst of hundreds`, bursts.some(({ index }) => index >= LARGE_BURST)],
      [`${route}: a burst of long values`, bursts.filter(isLong).length > 1],
      [`${route}: some calls of a user are denied`, setup.hasUsers && own.some(isBesideSkipped)],
    ];
  });
  return {
    ...Object.fromEntries(byRoute),
    'all machines are near': hasCalls && Math.max(setup.clientMs, setup.serverMs) < FAR_MS,
    'the client is far': hasCalls && setup.clientMs >= FAR_MS,
    'the servers are far apart': hasCalls && setup.serverMs >= FAR_MS,
    'long values cross a limited link': setup.megabits !== undefined && some(isLong),
    'a value has a megabyte': some(({ bytes }) => bytes >= MEGABYTE),
    'calls arrive steadily': some(({ load }) => load.pattern.type === 'arrivals'),
    'calls have a timeout of a few round trips': some(({ load }) => load.timeoutMs !== undefined),
    'workers make calls in turn': some(({ load }) => load.pattern.type === 'workers'),
    'a lock is kept while its client makes other calls': kept.some(({ load: holder }) =>
      some(({ load }) => load.client === holder.client && load.round > holder.round),
    ),
    [MIXED_GOALS.clients]: hasCalls && setup.upgraded === 'clients',
    [MIXED_GOALS.servers]: hasCalls && setup.upgraded === 'servers',
  };
}

const isLong = ({ bytes }: Call): boolean => bytes > SMALL_BYTES;
