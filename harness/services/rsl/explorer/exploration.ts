/**
 * # Exploring the replicated service
 *
 * The protocol is too large to explore at once. A *part* (`parts.ts`) is a subset of its actions with an initial state,
 * and an *instance* is a part at one size. If a part specifies its network, liveness is checked too, without symmetry
 * reduction: requests must eventually be executed.
 */
import { UsageError } from '../../../../impl/support/usageError.ts';
import {
  type CampaignSettings,
  flagOf,
  type SettingDefinitions,
  type SettingsOf,
} from '../../../campaign/generation/settings.ts';
import {
  type ExploredInstance,
  requireRanges,
  type SystemExploration,
} from '../../../explorer/exploration.ts';
import type { LivenessProperty } from '../../../explorer/liveness/liveness.ts';
import { variantOf } from '../../../explorer/variant.ts';
import { withMutations } from '../../../explorer/withMutations.ts';
import { MUTATIONS } from '../mistakes.ts';
import { type InstanceSize, replicasOf, showSize, sizeOf, validateSize } from './instance.ts';
import {
  type RslModel,
  type RslMove,
  type RslRefinement,
  type RslState,
  refinementOf,
  rslModel,
  SAMPLE_EVERY,
} from './model.ts';
import { type NetworkAssumption, PARTS, type RslPart } from './parts.ts';

/** Instances that are known to expose particular mutations. Sizes are `(replicas, operations, ballots, restarts)`. */
export const KILLING_INSTANCES: readonly (readonly [
  part: string,
  size: InstanceSize,
  mutations: readonly string[],
])[] = [
  [
    'agreement',
    sizeOf(2, 1, 3),
    [
      'promises and does not raise its promise',
      'promises and tells no votes',
      'votes below its promise and keeps it',
      'keeps no votes',
      'proposes nothing where a promise tells of a vote',
      'proposes an invented request',
      'counts a vote for each replica',
      'decides when one fewer than a quorum has voted',
      'does not keep what the application has become',
      'answers under the next number',
      'says that it is one operation further',
    ],
  ],
  [
    'catch-up',
    sizeOf(3, 2, 1),
    ['truncates its log where the furthest replica is', 'adopts a state and keeps its own replies'],
  ],
  [
    'reads',
    sizeOf(3, 1, 2),
    [
      'answers reads when one fewer than a quorum has confirmed',
      'answers reads from before the last write',
      'confirm lacks the clause "its ballot is not below the promise"',
      'collectConfirmation lacks the clause "it confirms this round"',
    ],
  ],
  [
    'told',
    sizeOf(3, 1, 2),
    [
      'decides by its vote in an older ballot than the leader speaks of',
      'votes for its own proposal below its promise',
    ],
  ],
  ['told', sizeOf(3, 2, 1), ['says that all that it has proposed is chosen']],
  [
    'restart',
    sizeOf(2, 1, 2, 1),
    [
      'restart: an acceptor forgets its promise',
      'restart: a proposer goes on with its ballot from the first operation',
    ],
  ],
];

/**
 * The settings of instances that expose a mutation. Without invariants, the part's larger default sizes may be needed.
 */
export function instancesFor(mutation: string): readonly CampaignSettings[] {
  const [part, size] =
    KILLING_INSTANCES.find(([, , mutations]) => mutations.includes(mutation)) ?? [];
  return part === undefined ? [] : [{ part, ...size }, { part }];
}

// Liveness assumes fairness: a replica eventually takes an action that stays enabled, the network delivers according to
// its kind, and clients repeat their requests. Then every replica that has not stopped executes all operations.
//
// An instance has finitely many views, so the last leader leads for ever. This models the time after which no replica
// wrongly suspects a leader.

/** The liveness property. The model must include stuttering steps. */
export function requestsAreExecuted(
  { stopped = [] }: RslPart,
  { operations }: InstanceSize,
  { fairness }: RslModel,
  network: NetworkAssumption,
): LivenessProperty<RslState, RslMove> {
  const isLive = (index: number): boolean => index >= 0 && !stopped.includes(index);
  return {
    name: 'every replica that has not stopped executes every operation',
    isProgress: () => false,
    isGoal: ({ hosts }) =>
      hosts.every(
        ({ place: index, value: { executor } }) =>
          !isLive(index) || executor.operationsComplete >= operations,
      ),
    weakFairness: (transition) => {
      const { packet } = transition.move;
      if (packet === undefined) return fairness.weakFairness?.(transition);
      const arrives = network === 'reliable' || packet.value.msg.type === 'request';
      return arrives ? `packet ${packet.id} arrives` : undefined;
    },
    // Packets to a stopped replica need not arrive.
    asksFor: ({ move }) => move.sends.filter(({ destination }) => isLive(destination)),
    grants: ({ move: { packet } }) => (packet === undefined ? [] : [packet]),
  };
}

/** The liveness check keeps all states in memory. */
const MAX_LIVENESS_STATES = 300_000;

const SETTINGS = {
  part: { takes: 'name', about: 'explore only this part' },
  replicas: { takes: 'count', about: 'how many replicas' },
  operations: { takes: 'count', about: 'how many operations are proposed' },
  ballots: { takes: 'count', about: 'how many ballots' },
  restarts: { takes: 'count', about: 'how often replicas crash and restart' },
  symmetry: {
    takes: 'nothing',
    about: 'merge states that differ only in names (default)',
    otherwise: 'explore symmetric states separately',
  },
} as const satisfies SettingDefinitions;

