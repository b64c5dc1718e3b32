/** # Preparing PostgreSQL */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Command, type Engine, type Site, urlOf } from './engine.ts';
import { findTool } from './installation.ts';

const SUPERUSER = 'postgres';

const TRUST_EVERYONE = ['all', 'replication']
  .flatMap((database) => [`local ${database} all trust\n`, `host ${database} all all trust\n`])
  .join('');

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

const psql = ({ installation }: Site, ...args: string[]): Command => ({
  file: findTool(installation, 'psql'),
  args: ['--no-psqlrc', '--quiet', '--output=/dev/null', '--set=ON_ERROR_STOP=1', ...args],
});

export const POSTGRES: Engine = {
  login: ({ user = SUPERUSER, database = 'postgres' }) => ({ user, database }),
  socketName: (port) => `.s.PGSQL.${port}`,

  async initialize({ installation }, data, run) {
    // With the plain C locale, lower() and ILIKE know only ASCII.
    const hasUnicode = ['C.utf8', 'C.UTF-8'].some((name) => existsSync(`/usr/lib/locale/${name}`));
    await run({
      file: findTool(installation, 'initdb'),
      args: [
        ...[
          '--pgdata=.',
          `--username=${SUPERUSER}`,
          '--auth=trust',
          '--no-sync',
          '--wal-segsize=1',
        ],
        ...['--encoding=UTF8', '--locale=C', ...(hasUnicode ? ['--lc-ctype=C.UTF-8'] : [])],
      ],
    });
    writeFileSync(join(data, 'pg_hba.conf'), TRUST_EVERYONE);
  },

  settings: ({ job, socket }) => ({
    ...{ listen_addresses: '', port: String(job.port) },
    unix_socket_directories: quoted(dirname(socket)),
    // No standby confirms a commit here, and autovacuum would change the data at a random moment.
    ...{ synchronous_commit: 'local', autovacuum: 'off', fsync: 'off' },
    // Limits that are meant for programs would depend on the speed of this machine here.
    ...{
      statement_timeout: '0',
      idle_in_transaction_session_timeout: '0',
      log_min_messages: 'log',
    },
  }),
  ready: /database system is ready to accept connections/,
  stopSignal: 'SIGINT',

  setup(site) {
    const [user, database] = [site.login.user, site.login.database].map(quoted);
    const hasUser = site.login.user === SUPERUSER;
    const hasDatabase = site.login.database === 'postgres';
    if (hasUser && hasDatabase) return undefined;
    const statements = [
      'SET default_transaction_read_only = off',
      ...(hasUser ? [] : [`CREATE ROLE ${user} SUPERUSER CREATEDB CREATEROLE REPLICATION LOGIN`]),
      hasDatabase
        ? `ALTER DATABASE postgres OWNER TO ${user}`
        : `CREATE DATABASE ${database} OWNER ${user} STRATEGY file_copy`,
    ];
    const commands = statements.map((statement) => `--command=${statement}`);
    return psql(site, `--username=${SUPERUSER}`, '--dbname=postgres', ...commands);
  },

  extensions: ['.sql'],
  client: (site, file) => psql(site, `--file=${file}`),

  variables: (site) => ({
    DATABASE_URL: urlOf('postgres', site),
    ...{ PGHOST: site.host, PGPORT: String(site.job.port) },
    ...{ PGUSER: site.login.user, PGDATABASE: site.login.database, PGCLIENTENCODING: 'UTF8' },
  }),
};
