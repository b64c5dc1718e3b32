/**
 * # Questions to the service
 *
 * One operation, or several at one moment, and what their replies say to Redis clients.
 */
import type {
  OperationReply,
  StoreOperation,
  StoreReply,
  StoreRequest,
  Transaction,
} from '../apps/storeMessages.ts';
import { UnexpectedReplyError } from '../client/errors.ts';
import { failureIn, failureOf } from './keyspace.ts';
import { Failure, type Reply } from './replies.ts';

/** What is asked, and how the reply is told. */
export interface Question {
  readonly request: StoreRequest;
  /** The reply is no failure. Throws an {@link UnexpectedReplyError} for what answers another question. */
  answer(reply: StoreReply): Reply;
  /** What a service without times to live is asked instead. It has the same replies. */
  readonly fallback?: StoreRequest;
}

/** Has a request executed. Rejects with a `CommandError` if it fails. */
export type Execute = (request: StoreRequest) => Promise<StoreReply>;

/** A command that needs several requests. The client's later commands wait for it. */
export type Steps = (execute: Execute) => Promise<Reply>;

export const isQuestion = (result: Reply | Promise<Reply> | Question): result is Question =>
  typeof result === 'object' && result !== null && 'request' in result;

export function answerOf(question: Question, reply: StoreReply | Failure): Reply {
  if (reply instanceof Failure) return reply;
  try {
    return failureIn(reply) ?? question.answer(reply);
  } catch (error) {
    return failureOf(error as Error);
  }
}

export const STATUS = { type: 'status' } as const;

export function statusIn(reply: StoreReply): StoreReply & typeof STATUS {
  if (reply.type !== 'status') throw unexpected(reply);
  return reply;
}

export const one = (
  operation: StoreOperation,
  answer: (reply: OperationReply) => Reply,
): Question => ({
  request: operation,
  answer: (reply) => answer(reply as OperationReply),
});

/** Several operations at one moment. */
export function all(
  operations: readonly StoreOperation[],
  answer: (replies: readonly OperationReply[]) => Reply,
): Question {
  const [first] = operations;
  if (first !== undefined && operations.length === 1) return one(first, (reply) => answer([reply]));
  return provided({ operations }, answer);
}

/** The operations if all conditions hold, and otherwise others. */
export function provided(
  {
    conditions = [],
    operations,
    otherwise = [],
  }: Partial<Transaction> & Pick<Transaction, 'operations'>,
  answer: (replies: readonly OperationReply[], holds: boolean) => Reply,
): Question {
  return {
    request: { type: 'transaction', conditions, operations, otherwise },
    answer(reply) {
      if (reply.type !== 'committed') throw unexpected(reply);
      return answer(reply.replies, reply.holds);
    },
  };
}

export function valueIn(reply: OperationReply): Buffer | undefined {
  if (reply.type === 'found') return reply.value;
  if (reply.type === 'notFound') return undefined;
  throw unexpected(reply);
}

export function numberIn(reply: OperationReply): bigint | undefined {
  if (reply.type === 'number') return reply.number;
  if (reply.type === 'notFound') return undefined;
  throw unexpected(reply);
}

export const count = (
  replies: readonly OperationReply[],
  isCounted: (reply: OperationReply) => boolean,
): number => replies.filter(isCounted).length;

export const unexpected = ({ type }: StoreReply): UnexpectedReplyError =>
  new UnexpectedReplyError(`The service answered with ${type}, which is no answer to this command`);
