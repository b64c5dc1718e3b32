/**
 * # How fast real servers pass the lock
 *
 * Three local server processes each pass the lock on immediately. The baseline is a bare Node echo in the same run. A
 * pass takes one message, and an echo round trip takes two in sequence, so a pass is compared with half a round trip.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { TestService } from '../servers/testService.ts';
import { startEcho } from './echo.ts';
import { newFolder } from './machine.ts';
import { alternate, formatStats, type ReportRow, ratio, row, type Stats } from './stats.ts';
import { SETS, startLoad } from './storeLoad.ts';

const RUNS = 3;
const TIMES = { warmUpMs: 1000, measuredMs: 2000 };
/** The size of a frame with one lock message. */
const FRAME_BYTES = 24;

export async function benchLockServers(): Promise<readonly ReportRow[]> {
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
      formatStats(measured.tls),
      compareWithEcho(measured.tls, measured.tlsEcho),
    ),
    row(
      'lock passes a second, 3 servers, plain TCP',
      formatStats(measured.plain),
      compareWithEcho(measured.plain, measured.plainEcho),
    ),
    row(
      'the same over TLS while a trace is recorded',
      formatStats(measured.tlsTraced),
      `ratio ${ratio(measured.tlsTraced, measured.tls)} to that without`,
    ),
  ];
}

function compareWithEcho(passes: Stats, echo: Stats): string {
  const messages = 2 * echo.median;
  return (
    `bare Node echo of ${FRAME_BYTES}-byte frames, two processes: ${formatStats(echo)} round trips, so `
    + `${showCount(messages)} messages one after the other; ratio ${(passes.median / messages).toFixed(2)}`
  );
}

/** Runs all servers with their output redirected to files. Returns the lock passes per second. */
async function passesPerSecond(service: TestService, isTraced = false): Promise<number> {
  const servers = service.traceFiles.map((trace, index) => {
    const outputFile = `${trace}.out`;
    const options = isTraced ? [`trace=${trace}`, 'overwrite=true'] : [];
    const prefix = ['sh', '-c', 'exec "$@" > "$0"', outputFile];
    return { outputFile, process: service.start(index + 1, options, { prefix }) };
  });
  const latestEpoch = (): number =>
    Math.max(...servers.map(({ outputFile }) => lastEpoch(outputFile)));
  while (latestEpoch() < 2 * service.count) await sleep(50);
  await sleep(TIMES.warmUpMs);
  const [startedAt, before] = [performance.now(), latestEpoch()];
  await sleep(TIMES.measuredMs);
  const rate = ((latestEpoch() - before) * 1000) / (performance.now() - startedAt);
  await Promise.all(servers.map((server) => server.process.stop()));
  return rate;
}

/** Reads the last epoch that a server granted from the end of its output file. */
function lastEpoch(path: string): number {
  const output = openSync(path, 'a+');
  const tail = Buffer.alloc(4096);
  const start = Math.max(fstatSync(output).size - tail.length, 0);
  const length = readSync(output, tail, 0, tail.length, start);
  closeSync(output);
  const grants = [...tail.toString('utf8', 0, length).matchAll(/^I grant the lock (\d+)\n/gm)];
  return Number(grants.at(-1)?.[1] ?? 0);
}
