/**
 * # How long keys may be on their way
 *
 * The theorem of the original promises that every delegation lands, not when: whatever is sent
 * between hosts again and again is accepted at last. Here is a bound, from the parameters and from
 * what is under way when the network works again. It is no tight one; but a protocol that is not
 * live exceeds every bound.
 *
 * In what follows, a packet takes less than L, and a host that may do something of its own accord
 * begins within R and goes on until there is nothing more to do; P is the period after which
 * messages are sent again, and n the number of hosts.
 *
 * - *A look*: while something is not acknowledged, a host looks every P + R for what to send again.
 *   The first time may be later: it has set its alarm for P after the last time, and whatever its
 *   clock was set back by since then, B at most, has to pass once more: so within F = B + P + R.
 * - *A message* that is the first which its recipient has not acknowledged is noted with the next
 *   look, and with the one after that sent again, if it still is the first. It arrives within L, and
 *   the recipient has accepted nothing after what came before it: so it is accepted, and the
 *   acknowledgement is there within another L. That is M = 2(P + R) + 2L + R. While all that it
 *   waits for is room, a message is sent within R of the acknowledgement before it.
 * - *All messages* from one host to another take one M after the other: those that are not
 *   acknowledged, and those that are still to be sent. An order makes as many pieces as its range
 *   has entries, at most, and one if it has none; the newcomer's own key may be one more. An order
 *   that has been accepted may be waiting, too, and no other is given. Let m be the most that any
 *   host has for any other. So everything has landed within D = F + R + m·M.
 * - *A host beyond its budget* makes others wait until keys are deleted. What waits for it is
 *   not expected to land.
 * - *A client* asks some host, and is sent from one host to the next. From where a host has sent a
 *   key last, it was sent on only later: so once all keys have landed it takes n hosts at most, and
 *   one before them that never had the key. With each of them it takes the time until it asks again
 *   (A), since it may ask for more before its last acknowledgement has come (L), and then there and
 *   back (2L + R), twice if it is first told with which number to begin: that is C = A + 5L + 2R. It
 *   sets a key, and then gets it: 2(n + 1)C.
 */
import { plural } from '../../../impl/commandLine/counts.ts';
import { isOverBudget } from '../../../protocol/sht/budget.ts';
import type { Host } from '../../../protocol/sht/host.ts';
import type { Content, Message } from '../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { SimulatedClient } from '../../simulation/client.ts';
import type {
  BoundedLiveness,
  HealedConditions,
  LivenessCheck,
} from '../../simulation/liveness.ts';
import { Line } from './client.ts';
import { forgets, isNeverFull, isRoomy, type Names, type ShtConfig } from './configuration.ts';
import { keysOf } from './keys.ts';

/** How often the client asks again, in milliseconds. */
const PERIOD = 50;

/** Everything that is on its way lands, and a client who has never been there is served. */
export function expectAllLands(
  config: ShtConfig,
  names: Names,
  states: readonly Host[],
): BoundedLiveness<Message> {
  const begin = (healed: HealedConditions): LivenessCheck<Message> => {
    const bound = landingBound(states, healed);
    const unfinished = new Unfinished(states);
    const waitsFor = (): readonly string[] => unfinished.first;
    const landed = { bound, observe: () => {}, waitsFor };
    // Hosts in the original's way that have as many peers as they may do not listen to newcomers.
    if (!isRoomy(config) && !forgets(config)) {
      const law = 'once the network delivers, all that hosts hand on lands in time';
      return { law, ...landed };
    }
    const client = new Newcomer(config, names);
    // Its key may be on its way to a host that takes no more until it has room.
    const mayWait = (): boolean => !isNeverFull(config) && states.some(isOverBudget);
    return {
      law: 'once the network delivers, all that hosts hand on lands in time, and clients are served',
      ...landed,
      bound: bound + servingBound(states.length, healed),
      client,
      waitsFor: () => (client.waitsFor.length > 0 && !mayWait() ? client.waitsFor : waitsFor()),
    };
  };
  // Keys that are on their way to a host that is silent for ever are on their way for ever.
  return { silent: 0, begin };
}

const NOTHING: readonly never[] = [];

/** What hosts have not done yet. This is asked very often, and mostly nothing has changed. */
class Unfinished {
  readonly #states: readonly Host[];
  #host = 0;
  #state: Host | undefined;
  #found: readonly string[] = NOTHING;

  constructor(states: readonly Host[]) {
    this.#states = states;
  }

