/** # Tracks the calls and clients that must end within `RECOVERY_MS` of the latest disruption */
import type { ClientCall } from '../../programs/history.ts';
import type { ProgramStep } from '../../programs/worldMessages.ts';
import { PAUSING_KINDS } from './audit/openClients.ts';
import { CLIENTS, FOREVER_MS, OPERATOR, RECOVERY_MS } from './deployments.ts';

export class Deadlines {
  /** The calls in flight, by client and call number. */
  readonly pending = new Map<string, ClientCall>();
  readonly runningClients = new Set<string>();
  /** The end of the latest fault, or the latest start or exit of a server. */
  disruptedUntil = 0;
  /** When a call last started or completed. */
  lastCallAt = 0;

  onStep({ fault, time, action, program }: ProgramStep): void {
    if (action === 'start' && program in CLIENTS) this.runningClients.add(program);
    if (action.endsWith('start') && program.startsWith('server')) this.onDisruption(time);
    // The service must recover without a machine that stays silent.
    if (fault) this.onDisruption(fault.for === FOREVER_MS ? time : time + fault.for);
    if (fault?.kind !== 'crash') return;
    for (const [name, { client }] of this.pending)
      if (client === program) this.pending.delete(name);
  }

  onDisruption(until: number): void {
    this.disruptedUntil = Math.max(this.disruptedUntil, until);
  }

  /** True if, by `time`, the service has had the time to recover, and to finish work that was due from `since`. */
  hasRecovered(time: number, since = 0): boolean {
    return time > Math.max(since, this.disruptedUntil) + RECOVERY_MS;
  }

  overdueCall(now: number, healsAt: number, timeOf: (call: ClientCall) => number) {
    // The watches of a lock client last until the last fault is over.
    const dueFrom = (call: ClientCall): number =>
      Math.max(timeOf(call), CLIENTS[call.client] === 'locks' ? healsAt : 0);
    return [...this.pending.values()].find((call) => this.hasRecovered(now, dueFrom(call)));
  }

  /** Returns a program that is still running long after the last call. */
  overdueProgram(now: number, healsAt: number): string | undefined {
    const idleSince = Math.max(healsAt, this.lastCallAt);
    if (this.pending.size > 0 || !this.hasRecovered(now, idleSince)) return undefined;
    // The operator is waiting for the clients to exit. Those that pause for the audit wait for the others.
    const clients = [...this.runningClients];
    const awaited = clients.find((name) => !PAUSING_KINDS.includes(CLIENTS[name] ?? ''));
    return awaited ?? clients[0] ?? OPERATOR;
  }
}
