/** # The description of the stand-in for Redis */
import { fileURLToPath } from 'node:url';
import type { ProgramDescription } from '../programs/programDescription.ts';
import { defineStandIn } from '../programs/standIns.ts';

/** It runs as a program, and is never imported. */
const MAIN = new URL(
  `../services/rsl/redisStandIn.${import.meta.url.endsWith('.ts') ? 'ts' : 'js'}`,
  import.meta.url,
);

/**
 * A stand-in for Redis that needs no installed server. It is one server of this project's store, without a disk, on
 * port 6379. It has strings, expiry, transactions and keyspace notifications, but no Lua, `PUBLISH`, lists or hashes.
 *
 * @example
 * export default definePrograms({
 *   name: 'cache',
 *   programs: { redis: redisStandIn, api: { run: './api.mjs', after: 'redis' } },
 * });
 */
export const redisStandIn: ProgramDescription = defineStandIn(
  fileURLToPath(MAIN),
  'the stand-in for Redis has no disk, replica or eviction, so data loss from these was not tested (redis() runs the real server)',
);
