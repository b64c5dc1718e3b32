/**
 * # A key is gone soon after its time
 *
 * That is promised only while a leader serves. So it is checked where no fault is near, and no server has had anything to
 * tell, such as that it has started or that another one leads.
 */
import type { Made } from '../../programs/history.ts';
import type { Step } from '../../programs/world/messages.ts';
import type { Request } from './scripts/script.ts';
import { SETTLING_MS } from './served.ts';

export class Lateness {
  /** From this time on nothing is wrong, as far as is known yet. */
  #quietFrom = SETTLING_MS;

  take({ program, time, fault, output }: Step): void {
    // Wall clocks must not matter, and drift is allowed for.
    const isFault = fault !== undefined && fault.kind !== 'jump' && fault.kind !== 'drift';
    const tells = output.some(({ type }) => type === 'line' || type === 'exit');
    if (!program.startsWith('server') || !(isFault || tells)) return;
    this.#quietFrom = Math.max(this.#quietFrom, time + (fault?.for ?? 0) + SETTLING_MS);
  }

  /**
   * Of a read that was made when the key that `value` was written to had to be gone: whether it was. Nothing if that
   * cannot be demanded.
   */
  isInTime(
    read: Made<Request>,
    all: ReadonlyMap<string, Made<Request>>,
    timeOf: (made: Made) => number,
  ): boolean | undefined {
    const { key, value, op } = read.request;
    if (op !== 'get' || value === '') return undefined;
    const calls = [...all.values()];
    const set = calls.find(({ request }) => request.op === 'set' && request.value === value);
    const isExtended = calls.some(
      ({ request, ended = Number.POSITIVE_INFINITY }) =>
        request.key === key
        && (request.op === 'expire' || request.op === 'persist')
        && ended >= (set?.began ?? 0),
    );
    if (set === undefined || isExtended || timeOf(set) < this.#quietFrom) return undefined;
    return read.reply !== value;
  }
}
