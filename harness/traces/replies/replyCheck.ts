/**
 * # Linearizability of the replies in traces
 *
 * Real servers have too many concurrent calls to track all their orders, as the check of simulated ones does.
 * But one order is enough, and the traces show which is likely. So this check follows that (`hintedOrder.ts`), in time
 * linear in the calls. Only if it fails are all orders searched (`allOrders.ts`), and only that search refuses a reply.
 *
 * A hint is final once its call is answered, so the check lags behind the oldest open call.
 */
import { HandlerError } from '../../../protocol/framework/described/handlerArguments.ts';
import { formatThrown } from '../../../protocol/framework/described/handlerRunner.ts';
import type { ClientSpec, SequentialSpec } from '../../../refinement/framework/clientCalls.ts';
import { PacketSet } from '../../../refinement/framework/packetSet.ts';
import { CLIENTS, HAS_ORDER } from '../../../refinement/framework/viewRefinement.ts';
import { type StepLocation, SystemViolation } from '../../../refinement/framework/violation.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { fingerprint } from '../../../spec/framework/support/fingerprint.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { clause, describeNonBoolean, type Violation } from '../../../spec/framework/verdict.ts';
import { searchAllOrders } from './allOrders.ts';
import { asHandled, HINTS, HintedOrder } from './hintedOrder.ts';
import type { TracedCall, TraceLine } from './tracedCall.ts';

/** The check stops waiting for a reply after this many events. */
const MAX_LAG = 16_384;

/** After a failure the check starts over, but only once the calls have grown by this factor. So it stays linear. */
const RETRY_GROWTH = 1.5;

/** Its location is that of the reply, which may lie before the latest step. */
export class ReplyViolation extends SystemViolation {}

interface Client {
  latest: TracedCall;
  /** All its unanswered calls. It has abandoned those other than the latest. */
  open: readonly TracedCall[];
}

export class ReplyCheck {
  /** The line that is being checked. */
  line: TraceLine = { path: '', line: 0 };
  /** The line of the reply that was refused, if any. */
  refusedAt: TraceLine | undefined;
  readonly #machine: SequentialSpec;
  readonly #answers: ClientSpec['answers'];
  readonly #read: (bytes: Uint8Array) => AnyMessage;
  readonly #calls: TracedCall[] = [];
  readonly #clients = new Map<string, Client>();
  /** A request that a client repeats, even after later ones, is no new call. */
  readonly #requests = new PacketSet();
  /** The open calls that the check waits for, oldest first. */
  readonly #awaited = new Set<TracedCall>();
  #time = 0;
  #location: StepLocation = { host: 'the system', step: 0, action: 'is checked' };
  #order: HintedOrder | undefined;
  /** The calls that have got a reply since the last check. */
  #answered: TracedCall[] = [];
  #retryAt = 0;
  /** A call that no hint explains, while the search over all orders is undecided. */
  #suspect: TracedCall | undefined;
  #isAmbiguous = false;

  constructor({ machine, answers }: ClientSpec, read: (bytes: Uint8Array) => AnyMessage) {
    const handle: SequentialSpec['handle'] = (state, request) =>
      machine.handle(deepFreeze(state), request);
    this.#machine = { initial: machine.initial, handle };
    this.#answers = answers;
    this.#read = read;
  }

