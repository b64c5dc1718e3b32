/** # A private Redis server for a test, on a loopback port, without persistence */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { Redis } from 'ioredis';
import { freePorts } from '../serverProcess.ts';

export class RedisServer {
  readonly url: string;
  /** For inspecting and configuring the server. */
  readonly client: Redis;
  readonly #port: number;
  #process: ChildProcess;

  private constructor(port: number) {
    this.#port = port;
    this.url = `redis://127.0.0.1:${port}`;
    this.#process = this.#start();
    this.client = new Redis(this.url, { maxRetriesPerRequest: null, retryStrategy: () => 50 });
    // Connection errors are expected until the server listens.
    this.client.on('error', () => {});
  }

  static async start(): Promise<RedisServer> {
    const [port = 0] = await freePorts(1);
    const server = new RedisServer(port);
    await server.client.ping();
    return server;
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Kills and restarts the server. All data is lost. */
  async restart(): Promise<void> {
    await this.#kill();
    this.#process = this.#start();
    await this.client.ping();
  }

  async stop(): Promise<void> {
    this.client.disconnect();
    await this.#kill();
  }

  #start(): ChildProcess {
    const options = { port: this.#port, bind: '127.0.0.1', save: '', appendonly: 'no' };
    const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, `${value}`]);
    return spawn('redis-server', args, { stdio: 'ignore' });
  }

  async #kill(): Promise<void> {
    const exited = once(this.#process, 'exit');
    this.#process.kill('SIGKILL');
    await exited;
  }
}
