/**
 * # Lean unary gRPC calls
 *
 * Node's HTTP/2 creates a stream object for each request, which would take processor time from servers on the same
 * cores. This writes the frames of RFC 9113 directly, and sends concurrent calls in one write. It decodes no headers: a
 * call has succeeded if its response has a message.
 */
import type { Socket } from 'node:net';
import { grpcMessage, HEADER_BYTES } from '../etcdClient.ts';

const PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8 };
const FLAG = { none: 0, endStream: 1, ack: 1, endHeaders: 4 };
/** The layout of a frame, which begins with the length of its payload. */
const OFFSET = { type: 3, flags: 4, stream: 5, payload: 9 };
const HPACK = { indexed: 0x80, literal: 0x40, firstDynamicIndex: 62 };
const MAX_PAYLOAD_BYTES = 16_384;
/** Streams have no flow control here, so this also limits a request and a response. */
const INITIAL_WINDOW_BYTES = 65_535;
const RECEIVE_WINDOW_BYTES = 2 ** 24;
/** Below the default limit of Go's server. */
const MAX_STREAMS = 200;
const EMPTY = Buffer.alloc(0);

interface Call {
  readonly path: string;
  readonly request: Buffer;
  readonly response: Buffer[];
  resolve(message: Buffer): void;
  reject(error: Error): void;
}

export class GrpcConnection {
  readonly #socket: Socket;
  readonly #queued: Call[] = [];
  readonly #inFlight = new Map<number, Call>();
  /** The values in HPACK's dynamic table, newest first. No two headers have the same value. */
  readonly #indexed: string[] = [];
  readonly #output: Buffer[] = [];
  #input: Buffer = EMPTY;
  #nextStream = 1;
  #sendWindow = INITIAL_WINDOW_BYTES;
  #receiveWindow = INITIAL_WINDOW_BYTES;

  constructor(socket: Socket) {
    this.#socket = socket;
    let failure = new Error('the gRPC connection closed');
    socket.on('error', (error) => (failure = error));
    socket.on('close', () => {
      for (const call of [...this.#queued, ...this.#inFlight.values()]) call.reject(failure);
    });
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.setNoDelay(true).write(PREFACE);
    this.#send(FRAME.settings, FLAG.none, 0, EMPTY);
  }

  call(path: string, fields: readonly Buffer[]): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const request = grpcMessage(fields);
      if (this.#socket.destroyed) throw new Error('the gRPC connection is closed');
      if (request.length > INITIAL_WINDOW_BYTES) throw new Error('the gRPC request is too long');
      this.#queued.push({ path, request, response: [], resolve, reject });
      this.#sendQueued();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #sendQueued(): void {
    for (let call = this.#queued[0]; call !== undefined; call = this.#queued[0]) {
      const { path, request } = call;
      if (this.#inFlight.size >= MAX_STREAMS || request.length > this.#sendWindow) return;
      const stream = this.#nextStream;
      this.#nextStream += 2;
      this.#sendWindow -= request.length;
      this.#queued.shift();
      this.#inFlight.set(stream, call);
      this.#send(FRAME.headers, FLAG.endHeaders, stream, this.#encodeHeaders(path));
      for (let start = 0; start < request.length; start += MAX_PAYLOAD_BYTES) {
        const end = start + MAX_PAYLOAD_BYTES;
        const flags = end < request.length ? FLAG.none : FLAG.endStream;
        this.#send(FRAME.data, flags, stream, request.subarray(start, end));
      }
    }
  }

  #encodeHeaders(path: string): Buffer {
    return Buffer.from([
      ...this.#encodeHeader(':method', 'POST'),
      ...this.#encodeHeader(':scheme', 'https'),
      ...this.#encodeHeader(':authority', '127.0.0.1'),
      ...this.#encodeHeader(':path', path),
      ...this.#encodeHeader('content-type', 'application/grpc'),
      ...this.#encodeHeader('te', 'trailers'),
    ]);
  }

  #encodeHeader(name: string, value: string): readonly number[] {
    const index = this.#indexed.indexOf(value);
    if (index >= 0) return [HPACK.indexed + HPACK.firstDynamicIndex + index];
    this.#indexed.unshift(value);
    return [HPACK.literal, name.length, ...Buffer.from(name), value.length, ...Buffer.from(value)];
  }

  #send(type: number, flags: number, stream: number, payload: Buffer): void {
    if (this.#output.length === 0)
      setImmediate(() => this.#socket.write(Buffer.concat(this.#output.splice(0))));
    const header = Buffer.allocUnsafe(OFFSET.payload);
    header.writeUIntBE(payload.length, 0, OFFSET.type);
    header.writeUInt8(type, OFFSET.type);
    header.writeUInt8(flags, OFFSET.flags);
    header.writeUInt32BE(stream, OFFSET.stream);
    this.#output.push(header, payload);
  }

  #receive(chunk: Buffer): void {
    let input = this.#input.length === 0 ? chunk : Buffer.concat([this.#input, chunk]);
    while (input.length >= OFFSET.payload) {
      const end = OFFSET.payload + input.readUIntBE(0, OFFSET.type);
      if (input.length < end) break;
      const type = input.readUInt8(OFFSET.type);
      const flags = input.readUInt8(OFFSET.flags);
      const stream = input.readUInt32BE(OFFSET.stream);
      const payload = input.subarray(OFFSET.payload, end);
      if (stream === 0) this.#onConnectionFrame(type, flags, payload);
      else this.#onStreamFrame(type, flags, stream, payload);
      input = input.subarray(end);
    }
    this.#input = input;
    if (this.#receiveWindow < RECEIVE_WINDOW_BYTES) {
      const increment = Buffer.alloc(Uint32Array.BYTES_PER_ELEMENT);
      increment.writeUInt32BE(RECEIVE_WINDOW_BYTES);
      this.#receiveWindow += RECEIVE_WINDOW_BYTES;
      this.#send(FRAME.windowUpdate, FLAG.none, 0, increment);
    }
    this.#sendQueued();
  }

  #onConnectionFrame(type: number, flags: number, payload: Buffer): void {
    if (flags & FLAG.ack) return;
    if (type === FRAME.windowUpdate) this.#sendWindow += payload.readUInt32BE();
    if (type === FRAME.settings) this.#send(type, FLAG.ack, 0, EMPTY);
    if (type === FRAME.ping) this.#send(type, FLAG.ack, 0, payload);
  }

  #onStreamFrame(type: number, flags: number, stream: number, payload: Buffer): void {
    const call = this.#inFlight.get(stream);
    if (call === undefined) return;
    if (type === FRAME.data) {
      this.#receiveWindow -= payload.length;
      call.response.push(payload);
    }
    if (type !== FRAME.reset && !(flags & FLAG.endStream)) return;
    this.#inFlight.delete(stream);
    const response = Buffer.concat(call.response);
    if (type === FRAME.reset || response.length === 0)
      call.reject(new Error(`${call.path} failed`));
    else call.resolve(response.subarray(HEADER_BYTES));
  }
}
