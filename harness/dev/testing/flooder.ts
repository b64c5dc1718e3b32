/**
 * # A client that floods a service
 *
 * A process that sends set requests as fast as the sockets accept them, until it is stopped. It targets every replica
 * of a key-value store, or the first host of a hash table. This module is also that process's entry point. The process
 * periodically prints its progress as a line of JSON.
 */
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { readServiceIdentity } from '../../../impl/identity/identity.ts';
import { FrameReader } from '../../../impl/network/wire/frame.ts';
import { setRequest } from '../../../impl/rsl/client/keyValueMessages.ts';
import { requestBytes } from './original/originalClient.ts';
import { ackBytes, setBytes, singleBytes } from './original/originalShtClient.ts';
import { connectToAll, framed } from './original/originalSockets.ts';
import { ServerProcess } from './serverProcess.ts';
import { until } from './servers/transports.ts';

/** The path of this module's compiled file. */
const PROGRAM = fileURLToPath(import.meta.url).replace(
  /harness\/dev\/testing\/flooder\.ts$/,
  'dist/harness/dev/testing/flooder.js',
);

interface FloodOptions {
  /** The length of the values, in bytes. */
  readonly value: number;
  /** Only for a hash table. */
  readonly table?: {
    readonly acknowledges: boolean;
    /** The number of keys, which are set round-robin. */
    readonly keys: number;
  };
}

interface FloodProgress {
  /** Requests answered: the maximum over all servers. */
  readonly calls: number;
  /** Requests that left the process: the maximum over all servers. */
  readonly sent: number;
}

/** The test's handle on a flooding process. */
export class Flooder {
  readonly #process: ServerProcess;

  constructor(serviceFile: string, options: FloodOptions) {
    this.#process = new ServerProcess([PROGRAM, serviceFile, JSON.stringify(options)]);
  }

  /** The latest progress that the process printed. */
  get progress(): FloodProgress {
    return JSON.parse(this.#process.stdout.split('\n').at(-2) ?? '{"calls":0,"sent":0}');
  }

  async until(predicate: (progress: FloodProgress) => boolean): Promise<FloodProgress> {
    await until(() => this.#process.hasExited || predicate(this.progress));
    if (this.#process.hasExited) throw new Error(`the flooder has exited: ${this.#process.stderr}`);
    return this.progress;
  }

  async stop(): Promise<FloodProgress> {
    await this.#process.stop();
    return this.progress;
  }
}

const REQUESTS_PER_WRITE = 32;
/** The number of replies between acknowledgements. */
const ACK_EVERY = 16;
/** The limit on requests in flight, low enough that all are accepted. Applies only to a client that acknowledges. */
const WINDOW = 768;

/** Floods one connection. Returns a function that reports the progress. */
function flood(socket: Socket, { value, table }: FloodOptions): () => FloodProgress {
  const content = Buffer.alloc(value, 'x');
  const set = setRequest('f', 'x'.repeat(value));
  const request = (seqno: number): Buffer =>
    framed(
      table === undefined
        ? requestBytes(seqno, set)
        : singleBytes(seqno, setBytes(BigInt(seqno % table.keys), content)),
    );
  let seqno = 0;
  let answered = 0;
  const reader = new FrameReader();
  socket.on('error', () => {});
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    for (let frame = reader.next(); frame; frame = reader.next()) {
      // Byte 7 is the lowest of the 64-bit message type. Type 1 is the hash table's `ack`.
      const isAcknowledgement = frame[7] === 1;
      if (isAcknowledgement) continue;
      answered++;
      if (table?.acknowledges && answered % ACK_EVERY === 0) {
        socket.write(framed(ackBytes(answered)));
      }
    }
  });
  const write = (): void => {
    if (table?.acknowledges && seqno - answered > WINDOW) {
      setImmediate(write);
      return;
    }
    const chunk = Buffer.concat(Array.from({ length: REQUESTS_PER_WRITE }, () => request(++seqno)));
    if (socket.write(chunk)) setImmediate(write);
    else socket.once('drain', write);
  };
  write();
  const { length } = request(1);
  return () => {
    const sent = Math.floor((socket.bytesWritten - socket.writableLength) / length);
    return { calls: answered, sent };
  };
}

async function main(serviceFile: string, json: string): Promise<void> {
  const options = JSON.parse(json) as FloodOptions;
  const { sockets } = await connectToAll(readServiceIdentity(serviceFile));
  const floods = sockets.slice(0, options.table && 1).map((socket) => flood(socket, options));
  setInterval(() => {
    const all = floods.map((progress) => progress());
    const max = (name: keyof FloodProgress) => Math.max(...all.map((each) => each[name]));
    const progress = { calls: max('calls'), sent: max('sent') };
    process.stdout.write(`${JSON.stringify(progress)}\n`);
  }, 20);
  process.once('SIGTERM', () => process.exit(0));
}

if (process.argv[1] === PROGRAM) await main(process.argv[2] ?? '', process.argv[3] ?? '');
