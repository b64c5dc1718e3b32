/**
 * # Servers refuse only a stale server
 *
 * A server is *stale* if the operator has cloned, reverted or reinstalled it. All others are healthy, whatever faults they have had.
 */
import type { Exit, StepOutput } from '../../programs/worldMessages.ts';

/** The operator's note before it starts a stale server. */
export const staleNote = (server: string, machine: string): string =>
  `starts a stale ${server} on ${machine}`;
const STALE_NOTE = new RegExp(`^${staleNote('(\\S+)', '(\\S+)')}$`);

/** The line of a server that refuses a peer after its hello. Advice follows the reason. */
const REJECTS = /Refused \S*(server\d+)\b.*: it .*; /;
/** These reasons do not concern the peer's data. */
const OTHER_REASONS = /could not be recorded|upgrade the earlier one/;

/** The line of a server that has learnt that its data is not the latest. */
export const IS_REJECTED =
  /server is outdated|remembers (?:that this server|other data)|has an older copy|has another store/;

export class RejectionCheck {
  /** The server that runs on each machine with stale data. */
  readonly #stale = new Map<string, string>();
  /** The machines whose server has been refused since its last exit. */
  readonly #rejected = new Set<string>();

  get hasReverted(): boolean {
    return [...this.#stale].some(([machine, server]) => machine === server);
  }

  /** Takes each output. Returns true if it shows that a healthy server is refused. */
  isAboutHealthyServer(machine: string, output: StepOutput): boolean {
    const [, server, on] = (output.type === 'note' && STALE_NOTE.exec(output.text)) || [];
    if (server && on) this.#stale.set(on, server);
    if (output.type !== 'line') return false;
    if (IS_REJECTED.test(output.text)) this.#rejected.add(machine);
    // A stale server may refuse any peer.
    if (this.#stale.has(machine)) return false;
    const [, peer] = REJECTS.exec(output.text) ?? [];
    if (peer === undefined || IS_REJECTED.test(output.text)) return this.#rejected.has(machine);
    return !OTHER_REASONS.test(output.text) && ![...this.#stale.values()].includes(peer);
  }

  /** True if a stale server has logged why it exits. */
  explainsExit(machine: string, { code }: Exit): boolean {
    return this.#rejected.delete(machine) && code === 2;
  }
}
