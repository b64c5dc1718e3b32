/**
 * # Redis commands on the key-value store
 *
 * This service has UTF-8 keys and values, and no transactions. Its messages are a subset of the ordered store's.
 */
import { isUtf8 } from 'node:buffer';
import { LIMITS_TEXT } from '../rsl/client/keyValueMessages.ts';
import type { StoreReply, StoreRequest } from '../store/machine/storeMessages.ts';
import { type Keyspace, rejectUnsupported } from './keyspace.ts';
import { ErrorReply } from './replies.ts';
import { StoreKeyspace } from './storeKeyspace.ts';

const TOO_LONG = new ErrorReply(
  `ERR the store rejected the request: a key or a value is too long (${LIMITS_TEXT})`,
);

/** A service of type `IronRSLKV`. */
export class KeyValueKeyspace extends StoreKeyspace {
  override readonly hasTransactions = false;

  override connect(signal?: AbortSignal): Keyspace {
    const store = super.connect(signal);
    return {
      execute(request, onReply) {
        const done: typeof onReply = (reply) =>
          onReply(!(reply instanceof ErrorReply) && reply.type === 'invalid' ? TOO_LONG : reply);
        const rejection = rejectUnsupported(request) ?? rejectNonUtf8(request);
        if (rejection !== undefined) done(rejection);
        else if (request.type !== 'length') store.execute(request, done);
        else store.execute({ type: 'get', key: request.key }, (reply) => done(lengthOf(reply)));
      },
    };
  }
}

const lengthOf = (reply: StoreReply | ErrorReply): StoreReply | ErrorReply =>
  !(reply instanceof ErrorReply) && reply.type === 'found'
    ? { type: 'number', number: BigInt(reply.value.length) }
    : reply;

function rejectNonUtf8(request: StoreRequest): ErrorReply | undefined {
  const words = ['key' in request ? request.key : '', 'value' in request ? request.value : ''];
  if (words.every((word) => typeof word === 'string' || isUtf8(word))) return undefined;
  return new ErrorReply(
    'ERR keys and values of this service must be UTF-8; one of type IronRSLStore accepts any bytes',
  );
}
