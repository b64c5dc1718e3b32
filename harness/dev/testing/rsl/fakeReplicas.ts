/**
 * # Fake replicas
 *
 * Models a replicated service as far as a client can observe it. The leader executes each new request once, and caches
 * only the client's latest reply. Followers queue the requests that they receive, in case they become the leader.
 */
import { readU64, u64 } from '../../../../spec/framework/bytes.ts';
import type { VirtualTimers } from '../../../simulator/clients/virtualTimers.ts';
import { Random } from '../../../simulator/random.ts';
import { TimedConnections } from '../hosts/timedConnections.ts';

const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

/** The default reply to a request. */
export const replyTo = (request: string): string => `reply to ${request}`;

export const replyMessage = (number: number, reply: string): Uint8Array =>
  Buffer.from(u64(6) + u64(number) + u64(reply.length) + reply, 'latin1');

interface ClientRequest {
  readonly number: number;
  readonly request: string;
}

interface ExecutedRequest extends ClientRequest {
  readonly reply: string;
}

interface Replica {
  /** Requests not yet processed. Only the leader executes them. */
  received: ClientRequest[];
  /** The number of entries of the shared log that it has executed. */
  executed: number;
  paused: boolean;
}

const INITIAL_REPLICA = { executed: 0, paused: false };

/** Includes servers that join later. */
const MAX_SERVERS = 32;

interface FakeOptions {
  readonly servers: number;
  /** True if all replicas reply, as in IronFleet; false if only the leader does. */
  readonly allReply: boolean;
  /** The maximum message delay, in milliseconds. */
  readonly delay: number;
  /** Computes the reply, once for each executed request. Defaults to {@link replyTo}. */
  readonly answer?: (request: string) => string;
}

/** A request that the client wrote to a connection. */
export interface SentRequest extends ClientRequest {
  readonly server: number;
  readonly connection: number;
}

/** The replicas, and their connections with the only client. */
export class FakeReplicas extends TimedConnections {
  /** The executed requests, in order. */
  readonly log: ExecutedRequest[] = [];
  readonly sent: SentRequest[] = [];
  /** Called with each request that the client writes to a connection. */
  onSent: (sent: SentRequest) => void = () => {};
  /** Called with the sequence number of each reply, just before the client receives it. */
  onReply: (number: number) => void = () => {};
  /** Called with the sequence numbers of each executed request and of its predecessor. */
  onExecuted: (number: number, before: number) => void = () => {};
  readonly #options: FakeOptions;
  readonly #random: Random;
  readonly #replicas: readonly Replica[];
  /** The number of membership changes so far. */
  #changes = 0;
  #leader: number | undefined = 0;

  constructor(options: FakeOptions, timers: VirtualTimers, seed: number) {
    const random = new Random(seed);
    super(
      { timers, random, delay: options.delay },
      {
        names: Array.from({ length: MAX_SERVERS }, (_, server) => `server ${server}`),
        founders: options.servers,
        sent: (server, message) => {
          const connection = this.generationOf(server) ?? 0;
          const sent = { server, connection, ...parseRequest(message) };
          this.sent.push(sent);
          this.onSent(sent);
        },
        arrived: (server, message) => {
          this.#replica(server).received.push(parseRequest(message));
          this.#processRequests(server);
        },
      },
    );
    this.#options = options;
    this.#random = random;
    this.#replicas = Array.from({ length: MAX_SERVERS }, () => ({
      ...INITIAL_REPLICA,
      received: [],
    }));
  }

  /** Changes the membership and notifies the client. New members start out down. */
  reconfigure(members: readonly number[]): void {
    this.changeMembers({ number: ++this.#changes, hosts: members });
  }

  /** Makes all replicas reject the client from now on. */
  rejectClient(reason: string): void {
    for (const server of this.names.keys()) this.deliverHello(server, { refusal: reason });
  }

  /** Restarts a replica, which loses its queued requests and its position in the log. */
  restart(server: number): void {
    this.disconnect(server);
    Object.assign(this.#replica(server), INITIAL_REPLICA, { received: [] });
  }

  /** Pass `undefined` for no leader. */
  setLeader(leader: number | undefined): void {
    this.#leader = leader;
    if (leader !== undefined) this.#processRequests(leader);
  }

  /** A paused replica queues requests but does not process them. */
  pause(server: number, paused: boolean): void {
    this.#replica(server).paused = paused;
    if (!paused) this.#processRequests(server);
  }

  #replica(server: number): Replica {
    const replica = this.#replicas[server];
    if (replica === undefined) throw new Error(`there is no server ${server}`);
    return replica;
  }

  #processRequests(server: number): void {
    const replica = this.#replica(server);
    if (replica.paused) return;
    if (server !== this.#leader) {
      // A follower may lag: it catches up with the log only half of the time.
      if (this.#random.happens(0.5)) replica.executed = this.log.length;
      this.#answerSettled(server);
      return;
    }
    replica.executed = this.log.length;
    for (let next = replica.received.shift(); next; next = replica.received.shift()) {
      const latest = this.log.at(-1);
      if (latest !== undefined && latest.number >= next.number) {
        this.#reply(server, latest);
        continue;
      }
      this.onExecuted(next.number, latest?.number ?? -1);
      const { allReply, answer = replyTo } = this.#options;
      const executed = { ...next, reply: answer(next.request) };
      this.log.push(executed);
      for (const other of allReply ? this.names.keys() : [server]) {
        if (!this.#replica(other).paused) this.#reply(other, executed);
      }
    }
    replica.executed = this.log.length;
  }

  /** A follower answers requests up to the latest that it has executed with that cached reply. The rest stay queued. */
  #answerSettled(server: number): void {
    const replica = this.#replica(server);
    const latest = this.log[replica.executed - 1];
    if (latest === undefined) return;
    const pending: ClientRequest[] = [];
    for (const each of replica.received.splice(0)) {
      if (each.number <= latest.number) this.#reply(server, latest);
      else pending.push(each);
    }
    replica.received.push(...pending);
  }

  #reply(server: number, { number, reply }: ExecutedRequest): void {
    this.reply(server, replyMessage(number, reply), () => this.onReply(number));
  }
}

function parseRequest(message: Uint8Array): ClientRequest {
  const text = toText(message);
  const number = Number(readU64(text, 8));
  const request = text.slice(24);
  if (text !== u64(0) + u64(number) + u64(request.length) + request) {
    throw new Error('the client sent a message that is not a request');
  }
  return { number, request };
}
