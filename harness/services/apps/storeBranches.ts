/**
 * # The branches of the store's specification
 *
 * They follow from its tables: each reply to each request, with all values of their flags, in each place where the
 * request can stand; each condition true and false; and each read in a restored store.
 */
import { LONG_BYTES } from '../../../impl/framework/allocate.ts';
import type { Store } from '../../../spec/apps/store.ts';
import * as tables from '../../../spec/apps/storeMessages.ts';
import type { Exchange } from './limits.ts';

const PLACES = {
  alone: ['', tables.USER_REQUESTS],
  batch: [' in a batch', tables.BATCHED],
  operations: [" in a transaction's operations", tables.OPERATIONS],
  otherwise: [" in a transaction's otherwise", tables.OPERATIONS],
} as const;

type Message = { readonly type: string } & Readonly<Record<string, unknown>>;

/** The type of a message, and its flags. */
function nameOf(message: Message): string {
  let name = message.type;
  for (const field in message) {
    if (typeof message[field] === 'boolean') name += ` (${field}: ${message[field]})`;
  }
  return name;
}

/** All names that messages of a row can have. */
const namesOf = (type: string, { fields }: tables.Messages[string]): readonly string[] =>
  Object.keys(fields)
    .filter((field) => fields[field] === 'yesOrNo')
    .reduce<Message[]>(
      (all, flag) => all.flatMap((each) => [true, false].map((is) => ({ ...each, [flag]: is }))),
      [{ type }],
    )
    .map(nameOf);

const answered = (request: string, place: string, reply: string): string =>
  `${request}${place} is answered with ${reply}`;
const decided = (type: string, holds: boolean, isLong = false): string =>
  `the condition "${type}" is ${holds}${isLong ? ` for values of ${LONG_BYTES} bytes` : ''}`;
const restored = (type: string): string => `${type} reads a restored store`;
const listed = (type: string): string => `changes lists one of the type ${type}`;
const executed = (type: string): string => `${type} is executed`;
const EXPIRED = 'a key expires';

export const STORE_BRANCHES: readonly string[] = [
  ...Object.values(PLACES).flatMap(([place, table]) =>
    Object.entries(table).flatMap(([type, row]) =>
      [...(row.replies as readonly (keyof typeof tables.REPLIES)[])]
        .flatMap((reply) => namesOf(reply, tables.REPLIES[reply]))
        .flatMap((reply) => namesOf(type, row).map((name) => answered(name, place, reply))),
    ),
  ),
  ...[true, false].flatMap((holds) => [
    ...Object.keys(tables.CONDITIONS).map((type) => decided(type, holds)),
    decided('is', holds, true),
  ]),
  ...Object.entries(tables.REQUESTS).flatMap(([type, row]) =>
    'reads' in row ? restored(type) : [],
  ),
  ...Object.keys(tables.CHANGES).map(listed),
  ...['as', ...Object.keys(tables.MANAGEMENT)].map(executed),
  answered('as', '', 'denied'),
  EXPIRED,
];

/** The replies of managing requests that were executed. */
const DONE: readonly string[] = ['stored', 'deleted', 'users'];

export function storeBranches(exchange: Exchange, isCopy: boolean): readonly string[] {
  const { request: bytes, after } = exchange;
  const { entries } = exchange.before as Store;
  const [request, reply] = [tables.decodeRequest(bytes), tables.decodeReply(after.reply)];
  if (request === undefined || reply === undefined) {
    const { type = 'malformed' } = tables.decodeManagement(bytes) ?? {};
    const { type: result = '' } = tables.decodeManagementReply(after.reply) ?? {};
    if ((after.state as Store).entries.size < entries.size) return [EXPIRED];
    return [DONE.includes(result) ? executed(type) : answered(type, '', result)];
  }
  const branches: string[] = [];
  const visit = (part: tables.StoreRequest | undefined, its: tables.StoreReply, place: string) => {
    if (part === undefined) return;
    if (part.type === 'as' && !tables.isFailure(its)) {
      branches.push(executed('as'));
      visit(part.request, its, place);
      return;
    }
    branches.push(answered(nameOf(part), place, nameOf(its)));
    if (tables.isFailure(its)) return;
    if (isCopy && 'reads' in tables.REQUESTS[part.type]) branches.push(restored(part.type));
    if (its.type === 'changed') branches.push(...its.changes.map(({ type }) => listed(type)));
    if (part.type === 'batch' && its.type === 'batched') {
      for (const [at, each] of its.replies.entries())
        visit(part.requests[at], each, PLACES.batch[0]);
    }
    if (part.type !== 'transaction' || !('holds' in its)) return;
    // If several conditions do not hold together, the reply does not say which one is false.
    for (const each of its.holds || part.conditions.length === 1 ? part.conditions : []) {
      const { length } = entries.get(each.key) ?? '';
      const isLong = each.type === 'is' && length >= LONG_BYTES && each.value.length === length;
      branches.push(decided(each.type, its.holds, isLong));
    }
    const half = its.holds ? 'operations' : 'otherwise';
    const replies =
      its.type === 'aborted' ? [[its.index, its.reply] as const] : its.replies.entries();
    for (const [at, each] of replies) visit(part[half][at], each, PLACES[half][0]);
  };
  visit(request, reply, '');
  return branches;
}
