/** # Real database servers for tests, outside of the simulation */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { argumentsOf } from '../../../programs/databases/commandLine.ts';
import type { Database, DatabaseKind } from '../../../programs/databases/definitions.ts';
import { prepareDatabase, settingsOf } from '../../../programs/databases/prepare.ts';
import { temporaryFolder } from '../../../programs/databases/temporaryFolder.ts';
import type { Login } from '../../../programs/databases/wire/wire.ts';
import { runAsync } from '../../../programs/worldThread.ts';

export interface PlainServer {
  /** The path of its Unix socket. For `pg`, `host` is the folder of that path. */
  readonly socket: string;
  readonly login: Login;
  stop(): Promise<void>;
}

/** Socket file names, relative to the data folder. */
const SOCKETS = { postgres: '.s.PGSQL.5432', redis: 'redis.sock', mariadb: 'mariadb.sock' };

const listenSettings = (kind: DatabaseKind, data: string): Record<string, string> =>
  ({
    postgres: { listen_addresses: '', unix_socket_directories: data, fsync: 'off' },
    redis: { port: '0', unixsocket: join(data, SOCKETS.redis) },
    mariadb: { skip_networking: '1', socket: join(data, SOCKETS.mariadb) },
  })[kind];

/** Starts a server on a copy of the prepared data. Paths in `prepare` are relative to `folder`. */
export async function plainServer(
  database: Database,
  folder = process.cwd(),
): Promise<PlainServer> {
  const { kind } = database;
  const { file, env, snapshot, owner, login } = await runAsync(
    prepareDatabase('db', database, { folder, project: folder }, undefined),
  );
  const data = join(temporaryFolder(), 'data');
  spawnSync('cp', ['-a', snapshot, data]);
  const args = argumentsOf(kind, settingsOf(database), listenSettings(kind, data));
  const server = spawn(file, args, { cwd: data, env, ...owner });
  const exited = once(server, 'exit');
  let log = '';
  await new Promise<void>((resolve, reject) => {
    for (const stream of [server.stdout, server.stderr]) {
      stream.on('data', (text) => {
        log = (log + text).slice(-4_000);
        if (/ready (?:to accept|for) connections/i.test(log)) resolve();
      });
    }
    exited.then(() => reject(new Error(`${file} exited:\n${log}`)), reject);
  });
  const stop = async (): Promise<void> => {
    // On SIGQUIT, PostgreSQL stops its children and removes its shared memory.
    server.kill(kind === 'postgres' ? 'SIGQUIT' : 'SIGKILL');
    await exited;
  };
  return { socket: join(data, SOCKETS[kind]), login, stop };
}
