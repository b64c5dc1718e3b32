/** # A deployed system that is running and filled, with its clients */
import { rmSync } from 'node:fs';
import { diskUsage } from '../machine.ts';
import { processorSeconds } from '../processors.ts';
import { treePeakBytes } from '../processTree.ts';
import { warmUntilSteady } from '../warmUp.ts';
import { type Deployment, waitFor } from './deployment.ts';
import { Workload } from './workload.ts';

export const CLIENTS = 8;
const MEBIBYTE = 2 ** 20;

export interface DataSet {
  readonly keys: number;
  readonly valueBytes: number;
}

export const DEFAULT_DATA: DataSet = { keys: 100_000, valueBytes: 40 };
export const QUICK_KEYS = 1_000;

export class Cluster<Kind extends Deployment = Deployment> {
  readonly deployment: Kind;
  readonly workload: Workload;
  readonly #data: DataSet;
  #pids: readonly number[] = [];
  #restarts = 0;

  private constructor(deployment: Kind, data: DataSet) {
    this.deployment = deployment;
    this.workload = new Workload(data.valueBytes);
    this.#data = data;
  }

  static async fill<Kind extends Deployment>(
    deployment: Kind,
    data: DataSet,
  ): Promise<Cluster<Kind>> {
    const cluster = new Cluster(deployment, data);
    await cluster.#start();
    await cluster.workload.fill(data.keys);
    return cluster;
  }

  /** The mean processor time of a server so far. */
  get serverSeconds(): number {
    return this.#pids.reduce((sum, pid) => sum + processorSeconds(pid), 0) / this.#pids.length;
  }

  /** The largest server's peak resident size since its start. */
  get peakMebibytes(): number {
    return Math.max(...this.#pids.map((pid) => treePeakBytes(`${pid}`))) / MEBIBYTE;
  }

  /** The size of the largest data folder. */
  get diskMebibytes(): number {
    return Math.max(...this.deployment.folders.map(diskUsage)) / MEBIBYTE;
  }

  warmUp(windowMs: number): Promise<number> {
    return warmUntilSteady(({ measuredMs }) => this.workload.saturate('A', measuredMs), {
      windowMs,
    });
  }

  /** Kills and starts all servers, and checks their data. Returns the milliseconds until the first write. */
  async restart(): Promise<number> {
    const checkSample = await this.workload.writeSample(++this.#restarts);
    const killedAt = performance.now();
    await this.#kill();
    const writtenAt = await this.#start();
    await checkSample();
    return writtenAt - killedAt;
  }

  async remove(): Promise<void> {
    await this.#kill();
    for (const folder of this.deployment.folders) rmSync(folder, { recursive: true, force: true });
  }

  async #kill(): Promise<void> {
    const exited = this.deployment.kill();
    for (const client of this.workload.clients.splice(0)) client.close();
    await exited;
  }

  /** Starts the servers and connects the clients. Returns the time at which the first write was acknowledged. */
  async #start(): Promise<number> {
    const { clients } = this.workload;
    this.#pids = this.deployment.start();
    clients.push(await this.deployment.connect());
    // etcd times a write out while it is still applying its log.
    const write = () =>
      this.workload.set(this.#data.keys).then(
        () => true,
        () => false,
      );
    await waitFor('the first write', write);
    const writtenAt = performance.now();
    while (clients.length < CLIENTS) clients.push(await this.deployment.connect());
    return writtenAt;
  }
}
