/**
 * # A client that floods a service
 *
 * A process that sends one set after another, as fast as they are taken, until it is ended: to every
 * replica of a key-value store, or to the first host of a hash table. Run by itself, this module is
 * that process. It prints a line now and then that says how far it has come.
 */
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { readServiceIdentity } from '../../impl/identity/identity.ts';
import { FrameReader } from '../../impl/network/frame.ts';
import { setRequest } from '../../impl/rsl/client/keyValueMessages.ts';
import { requestBytes } from './originalClient.ts';
import { ackBytes, setBytes, singleBytes } from './originalShtClient.ts';
import { framed, openToAll } from './originalSockets.ts';
import { ServerProcess } from './serverProcess.ts';
import { until } from './transports.ts';

/** This module as it was built. */
const PROGRAM = fileURLToPath(import.meta.url).replace(
  /harness\/testing\/flooder\.ts$/,
  'dist/harness/testing/flooder.js',
);

interface FloodOptions {
  /** The length of the values, in bytes. */
  readonly value: number;
  /** Only for a hash table. */
  readonly table?: {
    readonly acknowledges: boolean;
    /** All its keys are set once before they are set again. */
    readonly keys: number;
  };
}

interface FloodProgress {
  /** Requests that were answered, by the server that answered most. */
  readonly calls: number;
  /** Requests that left the process, to the server that took most. */
  readonly taken: number;
}

/** Such a process, seen from the test. */
export class Flooder {
  readonly #process: ServerProcess;

  constructor(serviceFile: string, options: FloodOptions) {
    this.#process = new ServerProcess([PROGRAM, serviceFile, JSON.stringify(options)]);
  }

  /** What it has said last. */
  get progress(): FloodProgress {
    return JSON.parse(this.#process.stdout.split('\n').at(-2) ?? '{"calls":0,"taken":0}');
  }

  async until(isAsWanted: (said: FloodProgress) => boolean): Promise<FloodProgress> {
    await until(() => this.#process.hasEnded || isAsWanted(this.progress));
    if (this.#process.hasEnded) throw new Error(`the flooder has ended: ${this.#process.stderr}`);
    return this.progress;
  }

  async stop(): Promise<FloodProgress> {
    await this.#process.stop();
    return this.progress;
  }
}

/** How many requests are written at once. */
const CHUNK = 32;
/** After how many answers it acknowledges them. */
const ACK_EVERY = 16;
/** How many requests a client that acknowledges has in flight, which are all accepted; others have no limit. */
const WINDOW = 768;

/** Floods over one connection; the result tells how far it has come. */
function flood(socket: Socket, { value, table }: FloodOptions): () => FloodProgress {
  const [content, set] = [Buffer.alloc(value, 'x'), setRequest('f', 'x'.repeat(value))];
  const request = (seqno: number): Buffer =>
    framed(
      table === undefined
        ? requestBytes(seqno, set)
        : singleBytes(seqno, setBytes(BigInt(seqno % table.keys), content)),
    );
  let [seqno, answered] = [0, 0];
  const reader = new FrameReader();
  socket.on('error', () => {});
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    for (let frame = reader.next(); frame; frame = reader.next()) {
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
    const chunk = Buffer.concat(Array.from({ length: CHUNK }, () => request(++seqno)));
    if (socket.write(chunk)) setImmediate(write);
    else socket.once('drain', write);
  };
  write();
  const { length } = request(1);
  return () => {
    const taken = Math.floor((socket.bytesWritten - socket.writableLength) / length);
    return { calls: answered, taken };
  };
}

async function main(serviceFile: string, json: string): Promise<void> {
  const options = JSON.parse(json) as FloodOptions;
  const { sockets } = await openToAll(readServiceIdentity(serviceFile));
  const floods = sockets.slice(0, options.table && 1).map((socket) => flood(socket, options));
  setInterval(() => {
    const all = floods.map((progress) => progress());
    const most = (name: keyof FloodProgress) => Math.max(...all.map((each) => each[name]));
    const progress = { calls: most('calls'), taken: most('taken') };
    process.stdout.write(`${JSON.stringify(progress)}\n`);
  }, 20);
  process.once('SIGTERM', () => process.exit(0));
}

if (process.argv[1] === PROGRAM) await main(process.argv[2] ?? '', process.argv[3] ?? '');
