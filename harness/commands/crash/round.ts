/**
 * # Servers that are killed again and again
 *
 * Runs the servers of a new service, keeps them busy, and kills some of them in each cycle. At the end
 * clients read what there is, and all stop in good order. What clients saw and what servers did is
 * then in files.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Random } from '../../simulation/random.ts';
import { argsOf, type ServiceFolder } from '../local/folder.ts';
import { GuardedProcess } from '../local/guardedProcess.ts';
import { CLI, type LoadCommand, type LocalService } from '../local/services.ts';

/** How often the output of the processes is read, in milliseconds. */
const READ_EVERY_MS = 20;

/** How long a server may take to start again, in milliseconds. */
const START_MS = 60_000;

/** How long clients read at the end, in seconds. */
const READING_SECONDS = 2;

export interface RoundOptions {
  /** How many cycles. */
  readonly cycles: number;
  /** How many requests clients make in a second. */
  readonly rate: number;
  /** Ends the round early. */
  readonly signal: AbortSignal;
  /** Called after each cycle. */
  readonly onCycle: (crash: Crash) => void;
}

/** A process that ended by itself, or did not start again. */
export class ProcessFailure extends Error {
  override readonly name = 'ProcessFailure';
  /** What it printed last. */
  readonly lastLines: readonly string[];

  constructor(message: string, lastLines: readonly string[]) {
    super(message);
    this.lastLines = [...lastLines];
  }
}

export class Round {
  readonly #servers: readonly GuardedProcess[];
  readonly #service: LocalService;
  readonly #folder: ServiceFolder;
  readonly #options: RoundOptions;
  /** Servers that have started since they were last killed. */
  readonly #ready = new Set<GuardedProcess>();
  /** The latest order of an administrator. */
  #order: GuardedProcess | undefined;
  #failure: ProcessFailure | undefined;

  constructor(service: LocalService, folder: ServiceFolder, options: RoundOptions) {
    this.#service = service;
    this.#folder = folder;
    this.#options = options;
    this.#servers = folder.servers.map((files) => {
      const server = new GuardedProcess(files.name, files.log, argsOf(service, folder, files));
      server.onLine = (line) => {
        if (line === '[[READY]]') this.#ready.add(server);
      };
      server.onEnd = ({ code, signal, isWanted }) => {
        this.#ready.delete(server);
        if (isWanted) return;
        const how = signal ?? `exit code ${code}`;
        this.#failure ??= new ProcessFailure(
          `${files.name} ended by itself, with ${how}`,
          server.lastLines,
        );
      };
      return server;
    });
  }

  /** Histories of what clients saw. Clients that were never answered leave none. */
  get histories(): readonly string[] {
    return ['load', 'reads'].map((each) => this.#history(each)).filter(existsSync);
  }

  /** Throws a {@link ProcessFailure}. */
  async run(random: Random): Promise<void> {
    const { cycles, signal, onCycle } = this.#options;
    const reading = setInterval(() => {
      for (const server of this.#servers) server.readOutput();
    }, READ_EVERY_MS);
    const load = this.#client('load', ({ options }) => [...options, 'duration=0']);
    try {
      await this.#start(this.#servers);
      load?.start();
      for (let cycle = 0; cycle < cycles && !signal.aborted && !this.#failure; cycle++) {
        const crash = nextCrash(random, this.#servers.length);
        this.#giveOrder(random);
        await this.#crash(crash);
        onCycle(crash);
      }
      await this.#order?.ended;
      await load?.stop();
      await this.#read();
    } finally {
      await load?.kill();
      await this.#order?.kill();
      await Promise.all(this.#servers.map((server) => server.stop()));
      clearInterval(reading);
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Servers may be killed before it is carried out, so it may fail. */
  #giveOrder(random: Random): void {
    const order = this.#service.load?.order?.(this.#folder, random, this.#servers.length);
    if (order === undefined || this.#order?.isRunning) return;
    this.#order = new GuardedProcess('order', join(this.#folder.path, 'orders.log'), [
      CLI,
      ...order,
    ]);
    this.#order.start();
  }

  async #crash({ victims, after, down, again }: Crash): Promise<void> {
    const killed = this.#servers.filter((_, place) => victims.includes(place));
    await pause(after);
    await Promise.all(killed.map((server) => server.kill()));
    await pause(down);
    if (again !== undefined) {
      for (const server of killed) server.start();
      await pause(again);
      await Promise.all(killed.map((server) => server.kill()));
    }
    await this.#start(killed);
  }

  async #start(servers: readonly GuardedProcess[]): Promise<void> {
    for (const server of servers) server.start();
    const until = performance.now() + START_MS;
    while (!servers.every((server) => this.#ready.has(server))) {
      if (this.#failure !== undefined) throw this.#failure;
      if (performance.now() > until) {
        const slow = servers.find((server) => !this.#ready.has(server));
        throw new ProcessFailure(
          `${slow?.name} did not start within ${START_MS / 1_000} s`,
          slow?.lastLines ?? [],
        );
      }
      await pause(READ_EVERY_MS);
    }
  }

  /** Clients see what is left, so that nothing is lost unnoticed. */
  async #read(): Promise<void> {
    const reads = this.#client('reads', ({ reading }) => [
      ...reading,
      `duration=${READING_SECONDS}`,
    ]);
    reads?.start();
    await reads?.ended;
  }

  #client(
    name: string,
    optionsOf: (load: LoadCommand) => readonly string[],
  ): GuardedProcess | undefined {
    const { load } = this.#service;
    if (load === undefined) return undefined;
    const own = [`rate=${this.#options.rate}`, `history=${this.#history(name)}`];
    const args = [CLI, ...load.command, this.#folder.service, ...own, ...optionsOf(load)];
    const client = new GuardedProcess(name, join(this.#folder.path, `${name}.log`), args);
    client.onEnd = ({ code, isWanted }) => {
      // While servers were down, clients may have got no answer at all. They do when all run again.
      if (isWanted || code === 0) return;
      this.#failure ??= new ProcessFailure(
        `The clients got no answer or a wrong one: ${load.command[0]} ended with exit code ${code}`,
        client.lastLines,
      );
    };
    return client;
  }

  #history(name: string): string {
    return join(this.#folder.path, `${name}.history`);
  }
}

/** One cycle: some servers are killed and started again. */
export interface Crash {
  /** Places of the servers that are killed at once. */
  readonly victims: readonly number[];
  /** How long all servers run before. */
  readonly after: number;
  /** How long those are down. */
  readonly down: number;
  /** How long after they have been started again they are killed once more, if they are. */
  readonly again: number | undefined;
}

const LONGEST_WORK_MS = 1_000;
const LONGEST_DOWN_MS = 1_000;
/** Time enough for a process to begin to recover, and too short to be done at times. */
const LONGEST_START_MS = 600;

/** Which servers are killed, and when. The same for the same seed, in milliseconds of the servers' own time. */
export function nextCrash(random: Random, servers: number): Crash {
  const all = Array.from({ length: servers }, (_, place) => place);
  const count = random.happens(ALL) ? servers : 1 + random.below(Math.max(1, servers - 1));
  while (all.length > count) all.splice(random.below(all.length), 1);
  return {
    victims: all,
    after: random.below(LONGEST_WORK_MS),
    down: random.happens(AT_ONCE) ? 0 : random.below(LONGEST_DOWN_MS),
    again: random.happens(AGAIN) ? random.below(LONGEST_START_MS) : undefined,
  };
}

/** How often all servers are killed, are started at once, and are killed again as they start. */
const ALL = 0.3;
const AT_ONCE = 0.5;
const AGAIN = 0.2;
