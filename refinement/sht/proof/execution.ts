/**
 * # Requests take effect on one table
 *
 * The second half of the abstract protocol. In one step a host *executes* any number of requests, in the order of their
 * times. It must have received them, and must own their keys.
 *
 * The rules restate `next` of `spec/sht/service.ts` for a log that is a set of rows with times: the value of a key is
 * that of its latest set. `abstraction.ts` proves that they imply `next` itself.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { type Key, requestWasSent, type Value } from '../../../spec/sht/service.ts';
import { added, implies, keeps } from '../../framework/proof/facts.ts';
import type { AbstractProtocol } from '../../framework/proof/layeredProof.ts';
import { contains, keysOf } from '../definitions.ts';
import { everyKey, isKey, KEYS } from '../vocabulary.ts';
import { type Execution, type History, isHost, owns } from './history.ts';

type Table = History['table'];

/** Whether a key that had the value `initial` has `value` after those rows that are not later than `time`. */
function isValueAt(
  rows: readonly Execution[],
  time: number,
  key: Key,
  initial: Value | undefined,
  value: Value | undefined,
): boolean {
  const setsKey = (row: Execution): boolean =>
    row.request.type === 'set' && row.request.key === key && row.time <= time;
  const isLatest = (row: Execution): boolean =>
    rows.every((other) => implies(setsKey(other), other.time <= row.time));
  return (
    (value === initial && !rows.some(setsKey))
    || rows.some((row) => setsKey(row) && row.reply === value && isLatest(row))
  );
}

/** Distinct rows have distinct times. Between one client and one server, both sequence numbers increase with time. */
export function areOrdered(a: Execution, b: Execution): boolean {
  const isSamePair = a.client === b.client && a.server === b.server;
  if (a.time < b.time) return implies(isSamePair, a.seqno < b.seqno && a.replySeqno < b.replySeqno);
  // Here `<=` means equal times. Nothing is required if `a` is the later row.
  return implies(a.time <= b.time, () => isSameRow(a, b));
}

export const isSameRow = (a: Execution, b: Execution): boolean =>
  a.client === b.client
  && a.server === b.server
  && a.seqno === b.seqno
  && a.replySeqno === b.replySeqno
  && a.request.type === b.request.type
  && a.request.key === b.request.key
  && a.reply === b.reply;

const newRows = (h: History, next: History): readonly Execution[] =>
  added(h.executions, next.executions);

const keysOfRows = (rows: readonly Execution[]): readonly Key[] =>
  rows.map(({ request }) => request.key);

export const mayExecute = (h: History, me: EndPoint, { server, request }: Execution): boolean =>
  server === me && isKey(request.key) && owns(h, me, request.key);

/** A set returns its value. A get returns the value that its key has after the earlier rows, which start from `table`. */
export const haveRightReplies = (rows: readonly Execution[], table: Table): boolean =>
  rows.every(({ time, request, reply }) =>
    request.type === 'set'
      ? reply === request.value
      : isValueAt(rows, time, request.key, table.get(request.key), reply),
  );

/** The rows up to a time lead from one table to the other. */
export const leadTo = (
  rows: readonly Execution[],
  time: number,
  before: Table,
  after: Table,
): boolean =>
  everyKey(
    () => [...keysOf(before), ...keysOf(after), ...keysOfRows(rows)],
    (key) => isValueAt(rows, time, key, before.get(key), after.get(key)),
  );

export const execution: AbstractProtocol<History> = {
  rules: {
    'the log only grows': (h, next) =>
      keeps(h.received, next.received)
      && keeps(h.executions, next.executions)
      && h.clock <= next.clock
      && newRows(h, next).every(({ time }) => h.clock <= time && time < next.clock),

    'a host executes only requests for keys that it owns': (h, next, me) =>
      newRows(h, next).every((row) => mayExecute(h, me, row)),

    'a host executes only requests that it has received': (h, next) =>
      newRows(h, next).every((row) => requestWasSent(row, next.received) === undefined),

    'a host replies with the value that the key then has': (h, next) =>
      haveRightReplies(newRows(h, next), h.table),

    'only the sets of a step change the table': (h, next) =>
      leadTo(newRows(h, next), next.clock, h.table, next.table),

    'a host uses new sequence numbers for each request and each reply': (h, next) =>
      newRows(h, next).every((row) => next.executions.every((other) => areOrdered(other, row))),
  },

  lemmas: {
    'the clock is later than all executions': (h) =>
      h.executions.every(({ time }) => time < h.clock),
  },

  invariants: {
    // With `isKey`, each row would make the solver look for the latest set of its key, which is another row.
    'only hosts execute requests, and only for keys': (h) =>
      h.executions.every(({ server, request }) => isHost(h, server) && contains(KEYS, request.key)),

    'an executed request was received from that client under that number': (h) =>
      h.executions.every((row) => requestWasSent(row, h.received) === undefined),

    'a request takes effect at most once, and each reply has its own number': ({ executions }) =>
      executions.every((a) => executions.every((b) => areOrdered(a, b))),
  },
};
