/** # The machine of a real database server: what outlives the server's restarts within a behaviour */
import type { DatabaseOrder } from '../messages.ts';
import type { Program } from '../program.ts';
import { outside } from '../seams.ts';
import type { Machine, World } from '../world.ts';
import { KINDS, serverArguments } from './kinds.ts';
import { Server } from './server.ts';
import { ServerDisk } from './serverDisk.ts';
import { closeHostsExcept, hostOf, type ServerHost } from './serverHost.ts';

export class DatabaseMachine {
  readonly order: DatabaseOrder;
  readonly disk: ServerDisk;
  /** How many connections it has had. */
  connections = 0;
  /** The results of the queries that were reported last, as text. */
  reported: string | undefined;
  /** The failed primary whose place it is to take, or has taken. */
  replaces: Machine | undefined;
  readonly #world: World;
  readonly #machine: Machine;
  #server: Server | undefined;

  constructor(world: World, machine: Machine, order: DatabaseOrder) {
    [this.#world, this.#machine, this.order] = [world, machine, order];
    this.disk = new ServerDisk(world, machine);
  }

  start(program: Program): void {
    try {
      this.#server = outside(() => new Server(program, this, this.#preparedHost()));
    } catch (error) {
      const [first, ...log] = String(Object(error).message).trimEnd().split('\n');
      program.refuse('starts', [`${this.order.version} cannot be started: ${first}`, ...log]);
      return;
    }
    this.#server.begin();
  }

  #preparedHost(): ServerHost {
    const { order } = this;
    const { machines } = this.#world.order;
    const { replicaFile, lockFile } = KINDS[order.kind];
    const primary = machines.find(({ name }) => name === order.replicaOf);
    const address = primary?.database && { host: primary.name, port: primary.database.port };
    closeHostsExcept(machines.map(({ name }) => name));
    const host = hostOf(this.#machine.order.name, order, serverArguments(order, address));
    if (this.#machine.starts === 1) {
      host.data.restore();
      if (primary && replicaFile) host.data.create(replicaFile);
    } else if (lockFile) host.data.remove(lockFile);
    return host;
  }

  /** Ends the sessions of this program, or of all. */
  disconnect(peer: string | undefined): void {
    this.#server?.disconnect(peer);
  }

  /** A replica that is down is promoted when it is up again. */
  promote(primary: Machine): void {
    this.replaces = primary;
    this.#server?.promote();
  }

  /** The behaviour is over. */
  end(): void {
    outside(() => this.disk.close());
  }
}
