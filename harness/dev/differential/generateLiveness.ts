/** # The liveness property and the tolerance of a generated description */
import type { Random } from '../../simulator/random.ts';

/** Conditions on `live` and `then`, which read different parts of `then` in different states. */
const GOALS = [
  'live.every(({ state }) => state.n === live[0].state.n)',
  'live.some(({ state }) => state.f || state.n > 0)',
  'live.every(({ state }) => state.n >= Math.max(...then.live.map((host) => host.state.n)))',
  'hosts[0].state.f ? hosts[0].state.n >= then.hosts.at(-1).state.n : !then.hosts[0].state.f',
  'hosts.at(-1).state.n !== then.hosts[0].state.n || then.hosts.at(-1).state.f === hosts[0].state.f',
  'hosts[0].state.n <= then.hosts[0].state.n',
];

const RESPONSES = [
  'when: ({ hosts }) => hosts.filter(({ state }) => state.n > 0).map(({ name }) => name), '
    + 'later: ({ hosts }, key) => hosts.some(({ name, state }) => name === key && (state.f || state.n === 0))',
  'when: ({ hosts }) => hosts.filter(({ state }) => state.f).map(({ name }) => name), '
    + 'later: ({ live }, key) => live.some(({ name, state }) => name === key && state.n > 0)',
  'when: ({ live }) => live.map(({ state }) => state.n), '
    + 'later: ({ live }, key) => live.every(({ state }) => state.n >= key)',
];

const TOLERANCES = [
  '0',
  '1',
  '2',
  "'minority'",
  '(down) => down.every(({ state }) => state.n === 0)',
  '(down, { hosts }) => down.length === 1 && hosts[0].state.n > 0',
];

/** Returns the source of a liveness part, and of `staysDown` in `faults`. `condition` reads `hosts`, and may read `then`. */
export function livenessParts(
  random: Random,
  condition: string,
  hasRoles: boolean,
): { readonly property: string; readonly tolerance: string | false } {
  const goal = `({ hosts, live }, then) => ${random.happens(0.6) ? condition : random.pick(GOALS)}`;
  const plainResponse = `when: ({ hosts }) => hosts[0].state.n === 1, later: (now) => (${goal})(now, now)`;
  const property = random.pick([
    `eventually: { goal: ${goal} }`,
    `eventually: { goal: ${goal} }`,
    `eventuallyAlways: { goal: ${goal} }`,
    `leadsTo: { goal: { ${random.pick([plainResponse, ...RESPONSES])} } }`,
  ]);
  const tolerance = random.pick([...TOLERANCES, ...(hasRoles ? ['{ x: 1 }', '{ y: 1 }'] : [])]);
  return { property, tolerance: random.happens(0.5) && `staysDown: ${tolerance}` };
}
