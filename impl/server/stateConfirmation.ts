/**
 * # Confirming that a replica's state is current
 *
 * A replica queries where the logs of the others end. If a quorum of voters has not voted for its next operation, that
 * operation was not chosen before the query. Operations are executed in order, so its state then has every write that was
 * acknowledged by that time. This works on followers too, and writes nothing to the log.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { marshal, parse } from '../framework/marshal.ts';
import type { Servers } from '../network/servers.ts';
import type { Replica } from '../rsl/replica.ts';
import { COMPARISON_MESSAGE, type ComparisonMessage } from './comparisonMessages.ts';

/** Allows for an election, and for a follower that lags. */
const TIMEOUT_MS = 10_000;

/** Requests may be lost, so they are repeated at this interval. */
const POLL_MS = 50;

/** A round is one call of `confirm`. Answers go to all servers, so each round has a random id below this bound. */
const ROUNDS = 2 ** 48;

type Network = Pick<Servers, 'sendComparison' | 'onLogEndMessage'>;

export class StateConfirmation {
  readonly #replica: Replica;
  readonly #network: Network;
  /** False while the server waits for admission: it may have forgotten its votes. */
  #isServing = false;
  #isClosed = false;
  #round = 0;
  /** The first answer of each replica in this round, by its index. */
  readonly #logEnds = new Map<number, number>();

  constructor(replica: Replica, network: Network) {
    this.#replica = replica;
    this.#network = network;
  }

  /** Call before the replica's first step. */
  start(): void {
    this.#isServing = true;
    this.#network.onLogEndMessage = (server, bytes) => {
      const message = parse(COMPARISON_MESSAGE, bytes);
      if (message?.type === 'requestLogEnd') {
        this.#send({ type: 'logEnd', round: message.round, operation: this.#logEnd });
      } else if (message?.type === 'logEnd' && message.round === this.#round) {
        this.#record(this.#replica.membership.indices.get(server), message.operation);
      }
    };
  }

  /**
   * Resolves to true once the state has all writes that were acknowledged before this call, or to false after a
   * timeout. Calls must not overlap.
   */
  async confirm(): Promise<boolean> {
    this.#round = randomInt(1, ROUNDS);
    this.#logEnds.clear();
    const deadline = performance.now() + TIMEOUT_MS;
    while (!this.#isClosed && performance.now() < deadline) {
      if (this.#isServing) {
        this.#record(this.#replica.constants.index, this.#logEnd);
        if (this.#isCurrent) return true;
        this.#send({ type: 'requestLogEnd', round: this.#round });
      }
      await sleep(POLL_MS);
    }
    return false;
  }

  close(): void {
    this.#isClosed = true;
    this.#network.onLogEndMessage = () => {};
  }

  /** This replica has never voted for this operation or a later one. */
  get #logEnd(): number {
    const { highestVoted, logTruncationPoint } = this.#replica.acceptor;
    return Math.max(highestVoted + 1, logTruncationPoint);
  }

  get #isCurrent(): boolean {
    const { executor, membership } = this.#replica;
    const next = executor.operationsComplete;
    const confirming = [...this.#logEnds].filter(([, end]) => end <= next).map(([index]) => index);
    return membership.isQuorum(next, new Set(confirming));
  }

  #record(index: number | undefined, logEnd: number): void {
    if (index !== undefined && !this.#logEnds.has(index)) this.#logEnds.set(index, logEnd);
  }

  #send(message: ComparisonMessage): void {
    this.#network.sendComparison(marshal(COMPARISON_MESSAGE, message));
  }
}
