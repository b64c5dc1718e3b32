/**
 * # Steps of the description alone
 *
 * They show what the description would do with a counter's values, without running the implementation.
 */
import { type StepInput, stepsOf } from '../../../protocol/framework/steps.ts';
import type { SimWorld } from '../world.ts';
import type { SimPacket } from '../worldEvent.ts';
import { mapNumbers } from './counters.ts';

type Protocol = SimWorld<unknown>['protocol'];

export interface ModelInput extends StepInput<unknown> {
  readonly state: unknown;
}

/** The input of a host's next step, as the description sees it. */
export const inputOf = <Payload, P extends SimPacket<Payload>>(
  world: SimWorld<Payload, P>,
  host: number,
  packet: P | undefined,
  now: number,
): ModelInput => ({
  state: world.stateOf(host),
  packet: packet && { src: packet.src, dst: packet.dst, msg: world.messageOf(packet.msg) },
  now,
});

export function numbersIn(data: unknown): readonly number[] {
  const numbers: number[] = [];
  mapNumbers(data, (value) => numbers.push(value));
  return numbers;
}

/** For each action, the states and the packets of its steps. */
export const resultsOf = ({ actions }: Pick<Protocol, 'actions'>, input: ModelInput) =>
  actions.map((action) =>
    [...stepsOf(action, input.state, input)].map((step) => [step.state, step.sends]),
  );

export const numbersAfter = (protocol: Pick<Protocol, 'actions'>, input: ModelInput) =>
  input.state === undefined ? [] : numbersIn(resultsOf(protocol, input));

/**
 * Returns true if an invariant keeps the counter below the limit. A host overflows in the very step that would violate
 * it, and B1 is checked first. Shifting downwards shows that the shift itself breaks no invariant.
 */
export function invariantsExclude(
  world: Pick<SimWorld<unknown>, 'names' | 'stateOf' | 'invariantsHoldAfter'>,
  isCounter: (value: number) => boolean,
  limit: number,
): boolean {
  const { names } = world;
  const values = numbersIn(names.map((_, host) => world.stateOf(host))).filter(isCounter);
  const shift = names.length * Math.ceil((limit - Math.max(...values)) / names.length);
  const holdAfter = (change: number): boolean =>
    world.invariantsHoldAfter(
      <Data>(data: Data) =>
        mapNumbers(data, (value) => (isCounter(value) ? value + change : value)) as Data,
    );
  return shift > 0 && holdAfter(-shift) && !holdAfter(shift);
}

/** A step is repeated for each value in this range, if its input has few numbers. */
const SCANNED = { from: 20, to: 2 ** 16, maxNumbers: 100 };

/** A step that fails for more values than this depends on the counter in another way, such as its parity. */
const MAX_BOUNDS = 3;

/** The numbers with at most three significant digits and the powers of two, with their neighbours. */
function roundNumbers(): readonly number[] {
  const decimal = Array.from(
    { length: 8_000 },
    (_, i) => (i % 1_000) * 10 ** Math.floor(i / 1_000),
  );
  const binary = Array.from({ length: 32 }, (_, bits) => 2 ** bits);
  return [...decimal, ...binary].flatMap((value) => [value - 1, value, value + 1]);
}

/**
 * Returns true if the description does not count through the values that a leap has skipped. It takes the latest step
 * that increments the counter, and repeats it with those values.
 */
export function hasSkippedBound(
  { protocol, names }: Pick<SimWorld<unknown>, 'protocol' | 'names'>,
  inputs: readonly ModelInput[],
  isCounter: (value: number) => boolean,
  limit: number,
): boolean {
  const largest = (numbers: readonly number[]) => Math.max(...numbers.filter(isCounter));
  for (const input of inputs.toReversed()) {
    const before = numbersIn([input.state, input.packet]);
    const from = largest(before);
    if (!Number.isFinite(from)) continue;
    const action = protocol.actions.find(
      (each) => largest(numbersAfter({ actions: [each] }, input)) > from,
    );
    if (action === undefined) continue;
    const after = (each: ModelInput) => numbersAfter({ actions: [action] }, each);
    const increment = largest(after(input)) - from;
    const countsOn = (start: number): boolean => {
      const shifted = mapNumbers(input, (value) =>
        isCounter(value) ? value - from + start : value,
      );
      return after({ ...(shifted as ModelInput), now: input.now }).includes(start + increment);
    };
    const scanned = before.length > SCANNED.maxNumbers ? [] : Array(SCANNED.to).keys();
    const stops = [...new Set([...scanned, ...roundNumbers()])].filter(
      (start) => start >= SCANNED.from && start + increment < limit && !countsOn(start),
    );
    // A view or a ballot often names its leader by its remainder, and then only some values count on.
    return names.some((_, remainder) => {
      const { length } = stops.filter((start) => start % names.length === remainder);
      return length > 0 && length <= MAX_BOUNDS;
    });
  }
  return false;
}
