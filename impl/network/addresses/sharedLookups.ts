/**
 * # Shared name look-ups
 *
 * Node has two slots for the look-ups of an entire process, and cannot cancel one. A name whose name server is silent
 * holds a slot for many seconds. So all transports of a process share one slot, and leave the other to the application.
 *
 * - Callers share a look-up that is queued or pending.
 * - Names whose last look-up was fast go first, and a name that has failed slowly backs off.
 * - While the slot is blocked, a caller that verifies its peer gets the name's last addresses.
 *
 * A new process knows no address, so one dead name would hide all other servers from it. The first look-up of a name
 * may therefore take the second slot. That ends once a second name turns out to be dead.
 */
import dns, { type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { ProcessLocal } from '../../framework/probes.ts';

/** A look-up that takes this long blocks its slot. */
const SLOW_MS = 250;

/** A name backs off for as long as its failure took, up to this limit. */
const MAX_BACKOFF_MS = 5_000;

/** How long a name counts as dead if it is not looked up again. Its server may have been removed. */
const DEAD_MS = 600_000;

/** Beyond this number, idle names are forgotten. */
const MAX_NAMES = 1_000;

interface Caller {
  readonly acceptsStale?: boolean;
  /** If true, the process does not exit while this caller waits in the queue. */
  readonly holdsProcess?: boolean;
  callback(error: Error | null, addresses: LookupAddress[]): void;
}

interface Result {
  readonly error: Error | null;
  readonly addresses: LookupAddress[];
  readonly durationMs: number;
  readonly endedAt: number;
}

interface Name {
  readonly host: string;
  /** Those of the latest caller. They only filter address families, so callers share a look-up despite them. */
  hints: number;
  callers: Caller[];
  last?: Result;
}

const isSlow = ({ last }: Name): boolean => last !== undefined && last.durationMs >= SLOW_MS;

/** The time since the name has failed slowly. Infinite if its last look-up had another result. */
const msSinceTimeout = (name: Name): number =>
  name.last?.error && isSlow(name) ? performance.now() - name.last.endedAt : Infinity;

export class SharedLookups {
  readonly #names = new Map<string, Name>();
  readonly #queued = new Set<Name>();
  readonly #pending = new Set<Name>();
  /** The pending names that are already slow. */
  readonly #blocking = new Set<Name>();

  get isPending(): boolean {
    return this.#pending.size > 0;
  }

  lookUp(host: string, hints: number, caller: Caller): void {
    const name = this.#nameOf(host, hints);
    const { last } = name;
    if (last && msSinceTimeout(name) < Math.min(last.durationMs, MAX_BACKOFF_MS)) {
      respond([caller], last);
      return;
    }
    name.callers.push(caller);
    if (!this.#pending.has(name)) this.#queued.add(name);
    this.#advance();
  }

  #nameOf(host: string, hints: number): Name {
    const name = this.#names.get(host) ?? { host, hints, callers: [] };
    name.hints = hints;
    for (const old of this.#names.values()) {
      if (this.#names.size <= MAX_NAMES) break;
      if (!this.#queued.has(old) && !this.#pending.has(old)) this.#names.delete(old.host);
    }
    this.#names.set(host, name);
    return name;
  }

  #advance(): void {
    // These names are still looked up, so that a later attempt gets a new address.
    if (this.#blocking.size > 0) [...this.#pending, ...this.#queued].forEach(respondWithStale);
    const next = this.#next();
    if (next !== undefined) this.#start(next);
  }

  /** Returns the queued name to look up now. A new name may join one slow look-up, unless another name is dead. */
  #next(): Name | undefined {
    const queued = [...this.#queued];
    if (!this.isPending) return queued.find((name) => !isSlow(name)) ?? queued[0];
    const suspects = [...this.#names.values()].filter(
      (name) => this.#pending.has(name) || msSinceTimeout(name) < DEAD_MS,
    );
    const mayTakeSecondSlot = this.#blocking.size === 1 && suspects.length === 1;
    return mayTakeSecondSlot ? queued.find(({ last }) => last === undefined) : undefined;
  }

  #start(name: Name): void {
    this.#queued.delete(name);
    this.#pending.add(name);
    const startedAt = performance.now();
    const timer = setTimeout(() => {
      this.#blocking.add(name);
      this.#advance();
    }, SLOW_MS);
    const onEnd: Caller['callback'] = (error, addresses) => {
      clearTimeout(timer);
      const endedAt = performance.now();
      this.#finish(name, { error, addresses, durationMs: endedAt - startedAt, endedAt });
    };
    try {
      dns.lookup(name.host, { hints: name.hints, all: true }, onEnd);
    } catch (invalidName) {
      onEnd(invalidName as Error, []);
    }
  }

  #finish(name: Name, result: Result): void {
    this.#pending.delete(name);
    this.#blocking.delete(name);
    name.last = result;
    respond(name.callers.splice(0), result);
    if (this.#queued.size === 0) return;
    // A process that has closed its transports exits instead of working through the queue.
    const timer = setTimeout(() => this.#advance(), 0);
    const waiting = [...this.#queued].flatMap(({ callers }) => callers);
    if (!waiting.some(({ holdsProcess }) => holdsProcess)) timer.unref();
  }
}

function respond(callers: readonly Caller[], { error, addresses }: Result): void {
  for (const { callback } of callers) process.nextTick(callback, error, addresses);
}

function respondWithStale(name: Name): void {
  const { last, callers } = name;
  if (last === undefined || last.error) return;
  name.callers = callers.filter(({ acceptsStale }) => !acceptsStale);
  respond(
    callers.filter(({ acceptsStale }) => acceptsStale),
    last,
  );
}

export const LOOKUPS = new ProcessLocal(() => new SharedLookups());

/** Returns the `lookup` option of a socket with `autoSelectFamily`. */
export const socketLookup =
  (options: Pick<Caller, 'acceptsStale'>): LookupFunction =>
  (host, { hints = 0 }, callback) =>
    LOOKUPS.value.lookUp(host, hints, { ...options, callback });

/** Returns the addresses of a name, or none if it does not resolve. */
export const resolveName = (host: string): Promise<readonly string[]> =>
  new Promise((resolve) =>
    LOOKUPS.value.lookUp(host, 0, {
      holdsProcess: true,
      callback: (error, results) => resolve(error ? [] : results.map(({ address }) => address)),
    }),
  );
