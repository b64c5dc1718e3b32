/**
 * # A minimal Redis client
 *
 * Redis libraries resend a command whose reply was lost, which may execute it twice. This client never resends, so any
 * duplicate execution is the server's fault. Like a pooled connection, it stays open until its next use.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { PREFIX } from '../deployments.ts';
import type { ScriptConnection } from './library.ts';
import {
  NotExecutedError,
  type ScriptReply,
  type ScriptRequest,
  UnexpectedError,
} from './script.ts';

type RespReply = string | number | undefined | Error | RespReply[];

const KEEP_ALIVE_MS = 5_000;

export async function connectRedis(host: string, port: number): Promise<ScriptConnection> {
  const socket = connect({ host, port, allowHalfOpen: true })
    .setKeepAlive(true, KEEP_ALIVE_MS)
    .setEncoding('latin1');
  await once(socket, 'connect');
  const send = createSender(socket);
  return {
    execute: (request) => execute(send, request),
    get isLost() {
      return !socket.readable;
    },
    close: () => socket.destroy(),
  };
}

type Send = (...words: readonly string[]) => Promise<RespReply>;

function createSender(socket: Socket): Send {
  const pending: ((reply: RespReply) => void)[] = [];
  let unread = '';
  socket.on('data', (text: string) => {
    unread += text;
    for (let next = parse(unread, 0); next !== undefined; next = parse(unread, 0)) {
      unread = unread.slice(next.end);
      const settle = pending.shift();
      if (settle === undefined)
        throw new UnexpectedError(`a reply arrived with no command pending: ${next.reply}`);
      settle(next.reply);
    }
  });
  socket.on('error', () => {});
  for (const event of ['end', 'close']) {
    socket.on(event, () => {
      for (const settle of pending.splice(0)) settle(new Error('the connection is lost'));
    });
  }
  return async (...words) => {
    if (!socket.readable) throw new NotExecutedError('the connection was already closed');
    socket.write(
      `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
    );
    const reply = await new Promise<RespReply>((settle) => pending.push(settle));
    if (reply instanceof Error) throw reply;
    return reply;
  };
}

/** Parses the RESP reply at `start`. Returns `undefined` if it is incomplete. */
function parse(text: string, start: number): { reply: RespReply; end: number } | undefined {
  let end = text.indexOf('\r\n', start) + 2;
  if (end === 1) return undefined;
  const [type, line] = [text[start], text.slice(start + 1, end - 2)];
  const count = Number(line);
  if (type === '+' || type === ':') return { reply: type === '+' ? line : count, end };
  if (type === '-')
    return { reply: new (/not (?:be )?executed/.test(line) ? NotExecutedError : Error)(line), end };
  if (type !== '$' && type !== '*')
    throw new UnexpectedError(`${type}${line} is not a valid RESP reply`);
  if (count < 0) return { reply: undefined, end };
  if (type === '$')
    return text.length < end + count + 2
      ? undefined
      : { reply: text.slice(end, end + count), end: end + count + 2 };
  const reply: RespReply[] = [];
  while (reply.length < count) {
    const next = parse(text, end);
    if (next === undefined) return undefined;
    reply.push(next.reply);
    ({ end } = next);
  }
  return { reply, end };
}

async function execute(send: Send, { op, key, value, ttl }: ScriptRequest): Promise<ScriptReply> {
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
  const keys: string[] = [];
  let cursor = '0';
  do {
    const page = (await send('SCAN', cursor, 'MATCH', `${PREFIX}*`, 'COUNT', '2')) as [
      string,
      string[],
    ];
    [cursor] = page;
    keys.push(...page[1]);
  } while (cursor !== '0');
  return keys;
}
