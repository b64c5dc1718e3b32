/**
 * # Running replicas compare their replies and states
 *
 * All replicas execute the same log. They still diverge if the service is not deterministic, if its code
 * differs between them, or if memory is corrupted.
 *
 * So once a second the leader announces a *round* at the next operation that it will propose. The announcement overtakes
 * that proposal. A replica that reaches the operation sends all others the checksum of its replies since its previous
 * round. In some rounds it also takes a snapshot, reads it between requests, and sends its checksum. `divergence.ts`
 * compares the checksums.
 *
 * This runs beside the replica, and changes nothing in it. A lost message only leaves a replica out of a round.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { chunksChecksum, extendChecksum, stateChecksum } from '../apps/checksum.ts';
import type { Service } from '../apps/service.ts';
import { type CodecValue, marshal, parse, taggedUnion, u64 } from '../framework/marshal.ts';
import type { Transport } from '../network/transport.ts';
import { messageOf } from '../trace/traceFile.ts';
import { DivergenceDetector } from './divergence.ts';

const MESSAGE = taggedUnion({
  compareReplies: { operation: u64 },
  /** Replies are compared in such a round, too. */
  compareStates: { operation: u64 },
  replies: { from: u64, to: u64, checksum: u64 },
  /** A state is the result of all operations before `to`, so `from` is 0. */
  states: { from: u64, to: u64, checksum: u64 },
});

type ComparisonMessage = CodecValue<typeof MESSAGE>;

export const ROUND_INTERVAL_MS = 1000;

/** After this time without a round, any replica announces one. An idle service may have no leader. */
const LEADERLESS_INTERVAL_MS = 2500;

/** A lagging replica remembers this many rounds that it has not reached. */
const PENDING_ROUNDS = 16;

/** States are compared so rarely that it takes this share of a replica's time. */
const STATE_TIME_SHARE = 0.005;

/** A step counts as at most this long, so that one stall of the process does not delay the next comparison for minutes. */
const COUNTED_STEP_MS = 10;

/** `serialize` blocks the replica. For a longer state, clients would notice that. */
const BLOCKING_STATE_BYTES = 4 * 1024 * 1024;

/** The part of a replica that the comparison uses. */
interface ComparedReplica {
  readonly constants: { readonly me: EndPoint };
  readonly observer: { executed?(checksum: number): void };
  readonly executor: { readonly app: Service; readonly operationsComplete: number };
  readonly proposer: { readonly nextOperation: number };
  readonly leads: boolean;
}

interface ComparisonNetwork extends Pick<Transport, 'service' | 'reached'> {
  sendComparison(message: Uint8Array): void;
  onComparison: (server: EndPoint, message: Uint8Array) => void;
}

export class ReplicaComparison {
  readonly #replica: ComparedReplica;
  readonly #network: ComparisonNetwork;
  readonly #warn: (warning: string) => void;
  readonly #detector: DivergenceDetector;
  /** For each operation with a round that this replica has yet to reach, whether it compares states. */
  readonly #rounds = new Map<number, boolean>();
  #lastRoundAt = performance.now();
  /** The replies since this replica's last round. */
  #replies = { from: 0, to: 0, checksum: 0 };
  #nextStatesAt = 0;
  /** False while a checksum is computed, and for ever after a failure. */
  #canReadState = true;
  readonly #roundTimer: NodeJS.Timeout;
  #stepTimer: NodeJS.Timeout | undefined;

  constructor(
    replica: ComparedReplica,
    network: ComparisonNetwork,
    warn: (warning: string) => void,
  ) {
    this.#replica = replica;
    this.#network = network;
    this.#warn = warn;
    this.#detector = new DivergenceDetector(replica.constants.me, network, warn);
    this.#roundTimer = setInterval(() => this.#tick(), ROUND_INTERVAL_MS);
    replica.observer.executed = (checksum) => this.#onExecuted(checksum);
    network.onComparison = (server, bytes) => {
      const message = parse(MESSAGE, bytes);
      if (message !== undefined) this.#receive(server, message);
    };
    // Finds out now whether the state is too long, while no client waits for this replica.
    if (isBlocking(replica.executor.app) && network.service.servers.length > 1) this.#readState();
  }

