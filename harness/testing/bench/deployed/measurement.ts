/** # The phases of benchmarking one deployed system with one data set. Mix A has 50% sets, and mix B 5%. */
import { rmSync } from 'node:fs';
import { diskUsage } from '../machine.ts';
import { processorSeconds, watchProcessors } from '../processors.ts';
import { treePeakBytes, treeResidentBytes } from '../processTree.ts';
import { warmUntilSteady } from '../warmUp.ts';
import { type Deploy, type Deployment, waitFor } from './deployment.ts';
import { FIXED_RATE, MIXES, type Mix, percentileOf, Workload } from './workload.ts';

export const CLIENTS = 8;
/** How many times shorter the other loads are than the one with a snapshot. */
export const SHORT_LOAD_DIVISOR = 6;
/** That load is extended until a snapshot has completed, at most by this factor. */
const MAX_EXTENSION = 3;
const SNAPSHOT_POLL_MS = 1_000;
const MEBIBYTE = 2 ** 20;
const PERCENTILES = [50, 99, 99.9];

export interface Plan {
  readonly keys: number;
  readonly valueBytes: number;
  /** The length of the load with a snapshot. */
  readonly milliseconds: number;
  /** The length of a window of the warm-up. */
  readonly windowMs: number;
  /** Whether to measure the cold start, and the cost of a request with a tenth of the keys. */
  readonly measuresGrowth: boolean;
}

type Report = (label: string, figure: number) => void;

class Measurement {
  readonly #deployment: Deployment;
  readonly #plan: Plan;
  readonly #report: Report;
  readonly #workload: Workload;
  #pids: readonly number[] = [];
  #restarts = 0;

  constructor(deployment: Deployment, plan: Plan, report: Report) {
    this.#deployment = deployment;
    this.#plan = plan;
    this.#report = report;
    this.#workload = new Workload(plan.valueBytes);
  }

  async run(): Promise<void> {
    const { keys, milliseconds, windowMs, measuresGrowth } = this.#plan;
    const workload = this.#workload;
    await this.#start();
    if (measuresGrowth)
      this.#report(
        'one client after a cold start, sets per second',
        await workload.saturate('sets', windowMs, 1),
      );

    let fillSeconds = await workload.fill(Math.ceil(keys / 10));
    let earlyCost: number | undefined;
    if (measuresGrowth) {
      await this.#warmUp('A');
      earlyCost = await this.#highestRate('A', 'A with a tenth of the keys');
    }
    fillSeconds += await workload.fill(keys);
    this.#report('filling, keys per second', keys / fillSeconds);
    this.#reportSizes('after filling');
    await this.#restart('after filling');

    await this.#warmUp('A');
    const cost = await this.#highestRate('A');
    if (earlyCost !== undefined)
      this.#report("A: servers' µs with all keys ÷ with a tenth, %", (100 * cost) / earlyCost);
    await this.#highestRate('B');

