/**
 * # A minimal client of etcd
 *
 * It speaks gRPC over one connection of Node's HTTP/2. It counts the events of a watch and does not decode them, so it does
 * less than a real library would.
 */
import { once } from 'node:events';
import { type ClientHttp2Stream, connect, constants, type IncomingHttpHeaders } from 'node:http2';
import { prefixEnd } from '../../../impl/store/client/storeClient.ts';
import type { BenchClient } from './benchClient.ts';

/** A protobuf field begins with a tag: its number, then three bits of wire type. That is 0 for a varint. */
const LENGTH_DELIMITED = 2;

/** Field numbers in etcd's messages. */
const PUT = { value: 2, lease: 3 };
const GRANT = { ttl: 1, id: 2 };
const KEEP_ALIVE = { lease: 1 };
const WATCH = { create: 1, key: 1, end: 2, events: 11 };

/** Encodes a protobuf field. In `etcdserverpb` requests, field 1 is the key, and 2 a value or range end. */
export const field = (number: number, content: Uint8Array): Buffer =>
  Buffer.concat([
    Buffer.of((number << 3) | LENGTH_DELIMITED, ...varintBytes(content.length)),
    content,
  ]);

const varintBytes = (value: number): readonly number[] =>
  value < 128 ? [value] : [128 + (value % 128), ...varintBytes(value >>> 7)];

const integerField = (number: number, value: number): Buffer =>
  Buffer.of(number << 3, ...varintBytes(value));

let lastLease = 0;

/** A gRPC message begins with a compression flag (1 byte) and its length (4). */
export const HEADER_BYTES = 5;

export function grpcMessage(fields: readonly Buffer[]): Buffer {
  const content = Buffer.concat(fields);
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(content.length, 1);
  return Buffer.concat([header, content]);
}

/** The trailers are empty if the stream closes without any, as it does when etcd rejects a request. */
const trailersOf = (stream: ClientHttp2Stream): Promise<IncomingHttpHeaders> =>
  new Promise((resolve, reject) => {
    stream.on('trailers', resolve);
    stream.on('error', reject);
    stream.on('close', () => resolve({}));
  });

export interface EtcdClient extends BenchClient {
  /** Returns the id of a new lease. */
  grantLease(seconds: number): Promise<number>;
  renewLease(lease: number): Promise<void>;
  /** Attaches a key to a lease. Fails if the lease has expired. */
  attach(key: string, lease: number): Promise<void>;
  isClosed(): boolean;
  close(): void;
}

export async function connectToEtcd(url: string): Promise<EtcdClient> {
  const session = connect(url);
  await once(session, 'connect');
  // An error of the connection also fails each of its requests.
  session.on('error', () => {});
  const open = (method: string): ClientHttp2Stream =>
    session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
  const send = async (method: string, ...fields: readonly Buffer[]): Promise<void> => {
    const stream = open(method).end(grpcMessage(fields));
    const trailers = await trailersOf(stream.resume());
    if (trailers['grpc-status'] !== '0')
      throw new Error(`etcd: ${trailers['grpc-message'] ?? 'the request failed'}`);
  };
  const call = (method: string, key: string, ...fields: readonly Buffer[]) =>
    send(method, field(1, Buffer.from(key)), ...fields);
  const grantLease = async (seconds: number): Promise<number> => {
    const lease = ++lastLease;
    await send('Lease/LeaseGrant', integerField(GRANT.ttl, seconds), integerField(GRANT.id, lease));
    return lease;
  };
  return {
    grantLease,
    renewLease: (lease) => send('Lease/LeaseKeepAlive', integerField(KEEP_ALIVE.lease, lease)),
    attach: (key, lease) => call('KV/Put', key, integerField(PUT.lease, lease)),
    isClosed: () => session.closed || session.destroyed,
    close: () => session.destroy(),
    get: (key) => call('KV/Range', key),
    set: (key, value) => call('KV/Put', key, field(PUT.value, value)),
    watch(prefix, onChange, signal) {
      const stream = open('Watch/Watch');
      const range = [field(WATCH.key, Buffer.from(prefix)), field(WATCH.end, prefixEnd(prefix))];
      stream.write(grpcMessage([field(WATCH.create, Buffer.concat(range))]));
      signal.addEventListener('abort', () => stream.close(constants.NGHTTP2_CANCEL));
      let buffered: Buffer = Buffer.alloc(0);
      stream.on('data', (chunk: Buffer) => {
        buffered = buffered.length === 0 ? chunk : Buffer.concat([buffered, chunk]);
        while (buffered.length >= HEADER_BYTES) {
          const end = HEADER_BYTES + buffered.readUInt32BE(1);
          if (buffered.length < end) break;
          forEachField(buffered.subarray(HEADER_BYTES, end), WATCH.events, onChange);
          buffered = buffered.subarray(end);
        }
      });
      return once(stream, 'data'); // The first response confirms the watch.
    },
  };
}

/** Returns the encoded content of a field, if the message has it. */
export function readField(message: Buffer | undefined, number: number): Buffer | undefined {
  let content: Buffer | undefined;
  if (message)
    forEachField(message, number, (start, end) => (content = message.subarray(start, end)));
  return content;
}

/** Visits the fields with this number. All fields of etcd's responses are varints or length-delimited. */
function forEachField(
  response: Buffer,
  number: number,
  visit: (start: number, end: number) => void,
): void {
  let offset = 0;
  const varint = (): number => {
    const byte = response.readUInt8(offset++);
    return byte < 128 ? byte : byte - 128 + 128 * varint();
  };
  while (offset < response.length) {
    const tag = varint();
    let start = offset;
    const valueOrLength = varint();
    if (tag % 8 === LENGTH_DELIMITED) {
      start = offset;
      offset += valueOrLength;
    }
    if (tag >> 3 === number) visit(start, offset);
  }
}
