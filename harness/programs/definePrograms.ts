/**
 * # Programs as they are
 *
 * Makes a system of ordinary Node programs, which campaigns run in a simulated world.
 */
import { fileURLToPath } from 'node:url';
import type { PortableArbitrary } from '../search/campaign/arbitrary.ts';
import { behaviours, type CheckOptions, check, type DrawnBehaviour } from '../system/checking.ts';
import type { System } from '../system/system.ts';
import type { View } from './databases/queries.ts';
import { Deployment } from './deployment.ts';
import type { AnyPrograms, ProgramDescription, ProgramsDescription } from './description.ts';
import { campaignOf } from './programs.ts';
import { REDIS_STAND_IN } from './standIns.ts';

export interface DescribedPrograms<Description> extends System {
  /** Of which another system can be made that differs a little. */
  readonly description: Description;
  /** Runs random behaviours, for a test suite. Throws an Error that tells the first one that is refused. */
  check(options?: Pick<CheckOptions, 'seed' | 'runs' | 'settings'>): void;
  /** Random behaviours for a property of fast-check. */
  behaviours(options?: Pick<CheckOptions, 'settings'>): PortableArbitrary<DrawnBehaviour>;
}

/** Describes ordinary Node programs and what must hold of them, so that campaigns can check them. */
export function definePrograms<
  State = undefined,
  Request = undefined,
  Register = undefined,
  Viewed extends View | undefined = undefined,
>(
  description: ProgramsDescription<State, Request, Register, Viewed>,
): DescribedPrograms<typeof description> {
  const deployment = new Deployment(description as AnyPrograms, callingModule());
  const { name, about = name } = description;
  const made: DescribedPrograms<typeof description> = {
    ...{ name, about, description },
    campaigns: [campaignOf(deployment)],
    check: (options) => check(made, undefined, options),
    behaviours: (options) => behaviours(made, options),
  };
  return made;
}

/** This project's store with its port for Redis clients, 6379, as a program: `programs: { redis: redisStandIn }`. */
export const redisStandIn: ProgramDescription = { run: REDIS_STAND_IN, prepare: REDIS_STAND_IN };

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
