/** # The limits of the numbers in a description */
import type { AnyDescription } from '../describe/description.ts';
import { mustBe, type Problem } from './problems.ts';

/** With more hosts, a behaviour covers too little in a reasonable time. */
export const MAX_HOSTS = 100;
export const MAX_CLIENTS = 100;

/** About a month. */
const MAX_TIME_MS = 2 ** 31;

/** Checks the type and range of each numeric part. */
export function checkNumbers(
  system: Partial<Pick<AnyDescription, 'hosts' | 'within' | 'clients' | 'clocks' | 'actions'>>,
): Problem {
  const { hosts, within, clients, clocks, actions = {} } = system;
  const counts = [hosts].flat();
  if (counts.length === 0 || counts.some((each) => each !== undefined && !Number.isInteger(each))) {
    return mustBe('hosts', 'the number of hosts, such as 3 or [3, 5]', hosts);
  }
  const { drift, skew, jump, tick, wall } = typeof clocks === 'object' ? clocks : {};
  if (drift !== undefined && !(drift >= 0 && drift < 1)) {
    return mustBe('clocks.drift', 'a fraction, such as 0.01 for one per cent', drift);
  }
  const { count } = clients ?? {};
  if (count !== undefined && !Number.isInteger(count)) {
    return mustBe('clients.count', 'an integer', count);
  }
  const delays = Object.entries(actions).map(
    ([name, action]) => [`actions.${name}.after`, Object(action).after, 0, MAX_TIME_MS] as const,
  );
  const ranges: readonly (readonly [string, unknown, number, number])[] = [
    ...counts.map((each) => ['hosts', each, 1, MAX_HOSTS] as const),
    ['clients.count', count, 1, MAX_CLIENTS],
    ['within', within, 1, MAX_TIME_MS],
    ['clocks.skew', skew, 0, MAX_TIME_MS],
    ['clocks.jump', jump, 0, MAX_TIME_MS],
    ['clocks.wall', wall, 0, MAX_TIME_MS],
    ['clocks.tick', tick, 1, MAX_TIME_MS],
    ...delays,
  ];
  const invalid = ranges.find(
    ([, value, min, max]) =>
      value !== undefined && !(typeof value === 'number' && value >= min && value <= max),
  );
  if (invalid === undefined) return undefined;
  const [name, value, min, max] = invalid;
  return mustBe(name, `a number from ${min} to ${max}`, value);
}