const width = Math.max(...PARTS.map(({ name }) => name.length));

const HELP = `It is explored in parts, each with few replicas, operations and ballots:
${PARTS.map(({ name, about }) => `  ${name.padEnd(width)}  ${about}`).join('\n')}

Examples:
  $ ironfleet explore rsl                       all parts: about a minute
  $ ironfleet explore rsl --part agreement --ballots 3
  $ ironfleet explore rsl --wrong restart-an-acceptor-forgets-its-promise`;

/** A part and the size at which it is explored. */
export interface SizedPart {
  readonly part: RslPart;
  readonly size: InstanceSize;
}

/** The instances that are explored by default. */
export const INSTANCES: readonly SizedPart[] = PARTS.flatMap((part) =>
  part.sizes.map((size) => ({ part, size })),
);

const unmutated: SystemExploration = {
  settings: SETTINGS,
  help: HELP,
  note:
    `Expensive invariants are checked in one state of ${SAMPLE_EVERY}. Votes go to all replicas, unless a part`
    + ' has only leaders count them.',
  instances(settings) {
    const { symmetry = true }: SettingsOf<typeof SETTINGS> = settings as never;
    return sizedParts(settings).map((sized) => rslInstance(sized, { symmetry }));
  },
};

export const exploration = withMutations(unmutated, MUTATIONS, instancesFor, 'rsl');

export interface RslInstanceOptions {
  readonly symmetry?: boolean;
  /** Default: the unmutated protocol. */
  readonly refinement?: RslRefinement;
}

export function rslInstance(
  { part, size }: SizedPart,
  { symmetry = true, refinement = refinementOf(part, size) }: RslInstanceOptions = {},
): ExploredInstance<RslState, RslMove> {
  const { name, about, before, without, stopped, network } = part;
  const namesAt = (indexes: readonly number[]): string[] =>
    indexes.map((index) => replicasOf(size)[index] as string);
  return {
    name: `${name}: ${showSize(size)}`,
    about: [
      about,
      `begins when ${before}`,
      ...(stopped ? [`permanently stopped: ${namesAt(stopped).join(', ')}`] : []),
    ],
    without: without.map(({ actions, because, except }) => ({
      actions,
      because,
      exceptAt: namesAt(except?.(size) ?? []),
    })),
    json: { part: name, about, before, size },
    // A mutated protocol starts from the correct protocol's setup run, and may not be symmetric.
    model: (variant) =>
      rslModel(part, size, {
        symmetry: symmetry && variant?.change === undefined,
        refinement: variantOf(refinement, variant),
        before: refinement,
      }),
    liveness: network && {
      maxStates: MAX_LIVENESS_STATES,
      ask: (variant) => {
        const selected = variantOf(refinement, variant);
        const options = {
          refinement: selected,
          before: refinement,
          symmetry: false,
          separate: true,
        };
        const model = rslModel(part, size, options);
        return [model, requestsAreExecuted(part, size, model, network)];
      },
    },
  };
}

/** The instances of the selected parts. If a size is given, returns one instance of each part that supports it. */
function sizedParts(settings: CampaignSettings): readonly SizedPart[] {
  requireRanges(settings, {
    replicas: [0, 5],
    operations: [1, 100],
    ballots: [1, 100],
    restarts: [0, 100],
  });
  const { part: name, symmetry: _, ...size }: SettingsOf<typeof SETTINGS> = settings as never;
  const parts = PARTS.filter((part) => name === undefined || part.name === name);
  if (parts.length === 0) {
    const names = PARTS.map((part) => part.name).join(', ');
    throw new UsageError(`there is no part "${name}" of rsl; the parts are: ${names}`);
  }
  const requested = Object.fromEntries(
    Object.entries(size).filter(([, value]) => value !== undefined),
  );
  if (Object.keys(requested).length === 0) {
    return INSTANCES.filter(({ part }) => parts.includes(part));
  }
  const resized = parts.map((part) => ({ part, size: { ...part.sizes[0], ...requested } }));
  for (const { size } of resized) {
    const [problem] = validateSize(size);
    if (problem !== undefined) throw new UsageError(`no such service: ${problem}`);
  }
  const supported = resized.filter(({ part, size }) => sizeProblem(part, size) === undefined);
  if (supported.length > 0) return supported;
  const flags = Object.entries(requested).map(([option, value]) => `${flagOf(option)} ${value}`);
  const reasons = resized.map(({ part, size }) => sizeProblem(part, size)).join('; ');
  throw new UsageError(`no part supports ${flags.join(' ')}: ${reasons}`);
}

/** Returns why the part does not support this size, or `undefined`. */
export function sizeProblem(
  { name, least: minSize, most: maxSize }: RslPart,
  size: InstanceSize,
): string | undefined {
  for (const dimension of ['replicas', 'operations', 'ballots', 'restarts'] as const) {
    const low = minSize?.[dimension] ?? 0;
    const high = maxSize?.[dimension] ?? Number.POSITIVE_INFINITY;
    if (size[dimension] < low) return `${name} needs at least ${formatBound(low, dimension)}`;
    if (size[dimension] > high) return `${name} has at most ${formatBound(high, dimension)}`;
  }
  return undefined;
}

const formatBound = (bound: number, dimension: string): string =>
  bound === 1 ? `1 ${dimension.slice(0, -1)}` : `${bound} ${dimension}`;
