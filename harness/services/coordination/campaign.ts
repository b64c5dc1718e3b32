/**
 * # A fast campaign of the store's locks, watches, expiry, users and relays
 *
 * Real servers and library clients run in the simulated world, as in a server campaign. That spends most of its time on
 * TLS, traces and loading modules. Here there is no TLS and no trace, and modules are loaded once for all behaviours.
 */
import { fileURLToPath } from 'node:url';
import { prepareFiles, projectOf } from '../../programs/files.ts';
import type { ProgramSystem } from '../../programs/programSystem.ts';
import { campaignOf, faultKindsIn } from '../../programs/programs.ts';
import { FAULTS } from '../../programs/scenario.ts';
import { HOME, type MachineConfig } from '../../programs/worldMessages.ts';
import type { CampaignOptions } from '../../search/campaign/generation/settings.ts';
import type { System } from '../../system/system.ts';
import { CoordinationChecker } from './checker.ts';
import { ADMIN, CLIENTS, SERVERS } from './deployment.ts';
import { GOALS } from './goals.ts';
import {
  type CoordinationScenario,
  randomScenario,
  scenario as schema,
  USED_FAULTS,
} from './scenario.ts';

/** The simulated world runs the compiled code in `dist`, even if this module runs from source. */
const builtScript = (name: string): string =>
  fileURLToPath(
    new URL(
      `scripts/${name}.js`,
      import.meta.url.replace(/harness\/services\/coordination\/\w+\.ts$/, 'dist/$&'),
    ),
  );

/** The scripts that programs load instead of these imports. */
const STAND_INS = {
  './handshake.js': 'withoutTls',
  '../network/handshake.js': 'withoutTls',
  './signService.js': 'withoutTls',
  tls: 'cachedContexts',
};

const validateOptions = ({
  steps,
  hosts = SERVERS.length,
  settings = {},
}: CampaignOptions): readonly string[] =>
  [
    steps !== undefined && '--steps does not apply to programs',
    hosts !== SERVERS.length
      && `coordination has ${SERVERS.length} servers; for other numbers, run campaign store`,
    ...(faultKindsIn({ settings }) ?? []).map(
      (kind) =>
        kind in FAULTS
        && !USED_FAULTS.includes(kind)
        && `coordination has no fault "${kind}"; run campaign store`,
    ),
  ].filter((problem) => typeof problem === 'string');

/** `scripts` has the paths of modules to run instead of the scripts with these names. */
export function coordinationPrograms(
  scripts: Readonly<Record<string, string>> = {},
): ProgramSystem<CoordinationScenario> {
  const scriptPath = (name: string): string => scripts[name] ?? builtScript(name);
  const project = projectOf([builtScript('keys'), ...Object.values(scripts)]);
  const replace = Object.fromEntries(
    Object.entries(STAND_INS).map(([name, script]) => [name, scriptPath(script)]),
  );
  const machine = (name: string, group: string, script: object): MachineConfig => ({
    ...{ name, group, script, exit: 'done' },
    command: {
      file: scriptPath(group),
      args: [],
      env: {},
      folder: HOME,
      ...(group !== 'keys' && { replace }),
    },
  });
  return {
    ...{ name: 'coordination', schema, settings: {} },
    runs: { perCampaign: 1_000, perBatch: 10 },
    shrinkBudget: { runs: 100, events: 150_000 },
    validateOptions,
    generateScenario: randomScenario,
    unreachableGoals: (kinds = USED_FAULTS) =>
      Object.keys(GOALS).filter((name) =>
        GOALS[name]?.needs?.every((kind) => !kinds.includes(kind)),
      ),
    *worldConfig(scenario, seed, signal) {
      const { latency, healsAt, faults, calls } = scenario;
      const saved = yield* prepareFiles(
        project,
        machine('keys', 'keys', {}),
        'the script for keys',
        signal,
      );
      const clients = CLIENTS.filter((name) => calls.some(({ client }) => client === name));
      const machines = [
        ...SERVERS.map((name) => machine(name, 'server', scenario)),
        ...[...clients, ADMIN].map((name) => machine(name, 'client', scenario)),
      ].map((each) => ({ ...each, saved }));
      return {
        ...project,
        seed,
        latency,
        healsAt,
        faults,
        machines,
        shared: ['zod', 'node-forge'],
        sharesModules: true,
      };
    },
    createChecker: (scenario) => new CoordinationChecker(scenario),
    simplify(shrinker) {
      shrinker.try({ coordination: { ...shrinker.scenario.coordination, relayed: [] } });
    },
    describe: ({ coordination: { hasUsers, changesBytes } }) =>
      `a store ${hasUsers ? 'with' : 'without'} users that keeps ${changesBytes} bytes of changes`,
  };
}

export const system: System = {
  name: 'coordination',
  about: "the store's locks, watches, expiry and users",
  campaigns: [campaignOf(coordinationPrograms())],
};
