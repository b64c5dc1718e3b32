/** # Base class and helpers for the protocol decoders */
import type { Decoder, WireEvent } from './wire.ts';

export type ResultEvent = Extract<WireEvent, { type: 'result' }>;
export type StatementEvent = Extract<WireEvent, { type: 'statement' }>;

export const SKIPPED: ResultEvent = { type: 'result', text: 'not executed', outcome: 'skipped' };

const MAX_PENDING_REQUESTS = 200_000;
const MAX_NAMES = 5000;

/** The requests that have no response yet, oldest first. */
export class PendingQueue<Request> {
  #requests: Request[] = [];
  #start = 0;

  at(index: number): Request | undefined {
    return this.#requests[this.#start + index];
  }

  push(request: Request): void {
    if (this.#requests.length - this.#start >= MAX_PENDING_REQUESTS) {
      throw new Error('too many requests without a response');
    }
    this.#requests.push(request);
  }

  shift(): Request | undefined {
    const request = this.at(0);
    if (request !== undefined && 2 * ++this.#start >= this.#requests.length) {
      this.#requests = this.#requests.slice(this.#start);
      this.#start = 0;
    }
    return request;
  }
}

/** Sets an entry, and evicts the oldest if the map is full. */
export function setBounded<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  map.set(key, value);
  for (const oldest of map.keys()) {
    if (map.size <= MAX_NAMES) break;
    map.delete(oldest);
  }
}

/** Collects events. If a subclass throws, a last event reports that the rest is not decoded. */
export abstract class BaseDecoder implements Decoder {
  session: number | undefined;
  isInTransaction = false;
  isVolatile = false;
  commandEnds: readonly number[] = [];
  #events: WireEvent[] = [];
  #openStatements = 0;
  #hasStopped = false;

  protected abstract readClient(bytes: Buffer): void;
  protected abstract readServer(bytes: Buffer): void;

  /** True while the server is preparing a statement, which may wait for a lock. */
  protected get isPreparing(): boolean {
    return false;
  }

  get isBusy(): boolean {
    return !this.#hasStopped && (this.hasOpenStatement || this.isPreparing);
  }

  protected get hasOpenStatement(): boolean {
    return this.#openStatements > 0;
  }

  fromClient(bytes: Buffer): readonly WireEvent[] {
    this.commandEnds = [];
    return this.#eventsOf(() => this.readClient(bytes));
  }

  fromServer(bytes: Buffer): readonly WireEvent[] {
    this.isVolatile = false;
    return this.#eventsOf(() => this.readServer(bytes));
  }

  protected emit(event: WireEvent): void {
    if (this.#hasStopped) return;
    if (event.type === 'statement') this.#openStatements++;
    if (event.type === 'result') this.#openStatements--;
    this.#events.push(event);
  }

  protected emitProtocol(text: string): void {
    this.emit({ type: 'protocol', text });
  }

  protected stop(text: string): void {
    this.emitProtocol(text);
    this.#hasStopped = true;
  }

  #eventsOf(read: () => void): readonly WireEvent[] {
    this.#events = [];
    try {
      if (!this.#hasStopped) read();
    } catch (error) {
      const isExplained = error instanceof Error && error.name === 'Error';
      this.stop(`not decoded from here on: ${isExplained ? error.message : 'a malformed message'}`);
    }
    if (this.#hasStopped) this.isInTransaction = false;
    return this.#events;
  }
}
