/**
 * # Programs as they are
 *
 * Makes a system of ordinary Node programs, which campaigns run in a simulated world.
 */
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import type { Arbitrary } from '../search/campaign/arbitrary.ts';
import {
  anyService,
  type CampaignOptions,
  type CampaignService,
} from '../search/campaign/services.ts';
import { NO_FAULTS } from '../simulation/faults.ts';
import { Random } from '../simulation/random.ts';
import { behaviours, type CheckOptions, check, type DrawnBehaviour } from '../system/checking.ts';
import type { System } from '../system/system.ts';
import { behavioursOf } from './behaviour.ts';
import { Deployment } from './deployment.ts';
import {
  type AnyPrograms,
  otherThan,
  type ProgramDescription,
  type ProgramsDescription,
} from './description.ts';
import { drawScenario, FAULT_KINDS, type FaultKind, type Scenario, scenario } from './scenario.ts';
import { shrink, tellScenario } from './shrink.ts';
import { awaiting } from './worldThread.ts';

export interface DescribedPrograms<Description> extends System {
  /** Of which another system can be made that differs a little. */
  readonly description: Description;
  /** Runs random behaviours, for a test suite. Throws an Error that tells the first one that is refused. */
  check(options?: Pick<CheckOptions, 'seed' | 'runs' | 'settings'>): void;
  /** Random behaviours for a property of fast-check. */
  behaviours(options?: Pick<CheckOptions, 'settings'>): Arbitrary<DrawnBehaviour>;
}

/** Describes ordinary Node programs and what must hold of them, so that campaigns can check them. */
export function definePrograms<State = undefined, Request = undefined, Register = undefined>(
  description: ProgramsDescription<State, Request, Register>,
): DescribedPrograms<typeof description> {
  const deployment = new Deployment(description as AnyPrograms, callingModule());
  const { name, about = name } = description;
  const made: DescribedPrograms<typeof description> = {
    ...{ name, about, description },
    campaigns: [anyService(campaignOf(deployment))],
    check: (options) => check(made, undefined, options),
    behaviours: (options) => behaviours(made, options),
  };
  return made;
}

const STAND_IN = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? 'redis.ts' : 'redis.js', import.meta.url),
);

/** This project's store with its port for Redis clients, 6379, as a program: `programs: { redis: redisStandIn }`. */
export const redisStandIn: ProgramDescription = { run: STAND_IN, prepare: STAND_IN };

/** The file of the module that has called `definePrograms`. */
function callingModule(): string {
  const { prepareStackTrace } = Error;
  const holder: { stack?: readonly NodeJS.CallSite[] } = {};
  Error.prepareStackTrace = (_, sites) => sites;
  Error.captureStackTrace(holder, definePrograms);
  const file = holder.stack?.[0]?.getFileName() ?? '';
  Object.assign(Error, { prepareStackTrace });
  return file.startsWith('file:') ? fileURLToPath(file) : file;
}

function campaignOf(deployment: Deployment): CampaignService<Scenario> {
  const { name, faults = FAULT_KINDS } = deployment.description;
  const kindsIn = ({ settings }: CampaignOptions): readonly string[] =>
    settings?.['faults'] === undefined
      ? faults
      : String(settings['faults'])
          .split(',')
          .filter((kind) => kind !== 'none');
  const shapeOf = (seed: number, options: CampaignOptions) => ({
    config: drawScenario(new Random(seed), deployment.choices(kindsIn(options) as FaultKind[])),
    plan: { seed, steps: 1, faults: NO_FAULTS },
  });
  return {
    ...{ name, level: 'program', runs: 200, config: scenario },
    settings: {
      faults: {
        takes: 'name',
        about: `only these faults, with commas between them, or none: ${FAULT_KINDS.join(', ')}`,
      },
    },
    objections: (options) => [
      ...(options.hosts === undefined ? [] : ['--hosts is not for programs; give them a `count`']),
      ...(options.steps === undefined
        ? []
        : ['--steps is not for programs; give them a `duration`']),
      ...(options.wrongSteps ? ['--wrong-steps is not for programs'] : []),
      ...kindsIn(options)
        .filter((kind) => !FAULT_KINDS.includes(kind as FaultKind))
        .map((kind) => `there is no fault "${kind}"${otherThan(kind, FAULT_KINDS)}`),
    ],
    remarks: () => [],
    shapes: (options) => fc.noShrink(fc.noBias(fc.integer())).map((seed) => shapeOf(seed, options)),
    behaviours: (config) => behavioursOf(deployment, config),
    programs: {
      batch: 4,
      prepare: (signal) => awaiting(deployment.prepare(signal)),
      shrink: ({ config, plan }, shrinking) =>
        shrink(deployment, scenario.parse(config), plan, shrinking),
      tell: (config) => tellScenario(deployment, scenario.parse(config)),
    },
  };
}
