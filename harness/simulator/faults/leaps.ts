/**
 * # Leaps
 *
 * No behaviour is long enough to count to 2^32. So a *leap* raises a counter to just below a *limit*, in a copy of a real
 * packet or in the clients' request ids. The next leap follows only when the description has counted past that limit.
 *
 * A raised packet may break the protocol's invariants, on which an implementation may rely. So a violation after a leap
 * only ends the behaviour, unless it is an overflow at a limit that the description itself has passed.
 */
import { showCount } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import {
  type BoundaryViolation,
  SystemViolation,
  WireViolation,
} from '../../../refinement/framework/violation.ts';
import type { SimulatedClient } from '../clients/client.ts';
import { isOfClass } from '../isOfClass.ts';
import { UnencodableError } from '../unencodableError.ts';
import type { SimWorld } from '../world.ts';
import type { Raise, SimPacket } from '../worldEvent.ts';
import { type Counter, type CountingPhase, counterName, mapNumbers, maximaOf } from './counters.ts';

const WIDTHS = [8, 16, 24, 32];

/** Where integers overflow, and round numbers at which a description may stop counting. */
const LIMITS = [
  ...WIDTHS.flatMap((bits) => [2 ** (bits - 1), 2 ** bits]),
  ...[50, 64, 100, 150, 200, 250, 500, 512, 1_000, 1_024, 4_096, 10_000, 1e6, 1e9],
].sort((a, b) => a - b);

export const MAX_LIMIT = Math.max(...LIMITS);

export const limitsAbove = ({ reached }: Counter): readonly number[] =>
  LIMITS.filter((limit) => limit > reached);

/** A leap ends at least this far below its limit. */
export const MARGIN = 2;
/** At most this many packets are raised for one limit. A host may ignore them, or be down. */
const MAX_COPIES = 20;
/** The time to pass a limit, as a number of the counter's increments, and at least in steps. */
const TIMEOUT_INCREMENTS = 30;
const MIN_TIMEOUT_STEPS = 200;
/** States that grow by more items per step than this grow with the counter, and not with the behaviour. */
const MAX_GROWTH_PER_STEP = 20;

export const timeoutStepsOf = ({ stepsPerIncrement }: Counter): number =>
  MIN_TIMEOUT_STEPS + TIMEOUT_INCREMENTS * stepsPerIncrement;

/** The first phase of a behaviour with leaps. */
export class LeapPhase<Payload, P extends SimPacket<Payload>> implements CountingPhase<Payload, P> {
  readonly maxSteps: number;
  counters: readonly Counter[] = [];
  readonly #world: SimWorld<Payload, P>;
  readonly #clients: readonly SimulatedClient<Payload>[];
  readonly #counter: Counter;
  readonly #timeoutSteps: number;
  /** The limits that the description has yet to pass. */
  #limits: readonly number[];
  #copies = 0;
  /** The latest leap of the clients' ids. */
  #requestLeap: Raise | undefined;
  /** The largest value of the counter that a host has sent. */
  #largest = 0;
  /** The step count and the size of the states when the latest limit was passed. */
  #latest = { step: 0, size: 0 };

  constructor(
    world: SimWorld<Payload, P>,
    clients: readonly SimulatedClient<Payload>[],
    counter: Counter,
  ) {
    this.#world = world;
    this.#clients = clients;
    this.#counter = counter;
    this.#limits = limitsAbove(counter);
    this.#timeoutSteps = timeoutStepsOf(counter);
    this.maxSteps = this.#timeoutSteps * this.#limits.length;
  }

  isDone(): boolean {
    return this.#limits.length === 0 || this.#stepsSinceLimit > this.#timeoutSteps;
  }

