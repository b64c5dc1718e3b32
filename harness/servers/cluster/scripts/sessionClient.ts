/** # The script of a client in a session scenario */

import type { Shell } from '../../../programs/world/shell.ts';
import { ADMIN, isRedisClient } from '../sessions/history.ts';
import {
  awaitDeployment,
  isLate,
  recordCall,
  retryUntilSuccess,
  type ScriptConfig,
  sleepUntil,
} from './script.ts';
import { Suspension } from './suspension.ts';

export async function main(script: ScriptConfig, shell: Shell): Promise<void> {
  const suspension = new Suspension(shell.name);
  await awaitDeployment(script);
  const client = isRedisClient(shell.name)
    ? new (await import('./redisUser.ts')).RedisUser(script, shell, suspension)
    : new (await import('./libraryUser.ts')).LibraryUser(script, shell, suspension);
  suspension.disconnect = () => client.close();
  /** The latest action of each connection. */
  const queues: Promise<unknown>[] = [];
  const persist = (text: string, attempt: () => Promise<void>) =>
    recordCall(shell, [text.split(' ')], { op: 'probe' }, () => retryUntilSuccess(attempt));
  /** How much later than scheduled the calls after the last fault begin. */
  let delay: number | undefined;
  for (const { at, action } of script.calls) {
    await sleepUntil(at + (delay ?? 0));
    if (action === undefined) continue;
    await suspension.waitUntilResumed();
    if (at >= script.healsAt && delay === undefined) {
      await Promise.all(queues);
      await persist('wait for the service', () => client.probe(action));
      // Whole seconds keep the clients' rounds aligned.
      delay = 1_000 * Math.ceil((performance.now() - at) / 1_000);
      await sleepUntil(at + delay);
    }
    const slot = action.type === 'redis' ? action.slot : 0;
    const isRequired = shell.name === ADMIN && 'name' in action;
    queues[slot] = Promise.resolve(queues[slot]).then(
      () => (isRequired || !isLate(at, script)) && client.perform(action),
    );
  }
  await Promise.all(queues);
  await persist('wait until its watches and subscriptions have the latest change', () =>
    client.catchUp(),
  );
  client.close();
}
