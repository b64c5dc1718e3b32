/**
 * # The parts of a description that the explorer understands
 *
 * The verdict follows from this table. A part that is not in it is named as not checked, and the compiler demands a
 * row for each part that is added to the language.
 */
import { showCount } from '../../impl/commandLine/counts.ts';
import { type ClockBounds, clockBounds } from '../../protocol/framework/described/handlers.ts';
import type { AnyDescription } from './description.ts';
import { type AnyConfiguration, sizesOf } from './roles.ts';

/** What the explorer does not check of a part that is present, each as a noun phrase. */
type Gaps = (system: AnyDescription, configuration: AnyConfiguration) => readonly string[];

const NONE: Gaps = () => [];

/** The gaps of the keys of an object; an unknown key is one. */
const gapsOfKeys = (
  table: Readonly<Record<string, Gaps>>,
  prefix: string,
  given: object | undefined,
  ...args: Parameters<Gaps>
): readonly string[] =>
  Object.entries(given ?? {}).flatMap(([key, value]) => {
    if (value === undefined) return [];
    const gaps = Object.hasOwn(table, key) ? table[key] : undefined;
    return gaps?.(...args) ?? [`\`${prefix}${key}\`, which the explorer does not know`];
  });

type KeysOf<Part extends keyof AnyDescription> = keyof NonNullable<AnyDescription[Part]>;

const SPEC: Record<KeysOf<'spec'>, Gaps> = {
  view: NONE,
  initial: NONE,
  next: NONE,
  packets: NONE,
  show: NONE,
};

const CLIENTS: Record<KeysOf<'clients'>, Gaps> = {
  count: NONE,
  sends: NONE,
  request: () => ['more than one request of each of the `clients`'],
  answers: ({ eventually }) => (eventually ? ['that `clients` get answers'] : []),
  machine: (system, configuration) =>
    gapsOfKeys(MACHINE, 'clients.machine.', system.clients?.machine, system, configuration),
};

const MACHINE: Record<keyof NonNullable<AnyDescription['clients']>['machine'], Gaps> = {
  initial: NONE,
  handle: NONE,
};

/** Their gaps depend on their defaults, too, so {@link gapsOfTime} names them. */
const CLOCKS: Record<keyof ClockBounds, Gaps> = {
  drift: NONE,
  skew: NONE,
  jump: NONE,
  wall: NONE,
  tick: NONE,
};

const gapsOfTime = ({ drift, skew, jump, wall }: ClockBounds): readonly string[] => [
  'times between two ticks',
  ...(drift === 0 ? [] : ['clock rates between the limits of `clocks.drift`']),
  ...(skew === 0 ? [] : ['hosts that start at different times (`clocks.skew`)']),
  ...(jump ? ['clocks that are set (`clocks.jump`)'] : []),
  ...(wall ? ['readings between the limits of `clocks.wall`'] : []),
];

const DELAYED_ACTION: Record<'after' | 'do', Gaps> = { after: NONE, do: NONE };

const PARTS: Record<keyof AnyDescription, Gaps> = {
  name: NONE,
  about: NONE,
  hosts(system, { hosts }) {
    const others = sizesOf(system).filter((size) => size !== hosts.length);
    return others.length > 0 ? [`systems of ${others.join(' or ')} hosts (--hosts)`] : [];
  },
  counts: NONE,
  // The report names the combinations of settings that were not explored.
  settings: NONE,
  onlyIfAsked: NONE,
  messages: NONE,
  network: NONE,
  clocks(system, configuration) {
    const bounds = clockBounds(system, configuration) ?? {};
    return [...gapsOfTime(bounds), ...gapsOfKeys(CLOCKS, 'clocks.', bounds, system, configuration)];
  },
  roles: NONE,
  initial: NONE,
  initially: NONE,
  durable: NONE,
  actions: (system, configuration) =>
    [system, ...Object.values(system.roles ?? {})].flatMap(({ actions = {} }) =>
      Object.entries(actions).flatMap(([name, action]) =>
        typeof action === 'object'
          ? gapsOfKeys(DELAYED_ACTION, `actions.${name}.`, action, system, configuration)
          : [],
      ),
    ),
  timers: NONE,
  on: NONE,
  collects: NONE,
  spec: (system, configuration) => gapsOfKeys(SPEC, 'spec.', system.spec, system, configuration),
  invariants: NONE,
  packetInvariants: NONE,
  impossible: NONE,
  sometimes: NONE,
  // The report names the instances where liveness was not decided.
  eventually: NONE,
  within: ({ within = 0 }) => [`the deadline of ${showCount(within)} ms (\`within\`)`],
  exploreWhile: NONE,
  clients: (system, configuration) =>
    gapsOfKeys(CLIENTS, 'clients.', system.clients, system, configuration),
  strangers: ({ strangers }) => (strangers ? ['messages that `strangers` forge'] : []),
  implementation: () => ['the `implementation`'],
};

/** What the description has, and the explorer does not check. */
export const notExploredIn = (
  system: AnyDescription,
  configuration: AnyConfiguration,
): readonly string[] => [...new Set(gapsOfKeys(PARTS, '', system, system, configuration))];
