/** # A proof assumes that the numbers of clients are integers, so `clients.request` must not contradict that */
import { type CompiledClients, randomRequest } from '../../models/compile/clients.ts';
import { contentsOf } from '../../simulator/mutation/contents.ts';
import { Random } from '../../simulator/random.ts';
import { reject } from '../symbolic/context.ts';
import { INTEGER_HINT } from '../symbolic/control.ts';

const SAMPLED_REQUESTS = 1_000;
const MAX_ID = 5;

export function requireIntegerRequests(clients: CompiledClients): void {
  const random = new Random(1);
  const parts = new Set<unknown>();
  for (let count = 0; count < SAMPLED_REQUESTS; count++)
    parts.add(randomRequest(clients, random.below(MAX_ID) + 1, random));
  for (const part of parts) {
    if (typeof part === 'number' && !Number.isSafeInteger(part))
      reject(`the floating-point number ${part} in \`clients.request\``, INTEGER_HINT);
    for (const [key, value] of contentsOf(part)?.entries ?? []) parts.add(key).add(value);
  }
}
