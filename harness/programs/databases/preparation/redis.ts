/** # Preparing Redis and Valkey */
import { readFileSync } from 'node:fs';
import { type Engine, urlOf } from './engine.ts';
import { findTool } from './installation.ts';

export const REDIS: Engine = {
  login: ({ settings: { requirepass } }) => ({
    ...{ user: 'default', database: '0' },
    ...(requirepass && { password: requirepass }),
  }),
  socketName: () => 'redis.sock',

  // With a save point, a shutdown writes the RDB file. The append-only file is written if the user's settings read it.
  settings: ({ socket }) => ({ port: '0', unixsocket: socket, save: '999999999 1' }),
  ready: /ready to accept connections/i,
  stopSignal: 'SIGTERM',

  extensions: ['.redis', '.txt'],
  client: ({ installation, socket }, file) => ({
    file: findTool(installation, 'redis-cli', 'valkey-cli'),
    // Formatted output quotes strings, so that no value looks like an error.
    args: ['-s', socket, '--no-raw'],
    input: readFileSync(file, 'utf8').replace(/^[ \t]*#.*$/gm, ''),
  }),
  clientError: /^(?: *\d+\) )*\(error\)|^Invalid argument|^Could not connect|^Error: /,

  variables: (site) => ({
    REDIS_URL: urlOf('redis', site).replace('//default@', '//'),
    ...{ REDIS_HOST: site.host, REDIS_PORT: String(site.job.port) },
    ...(site.login.password !== undefined && {
      ...{ REDIS_PASSWORD: site.login.password, REDISCLI_AUTH: site.login.password },
    }),
  }),
};
