/**
 * # Requests and batches
 *
 * The values that replicas agree on, and their codecs. Decoded values are views of the input, not copies.
 */
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { allocate, allocateAround, copyInto, LONG_BYTES } from '../framework/allocate.ts';
import { endPoint } from '../framework/endPoints.ts';
import { array, byteArray, type Codec, u64 } from '../framework/marshal.ts';

/** How many requests a batch may hold. */
export const MAX_BATCH_SIZE = 100;
/** Maximum length of a client id. */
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

/** A client request, identified by its client and sequence number. */
export interface Request {
  readonly client: EndPoint;
  readonly seqno: number;
  readonly request: Uint8Array;
}

/** Hand-written for speed: it runs for every request in every batch. */
export const REQUEST: Codec<Request> = {
  minSize: 24,
  size: ({ client, seqno, request }) =>
    CLIENT.size(client) + u64.size(seqno) + REQUEST_BYTES.size(request),
  write({ client, seqno, request }, bytes, offset) {
    const start = u64.write(seqno, bytes, CLIENT.write(client, bytes, offset));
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
 * An immutable list of requests that are executed together. The leader encodes it once, and every other replica decodes
 * it once. After that, its bytes are only copied into outgoing messages and compared with incoming ones.
 */
export interface Batch {
  readonly requests: readonly Request[];
  /** The wire encoding: the count, then the requests. */
  readonly bytes: Uint8Array;
}

export const BATCH: Codec<Batch> = {
  minSize: 8,
  size: ({ bytes }) => bytes.length,
  write(batch, bytes, offset) {
    copyInto(batch.bytes, bytes, offset);
    return offset + batch.bytes.length;
  },
  read(input) {
    const { bytes, at: offset } = input;
    const requests = REQUESTS.read(input);
    return requests && { requests, bytes: view(bytes, offset, input.at) };
  },
};

/** Builds a batch. Throws a RangeError if the requests exceed the limits of a message. */
export const batchOf = (requests: readonly Request[]): Batch => ({
  requests,
  bytes: writeBatch(requests),
});

/** Avoids copying the first long request by encoding the others around it. */
function writeBatch(requests: readonly Request[]): Uint8Array {
  const index = requests.findIndex(({ request }) => request.length >= LONG_BYTES.value);
  const longRequest = requests[index];
  if (longRequest === undefined) return write(REQUESTS, requests);
  const trailingBytes = requests
    .slice(index + 1)
    .reduce((sum, each) => sum + REQUEST.size(each), 0);
  return write(REQUESTS, requests, longRequest.request, trailingBytes);
}

export const EMPTY_BATCH: Batch = batchOf([]);

/**
 * Encodes a value. `payload` is a long byte array within it, followed by `trailingBytes` more bytes. If possible, the
 * rest is encoded around the payload, to avoid copying it.
 */
export function write<T>(
  codec: Codec<T>,
  value: T,
  payload?: Uint8Array,
  trailingBytes = 0,
): Uint8Array {
  const size = codec.size(value);
  const bytes =
    payload === undefined
      ? allocate(size)
      : allocateAround(payload, size - payload.length - trailingBytes, trailingBytes);
  codec.write(value, bytes, 0);
  return bytes;
}

/** Returns a range of `bytes` without copying. */
export const view = (bytes: Uint8Array, from: number, to: number): Uint8Array =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from);