  /** Describes what the check has given up on, if anything. */
  get unchecked(): string | undefined {
    if (this.#isAmbiguous)
      return 'some replies to clients, because `answers` matches one to several calls';
    if (this.#suspect === undefined) return undefined;
    const [, { path, line } = this.line] = this.#suspect.sentAt ?? [];
    return (
      `the replies to clients from ${path}, line ${line} on. There ${formatCall(this.#suspect)}, which does not fit `
      + 'the order in which hosts handled the calls, and there are too many other orders'
    );
  }

  /** True if these bytes are a new request of a client that still waits for a reply. */
  isEarly(client: string, bytes: Uint8Array): boolean {
    const latest = this.#clients.get(client)?.latest;
    if (latest === undefined || latest.reply !== undefined) return false;
    return !this.#requests.has(fingerprint([client, this.#read(bytes)]));
  }

  /** A host has received these bytes from a client. */
  received(client: string, bytes: Uint8Array): void {
    const request = deepFreeze(this.#read(bytes));
    if (!this.#requests.add(fingerprint([client, request]))) return;
    const call = { client, request, invoked: this.#time++, completed: Number.POSITIVE_INFINITY };
    const { open = [] } = this.#clients.get(client) ?? {};
    this.#clients.set(client, { latest: call, open: [...open, call] });
    this.#calls.push(call);
    this.#awaited.add(call);
  }

  /** A packet has changed a host's state. A message that names a client probably forwards its request. */
  handled({ src, msg }: Packet<unknown>): void {
    const call = this.#clients.get(src)?.open.findLast(({ request }) => equal(request, msg));
    if (call !== undefined) call.handled = this.#time++;
    for (const field of Object.values(msg as AnyMessage)) {
      const forwarded = this.#clients.get(field as string)?.latest;
      if (forwarded && forwarded.reply === undefined) forwarded.handled ??= this.#time++;
    }
  }

  /** The protocol has sent a packet, whether or not it arrives. */
  sent({ dst, msg }: Packet<unknown>, location: StepLocation): void {
    const client = this.#clients.get(dst);
    if (client === undefined) return;
    this.#location = location;
    const reply = msg as AnyMessage;
    const { latest, open } = client;
    const candidates = latest.reply && !equal(latest.reply, reply) ? [...open, latest] : open;
    const [call, other] = candidates.filter(({ request }) => this.#isAnswer(reply, request));
    this.#isAmbiguous ||= other !== undefined;
    if (call === undefined) return;
    if (call.reply === undefined) {
      call.reply = reply;
      call.completed = this.#time++;
    } else call.otherReply = reply;
    call.sentAt = [location, this.line];
    client.open = open.filter((each) => each !== call);
    this.#awaited.delete(call);
    this.#answered.push(call);
  }

  /** Throws a violation if no order explains the replies so far. Unless `isLast`, it may leave some for later. */
  check(isLast = false): void {
    if (this.#isAmbiguous || (this.#answered.length === 0 && !isLast)) return;
    const violation = this.#guarded(() => this.#findViolation(isLast));
    if (violation !== undefined) throw this.#violation(violation);
  }

  #findViolation(isLast: boolean): Violation | undefined {
    const until = isLast ? this.#time : this.#oldestAwaited();
    const order = this.#order;
    const answered = this.#answered;
    this.#answered = [];
    if (order && answered.every((call) => order.allows(call))) {
      const mayWait = !isLast && this.#awaited.size > 0 && until - order.time < order.backlog;
      if (mayWait || order.extend(until)) return undefined;
    }
    this.#order = undefined;
    if (!isLast && this.#calls.length < this.#retryAt) return undefined;
    this.#retryAt = order ? RETRY_GROWTH * this.#calls.length : 0;
    const orders = HINTS.map((hint) => new HintedOrder(this.#machine, this.#calls, hint));
    this.#order = orders.find((each) => each.extend(until));
    this.#suspect = undefined;
    if (this.#order !== undefined) return undefined;
    this.#retryAt = RETRY_GROWTH * this.#calls.length;
    const outcome = searchAllOrders(this.#machine, this.#calls);
    if (outcome === 'unsure') this.#suspect = orders.sort((a, b) => b.time - a.time)[0]?.unplaced;
    if (typeof outcome === 'string') return undefined;
    [this.#location, this.refusedAt] = outcome.sentAt ?? [this.#location, this.line];
    const lines = this.#formatConflict(outcome);
    return clause(HAS_ORDER, { details: () => lines });
  }

  #oldestAwaited(): number {
    for (const call of this.#awaited) {
      if (this.#time - call.invoked < MAX_LAG) return call.invoked;
      this.#awaited.delete(call);
    }
    return this.#time;
  }

  /** Follows the order of handling. `after` is the last call before which the reply was possible. */
  #formatConflict(failing: TracedCall): readonly string[] {
    const machine = this.#machine;
    const earlier = this.#calls.filter(
      (call) => call.reply && asHandled(call) < asHandled(failing),
    );
    const isPossible = (state: unknown): boolean =>
      equal(machine.handle(state, failing.request).reply, failing.reply);
    let state = machine.initial;
    let after: TracedCall | undefined;
    for (const call of earlier.sort((a, b) => asHandled(a) - asHandled(b))) {
      if (isPossible(state)) after = call;
      ({ state } = machine.handle(state, call.request));
    }
    const reply = `reply     ${formatCall(failing)}`;
    if (isPossible(state)) return [reply];
    return [
      reply,
      ...(after ? [`after     ${formatCall(after)}`] : []),
      `possible  ${show(machine.handle(state, failing.request).reply)}`,
    ];
  }

  #isAnswer(reply: AnyMessage, request: AnyMessage): boolean {
    return this.#guarded(() => {
      const isAnswer = this.#answers(reply, request);
      if (typeof isAnswer === 'boolean') return isAnswer;
      throw new HandlerError(`\`answers\` ${describeNonBoolean(isAnswer)}`);
    });
  }

  /** Reports an error in the description's functions as a violation. */
  #guarded<Result>(call: () => Result): Result {
    try {
      return call();
    } catch (thrown) {
      throw this.#violation({ failed: formatThrown(thrown) });
    }
  }

  #violation(cause: Violation): ReplyViolation {
    return new ReplyViolation(this.#location, { failed: CLIENTS, because: [cause] });
  }
}

const formatCall = ({ client, request, reply, otherReply }: TracedCall): string =>
  `${client} gets ${show(reply)}${otherReply ? `, and then ${show(otherReply)},` : ''} for ${show(request)}`;
