/** # The client program: runs the rounds with default options, and reports each call to the checker */
import { setTimeout as sleep } from 'node:timers/promises';
import type { StoreLock } from '../../../../impl/client.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { recordCall } from '../../cluster/scripts/script.ts';
import { type Call, callsOf, formatCall, idOf, tenureIdOf } from '../calls.ts';
import { type Load, roundTripMs, type Setup } from '../scenario.ts';
import { type Clients, deploy, type ProgramConfig } from './deploy.ts';
import { LIBRARY_CALLS } from './libraryCalls.ts';
import { executeOnRedis } from './redisCalls.ts';

/** The pause after a round, in which followers catch up. */
const PAUSE_ROUND_TRIPS = 4;

export async function main(config: ProgramConfig, shell: Shell): Promise<void> {
  const { setup, calls: loads } = config.scenario;
  const program = new Program(setup, await deploy(config, shell), shell);
  for (const round of new Set(loads.map((load) => load.round))) {
    const concurrent = loads.filter((load) => load.round === round);
    await Promise.all(concurrent.map((load) => program.run(load)));
    await sleep(PAUSE_ROUND_TRIPS * roundTripMs(setup));
  }
  await program.endTenures();
  process.exit(0);
}

class Program {
  readonly #setup: Setup;
  readonly #clients: Clients;
  readonly #shell: Shell;
  readonly #tenures: { end(): void; readonly recorded: Promise<unknown> }[] = [];

  constructor(setup: Setup, clients: Clients, shell: Shell) {
    this.#setup = setup;
    this.#clients = clients;
    this.#shell = shell;
  }

  async run(load: Load): Promise<void> {
    const { pattern, delayMs } = load;
    const calls = callsOf(load);
    if (pattern.type === 'arrivals') {
      const arrive = (call: Call) =>
        sleep(delayMs + call.index * pattern.gapMs).then(() => this.#call(call));
      return void (await Promise.all(calls.map(arrive)));
    }
    if (delayMs > 0) await sleep(delayMs);
    const workers = pattern.type === 'workers' ? pattern.workers : calls.length;
    // Each worker has the same calls in both runs.
    const work = async (_: unknown, first: number): Promise<void> => {
      for (const call of calls) if (call.index % workers === first) await this.#call(call);
    };
    await Promise.all(Array.from({ length: workers }, work));
  }

  async endTenures(): Promise<void> {
    for (const { end } of this.#tenures) end();
    await Promise.all(this.#tenures.map(({ recorded }) => recorded));
  }

  #record(id: string, text: string, execute: () => Promise<unknown>): Promise<unknown> {
    return recordCall(
      this.#shell,
      [text.split(' ')],
      { op: id },
      async () => void (await execute()),
    );
  }

  #call(call: Call): Promise<unknown> {
    const text = `${formatCall(call)} on ${call.load.client}`;
    return this.#record(idOf(call), text, () => this.#execute(call, '.'.repeat(call.bytes)));
  }

  #execute(call: Call, value: string): Promise<unknown> {
    const { client, connections } = call.load;
    if (client === 'redis') {
      const connection = this.#clients.redis[call.index % connections];
      if (connection === undefined) throw new RangeError('the pool has too few connections');
      return executeOnRedis(connection, call, value);
    }
    const context = {
      store: this.#clients[client],
      lockOptions: { ttl: this.#setup.lockTtlMs },
      keep: (held: Call, lock: StoreLock) => this.#keep(held, lock),
    };
    return LIBRARY_CALLS[call.op](context, call, value);
  }

  /** A tenure is recorded as a call, which fails if the lock is lost. */
  #keep(call: Call, lock: StoreLock): void {
    let end = (): void => {};
    const tenure = new Promise<void>((resolve, reject) => {
      const lose = (): void => reject(lock.signal.reason ?? new Error('the lock has expired'));
      lock.signal.addEventListener('abort', lose);
      end = () => (lock.isHeld ? resolve() : lose());
    });
    const recorded = this.#record(tenureIdOf(call), `keep ${call.key}`, () => tenure);
    this.#tenures.push({ end, recorded });
  }
}
