/**
 * # A client's concurrent calls take effect in order
 *
 * Linearizability allows any order of calls that overlap. The clients of a replicated service promise more. Each `set`
 * writes a unique value and counters only grow, so some replies show in which order calls on a key have taken effect.
 */
import type { ClientCall } from '../../programs/history.ts';
import { DENIED, GAVE_UP } from './locks/calls.ts';
import type { ScriptRequest } from './scripts/script.ts';

type Call = ClientCall<ScriptRequest>;

const ORDERED = ['get', 'set', 'delete', 'increment'];

/** Returns answered calls of one client that have not taken effect in the order in which they are listed. */
export function findReordered(calls: readonly Call[]): readonly Call[] | undefined {
  const byKey = new Map<string, Call[]>();
  for (const call of calls) {
    const { op, service, key } = call.request;
    if (call.endStep === undefined || !ORDERED.includes(op)) continue;
    if (call.reply === DENIED || call.reply === GAVE_UP) continue;
    const name = `${call.client} ${service} ${key}`;
    const earlier = byKey.get(name) ?? [];
    const conflict = conflictWith(earlier, call);
    // The check for linearizability covers calls that do not overlap.
    if (conflict.length > 0 && hasOverlap([...conflict, call])) return [...conflict, call];
    byKey.set(name, [...earlier, call]);
  }
  return undefined;
}

const hasOverlap = (calls: readonly Call[]): boolean =>
  calls.some(({ startStep }, index) => startStep < (calls[index - 1]?.endStep ?? 0));

const readsFrom = (read: Call, write: Call): boolean =>
  read.request.op === 'get' && write.request.op === 'set' && read.reply === write.request.value;

/** Returns earlier calls whose order a reply contradicts: by a higher count, a read of a later set, or a stale read. */
function conflictWith(earlier: readonly Call[], call: Call): readonly Call[] {
  if (call.request.op === 'increment')
    return earlier.filter(
      ({ request, reply }) => request.op === 'increment' && Number(reply) >= Number(call.reply),
    );
  if (call.request.op !== 'get') return earlier.filter((read) => readsFrom(read, call));
  const source = earlier.findLast((write) => readsFrom(call, write));
  const lastWrite = earlier.findLast(({ request }) => request.op !== 'get');
  return source && lastWrite && source !== lastWrite ? [source, lastWrite] : [];
}