  get health(): DivergenceDetector['health'] {
    return this.#detector.health;
  }

  close(): void {
    clearInterval(this.#roundTimer);
    clearTimeout(this.#stepTimer);
    this.#network.onComparison = () => {};
  }

  #onExecuted(checksum: number): void {
    const to = this.#replica.executor.operationsComplete;
    // Recovery and state transfers skip operations.
    if (this.#replies.to !== to - 1) this.#replies = { from: to - 1, to, checksum: 0 };
    this.#replies.to = to;
    this.#replies.checksum = extendChecksum(this.#replies.checksum, checksum);
    this.#joinRound();
  }

  #tick(): void {
    this.#detector.checkIncomplete();
    const { leads, proposer, executor } = this.#replica;
    const now = performance.now();
    const isDue = leads || now - this.#lastRoundAt >= LEADERLESS_INTERVAL_MS;
    if (!isDue || this.#network.reached.size === 0) return;
    this.#broadcast({
      type: this.#canReadState && now >= this.#nextStatesAt ? 'compareStates' : 'compareReplies',
      operation: Math.max(leads ? proposer.nextOperation : 0, executor.operationsComplete),
    });
  }

  #broadcast(message: ComparisonMessage): void {
    this.#network.sendComparison(marshal(MESSAGE, message));
    this.#receive(this.#replica.constants.me, message);
  }

  #receive(server: EndPoint, message: ComparisonMessage): void {
    if ('checksum' in message) {
      this.#detector.add(server, message);
      return;
    }
    const rounds = this.#rounds;
    const { type, operation } = message;
    if (operation < this.#replica.executor.operationsComplete) return;
    this.#lastRoundAt = performance.now();
    rounds.set(operation, type === 'compareStates' || rounds.get(operation) === true);
    if (rounds.size > PENDING_ROUNDS) rounds.delete(Math.min(...rounds.keys()));
    this.#joinRound();
  }

  /** Sends this replica's checksums, if there is a round at its current operation. */
  #joinRound(): void {
    const operation = this.#replica.executor.operationsComplete;
    const comparesStates = this.#rounds.get(operation);
    if (comparesStates === undefined) return;
    this.#rounds.delete(operation);
    const replies = this.#replies;
    this.#replies = { from: operation, to: operation, checksum: 0 };
    if (replies.from < replies.to) this.#broadcast({ type: 'replies', ...replies });
    if (comparesStates && this.#canReadState) this.#readState();
  }

  /** Computes the checksum of the current state in steps, between which the replica runs, and sends it. */
  #readState(): void {
    const { app, operationsComplete: to } = this.#replica.executor;
    let steps: Iterator<unknown, number> | undefined;
    let count = 0;
    let busyMs = 0;
    const step = (): void => {
      const startedAt = performance.now();
      let result: IteratorResult<unknown, number>;
      try {
        steps ??= beginChecksum(app);
        result = steps.next();
      } catch (error) {
        this.#warn(
          `Only the replies of this replica are compared with the others, not its state: ${messageOf(error)}`,
        );
        return;
      }
      count++;
      busyMs += performance.now() - startedAt;
      if (!result.done) {
        this.#stepTimer = setTimeout(step, 0);
        return;
      }
      this.#canReadState = true;
      this.#nextStatesAt = startedAt + Math.min(busyMs, count * COUNTED_STEP_MS) / STATE_TIME_SHARE;
      this.#broadcast({ type: 'states', from: 0, to, checksum: result.value >>> 0 });
    };
    this.#canReadState = false;
    step();
  }
}

const isBlocking = (app: Service): boolean =>
  app.snapshot === undefined && app.checksumInSteps === undefined;

function beginChecksum(app: Service): Iterator<unknown, number> {
  if (!isBlocking(app)) return stateChecksum(app);
  const state = app.serialize();
  if (state.length <= BLOCKING_STATE_BYTES) return chunksChecksum([state].values());
  throw new RangeError(
    `it exceeds ${BLOCKING_STATE_BYTES} bytes, and serialize blocks the server; give the service a method snapshot`,
  );
}