  get #stepsSinceLimit(): number {
    return this.#world.seen.steps - this.#latest.step;
  }

  observe(packet: P): P | undefined {
    const world = this.#world;
    const { field } = this.#counter;
    const [limit] = this.#limits;
    if (limit === undefined) return undefined;
    const message = world.messageOf(packet.msg);
    const maxima = maximaOf(message);
    if (!world.names.includes(packet.src)) {
      if (maxima.has(field)) this.#observeRequest(maxima.get(field) ?? 0, limit);
      return undefined;
    }
    for (const [other, value] of maxima)
      if (counterName(other) === counterName(field)) this.#largest = Math.max(this.#largest, value);
    if (this.#copies > 0 && this.#largest > limit) {
      this.#pass(limit);
      return undefined;
    }
    const from = maxima.get(field);
    if (!from || !world.names.includes(packet.dst) || this.#copies === MAX_COPIES) return undefined;
    // The remainder is kept, because a view or a ballot often names its leader in that way.
    const to = limit - MARGIN - ((limit - MARGIN - from) % world.names.length);
    if (this.#largest > limit - MARGIN - world.names.length) return undefined;
    this.#copies++;
    const raised = mapNumbers(message, (value, at) =>
      at === field && value === from ? to : value,
    );
    const payload = world.payloadOf(raised);
    return payload && world.send(packet.src, packet.dst, payload, { field, to, limit });
  }

  /** A client makes its next request only after a reply. So the description has served the ids before `id`. */
  #observeRequest(id: number, limit: number): void {
    if (id > limit + 1) this.#pass(limit);
    const { field } = this.#counter;
    const [next] = this.#limits;
    if (next === undefined || this.#requestLeap?.limit === next) return;
    this.#requestLeap = { field, to: next - MARGIN, limit: next };
    this.#world.raises.push(this.#requestLeap);
    for (const client of this.#clients) client.skipTo?.(this.#requestLeap.to);
  }

  raiseIn(request: Payload): Raise | undefined {
    const leap = this.#requestLeap;
    const to = Math.max(...maximaOf(this.#world.messageOf(request)).values());
    return leap && to >= leap.to ? { ...leap, to } : undefined;
  }

  #pass(limit: number): void {
    const size = sizeOf(this.#world.monitor.states);
    const hasGrown = size - this.#latest.size > MAX_GROWTH_PER_STEP * this.#stepsSinceLimit;
    this.#limits = hasGrown ? [] : this.#limits.slice(1);
    if (hasGrown) return;
    this.#latest = { step: this.#world.seen.steps, size };
    this.#copies = 0;
    this.counters = [{ ...this.#counter, reached: limit + 1 }];
  }
}

/** The number of items, characters and bytes in a value. */
export function sizeOf(value: unknown): number {
  if (typeof value === 'string' || ArrayBuffer.isView(value)) return Object(value).length;
  if (typeof value !== 'object' || value === null) return 1;
  const items = Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.values(value);
  return items.reduce((sum: number, item) => sum + sizeOf(item), 1);
}

export const formatRaise = ({ field, to }: Raise): string =>
  `\`${field}\` raised to ${showCount(to)}`;

const CARRIES_REQUESTS = 'the wire format carries every request id';

/** Turns an error of the user's functions in a behaviour with large numbers into a violation, if it is due to them. */
export function errorAsViolation(
  error: unknown,
  { raises, seen }: Pick<SimWorld<unknown>, 'raises' | 'seen'>,
): unknown {
  if (!isOfClass(error, UsageError)) return error;
  const location = { host: 'a client', step: seen.steps, action: 'sends' };
  const failed = error.message;
  if (isOfClass(error, UnencodableError))
    return new WireViolation(location, { failed: CARRIES_REQUESTS, because: [{ failed }] });
  return raises.length > 0 ? new SystemViolation(location, { failed }) : error;
}

/** Returns a violation that has followed these leaps, with an explanation, if it counts. */
export function violationAfterLeaps(
  violation: BoundaryViolation | undefined,
  raises: readonly Raise[],
): BoundaryViolation | undefined {
  if (violation === undefined || raises.length === 0) return violation;
  if (violation.reason.failed === CARRIES_REQUESTS) return violation;
  if (!['B0', 'B1', 'B5'].includes(violation.boundary)) return undefined;
  const overflow = overflowIn(violation);
  // Another number may be the distance that a leap has covered, which no real behaviour has.
  const isCounter = ({ to }: Raise): boolean =>
    overflow !== undefined && overflow.value >= to && overflow.value < to + MAX_COUNTED;
  const raise = raises.findLast(({ limit }) => overflow?.limits.includes(limit));
  if (raise === undefined || !raises.some(isCounter)) return undefined;
  return violation.withDetails([
    `    leap      ${formatRaise(raise)}, since it had kept growing in a long behaviour.`,
    `              The description counts on to ${showCount(raise.limit)}, where the implementation overflows.`,
    '              If the number cannot grow so large, state its bound in `invariants`.',
  ]);
}

/** No counter grows by this much after a leap. */
const MAX_COUNTED = 10_000;

/** What the methods of a Buffer throw for a number that does not fit. */
const OUT_OF_RANGE = /"value" is out of range\. .*? and <= (\d+)\. Received ([\d_]+)/;

/** Returns the number that the implementation should have had, and the limits at which it may have wrapped. */
function overflowIn({ clause, difference }: BoundaryViolation) {
  const [, max, received] = OUT_OF_RANGE.exec(clause) ?? [];
  if (received !== undefined)
    return { value: Number(received.replaceAll('_', '')), limits: [Number(max) + 1] };
  const { expected, actual } = difference ?? {};
  if (!isInteger(expected) || !isInteger(actual)) return undefined;
  const wrapsAt = (limit: number, wrap: (value: bigint) => bigint): readonly number[] => {
    // A step that the description cannot explain may be compared with the state before it.
    const value = Number(expected) === limit - 1 ? limit : expected;
    return value >= limit && wrap(BigInt(value)) === BigInt(actual) ? [limit] : [];
  };
  const limits = WIDTHS.flatMap((bits) => [
    ...wrapsAt(2 ** bits, (value) => BigInt.asUintN(bits, value)),
    ...wrapsAt(2 ** (bits - 1), (value) => BigInt.asIntN(bits, value)),
  ]);
  return { value: Number(expected), limits };
}

const isInteger = (value: unknown): value is number | bigint =>
  Number.isInteger(value) || typeof value === 'bigint';
