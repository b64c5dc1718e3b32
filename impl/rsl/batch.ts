/**
 * # Requests and batches
 *
 * What replicas agree on, as bytes and as the running code holds it. What is read are views of the bytes, not
 * copies.
 */
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { allocate, allocateAround, copyInto, LONG_BYTES } from '../framework/allocate.ts';
import { endPoint } from '../framework/endPoints.ts';
import { array, byteArray, type Codec, u64 } from '../framework/marshal.ts';

/** How many requests a batch may hold. */
export const MAX_BATCH_SIZE = 100;
/** How many bytes the name of a client may have. */
const MAX_CLIENT_BYTES = 0x10_0000 - 1;
export const CLIENT: Codec<EndPoint> = {
  ...endPoint,
  size(id) {
    const size = endPoint.size(id);
    if (size <= 8 + MAX_CLIENT_BYTES) return size;
    throw new RangeError(`${size - 8} bytes are more than the ${MAX_CLIENT_BYTES} of a client`);
  },
  read(input) {
    const id = endPoint.read(input);
    return id === undefined || id.length > 2 * MAX_CLIENT_BYTES ? undefined : id;
  },
};

export const REQUEST_BYTES = byteArray(MAX_REQUEST_BYTES);

/** A request of a client; its client and number name it. */
export interface Request {
  readonly client: EndPoint;
  readonly seqno: number;
  readonly request: Uint8Array;
}

/** Written out, because there is one for each request in each batch. */
export const REQUEST: Codec<Request> = {
  minSize: 24,
  size: ({ client, seqno, request }) =>
    CLIENT.size(client) + u64.size(seqno) + REQUEST_BYTES.size(request),
  write({ client, seqno, request }, bytes, at) {
    const start = u64.write(seqno, bytes, CLIENT.write(client, bytes, at));
    return REQUEST_BYTES.write(request, bytes, start);
  },
  read(input) {
    const client = CLIENT.read(input);
    const seqno = u64.read(input);
    const request = REQUEST_BYTES.read(input);
    if (client === undefined || seqno === undefined || request === undefined) return undefined;
    return { client, seqno, request };
  },
};

const REQUESTS = array(REQUEST, MAX_BATCH_SIZE);

/**
 * The requests that are executed together. A batch is written once, by the leader that makes it, and
 * read once by every other replica; from then on its bytes are copied whenever a message carries it, and
 * compared when one comes back. It is never changed.
 */
export interface Batch {
  readonly requests: readonly Request[];
  /** The batch as it is written in messages: the count, then the requests. */
  readonly bytes: Uint8Array;
}

export const BATCH: Codec<Batch> = {
  minSize: 8,
  size: ({ bytes }) => bytes.length,
  write(batch, bytes, at) {
    copyInto(batch.bytes, bytes, at);
    return at + batch.bytes.length;
  },
  read(input) {
    const { bytes, at } = input;
    const requests = REQUESTS.read(input);
    return requests && { requests, bytes: view(bytes, at, input.at) };
  },
};

/** A batch of these requests. Throws a RangeError if they exceed what a message may carry. */
export const batchOf = (requests: readonly Request[]): Batch => ({
  requests,
  bytes: writeBatch(requests),
});

/** A long request stays where it is, and the others are written around it. */
function writeBatch(requests: readonly Request[]): Uint8Array {
  const index = requests.findIndex(({ request }) => request.length >= LONG_BYTES);
  const long = requests[index];
  if (long === undefined) return write(REQUESTS, requests);
  const after = requests.slice(index + 1).reduce((sum, each) => sum + REQUEST.size(each), 0);
  return write(REQUESTS, requests, long.request, after);
}

/** The batch with nothing in it. */
export const EMPTY_BATCH: Batch = batchOf([]);

/** If the value has long bytes, with `after` others behind them, they are not copied where that can be. */
export function write<T>(codec: Codec<T>, value: T, long?: Uint8Array, after = 0): Uint8Array {
  const size = codec.size(value);
  const bytes =
    long === undefined ? allocate(size) : allocateAround(long, size - long.length - after, after);
  codec.write(value, bytes, 0);
  return bytes;
}

/** A part of some bytes. */
export const view = (bytes: Uint8Array, from: number, to: number): Uint8Array =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from);
