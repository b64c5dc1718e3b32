/** # Reports that a program tries to reach MongoDB */

import { NO_MONGODB } from '../../databases/unsupported.ts';
import type { SimProgram, WorldMachine } from '../core/simProgram.ts';

const MONGODB_PORT = 27_017;

const report = (program: SimProgram, target: string): void =>
  program.reportLimitation(`tried to reach ${target}. ${NO_MONGODB.replace(/\.$/, '')}`);

/** Called for a name that no program has. */
export function reportMongodbHost(program: SimProgram, host: string): void {
  const urls = Object.values(program.machine.config.command?.env ?? {});
  const isInUrl = urls.some(
    (url) => /^mongodb(?:\+srv)?:\/\/(?:.*@)?([^:/,?]+)/.exec(url)?.[1] === host,
  );
  if (isInUrl || /^_mongodb\._tcp\.|^mongo(?:db)?$|\.mongodb\.net$/.test(host))
    report(program, host);
}

/** Reports a connection to MongoDB's port, unless the target may be a user's fake that is not listening yet. */
export function reportMongodbPort(
  program: SimProgram,
  to: WorldMachine | undefined,
  port?: number,
): void {
  if (port !== MONGODB_PORT || to?.ports.has(port)) return;
  const candidates = to === program.machine ? program.world.machines : [to];
  const mayBeFake = candidates.some(
    (each) =>
      each !== program.machine && each?.config.command && !each.config.client && !each.database,
  );
  if (!mayBeFake) report(program, `port ${port}`);
}
