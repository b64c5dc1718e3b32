/**
 * # The branches of the store's specification
 *
 * A *branch* is a named case of the specification, which tests count as a coverage goal. `STORE_BRANCHES` lists all,
 * and `storeBranches` returns those that one request took. They are derived from the tables of message types: each
 * reply to each request, with all values of their flags, in each context where the request can occur; each condition
 * both true and false; and each read of a restored store.
 */
import { LONG_BYTES } from '../../../impl/framework/allocate.ts';
import * as tables from '../../../spec/apps/storeMessages.ts';
import type { StoreState } from '../../../spec/apps/storeState.ts';
import type { HandledRequest } from './limits.ts';

const CONTEXTS = {
  alone: ['', tables.USER_REQUESTS],
  batch: [' in a batch', tables.BATCHED],
  operations: [" in a transaction's operations", tables.OPERATIONS],
  otherwise: [" in a transaction's otherwise", tables.OPERATIONS],
} as const;

type Message = { readonly type: string } & Readonly<Record<string, unknown>>;

/** Formats a message's type and boolean flags. */
function nameOf(message: Message): string {
  let name = message.type;
  for (const field in message) {
    if (typeof message[field] === 'boolean') name += ` (${field}: ${message[field]})`;
  }
  return name;
}

/** All results of `nameOf` for one message type. */
const namesOf = (type: string, { fields }: tables.MessageTable[string]): readonly string[] =>
  Object.keys(fields)
    .filter((field) => fields[field] === 'yesOrNo')
    .reduce<Message[]>(
      (all, flag) =>
        all.flatMap((each) => [true, false].map((value) => ({ ...each, [flag]: value }))),
      [{ type }],
    )
    .map(nameOf);

const replyBranch = (request: string, context: string, reply: string): string =>
  `${request}${context} is answered with ${reply}`;
const conditionBranch = (type: string, holds: boolean, isLong = false): string =>
  `the condition "${type}" is ${holds}${isLong ? ` for values of ${LONG_BYTES.value} bytes` : ''}`;
const restoredReadBranch = (type: string): string => `${type} reads a restored store`;
const changeBranch = (type: string): string => `changes lists one of the type ${type}`;
const executionBranch = (type: string): string => `${type} is executed`;
const EXPIRED = 'a key expires';
const DEADLINE_PASSED = 'a key expires by its deadline';
const JOINED = 'a commit has several changes';
const PARTLY_FORGOTTEN = 'the first change of a commit is forgotten';
const WAITER_EXPIRED = 'a waiter expires';
const handoverBranch = (cause: string): string => `a key is handed over after ${cause}`;

export const STORE_BRANCHES: readonly string[] = [
  ...Object.values(CONTEXTS).flatMap(([context, table]) =>
    Object.entries(table).flatMap(([type, row]) =>
      [...(row.replies as readonly (keyof typeof tables.REPLIES)[])]
        .flatMap((reply) => namesOf(reply, tables.REPLIES[reply]))
        .flatMap((reply) => namesOf(type, row).map((name) => replyBranch(name, context, reply))),
    ),
  ),
  ...[true, false].flatMap((holds) => [
    ...Object.keys({ ...tables.CONDITIONS, ...tables.WATCHED }).map((type) =>
      conditionBranch(type, holds),
    ),
    conditionBranch('is', holds, true),
  ]),
  ...Object.entries(tables.REQUESTS).flatMap(([type, row]) =>
    'reads' in row ? restoredReadBranch(type) : [],
  ),
  ...Object.keys(tables.CHANGES).map(changeBranch),
  ...['as', ...Object.keys(tables.MANAGEMENT)].map(executionBranch),
  replyBranch('as', '', 'denied'),
  EXPIRED,
  DEADLINE_PASSED,
  JOINED,
  PARTLY_FORGOTTEN,
  WAITER_EXPIRED,
  ...['tick', 'delete', 'batch', 'each'].map(handoverBranch),
];

/** The reply types of successful management requests. */
const SUCCESS_REPLIES: readonly string[] = ['stored', 'deleted', 'users'];

