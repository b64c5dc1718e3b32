/**
 * # How fast real servers pass the lock
 *
 * Three server processes on this machine, each passing the lock on at once, beside a bare echo in
 * Node in the same run. A pass takes one message that nothing else can overtake, a round trip of
 * the echo takes two, one after the other; so a pass is compared with half a round trip.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { TestService } from '../testService.ts';
import { startEcho } from './echo.ts';
import { alternate, type Figure, type Row, ratio, row, show } from './figures.ts';
import { newFolder } from './machine.ts';
import { SETS, startLoad } from './storeLoad.ts';

const RUNS = 3;
const TIMES = { warmUpMs: 1000, measuredMs: 2000 };
/** How long a frame with a message of the lock is. */
const FRAME_BYTES = 24;

export async function benchLockServers(): Promise<readonly Row[]> {
  const start = async (useSsl: boolean) => {
    const service = await TestService.create('IronLock', newFolder(), { useSsl });
    const target = await startEcho(useSsl, FRAME_BYTES);
    return { service, echo: await startLoad(target, { ...SETS, clients: 1, ...TIMES }) };
  };
  const [tls, plain] = [await start(true), await start(false)];
  const measured = await alternate(
    {
      tls: () => passesPerSecond(tls.service),
      tlsTraced: () => passesPerSecond(tls.service, true),
      tlsEcho: tls.echo,
      plain: () => passesPerSecond(plain.service),
      plainEcho: plain.echo,
    },
    RUNS,
  );
  return [
    row(
      'lock passes a second, 3 servers, mutual TLS',
      show(measured.tls),
      besideEcho(measured.tls, measured.tlsEcho),
    ),
    row(
      'lock passes a second, 3 servers, plain TCP',
      show(measured.plain),
      besideEcho(measured.plain, measured.plainEcho),
    ),
    row(
      'the same over TLS while a trace is recorded',
      show(measured.tlsTraced),
      `ratio ${ratio(measured.tlsTraced, measured.tls)} to that without`,
    ),
  ];
}

function besideEcho(passes: Figure, echo: Figure): string {
  const messages = 2 * echo.median;
  return (
    `bare Node echo of ${FRAME_BYTES}-byte frames, two processes: ${show(echo)} round trips, so `
    + `${showCount(messages)} messages one after the other; ratio ${(passes.median / messages).toFixed(2)}`
  );
}

/** Runs all servers of a service, which print to files, and gives the lock passes per second. */
async function passesPerSecond(service: TestService, isTraced = false): Promise<number> {
  const servers = service.traceFiles.map((trace, index) => {
    const printed = `${trace}.out`;
    const options = isTraced ? [`trace=${trace}`, 'overwrite=true'] : [];
    const prefix = ['sh', '-c', 'exec "$@" > "$0"', printed];
    return { printed, process: service.start(index + 1, options, { prefix }) };
  });
  const latest = (): number => Math.max(...servers.map(({ printed }) => lastEpoch(printed)));
  while (latest() < 2 * service.count) await sleep(50);
  await sleep(TIMES.warmUpMs);
  const [began, before] = [performance.now(), latest()];
  await sleep(TIMES.measuredMs);
  const rate = ((latest() - before) * 1000) / (performance.now() - began);
  await Promise.all(servers.map((server) => server.process.stop()));
  return rate;
}

/** The epoch that a server granted last, from the end of what it printed. */
function lastEpoch(path: string): number {
  const output = openSync(path, 'a+');
  const tail = Buffer.alloc(4096);
  const start = Math.max(fstatSync(output).size - tail.length, 0);
  const length = readSync(output, tail, 0, tail.length, start);
  closeSync(output);
  const grants = [...tail.toString('utf8', 0, length).matchAll(/^I grant the lock (\d+)\n/gm)];
  return Number(grants.at(-1)?.[1] ?? 0);
}
