/** # The arguments of a database server, both for `prepare` and in the world */
import type { DatabaseKind } from './definitions.ts';

type Settings = Readonly<Record<string, string>>;

/** Defaults for a small server that starts quickly. The user's settings take priority. */
const DEFAULTS: Readonly<Record<DatabaseKind, Settings>> = {
  postgres: {
    shared_buffers: '8MB',
    jit: 'off',
    timezone: 'UTC',
    log_checkpoints: 'off',
    bgwriter_delay: '10s',
    max_files_per_process: '100',
    // Lets a replica catch up quickly after an outage.
    wal_keep_size: '256MB',
    wal_retrieve_retry_interval: '200ms',
  },
  redis: { save: '', maxclients: '1000', 'repl-diskless-sync-delay': '0' },
  mariadb: {
    innodb_buffer_pool_size: '8M',
    innodb_log_file_size: '4M',
    key_buffer_size: '1M',
    aria_pagecache_buffer_size: '1M',
    innodb_buffer_pool_load_at_startup: '0',
    innodb_buffer_pool_dump_at_shutdown: '0',
    character_set_server: 'utf8mb4',
  },
};

/** The simulation depends on these. They keep the server's files in its folder, and its log on standard error. */
const FIXED: Readonly<Record<DatabaseKind, Settings>> = {
  postgres: {
    dynamic_shared_memory_type: 'mmap',
    huge_pages: 'off',
    wal_sync_method: 'fdatasync',
    logging_collector: 'off',
    log_destination: 'stderr',
    log_line_prefix: '',
    lc_messages: 'C',
    ssl: 'off',
    update_process_title: 'off',
    shared_memory_type: 'mmap',
    recovery_init_sync_method: 'syncfs',
  },
  redis: {
    dir: '.',
    logfile: '',
    loglevel: 'notice',
    daemonize: 'no',
    'protected-mode': 'no',
    'jemalloc-bg-thread': 'no',
    'set-proc-title': 'no',
    'io-threads': '1',
  },
  mariadb: {
    datadir: './',
    tmpdir: '.',
    pid_file: 'server.pid',
    skip_name_resolve: '1',
    innodb_use_native_aio: '0',
    innodb_flush_method: 'fsync',
    ssl: '0',
    thread_handling: 'one-thread-per-connection',
  },
};

/** The server must be started in its data folder. `overrides` are the caller's settings, such as the listen address. */
export function argumentsOf(
  kind: DatabaseKind,
  userSettings: Settings,
  overrides: Settings,
): string[] {
  const all = Object.entries({ ...DEFAULTS[kind], ...userSettings, ...FIXED[kind], ...overrides });
  if (kind === 'postgres')
    return ['-D', '.', ...all.flatMap(([name, value]) => ['-c', `${name}=${value}`])];
  if (kind === 'redis') return all.flatMap(([name, value]) => [`--${name}`, ...value.split(' ')]);
  return ['--no-defaults', ...all.map(([name, value]) => `--${name}=${value}`)];
}
