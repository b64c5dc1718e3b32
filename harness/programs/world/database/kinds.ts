/** # How each kind of database server is run in the world */
import { constants } from 'node:os';
import { argumentsOf } from '../../databases/commandLine.ts';
import type { DatabaseKind } from '../../databases/definitions.ts';
import type { DatabaseConfig } from '../../worldMessages.ts';

type Settings = Readonly<Record<string, string>>;

/** The server that a replica follows. */
interface Primary {
  readonly host: string;
  readonly port: number;
  /** The name of the replica. */
  readonly replica: string;
}

interface ServerProfile {
  settings(config: DatabaseConfig, primary: Primary | undefined): Settings;
  /** Log lines which show that the server accepts connections, and that a replica has been promoted. */
  readonly ready: RegExp;
  readonly promoted?: RegExp;
  /** Matches numbers in the log that depend on the timing of `prepare`. */
  readonly volatileLog?: RegExp;
  /** The signal for a shutdown that does not wait for clients. */
  readonly stopSignal: number;
  /** The file whose presence makes the server a replica. */
  readonly replicaFile?: string;
  /** The file that a killed server leaves behind, and that would block the next start. */
  readonly lockFile?: string;
  /** Whether each connection has a process or thread of its own. */
  readonly hasOwnTasks: boolean;
  /** True if data can expire as time passes. */
  readonly expires?: true;
}

/** No machine has this address, so a server that runs without the library cannot open a real port. */
const NO_ADDRESS = '192.0.2.1';

const { SIGINT, SIGTERM } = constants.signals;

/** The name that `synchronous_standby_names` matches. Without `cluster_name`, it would be `walreceiver`. */
const standbyNameOf = (settings: Settings, { replica }: Primary): string =>
  settings['cluster_name']
  ?? (/\bwalreceiver\b/i.test(settings['synchronous_standby_names'] ?? '') ? '' : replica);

export const SERVER_PROFILES: Readonly<Record<DatabaseKind, ServerProfile>> = {
  postgres: {
    settings: ({ port, version, settings }, primary) => ({
      listen_addresses: NO_ADDRESS,
      port: `${port}`,
      unix_socket_directories: '',
      ...(Number(/\d+/.exec(version)) >= 18 && { io_method: 'sync' }),
      ...(primary && {
        primary_conninfo: `host=${primary.host} port=${primary.port} user=postgres sslmode=disable gssencmode=disable`,
        cluster_name: standbyNameOf(settings, primary),
        // Once promoted, it has no replica to wait for.
        synchronous_standby_names: '',
      }),
    }),
    ready: /database system is ready to accept/,
    promoted: /database system is ready to accept connections/,
    stopSignal: SIGINT,
    replicaFile: 'standby.signal',
    lockFile: 'postmaster.pid',
    hasOwnTasks: true,
  },
  redis: {
    settings: ({ port, login: { password } }, primary) => ({
      bind: NO_ADDRESS,
      port: `${port}`,
      ...(primary && {
        replicaof: `${primary.host} ${primary.port}`,
        'min-replicas-to-write': '0',
      }),
      ...(primary && password !== undefined && { masterauth: password }),
    }),
    ready: /Ready to accept connections/,
    promoted: /(?:MASTER|PRIMARY) MODE enabled/,
    stopSignal: SIGTERM,
    hasOwnTasks: false,
    expires: true,
  },
  mariadb: {
    settings: ({ port, settings }) => ({
      bind_address: NO_ADDRESS,
      port: `${port}`,
      socket: '../socket',
      // Programs log in with any password, as with PostgreSQL.
      skip_grant_tables: settings['skip_grant_tables'] ?? settings['skip-grant-tables'] ?? 'on',
    }),
    ready: /ready for connections/,
    volatileLog: /(?<=log sequence number |LSN[= ]|transaction id )\d+/g,
    stopSignal: SIGTERM,
    hasOwnTasks: true,
  },
};

export const serverArguments = (config: DatabaseConfig, primary: Primary | undefined): string[] =>
  argumentsOf(config.kind, config.settings, SERVER_PROFILES[config.kind].settings(config, primary));
