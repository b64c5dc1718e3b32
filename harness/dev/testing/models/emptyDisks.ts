/**
 * # Servers that come back with an empty disk
 *
 * A server that has lost its disk must not be mistaken for a new one: it could form a quorum with others that missed a
 * write, and an acknowledged write would be lost. The rule is that of `impl/storage/peerStores.ts`: each store has an
 * id, servers record their peers' ids, and a store must be admitted by more than half of the other servers.
 *
 * A stopped server simply takes no step, so the only fault action is the loss of a disk. There is a single write, which
 * a quorum has stored when it is acknowledged.
 */
import { clause, type Verdict } from '../../../../spec/framework/verdict.ts';
import type { Model, Visit } from '../../../explorer/engine/model.ts';

export interface DiskServerState {
  /** The id of its store; 0 while its disk is empty. */
  readonly store: number;
  readonly isAdmitted: boolean;
  /** The store id that it has recorded for each server; 0 for none. */
  readonly met: readonly number[];
  readonly knowsWrite: boolean;
}

export interface EmptyDisksState {
  readonly servers: readonly DiskServerState[];
  readonly isAcknowledged: boolean;
  /** How many disks have been lost. */
  readonly lost: number;
}

const INVARIANT = 'every quorum that can serve knows what was acknowledged';

export class EmptyDisks implements Model<EmptyDisksState> {
  readonly name = 'disks';
  readonly actions = ['begin', 'meet', 'admit', 'write', 'lose'];
  readonly checks = [INVARIANT];
  readonly #count: number;
  readonly #losses: number;

  constructor(count: number, losses: number) {
    this.#count = count;
    this.#losses = losses;
  }

  /** Whether a new store may serve, given the ids that the other servers have recorded for its server. */
  isAdmitted(store: number, others: readonly number[]): boolean {
    return 2 * others.filter((known) => known === store).length > others.length;
  }

  initial(): EmptyDisksState[] {
    const empty = this.#emptyServer();
    const servers = Array.from({ length: this.#count }, () => empty);
    return [{ servers, isAcknowledged: false, lost: 0 }];
  }

  #emptyServer(): DiskServerState {
    const met = new Array<number>(this.#count).fill(0);
    return { store: 0, isAdmitted: false, met, knowsWrite: false };
  }

  successors(s: EmptyDisksState, visit: Visit<EmptyDisksState, string>): void {
    const { servers, lost } = s;
    const change = (
      action: string,
      index: number,
      update: Partial<DiskServerState>,
      clusterUpdate?: Partial<EmptyDisksState>,
    ) => {
      const changed = { ...(servers[index] as DiskServerState), ...update };
      visit(`${action} ${index}`, {
        ...s,
        ...clusterUpdate,
        servers: servers.with(index, changed),
      });
    };
    for (const [index, server] of servers.entries()) {
      // A server never reuses a store id.
      if (server.store === 0) change('begin', index, { store: lost + 1 });
      if (server.store === 0) continue;
      for (const [other, { store }] of servers.entries()) {
        const isNew = other !== index && store !== 0 && server.met[other] === 0;
        if (isNew) change('meet', index, { met: server.met.with(other, store) });
      }
      const others = servers.filter((each) => each !== server).map(({ met }) => met[index] ?? 0);
      if (!server.isAdmitted && this.isAdmitted(server.store, others)) {
        change('admit', index, { isAdmitted: true });
      }
      if (lost < this.#losses) change('lose', index, this.#emptyServer(), { lost: lost + 1 });
    }
    if (s.isAcknowledged) return;
    for (const quorum of this.#quorums(s)) {
      const updated = servers.map((each) =>
        quorum.includes(each) ? { ...each, knowsWrite: true } : each,
      );
      visit('write', { ...s, servers: updated, isAcknowledged: true });
    }
  }

  actionOf(label: string): string {
    return label.split(' ', 1)[0] ?? '';
  }

  /** Returns all majorities of admitted servers that accept each other's messages. */
  #quorums({ servers }: EmptyDisksState): readonly (readonly DiskServerState[])[] {
    const accepts = (a: DiskServerState, b: DiskServerState): boolean =>
      a === b || a.met[servers.indexOf(b)] === b.store;
    const sets = Array.from({ length: 2 ** servers.length }, (_, bits) =>
      servers.filter((_server, index) => (bits >> index) % 2 === 1),
    );
    return sets.filter(
      (subset) =>
        2 * subset.length > servers.length
        && subset.every((a) => a.isAdmitted && subset.every((b) => accepts(a, b))),
    );
  }

  checkState(s: EmptyDisksState): Verdict {
    const knows = (quorum: readonly DiskServerState[]): boolean =>
      quorum.some(({ knowsWrite }) => knowsWrite);
    return clause(INVARIANT, !s.isAcknowledged || this.#quorums(s).every(knows));
  }
}
