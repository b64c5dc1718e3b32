/** A client's call or an operator's task in a scenario of servers. Times are in milliseconds. */

import { z } from '../../../impl/zod.ts';
import { COORDINATION, OPERATIONS, TASKS } from './deployments.ts';
import { lockAction } from './locks/calls.ts';
import { sessionAction } from './sessions/actions.ts';

export const scheduledCall = z.strictObject({
  client: z.string(),
  at: z.number().min(0).max(1e9),
  op: z.enum([
    ...OPERATIONS,
    ...COORDINATION,
    ...TASKS,
    'probe',
    'fill',
    'drain',
    'session',
    'library',
  ]),
  /** What a `session` call does. */
  action: sessionAction.optional(),
  /** What a `library` call of a lock client does. */
  library: lockAction.optional(),
  key: z.string().max(100).optional(),
  /** Makes the value that it writes unique. */
  id: z.int().min(0),
  /** The value is padded to this length. */
  bytes: z.int().min(0).max(1e7).optional(),
  /** The time to live of its key or its lock. */
  ttl: z.int().min(1).max(1e9).optional(),
  /** True if the call is pipelined: it does not wait for the previous one. */
  together: z.boolean().optional(),
});

export type ScheduledCall = Readonly<z.infer<typeof scheduledCall>>;
