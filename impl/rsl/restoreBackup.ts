/**
 * # Starting a replicated service from a backup
 *
 * All replicas must start in the same state. So each stores the backup's id and announces it as a shared option. A
 * replica that started without the backup, or from a different one, is rejected.
 */
import type { Service, ServiceClass } from '../apps/service.ts';
import { restoreFrom, StateTooLargeError } from '../apps/snapshots.ts';
import { Backup } from '../storage/backup.ts';
import { manifestIn } from '../storage/dataFolder.ts';
import { UsageError } from '../support/usageError.ts';

export interface RestoreOptions {
  /** Path of the backup. It is read at every start until the data folder has a snapshot. */
  readonly restore?: string;
  /** The id of the backup, for a replica that joins later: it gets the state from the others. */
  readonly restored?: string;
  readonly data?: string;
  readonly trace?: string;
  /** Throws a {@link UsageError} if a new service must not begin with this state. */
  readonly checkState?: ((state: Service) => void) | undefined;
}

interface InitialService {
  /** The service class, whose `initialize` loads the backup if necessary. */
  readonly serviceClass: ServiceClass;
  /** The id of the backup, if there is one. */
  readonly restored?: string | undefined;
}

/**
 * Determines a replica's initial state. Throws a {@link UsageError} if the options conflict with each other or with its
 * data. A new service appends `suffix` to the backup's id if it must reject replicas of earlier releases, which restore
 * the same backup differently.
 */
export function resolveInitialService(
  serviceClass: ServiceClass,
  serviceType: string,
  { restore, restored, data, trace, checkState }: RestoreOptions,
  isFounder: boolean,
  suffix = '',
): InitialService {
  const manifest = data === undefined ? undefined : manifestIn(data);
  const storedId = manifest?.parameters['restored']?.toString();
  if (manifest !== undefined && storedId === undefined && restore !== undefined) {
    throw new UsageError(
      `${data} has data that did not begin with a backup. restore= is for new services. If this is one, and the `
        + 'server has served nothing yet, delete the folder and the marker beside its private key file',
    );
  }
  const needsBackup = isFounder && manifest?.state === undefined;
  if (!needsBackup) return { serviceClass, restored: storedId ?? restored };
  if (restore === undefined) {
    if (storedId === undefined && restored === undefined) return { serviceClass };
    throw new UsageError(
      `This server begins with backup ${storedId ?? restored}: give restore= the file that has it`,
    );
  }
  if (data === undefined) throw new UsageError('restore= needs a data folder, not data=:memory:');
  if (trace !== undefined) {
    throw new UsageError(
      'trace= cannot be used with restore=: a trace begins with an empty service',
    );
  }
  const backup = Backup.open(restore);
  const { id, serviceType: from } = backup.header;
  if (storedId !== undefined && storedId !== id && storedId !== id + suffix) {
    throw new UsageError(`${restore} is not the backup that this server was restored from`);
  }
  if (!isReadable(from, serviceType)) {
    throw new UsageError(`${restore} is of type ${from}, and this service of type ${serviceType}`);
  }
  // With the plain id as restored=, a server takes part in a service that an earlier release has restored.
  const restoredId = storedId ?? (restored === id ? id : id + suffix);
  const initialize = (): Service => {
    const state = loadBackup(serviceClass, backup);
    if (manifest === undefined) checkState?.(state);
    return state;
  };
  return { serviceClass: withInitialState(serviceClass, initialize), restored: restoredId };
}

/**
 * Warnings for the first start with `restore=`. Both cases are right for a server that joins a running service and wrong for a new
 * service, and a server cannot know which it is.
 */
export function restoreWarnings(
  { restore, restored, data }: RestoreOptions,
  { hasChangedMembers, suffix }: { hasChangedMembers: boolean; suffix: string | undefined },
): readonly string[] {
  if (restore === undefined || data === undefined || manifestIn(data) !== undefined) return [];
  const skipsBump = suffix !== undefined && restored !== undefined && !restored.endsWith(suffix);
  return [...(hasChangedMembers ? [CHANGED_MEMBERS] : []), ...(skipsBump ? [NO_BUMP] : [])];
}

const CHANGED_MEMBERS =
  'The members in this service file have been changed, and a restored service starts with the first members. '
  + 'Unless this server joins a service that is running, stop it and restore into a new service from create-certs';
const NO_BUMP =
  'With this restored=, the store continues at the revision of the backup and may repeat fencing tokens. Unless '
  + 'this server joins a store that an earlier release has restored, empty its folder and start it without restored=';

/** An ordered store also reads the state of a key-value store. */
const isReadable = (from: string, to: string): boolean =>
  from === to || (from === 'IronRSLKV' && to === 'IronRSLStore');

function withInitialState(serviceClass: ServiceClass, initialize: () => Service): ServiceClass {
  const { serviceName, deserializeInSteps, restore } = serviceClass;
  return {
    serviceName,
    initialize,
    deserialize: (state) => serviceClass.deserialize(state),
    ...(deserializeInSteps && { deserializeInSteps: deserializeInSteps.bind(serviceClass) }),
    ...(restore && { restore: restore.bind(serviceClass) }),
  };
}

function loadBackup(serviceClass: ServiceClass, backup: Backup): Service {
  try {
    return restoreFrom(serviceClass, backup.chunks());
  } catch (error) {
    if (!(error instanceof StateTooLargeError)) throw error;
    throw new UsageError(
      `The state in ${backup.path} takes ${error.bytes} bytes, and this service may hold less: give all servers `
        + `storebytes=${Math.ceil(error.bytes / 2 ** 20)}MiB or more`,
    );
  }
}
