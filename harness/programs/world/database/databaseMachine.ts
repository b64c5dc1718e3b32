/** # The state of a real database server that survives its restarts within a behaviour */
import type { DatabaseConfig } from '../messages.ts';
import type { SimProgram } from '../program.ts';
import { asSimulator } from '../seams.ts';
import type { ProgramWorld, WorldMachine } from '../world.ts';
import { SERVER_PROFILES, serverArguments } from './kinds.ts';
import { DatabaseServer } from './server.ts';
import { ServerDisk } from './serverDisk.ts';
import { closeHostsExcept, hostOf, type ServerHost } from './serverHost.ts';

export class DatabaseMachine {
  readonly config: DatabaseConfig;
  readonly disk: ServerDisk;
  /** The total number of connections so far. */
  connectionCount = 0;
  /** The last reported query results, as JSON. */
  lastReportedResults: string | undefined;
  /** The primary that this replica is taking over from, or has taken over from. */
  failedPrimary: WorldMachine | undefined;
  readonly #world: ProgramWorld;
  readonly #machine: WorldMachine;
  #server: DatabaseServer | undefined;

  constructor(world: ProgramWorld, machine: WorldMachine, config: DatabaseConfig) {
    [this.#world, this.#machine, this.config] = [world, machine, config];
    this.disk = new ServerDisk(world, machine);
  }

  start(program: SimProgram): void {
    try {
      this.#server = asSimulator(() => new DatabaseServer(program, this, this.#prepareHost()));
    } catch (error) {
      const [firstLine, ...log] = String(Object(error).message).trimEnd().split('\n');
      program.reportViolation('starts', [
        `${this.config.version} cannot be started: ${firstLine}`,
        ...log,
      ]);
      return;
    }
    this.#server.begin();
  }

  #prepareHost(): ServerHost {
    const { config } = this;
    const { machines } = this.#world.config;
    const { replicaFile, lockFile } = SERVER_PROFILES[config.kind];
    const primary = machines.find(({ name }) => name === config.replicaOf);
    const address = primary?.database && { host: primary.name, port: primary.database.port };
    closeHostsExcept(machines.map(({ name }) => name));
    const host = hostOf(this.#machine.config.name, config, serverArguments(config, address));
    if (this.#machine.starts === 1) {
      host.data.restore();
      if (primary && replicaFile) host.data.create(replicaFile);
    } else if (lockFile) host.data.remove(lockFile);
    return host;
  }

  /** Terminates the sessions of the program `peer`, or all sessions if it is undefined. */
  disconnect(peer: string | undefined): void {
    this.#server?.disconnect(peer);
  }

  /** A replica that is down is promoted when it is up again. */
  promote(primary: WorldMachine): void {
    this.failedPrimary = primary;
    this.#server?.promote();
  }

  /** Called at the end of the behaviour. */
  end(): void {
    asSimulator(() => this.disk.close());
  }
}
