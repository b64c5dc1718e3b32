/**
 * # Checks that keys expire promptly
 *
 * Prompt expiry is guaranteed only while a leader is serving. So it is checked only in quiet periods: no recent fault,
 * and no recent output from a server, such as a startup message or a change of leader.
 */
import type { ClientCall } from '../../programs/history.ts';
import type { ProgramStep } from '../../programs/worldMessages.ts';
import { SETTLING_MS } from './deployments.ts';
import type { ScriptRequest } from './scripts/script.ts';

export class ExpiryCheck {
  /** The start of the current quiet period. */
  #quietFrom = SETTLING_MS;

  onStep({ program, time, fault, output }: ProgramStep): void {
    // Wall clocks must not matter, and drift is allowed for.
    const isFault = fault !== undefined && fault.kind !== 'jump' && fault.kind !== 'drift';
    const hasOutput = output.some(({ type }) => type === 'line' || type === 'exit');
    if (!program.startsWith('server') || !(isFault || hasOutput)) return;
    this.#quietFrom = Math.max(this.#quietFrom, time + (fault?.for ?? 0) + SETTLING_MS);
  }

  /** Classifies a read that was made after its `value` had to have expired. Returns `undefined` for other calls. */
  classify(
    read: ClientCall<ScriptRequest>,
    callsByName: ReadonlyMap<string, ClientCall<ScriptRequest>>,
    timeOf: (call: ClientCall) => number,
  ): 'inTime' | 'late' | 'disrupted' | undefined {
    const { key, value, op } = read.request;
    if (op !== 'get' || value === '') return undefined;
    const calls = [...callsByName.values()];
    const set = calls.find(({ request }) => request.op === 'set' && request.value === value);
    const isExtended = calls.some(
      ({ request, endStep = Number.POSITIVE_INFINITY }) =>
        request.key === key
        && (request.op === 'expire' || request.op === 'persist')
        && endStep >= (set?.startStep ?? 0),
    );
    if (set === undefined || isExtended) return undefined;
    if (timeOf(set) < this.#quietFrom) return 'disrupted';
    return read.reply === value ? 'late' : 'inTime';
  }
}
