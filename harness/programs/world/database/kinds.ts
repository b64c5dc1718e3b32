/** # How each kind of database server is run in the world */
import { constants } from 'node:os';
import { argumentsOf } from '../../databases/commandLine.ts';
import type { DatabaseKind } from '../../databases/definitions.ts';
import type { DatabaseOrder } from '../messages.ts';

type Settings = Readonly<Record<string, string>>;

/** The server that a replica follows. */
interface Primary {
  readonly host: string;
  readonly port: number;
}

interface Kind {
  settings(order: DatabaseOrder, primary: Primary | undefined): Settings;
  /** What it logs when it accepts connections, and when a replica has become a primary. */
  readonly ready: RegExp;
  readonly promoted?: RegExp;
  /** Figures in its log that depend on the timing of `prepare`. */
  readonly volatileLog?: RegExp;
  /** The signal for a shutdown that does not wait for clients. */
  readonly stopSignal: number;
  /** The file that makes it a replica, and one that a killed server leaves in the way of the next. */
  readonly replicaFile?: string;
  readonly lockFile?: string;
  /** Whether each connection has a process or thread of its own. */
  readonly hasOwnTasks: boolean;
  /** Whether its data change as time passes. */
  readonly expires?: true;
}

/** No machine has this address, so a server that runs without the library cannot open a real port. */
const NO_ADDRESS = '192.0.2.1';

const { SIGINT, SIGTERM } = constants.signals;

export const KINDS: Readonly<Record<DatabaseKind, Kind>> = {
  postgres: {
    settings: ({ port, version }, primary) => ({
      ...{ listen_addresses: NO_ADDRESS, port: `${port}`, unix_socket_directories: '' },
      ...(Number(/\d+/.exec(version)) >= 18 && { io_method: 'sync' }),
      ...(primary && {
        primary_conninfo: `host=${primary.host} port=${primary.port} user=postgres sslmode=disable gssencmode=disable`,
        // Once promoted, it has no replica to wait for.
        synchronous_standby_names: '',
      }),
    }),
    ready: /database system is ready to accept/,
    promoted: /database system is ready to accept connections/,
    ...{ stopSignal: SIGINT, replicaFile: 'standby.signal', lockFile: 'postmaster.pid' },
    hasOwnTasks: true,
  },
  redis: {
    settings: ({ port, login: { password } }, primary) => ({
      ...{ bind: NO_ADDRESS, port: `${port}` },
      ...(primary && {
        replicaof: `${primary.host} ${primary.port}`,
        'min-replicas-to-write': '0',
      }),
      ...(primary && password !== undefined && { masterauth: password }),
    }),
    ready: /Ready to accept connections/,
    promoted: /(?:MASTER|PRIMARY) MODE enabled/,
    ...{ stopSignal: SIGTERM, hasOwnTasks: false, expires: true },
  },
  mariadb: {
    settings: ({ port, settings }) => ({
      ...{ bind_address: NO_ADDRESS, port: `${port}`, socket: '../socket' },
      // Programs log in with any password, as with PostgreSQL.
      skip_grant_tables: settings['skip_grant_tables'] ?? settings['skip-grant-tables'] ?? 'on',
    }),
    ready: /ready for connections/,
    volatileLog: /(?<=log sequence number |LSN[= ]|transaction id )\d+/g,
    ...{ stopSignal: SIGTERM, hasOwnTasks: true },
  },
};

export const serverArguments = (order: DatabaseOrder, primary: Primary | undefined): string[] =>
  argumentsOf(order.kind, order.settings, KINDS[order.kind].settings(order, primary));
