/** # Ends a behaviour when a program connects to MongoDB, whose client would otherwise retry for half a minute */

import { NO_MONGODB } from '../../databases/unsupported.ts';
import type { SimProgram, WorldMachine } from '../core/simProgram.ts';

const MONGODB_PORT = 27_017;

const reject = (program: SimProgram, target: string): never =>
  program.rejectCall('uses only what can be simulated', `It connects to ${target}.`, NO_MONGODB);

/** Called for a name that no program has. */
export function rejectMongodbHost(program: SimProgram, host: string): void {
  const urls = Object.values(program.machine.config.command?.env ?? {});
  const isInUrl = urls.some(
    (url) => /^mongodb(?:\+srv)?:\/\/(?:.*@)?([^:/,?]+)/.exec(url)?.[1] === host,
  );
  if (isInUrl || /^_mongodb\._tcp\.|^mongo(?:db)?$|\.mongodb\.net$/.test(host))
    reject(program, host);
}

/** Another Node program may be a fake that does not listen yet. */
export function rejectMongodbPort(
  program: SimProgram,
  to: WorldMachine | undefined,
  port?: number,
): void {
  if (port !== MONGODB_PORT || to?.ports.has(port)) return;
  const candidates = to === program.machine ? program.world.machines : [to];
  const mayBeFake = candidates.some(
    (each) => each !== program.machine && each?.config.command && !each.config.client,
  );
  if (!mayBeFake) reject(program, `port ${port}`);
}
