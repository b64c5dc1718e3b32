/**
 * # The changes of the store that runs
 *
 * They are kept as `spec/apps/storeChanges.ts` says. A change shares its value with the entry.
 */
import type { ChangeLimits } from '../../spec/apps/storeChanges.ts';
import type { Change } from '../../spec/apps/storeMessages.ts';
import { type ByteString, ENTRY_BYTES, type Value } from './entries.ts';
import type { SentReply } from './storeMessages.ts';

export class StoreChanges {
  /** That of the latest change. */
  revision = 0;
  readonly #limits: ChangeLimits;
  /** Oldest first. Those before `#first` are forgotten, and gone. */
  #kept: (Change | undefined)[] = [];
  #first = 0;
  #bytes = 0;

  constructor(limits: ChangeLimits) {
    this.#limits = limits;
  }

  /** The revision of the latest change that is no longer kept. */
  get forgotten(): number {
    return this.revision - (this.#kept.length - this.#first);
  }

  /** A key has got a value, or has been deleted. */
  note(key: ByteString, value: Value | undefined): void {
    const revision = this.revision + 1;
    if (value === undefined) this.keep({ type: 'deleted', revision, key });
    else if (value.length > this.#limits.changedValueBytes)
      this.keep({ type: 'setLong', revision, key });
    else this.keep({ type: 'set', revision, key, value: value.toString('latin1') });
  }

  /** Keeps the next change. */
  keep(change: Change): void {
    const kept = this.#kept;
    kept.push(change);
    this.revision = change.revision;
    this.#bytes += bytesOf(change);
    while (this.#bytes > this.#limits.changesBytes) {
      this.#bytes -= bytesOf(kept[this.#first] as Change);
      kept[this.#first++] = undefined;
    }
    if (2 * this.#first <= kept.length) return;
    this.#kept = kept.slice(this.#first);
    this.#first = 0;
  }

  /** The changes after a revision, in order. They must not be forgotten. */
  after(since: number): readonly Change[] {
    return this.#kept.slice(this.#indexAfter(since)) as Change[];
  }

  #indexAfter(since: number): number {
    return this.#kept.length - (this.revision - since);
  }

  read(prefix: ByteString, since: number): SentReply {
    if (since < this.forgotten) return { type: 'forgotten', revision: this.forgotten };
    const { rangeEntries, rangeBytes } = this.#limits;
    const changes: Change[] = [];
    let bytes = 0;
    for (let at = this.#indexAfter(since); at < this.#kept.length; at++) {
      const change = this.#kept[at] as Change;
      if (!change.key.startsWith(prefix)) continue;
      bytes += bytesOf(change);
      if (changes.length >= rangeEntries || (changes.length > 0 && bytes > rangeBytes)) {
        return { type: 'changed', revision: change.revision - 1, changes };
      }
      changes.push(change);
    }
    return { type: 'changed', revision: Math.max(since, this.revision), changes };
  }

  /** Whether each key is known to have had no change after its revision. */
  areUnchanged(watched: readonly { readonly key: ByteString; readonly since: number }[]): boolean {
    const earliest = new Map<ByteString, number>();
    let first = this.revision;
    for (const { key, since } of watched) {
      earliest.set(key, Math.min(since, earliest.get(key) ?? since));
      first = Math.min(first, since);
    }
    const isAllowed = ({ key, revision }: Change) => revision <= (earliest.get(key) ?? revision);
    return first >= this.forgotten && this.after(first).every(isAllowed);
  }
}

const bytesOf = (change: Change): number =>
  ENTRY_BYTES + change.key.length + (change.type === 'set' ? change.value.length : 0);
