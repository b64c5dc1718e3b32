/**
 * # The simulated client of a described system
 *
 * The client has one request outstanding at a time. It sends the request to the host that replied last, then retries
 * the hosts in turn, with back-off, until it receives a reply.
 */

import { fromJson } from '../../../impl/framework/json.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { SimulatedClient } from '../../simulator/clients/client.ts';
import type { Random } from '../../simulator/random.ts';
import {
  type ClientsProgress,
  type CompiledClients,
  isAnswer,
  randomRequest,
} from '../compile/clients.ts';

const INITIAL_TIMEOUT_MS = 100;
const MAX_TIMEOUT_MS = 200;
/** The longest pause between a reply and the next request. */
const MAX_THINK_TIME_MS = 20;

export class RetryingClient implements SimulatedClient<AnyMessage> {
  readonly name: string;
  wakeAt: number;
  /** The number of requests that have been answered. */
  replyCount = 0;
  /** While true, the client only completes its open request. */
  isIdle = false;
  readonly #clients: CompiledClients;
  readonly #hosts: readonly string[];
  readonly #random: Random;
  #id: number;
  #request: AnyMessage | undefined;
  /** The index of the host to try next. */
  #nextHost: number;
  #timeoutMs = INITIAL_TIMEOUT_MS;

  constructor(
    name: string,
    clients: CompiledClients,
    hosts: readonly string[],
    random: Random,
    progress?: ClientsProgress[string],
  ) {
    this.#id = progress?.id ?? 0;
    this.#request = progress?.isOpen ? (fromJson(progress.request) as AnyMessage) : undefined;
    this.name = name;
    this.#clients = clients;
    this.#hosts = hosts;
    this.#random = random;
    this.#nextHost = random.below(hosts.length);
    this.wakeAt = random.below(50);
  }

  act(now: number): readonly Packet<AnyMessage>[] {
    const random = this.#random;
    if (this.isIdle && this.#request === undefined) {
      this.wakeAt = now + MAX_TIMEOUT_MS;
      return [];
    }
    this.#request ??= randomRequest(this.#clients, ++this.#id, random);
    const dst = this.#hosts[this.#nextHost] as string;
    this.#nextHost = (this.#nextHost + 1) % this.#hosts.length;
    this.wakeAt = now + 1 + random.below(this.#timeoutMs);
    this.#timeoutMs = Math.min(2 * this.#timeoutMs, MAX_TIMEOUT_MS);
    return [{ src: this.name, dst, msg: this.#request }];
  }

  skipTo(id: number): void {
    this.#id = Math.max(this.#id, id - 1);
  }

  hear({ src, msg }: Packet<AnyMessage>, now: number): void {
    if (this.#request === undefined || !isAnswer(this.#clients, msg, this.#request)) return;
    this.#request = undefined;
    this.#nextHost = Math.max(0, this.#hosts.indexOf(src));
    this.#timeoutMs = INITIAL_TIMEOUT_MS;
    this.replyCount++;
    this.wakeAt = now + 1 + this.#random.below(MAX_THINK_TIME_MS);
  }
}
