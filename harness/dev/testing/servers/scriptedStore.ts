/** # A store that answers a client's requests from a list, for tests with fake timers */

import { systemTimers } from '../../../../impl/framework/timers.ts';
import type { RslClient } from '../../../../impl/rsl/client/client.ts';
import {
  decodeRequest,
  encodeReply,
  type SentReply,
} from '../../../../impl/store/machine/storeMessages.ts';

/** `undefined` is a poll without a reply. A number delays the next reply by that many milliseconds. */
type Step = SentReply | Error | number | undefined;

/**
 * `sent` lists the requests as `type:since@ms`, such as `poll:5@100`. Only a watch has `:since`, and `@0` is omitted.
 */
export function scriptedStore(steps: readonly Step[]): {
  client: Partial<RslClient>;
  sent: string[];
} {
  const script = [...steps];
  const sent = [] as string[];
  const closing = new AbortController();
  const startedAt = systemTimers.now();
  const answer = async (bytes: Uint8Array, kind?: string): Promise<Uint8Array | undefined> => {
    const request = decodeRequest(bytes);
    const ms = systemTimers.now() - startedAt;
    const watch = request?.type === 'batch' ? request.watched[0] : request;
    const since = watch && 'since' in watch ? `:${watch.since}` : '';
    sent.push(`${kind ?? request?.type}${since}${ms > 0 ? `@${ms}` : ''}`);
    if (script.length === 0) return new Promise(() => {});
    const delayMs = typeof script[0] === 'number' ? Number(script.shift()) : 0;
    const reply = script.shift() as Exclude<Step, number>;
    if (delayMs > 0) await new Promise((resolve) => setTimeout(resolve, delayMs));
    if (reply instanceof Error) throw reply;
    return reply && encodeReply(reply);
  };
  const client = {
    timers: systemTimers,
    closed: closing.signal,
    rollbacks: { count: 0 } as RslClient['rollbacks'],
    close: () => closing.abort(),
    submit: (bytes) => answer(bytes) as Promise<Uint8Array>,
    request: (bytes, { resolve, reject }): void => void client.submit(bytes).then(resolve, reject),
    poll: (bytes) => answer(bytes, 'poll'),
    stream: (bytes) =>
      answer(bytes, 'stream').then((message) => message && { message, next: undefined }),
  } satisfies Partial<RslClient>;
  return { client, sent };
}
