/**
 * # The setup of a store
 *
 * Two requests must be in the log before the first request of a client. `bumpRevision` takes a restored service past all
 * revisions of the lost one. `enrol` adds the users of the service file, whose keys replace those in a backup.
 *
 * Nothing in a backup shows how far the lost service went on, or how often the backup has been restored before. Only a
 * clock does. So the new revision is the leader's wall clock in microseconds: a store makes fewer changes than a million a
 * second, so its revision stays behind that clock. These numbers are safe integers until the year 2255.
 */
import { MANAGEMENT, type ManagementRequest } from '../../spec/apps/storeMessages.ts';
import type { StoreStateMachine } from '../apps/store.ts';
import { fingerprint, type ServiceIdentity, userNameOf } from '../identity/identity.ts';

/**
 * It ends the value of `restored=` in a service that bumps its revision. Servers compare that value and keep it with their
 * data, so all members agree on whether to bump, and none is of a release that cannot.
 */
export const BUMP_SUFFIX = '.bump';

/** A clock outside these times is certainly wrong. */
const MIN_TIME = Date.UTC(2020, 0);
const MAX_TIME = Date.UTC(2200, 0);

/**
 * The revision at which a restored store continues; `now` is in milliseconds since 1970. If the backup is ahead of that clock,
 * one of two clocks was wrong. Then the time serves as a gap of more than 10¹², which grows from one restore to the next.
 */
export function bumpedRevision(revision: number, now: number): number {
  const time = Math.min(Math.max(now, MIN_TIME), MAX_TIME);
  return 1000 * time > revision ? 1000 * time : revision + time;
}

export class Setup {
  /** The version that the setup needs. Servers of earlier releases are never members of such a service. */
  readonly version: number;
  warn = (_line: string): void => {};
  readonly #clients: ServiceIdentity['clients'];
  readonly #fingerprint: string;
  /** Undefined unless the service bumps its revision. */
  readonly #backup: string | undefined;
  #hasWarned = false;

  constructor(service: ServiceIdentity, restored: string | undefined) {
    this.#clients = service.clients;
    this.#fingerprint = fingerprint(service);
    this.#backup = restored?.endsWith(BUMP_SUFFIX) ? restored : undefined;
    this.version = Math.max(
      this.#clients === undefined ? 1 : MANAGEMENT.enrol.since,
      this.#backup === undefined ? 1 : MANAGEMENT.bumpRevision.since,
    );
  }

  /** Whether the service has a setup at all. */
  get isNeeded(): boolean {
    return this.#clients !== undefined || this.#backup !== undefined;
  }

  isDone(store: StoreStateMachine): boolean {
    return this.#pendingBackup(store) === undefined && this.#pendingUsers(store) === undefined;
  }

  /** For the leader, while the setup is not done. */
  nextRequest(store: StoreStateMachine): ManagementRequest {
    const backup = this.#pendingBackup(store);
    if (backup !== undefined)
      return { type: 'bumpRevision', backup, revision: this.#revisionAfter(store) };
    const rights = [{ type: 'write', prefix: '' }] as const;
    const users = (this.#clients ?? []).map((client) => {
      const [name, key] = [userNameOf(client), client.endPoint];
      return { type: 'user', name, key, password: '', rights } as const;
    });
    return { type: 'enrol', service: this.#fingerprint, users };
  }

  #pendingBackup({ bumpedFor }: StoreStateMachine): string | undefined {
    return bumpedFor === this.#backup ? undefined : this.#backup;
  }

  #pendingUsers({ users }: StoreStateMachine): ServiceIdentity['clients'] {
    return users.enrolled === this.#fingerprint ? undefined : this.#clients;
  }

  #revisionAfter({ changes }: StoreStateMachine): number {
    const now = Date.now();
    const revision = bumpedRevision(changes.revision, now);
    if (revision !== 1000 * now && !this.#hasWarned) {
      this.#hasWarned = true;
      this.warn(
        `WARNING - This machine's clock (${new Date(now).toISOString()}) is wrong, or that of an earlier restore was. The `
          + `store continues at revision ${revision}, which may be below the fencing tokens of another restored service; `
          + 'check the clock, and the highest tokens that your resources have stored',
      );
    }
    return revision;
  }
}
