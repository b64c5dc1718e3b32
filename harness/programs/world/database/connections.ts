/**
 * # The connections of a database server
 *
 * Each pairs a simulated socket to the peer with a real link to the server, and has a decoder that reports the traffic.
 * A step involves only one connection, so that a counterexample can show a lane for each.
 */

import type { Socket } from 'node:net';
import type { DatabaseSession, Decoder, WireEvent } from '../../databases/wire/wire.ts';
import { WIRES } from '../../databases/wire/wires.ts';
import type { ProgramStep, StepOutput } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import { builtIn } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { recordUnknownHost } from '../io/network.ts';
import type { Tcp } from '../io/tcp.ts';
import type { DatabaseLink, DatabaseLinks } from './links.ts';
import type { ServerState } from './serverState.ts';

export interface DatabaseConnection {
  readonly id: NonNullable<ProgramStep['connection']>;
  readonly address: string;
  /** Undefined for a connection between two database servers. */
  readonly decoder: Decoder | undefined;
  /** The texts of the statements that have no result yet. */
  readonly pending: string[];
}

interface Callbacks {
  /** Runs the server until it is idle. */
  settle(): void;
  mayHaveCommitted(): void;
}

const net = () => builtIn<typeof import('node:net')>('node:net');

const ipNumber = (ip: string): number =>
  ip.split('.').reduce((sum, part) => 256 * sum + Number(part), 0);
const ipText = (ip: number): string => [24, 16, 8, 0].map((bits) => (ip >>> bits) & 255).join('.');

export class DatabaseConnections {
  readonly all = new Set<DatabaseConnection>();
  isListening = false;
  /** Whether a statement has begun or ended since this was last set to false. */
  hasChanged = false;
  readonly #program: SimProgram;
  readonly #serverState: ServerState;
  readonly #links: DatabaseLinks;
  readonly #callbacks: Callbacks;
  /** Connections that the server initiated during its turn. Their simulated sockets are opened after the turn. */
  readonly #outgoing: (() => void)[] = [];

  constructor(
    program: SimProgram,
    machine: ServerState,
    links: DatabaseLinks,
    callbacks: Callbacks,
  ) {
    this.#program = program;
    this.#serverState = machine;
    this.#links = links;
    this.#callbacks = callbacks;
  }

  listen(): void {
    this.isListening = true;
    const server = net().createServer((socket) => {
      // Not `remoteAddress`, which is a loopback address for a program that connects to `localhost`.
      const { peerMachine }: Tcp = Reflect.get(socket, '_handle');
      const from = { ip: peerMachine?.address ?? '', port: socket.remotePort ?? 0 };
      const connection = this.#add(from.ip, from.port);
      const receive = (bytes?: Buffer): void => this.#onServerData(connection, socket, bytes);
      this.#forward(
        connection,
        socket,
        asSimulator(() => this.#links.connect(from, receive)),
      );
      this.#callbacks.settle();
    });
    server.listen(this.#serverState.config.port, '0.0.0.0');
  }

  /** This method and the next two reply to the server's `accept`, `connect` and `getaddrinfo`. */
  accept(): readonly number[] {
    const accepted = this.#links.accept();
    return accepted ? [accepted.link.channel, ipNumber(accepted.from.ip), accepted.from.port] : [0];
  }

  connect(ip: number, port: number): number {
    const connection = this.#add(ipText(ip), port);
    let socket: Socket | undefined;
    const link = this.#links.addOutgoing((bytes) => {
      this.openOutgoing();
      if (socket) this.#onServerData(connection, socket, bytes);
    });
    this.#outgoing.push(() => {
      socket = net().connect(port, ipText(ip));
      this.#forward(connection, socket, link);
    });
    return link.channel;
  }

  resolve(name: string): number {
    const { world, machine } = this.#program;
    if (name === 'localhost') return ipNumber('127.0.0.1');
    const target = world.machines.find(({ config }) => config.name === name);
    if (target === undefined) recordUnknownHost(machine, name);
    return target ? ipNumber(target.address) : 0;
  }

  openOutgoing(): void {
    for (const open of this.#outgoing.splice(0)) if (!this.#program.isTerminated) open();
  }

  sessionsOf(peer: string | undefined): readonly DatabaseSession[] {
    return [...this.all].flatMap(({ id, decoder, address }) =>
      decoder && (peer ?? id.peer) === id.peer ? { id: decoder.session, address } : [],
    );
  }

  get statements(): readonly string[] {
    return [...this.all].flatMap(({ pending }) => pending.slice(0, 1));
  }

  /** Adds the output to a step of this connection. */
  report({ id }: DatabaseConnection, output?: StepOutput): ProgramStep | undefined {
    const program = this.#program;
    const { world } = program;
    if (!program.isTerminated && (world.step?.connection ?? id) !== id)
      world.splitStep(program, 'reply');
    const step = program.isTerminated ? undefined : world.step;
    if (step) step.connection = id;
    if (output) program.addOutput(output);
    return step;
  }

  #add(ip: string, port: number): DatabaseConnection {
    const peer = this.#program.world.machines.find(({ address }) => address === ip);
    const connection = {
      id: { number: ++this.#serverState.connectionCount, peer: peer?.config.name ?? ip },
      address: `${ip}:${port}`,
      decoder: peer?.database ? undefined : WIRES[this.#serverState.config.kind].newDecoder(),
      pending: [],
    };
    this.all.add(connection);
    return connection;
  }

  #forward(connection: DatabaseConnection, socket: Socket, link: DatabaseLink): void {
    socket.on('data', (bytes: Buffer) => {
      const { decoder } = connection;
      this.#reportEvents(connection, decoder?.fromClient(bytes) ?? []);
      let start = 0;
      for (const end of [...(decoder?.commandEnds ?? []), bytes.length]) {
        if (end > start) this.#links.send(link, bytes.subarray(start, end));
        start = end;
      }
      this.#callbacks.settle();
    });
    socket.on('end', () => this.report(connection)).on('error', () => this.report(connection));
    socket.on('close', () => {
      this.#links.send(link, 'end');
      this.#callbacks.settle();
      if (connection.pending.length === 0) this.all.delete(connection);
      this.hasChanged = true;
    });
  }

  #onServerData(connection: DatabaseConnection, socket: Socket, bytes: Buffer | undefined): void {
    const { decoder } = connection;
    const events = (bytes && decoder?.fromServer(bytes)) ?? [];
    const step = this.#reportEvents(connection, events);
    if (step === undefined) return;
    // A replication stream contains timestamps and memory sizes.
    if (decoder === undefined || decoder.isVolatile) step.isVolatile = true;
    if (bytes === undefined) this.all.delete(connection);
    if (bytes === undefined) socket.end();
    else if (socket.writable) socket.write(bytes);
    if (bytes === undefined || !decoder?.isInTransaction || events.some(isCommit))
      this.#callbacks.mayHaveCommitted();
  }

  #reportEvents(
    connection: DatabaseConnection,
    events: readonly WireEvent[],
  ): ProgramStep | undefined {
    for (const event of events) {
      if (event.type === 'statement') connection.pending.push(event.text);
      if (event.type === 'result') connection.pending.shift();
      this.hasChanged = true;
      this.report(connection, { type: 'wire', event });
    }
    return this.report(connection);
  }
}

const isCommit = (event: WireEvent): boolean =>
  event.type === 'result' && event.outcome === 'commit';
