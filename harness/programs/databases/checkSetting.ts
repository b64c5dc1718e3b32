/** # Rejects settings that would let a database server escape the simulation */
import { UsageError } from '../../../impl/support/usageError.ts';
import { DATABASES, type DatabaseKind } from './definitions.ts';

const REASONS = {
  files: "the simulator keeps the server's files in a private folder. Remove the setting",
  listener: 'the simulator decides where the server listens. Remove it, or use the option `port`',
  commands: 'it runs a command outside of the simulation. Remove the setting',
  replication: 'the simulator connects replicas itself. Use `replicaOf` of postgres() or redis()',
  cluster: 'clusters are not simulated. Remove the setting',
  process: "the simulator starts the server's process. Remove the setting",
} as const;

/** Regular expressions that must match the full name of a setting. */
const FORBIDDEN: Readonly<Record<DatabaseKind, Partial<Record<keyof typeof REASONS, string>>>> = {
  postgres: {
    files: 'data_directory|(config|hba|ident|external_pid)_file|include\\w*|log_directory',
    listener: 'port|listen_addresses|unix_socket_\\w+|bonjour',
    commands: '\\w+_command|archive_library',
    replication: 'primary_conninfo|promote_trigger_file|recovery_target\\w*',
  },
  redis: {
    files: 'dir|include|(pid|log|acl)file',
    listener: 'port|bind(-source-addr)?|unixsocket\\w*|tls-.+|rdma-.+',
    replication: '(replica|slave)of',
    cluster: 'cluster-(enabled|config-file)|sentinel',
    process: 'daemonize|supervised',
  },
  mariadb: {
    files:
      '(base|data|tmp|slave_load_tmp)dir|\\w+_home_dir|innodb_(undo_directory|tmpdir)|aria_log_dir_path'
      + '|pid_file|log_error|defaults_\\w+|init_file',
    listener: '(extra_)?port|socket|bind_address|skip_networking',
    cluster: 'wsrep_\\w+',
    process: 'user|chroot|bootstrap',
  },
};

/**
 * Many settings of MariaDB and of extensions name an output file, so paths outside the data folder are detected by
 * value.
 */
const OUTSIDE_PATH = /(?:^|[;,\s])(?:[/~]|\.\.(?:\/|$))|\/\.\.(?:\/|$)/;
const NAMES_A_FILE = /file|log|dir|path|index/;
const READ_ONLY_PATHS =
  /^(?:dynamic_library_path|extension_control_path|plugin_dir|secure_file_priv|log_line_prefix)$/;

function reasonFor(kind: DatabaseKind, name: string, value: string): string | undefined {
  if (!/^[a-z_][\w.-]*$/.test(name)) return 'that is not the name of a setting. Correct it';
  if (kind === 'redis' && /(?:^| )--/.test(value))
    return 'its value contains another setting. Write each under its own name';
  const baseName = name.replace(/^loose_/, '');
  const patterns: Readonly<Record<string, string | undefined>> = FORBIDDEN[kind];
  for (const [topic, reason] of Object.entries(REASONS)) {
    if (new RegExp(`^(?:${patterns[topic] ?? ''})$`).test(baseName)) return reason;
  }
  const isOutside =
    NAMES_A_FILE.test(baseName) && !READ_ONLY_PATHS.test(baseName) && OUTSIDE_PATH.test(value);
  return isOutside ? `${REASONS.files}, or use a relative path` : undefined;
}

/** `name` is in lower case. */
export function checkSetting(kind: DatabaseKind, name: string, value: string): void {
  const reason = reasonFor(kind, name, value);
  if (reason === undefined) return;
  throw new UsageError(`${DATABASES[kind].title} cannot have the setting ${name}: ${reason}.`);
}
