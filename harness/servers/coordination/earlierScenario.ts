/** # Reads the lock scenarios in failure files of earlier releases, which had a format of their own */

import { z } from '../../../impl/zod.ts';
import { ANY_SCENARIO } from '../../programs/scenario.ts';
import { smallLimits } from '../../simulator/smallLimits.ts';
import { GRANTER, lockAction, ROOT } from '../cluster/locks/calls.ts';
import type { ServerScenario } from '../cluster/scenario.ts';
import { emptyScenario, SERVERS } from './scenario.ts';

const count = z.int().min(0);

export const earlierScenario = z
  .strictObject({
    ...ANY_SCENARIO,
    calls: z.array(lockAction.extend({ client: z.string(), at: count, id: count })).max(10_000),
    coordination: z.strictObject({
      hasUsers: z.boolean(),
      hasData: z.boolean(),
      relayed: z.array(z.string()),
      limits: smallLimits,
    }),
    applicationSeed: z.int().optional(),
  })
  .transform(({ coordination, calls, ...rest }): ServerScenario => {
    const { hasUsers, hasData: data, relayed, limits } = coordination;
    const login = hasUsers ? 'users' : 'none';
    const { setup } = emptyScenario({ servers: SERVERS.length, login, data, limits }, 1, 0);
    return {
      ...rest,
      setup: { ...setup, relayed },
      calls: calls.map(({ client, at, id, ...action }) => ({
        client: client === 'admin' ? GRANTER : client,
        at,
        id,
        op: 'library',
        library: action.op === 'forge' ? action : { ...action, key: ROOT + action.key },
      })),
    };
  });
