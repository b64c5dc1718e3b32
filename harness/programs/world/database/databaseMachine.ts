/** # Starts and controls the real database server of a machine */

import type { DatabaseMonitor, MonitorExchange } from '../../databases/wire/wire.ts';
import type { DatabaseConfig } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import type {
  DatabaseControl,
  ProgramWorld,
  SimProgram,
  WorldMachine,
} from '../core/simProgram.ts';
import { SERVER_PROFILES, serverArguments } from './kinds.ts';
import { DatabaseServer } from './server.ts';
import { ServerDisk } from './serverDisk.ts';
import { closeHostsExcept, hostOf, type ServerHost } from './serverHost.ts';
import type { ServerState } from './serverState.ts';

export class DatabaseMachine implements DatabaseControl, ServerState {
  readonly config: DatabaseConfig;
  readonly disk: ServerDisk;
  connectionCount = 0;
  lastReportedResults: string | undefined;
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
    const replica = this.#machine.config.name;
    const address = primary?.database && {
      host: primary.name,
      port: primary.database.port,
      replica,
    };
    closeHostsExcept(machines.map(({ name }) => name));
    const host = hostOf(this.#machine.config.name, config, serverArguments(config, address));
    if (this.#machine.starts === 1) {
      host.data.restore();
      if (primary && replicaFile) host.data.create(replicaFile);
    } else if (lockFile) host.data.remove(lockFile);
    return host;
  }

  get isFlushing(): boolean {
    return this.#server?.isFlushing ?? false;
  }

  holdFlushes(): () => void {
    return this.#server?.holdFlushes() ?? (() => {});
  }

  administer<Result>(
    exchange: (monitor: DatabaseMonitor) => MonitorExchange<Result>,
    done: (result: Result | undefined) => void,
  ): void {
    if (this.#server) this.#server.administer(exchange, done);
    else done(undefined);
  }

  disconnect(peer: string | undefined): void {
    this.#server?.disconnect(peer);
  }

  promote(primary: WorldMachine): void {
    this.failedPrimary = primary;
    this.#server?.promote();
  }

  end(): void {
    asSimulator(() => this.disk.close());
  }
}
