/**
 * # The package thread-stream, without a thread
 *
 * pino's transports write to one of its streams, and a worker passes the text to the transport. Here the transport runs
 * in the program's own thread.
 */
import { EventEmitter } from 'node:events';
import type { Writable } from 'node:stream';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import { running } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';

export const isThreadStream = (file: string): boolean =>
  withSlashes(file).endsWith('/node_modules/thread-stream/index.js');

interface ThreadStreamOptions {
  /** The path or URL of a module that exports a function from `workerData` to a writable stream. */
  readonly filename: string;
  readonly workerData?: object;
}

type Destination = Writable & { flushSync?(): void };

export class ThreadStream extends EventEmitter {
  readonly worker = new EventEmitter();
  ready = false;
  closed = false;
  destroyed = false;
  writableEnded = false;
  #destination: Destination | undefined;
  /** What was written before the transport had loaded. */
  #pending = '';

  constructor(options: ThreadStreamOptions) {
    super();
    this.#start(options).catch((error) => this.#destroy(error));
  }

  async #start({ filename, workerData }: ThreadStreamOptions): Promise<void> {
    const { modules, command } = running.program as SimProgram;
    let create: unknown = Object(await modules.dynamicImport(filename, command.file)).namespace;
    // A transpiled module has one `default` within another.
    for (let depth = 0; depth < 2 && typeof create === 'object'; depth++)
      create = Object(create).default;
    const data = structuredClone({ $context: {}, ...workerData });
    const destination = await (create as (data: object) => Promise<Destination>)(data);
    destination.on('error', (error) => this.#destroy(error)).on('close', () => this.#destroy());
    this.#destination = destination;
    if (this.#pending !== '') destination.write(this.#pending);
    this.#pending = '';
    this.ready = true;
    this.emit('ready');
    if (this.writableEnded) destination.end();
  }

  #destroy(error?: unknown): void {
    if (this.destroyed) return;
    this.destroyed = true;
    process.nextTick(() => {
      if (error !== undefined) this.emit('error', error);
      this.closed = true;
      this.emit('finish');
      this.emit('close');
    });
  }

  get writable(): boolean {
    return !this.destroyed && !this.writableEnded;
  }

  write(text: string): boolean {
    if (!this.writable) return false;
    if (this.#destination) this.#destination.write(text);
    else this.#pending += text;
    return true;
  }

  flush(callback?: () => void): void {
    if (callback) process.nextTick(callback);
  }

  flushSync(): void {
    if (this.writable) this.#destination?.flushSync?.();
  }

  /** A program that exits before the transport has loaded has often logged why, so that text is printed as it is. */
  end(): void {
    if (!this.writable) return;
    this.writableEnded = true;
    this.#destination?.end();
    if (this.#pending !== '') process.stdout.write(this.#pending);
    this.#pending = '';
  }

  ref(): void {}

  unref(): void {}
}
