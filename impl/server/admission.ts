/**
 * # Admission of a new durable store
 *
 * If a server has a new durable store and could not record that next to its private key, it takes no step until enough
 * other servers have recorded the store; see ../storage/peerStores.ts.
 */

import { plural } from '../commandLine/counts.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { describe, type ServerIdentity } from '../identity/identity.ts';
import { LOST_DATA_ADVICE } from '../storage/dataMarker.ts';
import type { PeerStores } from '../storage/peerStores.ts';

export interface AdmissionContext {
  readonly stores: PeerStores;
  /** The reason why the marker file could not be written next to the private key. */
  readonly unnoted: string;
  /** Returns the service's other current servers. */
  others(): readonly ServerIdentity[];
  /** True if servers exchange hellos, which identify their durable stores. */
  readonly isGreeting: boolean;
}

const ADVICE = 'put the private key file into a folder that this user may write to';

/**
 * Resolves when the host may take steps, or when `signal` aborts. Throws a {@link UsageError} if the server previously
 * had another durable store, or if there is no way to check that.
 */
export async function awaitAdmission(
  { stores, unnoted, others, isGreeting }: AdmissionContext,
  signal: AbortSignal,
  print: (line: string) => void,
): Promise<void> {
  const cause = `could not be recorded beside its private key file (${unnoted})`;
  const count = others().length;
  if (count === 0) {
    print(
      `WARNING - The existence of this server's data ${cause}. If the data is ever lost, the server starts empty `
        + `without a warning; to prevent that, ${ADVICE}`,
    );
    stores.admit();
    return;
  }
  if (!isGreeting) throw new UsageError(`The existence of this server's data ${cause}: ${ADVICE}`);
  print(
    `The data of this server is new, which ${cause}. It begins once ${Math.floor(count / 2) + 1} of `
      + `${plural(count, 'other server')} have recorded it: start them all. This is needed only once`,
  );
  await new Promise<void>((resolve, reject) => {
    const check = (): void => {
      const servers = others();
      const peer = servers.find(({ endPoint }) => stores.conflictingPeers.includes(endPoint));
      if (peer !== undefined) reject(lostDataError(peer));
      else stores.admitBy(servers.map(({ endPoint }) => endPoint));
      if (stores.isAdmitted || signal.aborted) resolve();
    };
    signal.addEventListener('abort', check, { once: true });
    stores.onPeerReport = check;
    check();
  });
  stores.onPeerReport = () => {};
  if (stores.isAdmitted) print('Enough other servers know the data of this one now');
}

const lostDataError = (peer: ServerIdentity): UsageError =>
  new UsageError(
    `${describe(peer)} remembers that this server has had other data. ${LOST_DATA_ADVICE}. To start again with `
      + 'all servers, empty all their data folders',
  );
