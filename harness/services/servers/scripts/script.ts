/** # What the scripts of clients and of the operator share. They run in the simulated world. */
import { randomInt } from 'node:crypto';
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Command, HOME } from '../../../programs/world/messages.ts';
import type { Ended } from '../../../programs/world/program.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import type { Call, Setup } from '../scenario.ts';
import type { Operation, Served, ServiceName } from '../served.ts';

export interface Script {
  readonly served: Served;
  readonly setup: Setup;
  /** The main module of `ironfleet`. */
  readonly cli: string;
  readonly calls: readonly Call[];
  /** The clients that the operator tells of changes, and when the last fault is over. */
  readonly clients: readonly string[];
  readonly healsAt: number;
  /** Whether any client uses times to live. */
  readonly isTimed: boolean;
  /** By which factor the slowest clock is slow, and how long a packet may take. */
  readonly slowest: number;
  readonly latency: number;
}

/** A request for data, as histories have it. */
export interface Request {
  readonly op: Operation | 'message';
  readonly key: string;
  /** What is written; the bytes of a `message`; for a `get`, the value whose time is over. */
  readonly value: string;
  readonly ttl?: number | undefined;
  readonly service: ServiceName;
}

/** A value or none; whether a key was deleted or created; a sum; or the keys of a scan. */
export type Reply = string | undefined | boolean | number | readonly string[];

/** The failure of a request of which the product says that it was not executed. */
export class NotExecuted extends Error {}

/** What the product must not do at any time. It ends the behaviour. */
export class Unexpected extends Error {
  override readonly name = 'Unexpected';
}

/** In the world, chance comes from the seed. */
export const below = (count: number): number => randomInt(Math.max(1, count));
export const pick = <Item>(items: readonly Item[]): Item | undefined => items[below(items.length)];

export const commandOf = (file: string, args: readonly string[]): Command => ({
  ...{ file, args },
  ...{ env: {}, folder: HOME },
});

/** Throws unless it has done its work, or has one of the exit codes that say why not. */
export function requireCode({ code, stderr }: Ended, ...expected: readonly number[]): void {
  if (code === 0 || expected.includes(code ?? -1)) return;
  const Failure = code === 1 || code === undefined ? Error : Unexpected;
  throw new Failure(`exit code ${code}: ${stderr.join(' ')}`);
}

/** After a failure a client or an operator tries again this much later, in milliseconds. */
const AGAIN_MS = 1_000;

export async function untilDone<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (isBug(error)) throw error;
      await sleep(AGAIN_MS);
    }
  }
}

const isBug = (error: unknown): boolean =>
  [Unexpected, TypeError, RangeError, ReferenceError].some((type) => error instanceof type)
  || Object(error).name === 'UnexpectedReplyError';

/** Waits for a time of the world. No fault reaches the clocks of scripts. */
export const until = (time: number): Promise<void> => sleep(Math.max(0, time - performance.now()));

const SHOWN = 24;
const short = (value: unknown): string => {
  const text = Array.isArray(value) ? value.join(' ') : String(value ?? 'nothing');
  return text.length > SHOWN && !Array.isArray(value)
    ? `${text.slice(0, 8)} (${text.length} bytes)`
    : text;
};

let calls = 0;

/** Tells the judge of a call, and of how it ends. Gives whether it was answered. */
export async function told(
  shell: Shell,
  words: readonly unknown[],
  request: Request | { readonly op: string },
  make: () => Promise<unknown>,
): Promise<boolean> {
  const [call, text] = [++calls, words.filter(Boolean).map(short).join(' ')];
  shell.tell({ type: 'call', call, value: request, text });
  try {
    const value = await make();
    const result =
      (value === undefined && request.op !== 'get') || request.op === 'message'
        ? 'is done'
        : `gives ${short(value)}`;
    shell.tell({ type: 'reply', call, value, text: `${text} ${result}` });
    return true;
  } catch (error) {
    if (isBug(error)) {
      const detail = [`${text}: ${error}`];
      shell.tell({
        type: 'refused',
        clause: 'a command or a library fails only as its manual says',
        detail,
      });
    }
    const hadNoEffect = error instanceof NotExecuted || /^n/.test(Object(error).fate ?? '');
    shell.tell({ type: 'failure', call, text: `${text}: ${Object(error).message}`, hadNoEffect });
    return false;
  }
}

/** Gives the body. Throws unless the status is 200. */
export const ask = (host: string, port: number, path: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(5_000);
    get({ host, port, path, signal, agent: false }, (response) => {
      response.toArray().then((chunks) => {
        const body = Buffer.concat(chunks).toString();
        if (response.statusCode === 200) resolve(body);
        else reject(new Error(`${path} of ${host} says ${response.statusCode}: ${body}`));
      }, reject);
    }).on('error', reject);
  });
