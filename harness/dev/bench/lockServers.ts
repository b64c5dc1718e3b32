/** # How fast real servers pass the lock */
import { closeSync, fstatSync, openSync, readSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { TestService } from '../testing/servers/testService.ts';
import { type Benchmark, type BenchOptions, beside, type LoadTimes } from './benchmark.ts';
import { startEcho } from './echo.ts';
import { newFolder } from './machine.ts';
import { alternate } from './stats.ts';
import { SETS, startLoad } from './storeLoad.ts';
import { warmUntilSteady } from './warmUp.ts';

/** The size of a frame with one lock message. */
const FRAME_BYTES = 24;

/** Runs all servers with their output redirected to files. Returns the lock passes per second. */
async function passesPerSecond(
  service: TestService,
  options: BenchOptions,
  isTraced: boolean,
): Promise<number> {
  const servers = service.traceFiles.map((trace, index) => {
    const outputFile = `${trace}.out`;
    rmSync(outputFile, { force: true });
    const args = isTraced ? [`trace=${trace}`, 'overwrite=true'] : [];
    const prefix = ['sh', '-c', 'exec "$@" > "$0"', outputFile];
    return { outputFile, process: service.start(index + 1, args, { prefix }) };
  });
  const latestEpoch = (): number =>
    Math.max(...servers.map(({ outputFile }) => lastEpoch(outputFile)));
  while (latestEpoch() < 2 * service.count) await sleep(50);
  const measure = async ({ measuredMs }: LoadTimes): Promise<number> => {
    const startedAt = performance.now();
    const before = latestEpoch();
    await sleep(measuredMs);
    return ((latestEpoch() - before) * 1000) / (performance.now() - startedAt);
  };
  await warmUntilSteady(measure, options);
  const rate = await measure(options.times);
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

export const LOCK: Benchmark = {
  name: 'lock',
  title: 'Passing the lock between servers',
  method: `
    Three servers pass the lock on as soon as they have it. A pass takes one message, so the limit is half a round trip
    of a bare Node echo.`,
  async measure(options) {
    const { runs, times } = options;
    const start = async (useSsl: boolean) => {
      const service = await TestService.create('IronLock', newFolder(), { useSsl });
      const echo = await startLoad(await startEcho(useSsl, FRAME_BYTES), {
        ...SETS,
        clients: 1,
        ...times,
      });
      await warmUntilSteady(echo, options);
      return {
        passes: (isTraced = false) => passesPerSecond(service, options, isTraced),
        messages: async () => 2 * (await echo()).rate,
      };
    };
    const tls = await start(true);
    const plain = await start(false);
    const rates = await alternate(
      {
        plain: plain.passes,
        plainEcho: plain.messages,
        tls: tls.passes,
        traced: () => tls.passes(true),
        tlsEcho: tls.messages,
      },
      runs,
    );
    const rows = [
      ['plain TCP', ...beside(rates.plain, rates.plainEcho)],
      ['mutual TLS', ...beside(rates.tls, rates.tlsEcho)],
      ['mutual TLS, recording a trace', rates.traced],
    ];
    return [
      {
        caption: 'Passes and messages per second',
        columns: ['connection', 'lock', 'bare echo', 'ratio'],
        rows,
      },
    ];
  },
};
