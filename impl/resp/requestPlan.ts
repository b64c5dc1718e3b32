/**
 * # Request plans
 *
 * A plan pairs a store request, of one or several atomic operations, with the translation of its reply for a Redis
 * client.
 */

import { UnexpectedReplyError } from '../client/errors.ts';
import type {
  OperationReply,
  StoreOperation,
  StoreReply,
  StoreRequest,
  Transaction,
} from '../store/machine/storeMessages.ts';
import { errorFromException, errorFromReply } from './keyspace.ts';
import { ErrorReply, type RespReply } from './replies.ts';
import type { ScanCursors } from './scanCursors.ts';
import type { CommandWords } from './words.ts';

export interface RequestPlan {
  readonly request: StoreRequest;
  /** Translates a successful reply. Throws an {@link UnexpectedReplyError} if it has the wrong type. */
  answer(reply: StoreReply): RespReply;
  /** The request to send instead if the service has no times to live. It has the same replies. */
  readonly fallback?: StoreRequest;
}

/** Executes a request. Rejects with a `CommandError` if it fails. */
export type Execute = (request: StoreRequest) => Promise<StoreReply>;

/** A command that needs several requests. The client's later commands wait for it. */
export type MultiStepCommand = (execute: Execute) => Promise<RespReply>;

export const isRequestPlan = (
  result: RespReply | Promise<RespReply> | RequestPlan,
): result is RequestPlan => typeof result === 'object' && result !== null && 'request' in result;

export function toRedisReply(plan: RequestPlan, reply: StoreReply | ErrorReply): RespReply {
  if (reply instanceof ErrorReply) return reply;
  try {
    return errorFromReply(reply) ?? plan.answer(reply);
  } catch (error) {
    return errorFromException(error as Error);
  }
}

export const STATUS = { type: 'status' } as const;

export function expectStatus(reply: StoreReply): StoreReply & typeof STATUS {
  if (reply.type !== 'status') throw unexpectedReply(reply);
  return reply;
}

export const planOne = (
  operation: StoreOperation,
  answer: (reply: OperationReply) => RespReply,
): RequestPlan => ({
  request: operation,
  answer: (reply) => answer(reply as OperationReply),
});

/** Plans several operations that are executed atomically. */
export function planAll(
  operations: readonly StoreOperation[],
  answer: (replies: readonly OperationReply[]) => RespReply,
): RequestPlan {
  const [first] = operations;
  if (first !== undefined && operations.length === 1)
    return planOne(first, (reply) => answer([reply]));
  return planTransaction({ operations }, answer);
}

/** Plans a transaction that executes `operations` if all conditions hold, and `otherwise` if not. */
export function planTransaction(
  {
    conditions = [],
    operations,
    otherwise = [],
  }: Partial<Transaction> & Pick<Transaction, 'operations'>,
  answer: (replies: readonly OperationReply[], holds: boolean) => RespReply,
): RequestPlan {
  return {
    request: { type: 'transaction', conditions, operations, otherwise },
    answer(reply) {
      if (reply.type !== 'committed') throw unexpectedReply(reply);
      return answer(reply.replies, reply.holds);
    },
  };
}

export function expectValue(reply: OperationReply): Buffer | undefined {
  if (reply.type === 'found') return reply.value;
  if (reply.type === 'notFound') return undefined;
  throw unexpectedReply(reply);
}

export function expectNumber(reply: OperationReply): bigint | undefined {
  if (reply.type === 'number') return reply.number;
  if (reply.type === 'notFound') return undefined;
  throw unexpectedReply(reply);
}

export const count = (
  replies: readonly OperationReply[],
  isCounted: (reply: OperationReply) => boolean,
): number => replies.filter(isCounted).length;

export const unexpectedReply = ({ type }: StoreReply): UnexpectedReplyError =>
  new UnexpectedReplyError(
    `The service answered with ${type}, which is not a valid reply to this command`,
  );

export interface DataCommand {
  /** In the notation of `commands.ts`. */
  readonly syntax: string;
  readonly summary: string;
  readonly isWriting: boolean;
  /** Whether it may be in a transaction. */
  readonly isQueued: boolean;
  /** Translates the command into a plan for the service, or returns an error. */
  ask(words: CommandWords, scans: ScanCursors): RequestPlan | MultiStepCommand | ErrorReply;
}
