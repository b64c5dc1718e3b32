/** # A Redis port without a network, for tests with fake timers */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Server } from 'node:net';
import { Duplex } from 'node:stream';
import { vi } from 'vitest';
import type { KeyspaceOwner } from '../../../../impl/resp/keyspace.ts';
import type { RespSettings } from '../../../../impl/resp/options.ts';
import { RespServer } from '../../../../impl/resp/respServer.ts';

/** Puts replies on one line. */
export const flatten = (replies: string): string => replies.replaceAll('\r\n', ' ').trimEnd();

/** Encodes inline commands that are separated by semicolons. */
export const pipeline = (commands: string): string => `${commands.replaceAll('; ', '\r\n')}\r\n`;

/** Reads pairs of lines: commands, and their indented replies. */
export const readTranscript = (file: URL): readonly (readonly string[])[] =>
  [...readFileSync(file, 'utf8').matchAll(/^(.+)\n {2}(.+)$/gm)].map((match) => match.slice(1));

/** The server's end of a connection. */
class MemorySocket extends Duplex {
  remoteAddress = '';
  remotePort = 0;
  hasDelay = true;
  #received = '';

  /** Sends commands, and returns the replies since the last call. */
  async send(commands?: string): Promise<string> {
    if (commands !== undefined) this.push(pipeline(commands), 'latin1');
    await vi.advanceTimersByTimeAsync(0);
    const replies = flatten(this.#received);
    this.#received = '';
    return replies;
  }

  setNoDelay(noDelay: boolean): void {
    this.hasDelay = !noDelay;
  }

  setTimeout(ms: number, callback: () => void): void {
    const timer = setTimeout(callback, ms);
    this.once('close', () => clearTimeout(timer));
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: string, done: () => void): void {
    this.#received += chunk.toString('latin1');
    done();
  }
}

/** Calls `open`, whose server accepts only the connections of `dial`. */
export async function withoutNetwork(open: () => Promise<RespServer>) {
  const sockets: MemorySocket[] = [];
  const listen = vi.spyOn(Server.prototype, 'listen');
  let listener: Server;
  listen.mockImplementation(function (this: Server, options, onListening) {
    listener = this;
    this.address = () => ({ address: options.host, family: '', port: options.port });
    this.close = (onClosed) => {
      const closing = sockets.map((socket) => socket.closed || once(socket, 'close'));
      void Promise.all(closing).then(() => onClosed?.());
      return this;
    };
    onListening?.();
    return this;
  });
  const server = await open().finally(() => listen.mockRestore());
  const dial = (from = '127.0.0.1'): MemorySocket => {
    const socket = new MemorySocket();
    socket.remoteAddress = from;
    socket.remotePort = sockets.push(socket);
    listener.emit('connection', socket);
    return socket;
  };
  return { server, dial };
}

export async function memoryRedisPort(keys: KeyspaceOwner, settings?: Partial<RespSettings>) {
  const warnings: string[] = [];
  const defaults = { address: { host: '127.0.0.1', port: 1 }, password: undefined, tls: undefined };
  const port = await withoutNetwork(() =>
    RespServer.open({ ...defaults, ...settings }, keys, (line) => warnings.push(line)),
  );
  port.server.startServing();
  return { ...port, warnings };
}
