/** # Executes requests as Redis commands */
import { APP_PASSWORD, APP_USER, PREFIX } from '../deployments.ts';
import type { SessionSetup } from '../sessions/actions.ts';
import { SERVER_PASSWORD } from '../sessions/history.ts';
import type { KeyRequest, ScriptConnection } from './library.ts';
import { RespClient, type RespReply } from './respClient.ts';
import type { ScriptReply } from './script.ts';

const CREDENTIALS = {
  users: [APP_USER, APP_PASSWORD],
  password: ['default', SERVER_PASSWORD],
};

export async function connectRedis(
  host: string,
  port: number,
  { login, respTls }: SessionSetup = { login: 'none', respTls: false },
): Promise<ScriptConnection> {
  const client = await RespClient.connect(host, port, respTls);
  try {
    if (login !== 'none') unlessError(await client.send(['AUTH', ...CREDENTIALS[login]]));
  } catch (error) {
    client.close();
    throw error;
  }
  return {
    execute: (request) => execute(client, request),
    get isLost() {
      return client.isLost;
    },
    close: () => client.close(),
  };
}

function unlessError(reply: RespReply): RespReply {
  if (reply instanceof Error) throw reply;
  return reply;
}

async function execute(
  client: RespClient,
  { op, key, value, ttl }: KeyRequest,
): Promise<ScriptReply> {
  const send = (...words: readonly string[]) => client.send(words).then(unlessError);
  if (op === 'get') return (await send('GET', key)) as string | undefined;
  if (op === 'set') return void (await send('SET', key, value, ...(ttl ? ['PX', `${ttl}`] : [])));
  if (op === 'expire') return (await send('PEXPIRE', key, `${ttl}`)) === 1;
  if (op === 'persist') return (await send('PERSIST', key)) === 1;
  if (op === 'ttl')
    return send('PTTL', key).then((remaining) =>
      remaining === -2 ? undefined : Number(remaining),
    );
  if (op === 'delete') return (await send('DEL', key)) === 1;
  if (op === 'create') return (await send('SETNX', key, value)) === 1;
  if (op === 'increment') return (await send('INCR', key)) as number;
  return unlessError(await client.scan(['MATCH', `${PREFIX}*`, 'COUNT', '2'])) as string[];
}
