/**
 * # The connections of a database server in the world
 *
 * Each has a simulated socket outside and a real link inside, and a decoder that reports what passes. A step concerns
 * only one connection, so that a counterexample can have a lane for each.
 */
import type { Socket } from 'node:net';
import type { Decoder, Session, WireEvent } from '../../databases/wire/wire.ts';
import { WIRES } from '../../databases/wire/wires.ts';
import type { Output, Step } from '../messages.ts';
import { noteUnknownHost } from '../network.ts';
import type { Program } from '../program.ts';
import { builtIn, outside } from '../seams.ts';
import type { Tcp } from '../tcp.ts';
import type { DatabaseMachine } from './databaseMachine.ts';
import type { Link, Links } from './links.ts';

export interface Connection {
  readonly id: NonNullable<Step['connection']>;
  readonly address: string;
  /** Absent between two servers. */
  readonly decoder: Decoder | undefined;
  /** The texts of the statements that have no result yet. */
  readonly pending: string[];
}

interface Callbacks {
  /** Lets the server run. */
  settle(): void;
  mayHaveCommitted(): void;
}

const net = () => builtIn<typeof import('node:net')>('node:net');

const ipNumber = (ip: string): number =>
  ip.split('.').reduce((sum, part) => 256 * sum + Number(part), 0);
const ipText = (ip: number): string => [24, 16, 8, 0].map((bits) => (ip >>> bits) & 255).join('.');

export class Connections {
  readonly all = new Set<Connection>();
  isListening = false;
  /** Whether a statement has begun or ended since this was last set to false. */
  hasChanged = false;
  readonly #program: Program;
  readonly #machine: DatabaseMachine;
  readonly #links: Links;
  readonly #callbacks: Callbacks;
  /** The server has begun these connections in its turn. Sockets of the world are made after it. */
  readonly #outgoing: (() => void)[] = [];

  constructor(program: Program, machine: DatabaseMachine, links: Links, callbacks: Callbacks) {
    [this.#program, this.#machine, this.#links] = [program, machine, links];
    this.#callbacks = callbacks;
  }

  listen(): void {
    this.isListening = true;
    const server = net().createServer((socket) => {
      // Not `remoteAddress`, which is a loopback address for a program that connects to `localhost`.
      const { peerMachine }: Tcp = Reflect.get(socket, '_handle');
      const from = { ip: peerMachine?.address ?? '', port: socket.remotePort ?? 0 };
      const connection = this.#add(from.ip, from.port);
      const receive = (bytes?: Buffer): void => this.#fromServer(connection, socket, bytes);
      this.#forward(
        connection,
        socket,
        outside(() => this.#links.connect(from, receive)),
      );
      this.#callbacks.settle();
    });
    server.listen(this.#machine.order.port, '0.0.0.0');
  }

  /** The replies to the server's `accept`, `connect` and `getaddrinfo`. */
  accept(): readonly number[] {
    const accepted = this.#links.accept();
    return accepted ? [accepted.link.channel, ipNumber(accepted.from.ip), accepted.from.port] : [0];
  }

  connect(ip: number, port: number): number {
    const connection = this.#add(ipText(ip), port);
    let socket: Socket | undefined;
    const link = this.#links.addOutgoing((bytes) => {
      this.openOutgoing();
      if (socket) this.#fromServer(connection, socket, bytes);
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
    const found = world.machines.find(({ order }) => order.name === name);
    if (found === undefined) noteUnknownHost(machine, name);
    return found ? ipNumber(found.address) : 0;
  }

  openOutgoing(): void {
    for (const open of this.#outgoing.splice(0)) if (!this.#program.isOver) open();
  }

  /** Those of this program, or of all. */
  sessionsOf(peer: string | undefined): readonly Session[] {
    return [...this.all].flatMap(({ id, decoder, address }) =>
      decoder && (peer ?? id.peer) === id.peer ? { id: decoder.session, address } : [],
    );
  }

  get statements(): readonly string[] {
    return [...this.all].flatMap(({ pending }) => pending.slice(0, 1));
  }

  /** Adds the output to a step of this connection. */
  report({ id }: Connection, output?: Output): Step | undefined {
    const program = this.#program;
    const { world } = program;
    if (!program.isOver && (world.step?.connection ?? id) !== id) world.splitStep(program, 'reply');
    const step = program.isOver ? undefined : world.step;
    if (step) step.connection = id;
    if (output) program.tell(output);
    return step;
  }

  #add(ip: string, port: number): Connection {
    const peer = this.#program.world.machines.find(({ address }) => address === ip);
    const connection = {
      id: { number: ++this.#machine.connections, peer: peer?.order.name ?? ip },
      address: `${ip}:${port}`,
      decoder: peer?.database ? undefined : WIRES[this.#machine.order.kind].newDecoder(),
      pending: [],
    };
    this.all.add(connection);
    return connection;
  }

  #forward(connection: Connection, socket: Socket, link: Link): void {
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

  #fromServer(connection: Connection, socket: Socket, bytes: Buffer | undefined): void {
    const { decoder } = connection;
    const events = (bytes && decoder?.fromServer(bytes)) ?? [];
    const step = this.#reportEvents(connection, events);
    if (step === undefined) return;
    // A replication stream has times and sizes of memory.
    if (decoder === undefined || decoder.isVolatile) step.isVolatile = true;
    if (bytes === undefined) this.all.delete(connection);
    if (bytes === undefined) socket.end();
    else if (socket.writable) socket.write(bytes);
    if (bytes === undefined || !decoder?.isInTransaction || events.some(isCommit))
      this.#callbacks.mayHaveCommitted();
  }

  #reportEvents(connection: Connection, events: readonly WireEvent[]): Step | undefined {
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
