/**
 * # Finds the messages that programs send through databases
 *
 * These are PUBLISH, SPUBLISH and XADD of Redis, and NOTIFY of PostgreSQL. Of a payload only the event type is kept,
 * since a correct handler may broadcast a state that it has read after another request's write.
 */
import type { DatabaseKind } from '../databases/definitions.ts';
import { patternOf } from '../databases/wire/contents.ts';
import { tokensOf } from '../statementSummary.ts';
import { type TrafficStatement, trafficOf } from '../statements.ts';
import type { ProgramStep, SentMessage } from '../worldMessages.ts';

/** The default prefixes of Bull, BullMQ, Bee-Queue and Graphile Worker. */
const QUEUE_CHANNEL = /^(?:\{?(?:bull|bq)\}?:|jobs:insert$)/;
const EVENT_TYPE = /"(?:type|event|kind|action|pattern)\\?": ?\\?"([a-z_.:-]+)\\?"/i;
const REDIS_COMMAND = /^(S?PUBLISH|XADD) ("(?:[^"\\]|\\.)*"|\S+) (.*)/;

/** These match SQL whose tokens are separated by single spaces. */
const NOTIFY = /^notify ("[^"]*"|\S+)(?: , (.*))?$/is;
const PG_NOTIFY = /\bpg_notify \( (?:('[^']*')(?: : : \w+)? , )?(.*)/is;
const SINGLE_CALL =
  /^select (?:\* from )?(?:pg_catalog \. )?pg_notify (?!.* (?:from|where|pg_notify) )/is;
const LITERAL = /'(?:[^']|'')*'/g;

const UNCOUNTED_REASON = 'number unknown';

const unquoted = (text: string): string => text.replace(/^(["'])(.*)\1$/s, '$2');

function messageOf(command: string, channel: string, payload: string, step: number): SentMessage {
  const pattern = patternOf(channel);
  const name = `${command} ${pattern}`;
  // Whether a worker must be woken depends on timing.
  if (payload === '' || QUEUE_CHANNEL.test(channel))
    return { name, step, omissionReason: 'wake-ups' };
  const type = EVENT_TYPE.exec(payload)?.[1];
  const row = { ...(pattern !== channel && { channel }), ...(type && { type }) };
  return { name, step, row, isLossy: command !== 'XADD' };
}

const uncounted = (message: SentMessage): SentMessage => ({
  ...message,
  omissionReason: UNCOUNTED_REASON,
});

function* redisMessages(session: readonly TrafficStatement[]): Generator<SentMessage> {
  let queued: SentMessage[] = [];
  for (const { text, step, result } of session) {
    if (text === 'MULTI' && result?.outcome === 'ok') queued = [];
    // A command may fail within a transaction that commits.
    if (result?.outcome === 'commit')
      yield* /\bERR /.test(result.text) ? queued.map(uncounted) : queued;
    const [, command, channel = '', payload = ''] = REDIS_COMMAND.exec(text) ?? [];
    if (command === undefined || result?.outcome !== 'ok' || result.text === 'null') continue;
    const message = messageOf(command, unquoted(channel), unquoted(payload), step);
    if (result.text === 'QUEUED') queued.push(message);
    else yield message;
  }
}

function notificationIn(sql: string, step: number): SentMessage | undefined {
  const [, name, text = ''] = NOTIFY.exec(sql) ?? [];
  if (name !== undefined) return messageOf('NOTIFY', unquoted(name), unquoted(text), step);
  const code = sql.replace(LITERAL, "''");
  if (!/\bpg_notify\b|^do .*\bnotify\b/is.test(code)) return undefined;
  const [, channel, rest = ''] = PG_NOTIFY.exec(sql) ?? [];
  if (channel === undefined) return uncounted({ name: 'NOTIFY', step });
  const payload = /^(?:''|null)(?: : : \w+)? \)/i.test(rest) ? '' : rest;
  const message = messageOf('NOTIFY', unquoted(channel), payload, step);
  return SINGLE_CALL.test(code) ? message : uncounted(message);
}

/** A simple query may have several statements. */
const partsOf = ({ text, parameters }: TrafficStatement): readonly string[] =>
  tokensOf(text, parameters, 'postgres', String)
    .filter((token) => token !== ' ')
    .map((token) => (token === ';' ? '\0' : token))
    .join(' ')
    .split(' \0 ');

function* postgresMessages(session: readonly TrafficStatement[]): Generator<SentMessage> {
  if (!session.some(({ text }) => /notify/i.test(text))) return;
  let pending: SentMessage[] = [];
  let isInTransaction = false;
  for (const statement of session) {
    const { step, result } = statement;
    const hasSucceeded = result?.outcome === 'ok' || result?.outcome === 'commit';
    for (const sql of partsOf(statement)) {
      const message = notificationIn(sql, step);
      if (message) pending.push(message);
      else if (/^(?:begin|start)\b/i.test(sql)) isInTransaction = true;
      else if (/^(?:rollback (?:\w+ )?to|prepare transaction)\b/i.test(sql))
        yield* pending.splice(0).map(uncounted);
      else if (/^(?:commit|end|rollback|abort)\b/i.test(sql)) {
        if (hasSucceeded && /^(?:commit|end)/i.test(sql)) yield* pending;
        pending = [];
        isInTransaction = /and chain$/i.test(sql);
      }
    }
    if (isInTransaction) continue;
    if (hasSucceeded) yield* pending;
    pending = [];
  }
}

const FINDERS = { redis: redisMessages, postgres: postgresMessages, mariadb: () => [] };

/** Returns the committed messages. `kindOf` returns the kind of a database server. */
export function publicationsIn(
  steps: readonly ProgramStep[],
  kindOf: (server: string) => DatabaseKind | undefined,
): readonly SentMessage[] {
  const { connections, statements } = trafficOf(steps);
  const sessions = Map.groupBy(statements, ({ connection }) => connection);
  const direct = connections.flatMap(({ server }, index) => {
    const kind = kindOf(server);
    const messages = kind ? [...FINDERS[kind](sessions.get(index) ?? [])] : [];
    return messages.map((each) => ({ ...each, name: `${server}.${each.name}` }));
  });
  const scripted = steps
    .filter(({ output }) =>
      output.some((each) => each.type === 'wire' && 'mayPublish' in each.event),
    )
    .map(({ program }) => ({ name: `${program}.PUBLISH`, omissionReason: 'in Lua scripts' }));
  return [...direct, ...scripted];
}
