/** # Each kind of call, as Redis commands. The commands of one call are pipelined. */
import type { RespClient, RespReply } from '../../cluster/scripts/respClient.ts';
import { type Call, furtherKeys, TTL_MS } from '../calls.ts';
import type { Operation } from '../scenario.ts';

type Commands = (call: Call, value: string) => readonly (readonly string[])[];

const COMMANDS: Readonly<Record<Operation<'redis'>, Commands>> = {
  get: ({ storedKey }) => [['GET', storedKey]],
  set: ({ key }, value) => [['SET', key, value]],
  delete: ({ key }) => [['DEL', key]],
  setWithTtl: ({ key }, value) => [['SET', key, value, 'PX', `${TTL_MS}`]],
  expire: ({ key }) => [['PEXPIRE', key, `${TTL_MS}`]],
  persist: ({ storedKey }) => [['PERSIST', storedKey]],
  ttl: ({ storedKey }) => [['PTTL', storedKey]],
  increment: ({ key }) => [['INCR', key]],
  append: ({ key }, value) => [['APPEND', key, value]],
  compareAndSet: ({ key }, value) => [['SET', key, value, 'NX']],
  transaction: ({ key, storedKey }, value) => [
    ['MULTI'],
    ['GET', storedKey],
    ['SET', key, value],
    ['EXEC'],
  ],
  getMany: (call) => [['MGET', call.storedKey, ...furtherKeys(call)]],
  setMany: (call, value) => [
    ['MSET', call.key, value, ...furtherKeys(call).flatMap((key) => [key, key])],
  ],
  list: ({ storedPrefix }) => [['KEYS', `${storedPrefix}*`]],
  watch: ({ key }, value) => [
    ['WATCH', key],
    ['GET', key],
    ['MULTI'],
    ['SET', key, value],
    ['EXEC'],
  ],
};

const errorIn = (reply: RespReply): Error | undefined =>
  Array.isArray(reply)
    ? reply.map(errorIn).find(Boolean)
    : reply instanceof Error
      ? reply
      : undefined;

/** Throws the first error among the replies. */
export async function sendAll(client: RespClient, commands: ReturnType<Commands>): Promise<void> {
  const error = errorIn(await Promise.all(commands.map((words) => client.send(words))));
  if (error) throw error;
}

export const executeOnRedis = (client: RespClient, call: Call, value: string): Promise<void> =>
  sendAll(client, COMMANDS[call.op as Operation<'redis'>](call, value));
