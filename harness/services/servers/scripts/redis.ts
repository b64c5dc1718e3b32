/**
 * # Requests as a Redis client makes them
 *
 * Libraries for Redis send a command again whose reply was lost, which may execute it twice. This client never does, so
 * whatever happens twice is the server's doing. Like a connection in a pool, it stays open until it is used next.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { PREFIX } from '../served.ts';
import type { Connection } from './library.ts';
import { NotExecuted, type Reply, type Request, Unexpected } from './script.ts';

type Answer = string | number | undefined | Error | Answer[];

const KEEP_ALIVE_MS = 5_000;

export async function connectRedis(host: string, port: number): Promise<Connection> {
  const socket = connect({ host, port, allowHalfOpen: true })
    .setKeepAlive(true, KEEP_ALIVE_MS)
    .setEncoding('latin1');
  await once(socket, 'connect');
  const send = commandsOver(socket);
  return {
    execute: (request) => execute(send, request),
    get isLost() {
      return !socket.readable;
    },
    close: () => socket.destroy(),
  };
}

type Send = (...words: readonly string[]) => Promise<Answer>;

function commandsOver(socket: Socket): Send {
  const waiting: ((answer: Answer) => void)[] = [];
  let unread = '';
  socket.on('data', (text: string) => {
    unread += text;
    for (let next = parse(unread, 0); next !== undefined; next = parse(unread, 0)) {
      unread = unread.slice(next.end);
      const settle = waiting.shift();
      if (settle === undefined) throw new Unexpected(`no command has asked for ${next.answer}`);
      settle(next.answer);
    }
  });
  socket.on('error', () => {});
  for (const event of ['end', 'close']) {
    socket.on(event, () => {
      for (const settle of waiting.splice(0)) settle(new Error('the connection is lost'));
    });
  }
  return async (...words) => {
    if (!socket.readable) throw new NotExecuted('the connection was closed before');
    socket.write(
      `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
    );
    const answer = await new Promise<Answer>((settle) => waiting.push(settle));
    if (answer instanceof Error) throw answer;
    return answer;
  };
}

/** Nothing if it has not come whole. */
function parse(text: string, start: number): { answer: Answer; end: number } | undefined {
  let end = text.indexOf('\r\n', start) + 2;
  if (end === 1) return undefined;
  const [type, line] = [text[start], text.slice(start + 1, end - 2)];
  const count = Number(line);
  if (type === '+' || type === ':') return { answer: type === '+' ? line : count, end };
  if (type === '-')
    return { answer: new (/not (?:be )?executed/.test(line) ? NotExecuted : Error)(line), end };
  if (type !== '$' && type !== '*') throw new Unexpected(`${type}${line} is no reply of Redis`);
  if (count < 0) return { answer: undefined, end };
  if (type === '$')
    return text.length < end + count + 2
      ? undefined
      : { answer: text.slice(end, end + count), end: end + count + 2 };
  const answer: Answer[] = [];
  while (answer.length < count) {
    const next = parse(text, end);
    if (next === undefined) return undefined;
    answer.push(next.answer);
    ({ end } = next);
  }
  return { answer, end };
}

async function execute(send: Send, { op, key, value, ttl }: Request): Promise<Reply> {
  if (op === 'get') return (await send('GET', key)) as string | undefined;
  if (op === 'set') return void (await send('SET', key, value, ...(ttl ? ['PX', `${ttl}`] : [])));
  if (op === 'expire') return (await send('PEXPIRE', key, `${ttl}`)) === 1;
  if (op === 'persist') return (await send('PERSIST', key)) === 1;
  if (op === 'ttl')
    return send('PTTL', key).then((left) => (left === -2 ? undefined : Number(left)));
  if (op === 'delete') return (await send('DEL', key)) === 1;
  if (op === 'create') return (await send('SETNX', key, value)) === 1;
  if (op === 'increment') return (await send('INCR', key)) as number;
  const keys: string[] = [];
  let cursor = '0';
  do {
    const part = (await send('SCAN', cursor, 'MATCH', `${PREFIX}*`, 'COUNT', '2')) as [
      string,
      string[],
    ];
    [cursor] = part;
    keys.push(...part[1]);
  } while (cursor !== '0');
  return keys;
}
