/** # A generated description on real server processes, under the commands that a user runs */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { defineSystem } from '../../models/defineSystem.ts';
import { campaignAt } from '../../models/system.ts';
import { CLI, ironfleet, type ProcessResult } from '../testing/serverProcess.ts';
import { TestService } from '../testing/servers/testService.ts';
import { compile, moduleOf } from './compile.ts';
import { type CheckerComparison, comparison, Disagreement } from './disagreement.ts';
import { generateWhole } from './generate.ts';

/** How long the servers run. The verdict does not depend on how far they get. */
const RUN_SECONDS = 1;
const CRASH_CYCLES = 2;

/** Every second description is durable, and has clients. None claims that they are answered while a host is down. */
export const servedSource = (seed: number): string =>
  generateWhole(
    seed,
    ['hostBug', 'silent', 'eventually', 'watchdog', 'request'],
    ['safe', 'implementation', ...(seed % 2 === 0 ? (['restarts', 'register'] as const) : [])],
  ).source;

function requireSuccess(command: string, { code, stdout, stderr }: ProcessResult): string {
  if (code !== 0) throw new Disagreement(`\`${command}\` fails: ${stdout}${stderr}`);
  return stdout;
}

/** The description is safe, so `check-trace` must find its servers' traces legal, and `crash` must pass. */
export const compareRealServers = (seed: number, directory: string): Promise<CheckerComparison> =>
  comparison(async (outcomes) => {
    const source = servedSource(seed);
    const module = join(directory, 'system.mjs');
    writeFileSync(module, moduleOf({ default: source }));
    const system = defineSystem(compile(source));
    const { serviceType, isDurable, clients } = system.serving ?? {};
    const { hosts: count } = Object(campaignAt(system).usual);
    const options = { count, useSsl: false, program: [CLI, 'serve', module] };
    const service = await TestService.create(serviceType as never, directory, options);
    const servers = await service.startAll((number) => [
      `trace=${service.traceFile(number)}`,
      ...(isDurable ? [`data=${join(directory, `${number}.data`)}`] : []),
    ]);
    const duration = `duration=${RUN_SECONDS}`;
    const load = clients
      ? await ironfleet('clients', module, service.serviceFile, duration, 'rate=200')
      : await pause(RUN_SECONDS * 1_000, undefined);
    for (const exit of await Promise.all(servers.map((server) => server.stop())))
      requireSuccess('serve', exit);
    // Only a register answers for certain, and a busy machine may leave it no time.
    if (load && !load.stdout.includes('were answered')) requireSuccess('clients', load);
    requireSuccess('check-trace', await ironfleet('check-trace', module, ...service.traceFiles));
    outcomes.push('the trace of real servers is legal');
    const data = join(directory, 'crash');
    const flags = [
      '--cycles',
      `${CRASH_CYCLES}`,
      '--seed',
      `${seed}`,
      '--data',
      data,
      '--no-strict',
    ];
    const crash = await ironfleet('crash', module, ...flags);
    if (isDurable) requireSuccess('crash', crash);
    else if (!crash.stderr.includes('`durable`'))
      throw new Disagreement(
        `\`crash\` does not ask for \`durable\`: ${crash.stdout}${crash.stderr}`,
      );
    outcomes.push(isDurable ? 'real servers survive `crash`' : '`crash` asks for `durable`');
  });