  /** Of one host that has something left to do; nothing if none has. */
  get first(): readonly string[] {
    if (this.#found.length > 0 && this.#states[this.#host] === this.#state) return this.#found;
    for (const [host, state] of this.#states.entries()) {
      this.#found = underWay(state, this.#states);
      if (this.#found.length === 0) continue;
      this.#host = host;
      this.#state = state;
      break;
    }
    return this.#found;
  }
}

/** What a host has not done yet, but for what waits until another host has room. */
function underWay(
  { constants, peers, orders, received }: Host,
  states: readonly Host[],
): readonly string[] {
  const { me } = constants;
  const isReady = (host: EndPoint): boolean =>
    !states.some((other) => other.constants.me === host && isOverBudget(other));
  const hosts = constants.hosts.filter(isReady);
  const waiting =
    received === undefined ? [] : [`${me}'s handling of the message that it has accepted`];
  const unacked = hosts.flatMap((host) => {
    const count = peers.get(host)?.unacked.length ?? 0;
    return count === 0
      ? []
      : [`${host}'s acknowledgement of ${plural(count, 'message')} from ${me}`];
  });
  return [
    ...waiting,
    ...orders
      .filter(({ recipient }) => isReady(recipient))
      .map(({ recipient }) => `${me}'s delegation of keys to ${recipient}`),
    ...unacked,
  ];
}

/** How long it takes until everything has landed, in milliseconds, as derived above. */
export function landingBound(
  states: readonly Host[],
  { latency: L, reaction: R, clocks }: HealedConditions,
): number {
  const { resendPeriod: P } = (states[0] as Host).constants.parameters;
  const setBack = states.map(({ resentAt }, place) => resentAt - (clocks[place] as number));
  const first = Math.max(0, ...setBack) + P + R;
  const message = 2 * (P + R) + 2 * L + R;
  return first + R + mostMessages(states) * message;
}

/** How many messages one host has for another, at most. */
function mostMessages(states: readonly Host[]): number {
  let most = 0;
  for (const { constants, peers, orders, table, received } of states) {
    const waiting = received?.msg.content.type === 'shard' ? table.size + 1 : 0;
    for (const host of constants.hosts) {
      let messages = (peers.get(host)?.unacked.length ?? 0) + waiting;
      for (const { range, recipient } of orders) {
        if (recipient === host) messages += table.within(range.low, range.high).size + 1;
      }
      most = Math.max(most, messages);
    }
  }
  return most;
}

/** How long it takes a client to be served after that, in milliseconds, as derived above. */
const servingBound = (
  hosts: number,
  { latency: L, reaction: R }: Pick<HealedConditions, 'latency' | 'reaction'>,
): number => 2 * (hosts + 1) * (PERIOD + 5 * L + 2 * R);

const VALUE = 'n';

/** Sets a key and then gets it, wherever it is sent, and asks again until it is answered. */
class Newcomer implements SimulatedClient<Message> {
  readonly name: EndPoint;
  wakeAt = 0;
  readonly #lines: ReadonlyMap<EndPoint, Line>;
  /** What it wants, one after the other, and whom it asks. */
  #wants: readonly Content[];
  #waitsFor: readonly string[];
  #host: EndPoint;

  constructor(config: ShtConfig, { hosts, newcomer }: Names) {
    const { keys, parameters, lastHost = parameters } = config;
    const key = keysOf(keys).at(-1) as bigint;
    // Every host takes it: the original says nothing to a value that is too long or does not fit.
    const isTaken = !parameters.compatible || isNeverFull(config);
    const longest = Math.min(parameters.maxValueBytes, lastHost.maxValueBytes);
    const value = isTaken ? VALUE.slice(0, longest) : undefined;
    this.name = newcomer;
    this.#lines = new Map(hosts.map((host) => [host, new Line(host)]));
    this.#wants = [
      { type: 'set', key, value },
      { type: 'get', key },
    ];
    this.#host = hosts.at(-1) as EndPoint;
    this.#waitsFor = this.#wants.map(({ type }) => `${newcomer}'s ${type}`);
  }

  get waitsFor(): readonly string[] {
    return this.#waitsFor;
  }

  act(now: number): readonly Packet<Message>[] {
    const { name: src } = this;
    const sends: Packet<Message>[] = [];
    for (const [dst, { heard }] of this.#lines) {
      if (heard === 0) continue;
      sends.push({ src, dst, msg: { type: 'ack', seqno: heard } });
    }
    const [content] = this.#wants;
    this.wakeAt = content === undefined ? Number.POSITIVE_INFINITY : now + PERIOD;
    if (content === undefined) return sends;
    const dst = this.#host;
    const line = this.#lines.get(dst) as Line;
    sends.push({ src, dst, msg: (line.underWay[0] ?? line.ask(content)).msg });
    return sends;
  }

  hear({ src, msg }: Packet<Message>, now: number): void {
    if (msg.type === 'beginAfter') {
      this.#lines.get(src)?.beginAfter(msg);
      this.wakeAt = now + 1;
    }
    if (msg.type !== 'single') return;
    const { content } = msg;
    const answered = this.#lines.get(src)?.hear(msg);
    if (answered === undefined) return;
    if (content.type === 'redirect') this.#host = content.owner;
    else this.#served();
    this.wakeAt = now + 1;
  }
  #served(): void {
    this.#wants = this.#wants.slice(1);
    this.#waitsFor = this.#waitsFor.slice(1);
  }
}
