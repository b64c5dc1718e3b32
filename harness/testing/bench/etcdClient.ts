/**
 * # A minimal client of etcd
 *
 * It speaks gRPC over one connection of Node's HTTP/2. It counts the events of a watch and does not decode them, so it does
 * less than a real library would.
 */
import { once } from 'node:events';
import { type ClientHttp2Stream, connect, constants } from 'node:http2';
import { after } from '../../../impl/rsl/client/storeClient.ts';
import type { BenchClient } from './storeClients.ts';

/** A field of less than 128 bytes. In the requests of `etcdserverpb`, field 1 is the key, and 2 a value or the end of a range. */
export const field = (number: number, content: Uint8Array): Buffer =>
  Buffer.concat([Buffer.of((number << 3) | 2, content.length), content]);

const HEADER = 5;

export function grpcMessage(fields: readonly Buffer[]): Buffer {
  const content = Buffer.concat(fields);
  const header = Buffer.alloc(HEADER);
  header.writeUInt32BE(content.length, 1);
  return Buffer.concat([header, content]);
}

export async function connectToEtcd(url: string): Promise<BenchClient> {
  const session = connect(url);
  await once(session, 'connect');
  const open = (method: string): ClientHttp2Stream =>
    session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${method}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
  const call = async (method: string, key: string, ...more: readonly Buffer[]): Promise<void> => {
    const stream = open(method).end(grpcMessage([field(1, Buffer.from(key)), ...more]));
    const [trailers] = await once(stream.resume(), 'trailers');
    if (trailers['grpc-status'] !== '0') throw new Error(`etcd: ${trailers['grpc-message']}`);
  };
  return {
    get: (key) => call('KV/Range', key),
    set: (key, value) => call('KV/Put', key, field(2, value)),
    watch(prefix, onChange, signal) {
      const stream = open('Watch/Watch');
      const range = Buffer.concat([field(1, Buffer.from(prefix)), field(2, after(prefix))]);
      stream.write(grpcMessage([field(1, range)]));
      signal.addEventListener('abort', () => stream.close(constants.NGHTTP2_CANCEL));
      let rest: Buffer = Buffer.alloc(0);
      stream.on('data', (chunk: Buffer) => {
        rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
        while (rest.length >= HEADER && rest.length >= HEADER + rest.readUInt32BE(1)) {
          const end = HEADER + rest.readUInt32BE(1);
          forEachEvent(rest.subarray(HEADER, end), onChange);
          rest = rest.subarray(end);
        }
      });
      return once(stream, 'data');
    },
  };
}

/** Events are field 11 of a `WatchResponse`. Its other fields are numbers, or have a length too. */
function forEachEvent(response: Buffer, onEvent: () => void): void {
  let at = 0;
  const varint = (): number => {
    const byte = response.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * varint();
  };
  while (at < response.length) {
    const [tag, length] = [varint(), varint()];
    if (tag % 8 === 2) at += length;
    if (tag >> 3 === 11) onEvent();
  }
}
