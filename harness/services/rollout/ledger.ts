/**
 * # A user's class, in several releases
 *
 * A ledger whose every reply depends on all earlier requests and on the code that has executed them. So a changed result
 * shows in any later read.
 */
import type { Service, ServiceClass } from '../../../impl/apps/service.ts';

export interface Release {
  /** The rule: each deposit costs this much. */
  readonly fee: number;
  /** Each version adds a request, and changes the snapshot. */
  readonly version: number;
  /** Stands for changes of the code that have no effect. */
  readonly build: number;
}

export type LedgerRequest =
  | {
      /** `fail` adds its entry and then throws. */
      readonly op: 'deposit' | 'fail';
      readonly id: number;
      readonly costMs?: number;
      /** The first version that has this kind of deposit. */
      readonly version?: number;
    }
  | { readonly op: 'balance' | 'failToRead' | 'list' };

/** The id of a request, and the balance after it. */
export type Entry = readonly [id: number, balance: number];

export interface LedgerReply {
  readonly length: number;
  readonly balance: number;
  readonly entries?: readonly Entry[];
}

const DEPOSIT = 100;

export const encode = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));
export const decode = <Value>(bytes: Uint8Array): Value =>
  JSON.parse(Buffer.from(bytes).toString());

export const isRead = (request: LedgerRequest): boolean => !('id' in request);
export const throws = ({ op }: LedgerRequest): boolean => op === 'fail' || op === 'failToRead';

class Ledger implements Service {
  readonly #release: Release;
  readonly #entries: Entry[];

  constructor(release: Release, entries: Entry[]) {
    this.#release = release;
    this.#entries = entries;
  }

  serialize(): Uint8Array {
    return encode({ version: this.#release.version, entries: this.#entries });
  }

  reads(bytes: Uint8Array): boolean {
    return isRead(decode(bytes));
  }

  handleRequest(bytes: Uint8Array): Uint8Array {
    const request = decode<LedgerRequest>(bytes);
    const entries = this.#entries;
    if ('id' in request) {
      const { op, id, costMs = 0, version = 1 } = request;
      if (version > this.#release.version) throw new Error(`version ${version} is unknown`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, costMs);
      entries.push([id, this.#balance + (op === 'fail' ? 1 : DEPOSIT - this.#release.fee)]);
    }
    if (throws(request)) throw new TypeError('the ledger has a bug');
    const reply = { length: entries.length, balance: this.#balance };
    return encode(request.op === 'list' ? { ...reply, entries } : reply);
  }

  get #balance(): number {
    return this.#entries.at(-1)?.[1] ?? 0;
  }
}

export const ledgerOf = (release: Release): ServiceClass => ({
  serviceName: 'Ledger',
  requestsVersion: release.version,
  codeVersion: JSON.stringify(release),
  initialize: () => new Ledger(release, []),
  deserialize(bytes) {
    const { version, entries } = decode<{ version: number; entries: Entry[] }>(bytes);
    if (version > release.version) throw new Error(`the snapshot has version ${version}`);
    return new Ledger(release, entries);
  },
});
