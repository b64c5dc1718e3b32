/** # The changes that the servers have executed, and the states that follow from them */
import { isSelected, type KeySelection } from '../../../refinement/rsl/histories/storeParts.ts';
import type { SessionEvent } from './sessions/history.ts';

export interface LoggedChange {
  /** 0 for a write before the store had revisions. */
  readonly revision: number;
  readonly type: 'set' | 'deleted' | 'expired';
  readonly key: string;
  /** Without its padding. Absent if no server has reported it. */
  readonly value?: string | undefined;
  /** True if the change belongs to the same commit as the previous one. */
  readonly isLater?: boolean | undefined;
}

export class StoreLog {
  /** By revision. A replica may lose a change that it has reported to no client, so the latest report counts. */
  readonly #changes: LoggedChange[] = [];
  readonly #unnumbered = new Map<string, LoggedChange>();
  readonly #skips: { readonly from: number; readonly to: number }[] = [];

  add(event: SessionEvent): void {
    if (event.type === 'skipped') this.#skips.push(event);
    else if (event.type === 'unnumbered') {
      const { key, value } = event;
      this.#unnumbered.set(key, {
        revision: 0,
        type: value === undefined ? 'deleted' : 'set',
        key,
      });
    } else if (event.type === 'executed') {
      const { change } = event;
      const before = this.#changes[change.revision];
      // A server that loads a snapshot reports less.
      const known = before?.key === change.key ? before : undefined;
      const value = event.value ?? known?.value;
      this.#changes[change.revision] = {
        ...change,
        value,
        isLater: event.isLater ?? known?.isLater,
      };
    }
  }

  /** The changes of some keys up to a revision, in order, without those that a restore has undone by then. */
  changesOf(keys: KeySelection, until = Number.POSITIVE_INFINITY): readonly LoggedChange[] {
    const isUndone = (revision: number): boolean =>
      this.#skips.some(({ from, to }) => from < revision && revision <= to && to <= until);
    return [...this.#unnumbered.values(), ...Object.values(this.#changes)].filter(
      ({ key, revision }) => isSelected(keys, key) && revision <= until && !isUndone(revision),
    );
  }

  /** For each of these keys that existed at a revision, its last change. */
  stateAt(keys: KeySelection, revision: number): ReadonlyMap<string, LoggedChange> {
    const last = new Map(this.changesOf(keys, revision).map((change) => [change.key, change]));
    return new Map([...last].filter(([, { type }]) => type === 'set'));
  }

  /** The last revision of the commit that has this one, and the commit's changes of some keys. */
  commitAt(keys: KeySelection, revision: number) {
    let first = revision;
    let last = revision;
    while (this.#changes[first]?.isLater) first--;
    while (this.#changes[last + 1]?.isLater) last++;
    return { last, changes: this.changesOf(keys, last).filter((each) => each.revision >= first) };
  }
}