    // Small batches run other code than large ones, so this also is the warm-up for the fixed rate.
    this.#report('one client when warm, sets per second', await this.#warmUp('sets', 1));
    await this.#fixedRate('B', (elapsedMs) => elapsedMs >= milliseconds / SHORT_LOAD_DIVISOR);
    const snapshots = await this.#fixedRateWithSnapshot();
    this.#reportSizes('at the end');
    await this.#restart('at the end');
    if (snapshots === 0) throw new Error('the latencies of mix A include no snapshot');
  }

  async kill(): Promise<void> {
    const exited = this.#deployment.kill();
    for (const client of this.#workload.clients.splice(0)) client.close();
    await exited;
  }

  /** Starts the servers and connects the clients. Returns the time at which the first write was acknowledged. */
  async #start(): Promise<number> {
    const { clients } = this.#workload;
    this.#pids = this.#deployment.start();
    clients.push(await this.#deployment.connect());
    // etcd times a write out while it is still applying its log.
    const write = () =>
      this.#workload.set(this.#plan.keys).then(
        () => true,
        () => false,
      );
    await waitFor('the first write', write);
    const writtenAt = performance.now();
    while (clients.length < CLIENTS) clients.push(await this.#deployment.connect());
    return writtenAt;
  }

  async #restart(when: string): Promise<void> {
    const checkSample = await this.#workload.writeSample(++this.#restarts);
    const killedAt = performance.now();
    await this.kill();
    const writtenAt = await this.#start();
    await checkSample();
    this.#report(`${when}: restart, ms`, writtenAt - killedAt);
  }

  #warmUp(mix: Mix, inFlight?: number): Promise<number> {
    return warmUntilSteady(
      ({ measuredMs }) => this.#workload.saturate(mix, measuredMs, inFlight),
      this.#plan,
    );
  }

  /** The returned function reports the processor time per request, and returns that of the servers. */
  #watchCost(label: string): (rate: number) => number {
    const stopWatching = watchProcessors([process.pid, ...this.#pids]);
    return (rate) => {
      const [generator = 0, ...servers] = stopWatching().shares.map(
        (share) => (1e6 * share) / rate,
      );
      if (servers.includes(0)) throw new Error('a server did no work');
      const total = servers.reduce((sum, each) => sum + each);
      this.#report(`${label}: servers' µs per request`, total);
      this.#report(`${label}: generator's µs per request`, generator);
      return total;
    };
  }

  async #highestRate(mix: Mix, label: string = mix): Promise<number> {
    const reportCost = this.#watchCost(label);
    const rate = await this.#workload.saturate(mix, this.#plan.milliseconds / SHORT_LOAD_DIVISOR);
    this.#report(`${label}: highest rate, requests per second`, rate);
    return reportCost(rate);
  }

  async #fixedRate(mix: Mix, isDone: (elapsedMs: number) => boolean): Promise<void> {
    const label = `${mix}, fixed rate`;
    const reportCost = this.#watchCost(label);
    const { get, set } = await this.#workload.pace(mix, isDone);
    reportCost(FIXED_RATE);
    // Mix B has too few sets for percentiles of their own.
    const groups = mix === 'B' ? { 'all requests': [...get, ...set] } : { gets: get, sets: set };
    for (const [name, latencies] of Object.entries(groups)) {
      for (const percentile of PERCENTILES) {
        this.#report(
          `${label}: p${percentile} of ${name}, ms`,
          percentileOf(latencies, percentile),
        );
      }
    }
    this.#report(`${label}: duration, s`, (get.length + set.length) / FIXED_RATE);
  }

  /** Returns the number of snapshots that the busiest server completed meanwhile. */
  async #fixedRateWithSnapshot(): Promise<number> {
    const { folders, scheduleSnapshot, countSnapshots } = this.#deployment;
    const { milliseconds } = this.#plan;
    const seconds = this.#pids.map(processorSeconds);
    const folder = folders[seconds.indexOf(Math.max(...seconds))] ?? '';
    await scheduleSnapshot?.(folder, this.#workload.client(0));
    const before = countSnapshots(folder);
    let snapshots = 0;
    await this.#fixedRate('A', (elapsedMs) => {
      if (elapsedMs % SNAPSHOT_POLL_MS === 0) snapshots = countSnapshots(folder) - before;
      return elapsedMs >= milliseconds * (snapshots > 0 ? 1 : MAX_EXTENSION);
    });
    this.#report('A, fixed rate: snapshots of the busiest server', snapshots);
    return snapshots;
  }

  #reportSizes(when: string): void {
    const pids = this.#pids.map(String);
    const sizes = {
      memory: pids.map(treeResidentBytes),
      'peak memory': pids.map(treePeakBytes),
      disk: this.#deployment.folders.map(diskUsage),
    };
    for (const [name, bytes] of Object.entries(sizes))
      this.#report(`${when}: ${name}, MiB`, Math.max(...bytes) / MEBIBYTE);
  }
}

/** Reports each figure as soon as it is known. */
export async function measureDeployment(deploy: Deploy, plan: Plan, report: Report): Promise<void> {
  const { keys, valueBytes, milliseconds } = plan;
  const sets = (MIXES.A * FIXED_RATE * milliseconds) / 1_000;
  const deployment = await deploy({ milliseconds, sets, valueBytes, unusedKey: keys });
  const measurement = new Measurement(deployment, plan, report);
  try {
    await measurement.run();
  } finally {
    await measurement.kill();
    for (const folder of deployment.folders) rmSync(folder, { recursive: true, force: true });
  }
}