export const storeBranches = (exchange: HandledRequest, isRestored: boolean): readonly string[] => [
  ...replyBranches(exchange, isRestored),
  ...queueBranches(exchange),
];

/** Finds the waiters that left a key's queue, by getting the key (a *handover*) or expiring. No reply reports these. */
function queueBranches({ before, request, after }: HandledRequest): readonly string[] {
  const { waiters, entries } = after.state as StoreState;
  return (before as StoreState).waiters
    .filter(({ ticket }) => !waiters.some((waiter) => waiter.ticket === ticket))
    .flatMap(({ key, value }) => {
      const { type = '' } = tables.decodeRequest(request) ?? tables.decodeManagement(request) ?? {};
      if (entries.get(key) === value) return handoverBranch(type);
      return type === 'tick' ? WAITER_EXPIRED : [];
    });
}

const commitBranches = (commits: readonly tables.Commit[]): readonly string[] =>
  commits.flatMap(({ first, changes }) => [
    ...(changes.length > 1 ? [JOINED] : []),
    ...(first === 0 ? [PARTLY_FORGOTTEN] : []),
  ]);

function replyBranches(exchange: HandledRequest, isRestored: boolean): readonly string[] {
  const { request: bytes, after } = exchange;
  const { entries } = exchange.before as StoreState;
  const request = tables.decodeRequest(bytes);
  const reply = tables.decodeReply(after.reply);
  if (request === undefined || reply === undefined) {
    const { type = 'malformed' } = tables.decodeManagement(bytes) ?? {};
    const { type: result = '' } = tables.decodeManagementReply(after.reply) ?? {};
    const { entries: left, time } = after.state as StoreState;
    const { deadlines } = (exchange.before as StoreState).time;
    if (type === 'wallTick' && [...deadlines].some(([key, at]) => at < time.wall && !left.has(key)))
      return [DEADLINE_PASSED];
    if (left.size < entries.size) return [EXPIRED];
    return [
      SUCCESS_REPLIES.includes(result) ? executionBranch(type) : replyBranch(type, '', result),
    ];
  }
  const branches: string[] = [];
  const visit = (
    part: tables.StoreRequest | undefined,
    partReply: tables.StoreReply,
    context: string,
  ) => {
    if (part === undefined) return;
    if (part.type === 'as' && !tables.isFailure(partReply)) {
      branches.push(executionBranch('as'));
      visit(part.request, partReply, context);
      return;
    }
    branches.push(replyBranch(nameOf(part), context, nameOf(partReply)));
    if (tables.isFailure(partReply)) return;
    if (isRestored && 'reads' in tables.REQUESTS[part.type])
      branches.push(restoredReadBranch(part.type));
    if (partReply.type === 'changed')
      branches.push(...partReply.changes.map(({ type }) => changeBranch(type)));
    if (partReply.type === 'commits') branches.push(...commitBranches(partReply.commits));
    if (part.type === 'batch' && partReply.type === 'batched' && part.watched.length === 1)
      branches.push(...part.watched.map(({ type }) => conditionBranch(type, partReply.holds)));
    if (part.type === 'batch' && partReply.type === 'batched') {
      for (const [index, each] of partReply.replies.entries())
        visit(part.requests[index], each, CONTEXTS.batch[0]);
    }
    if (part.type !== 'transaction' || !('holds' in partReply)) return;
    // If a conjunction of several conditions fails, the reply does not identify the false one.
    for (const each of partReply.holds || part.conditions.length === 1 ? part.conditions : []) {
      const { length } = entries.get(each.key) ?? '';
      const isLong =
        each.type === 'is' && length >= LONG_BYTES.value && each.value.length === length;
      branches.push(conditionBranch(each.type, partReply.holds, isLong));
    }
    const arm = partReply.holds ? 'operations' : 'otherwise';
    const replies =
      partReply.type === 'aborted'
        ? [[partReply.index, partReply.reply] as const]
        : partReply.replies.entries();
    for (const [index, each] of replies) visit(part[arm][index], each, CONTEXTS[arm][0]);
  };
  visit(request, reply, '');
  return branches;
}
