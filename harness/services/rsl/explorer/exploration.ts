/**
 * # The replicated service, for the explorer
 *
 * One instance or more for each part. Where a part says what its network is, it is checked that
 * requests are executed in the end; for that all names differ.
 */
import { UsageError } from '../../../../impl/commandLine/usageError.ts';
import {
  type CampaignSettings,
  flagOf,
  type SettingDefinitions,
  type SettingsOf,
} from '../../../search/campaign/settings.ts';
import {
  type ExploredInstance,
  requireRanges,
  type SystemExploration,
} from '../../../search/explorer/exploration.ts';
import type { LivenessProperty } from '../../../search/explorer/liveness.ts';
import { variantOf } from '../../../search/explorer/variant.ts';
import { withMistakes } from '../../../search/explorer/withMistakes.ts';
import { MUTATIONS } from '../mistakes.ts';
import { objectionsTo, replicasOf, type Size, showSize } from './instance.ts';
import {
  type RslModel,
  type RslMove,
  type RslRefinement,
  type RslState,
  refinementOf,
  rslModel,
  SAMPLE_EVERY,
} from './model.ts';
import { type Network, PARTS, type Part } from './parts.ts';

// In which part of the replicated service a mistake shows.

const size = (replicas: number, operations: number, ballots: number, restarts = 0): Size => ({
  replicas,
  operations,
  ballots,
  restarts,
});

/** Where it is known. */
export const SHOWN: readonly (readonly [part: string, size: Size, mistakes: readonly string[]])[] =
  [
    [
      'agreement',
      size(2, 1, 3),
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
      size(3, 2, 1),
      [
        'truncates its log where the furthest replica is',
        'adopts a state and keeps its own replies',
      ],
    ],
    [
      'reads',
      size(3, 1, 2),
      [
        'answers reads when one fewer than a quorum has confirmed',
        'answers reads from before the last write',
        'confirm lacks the clause "its ballot is not below the promise"',
        'collectConfirmation lacks the clause "it confirms this round"',
      ],
    ],
    [
      'told',
      size(3, 1, 2),
      [
        'decides by its vote in an older ballot than the leader speaks of',
        'votes for its own proposal below its promise',
      ],
    ],
    ['told', size(3, 2, 1), ['says that all that it has proposed is chosen']],
    [
      'restart',
      size(2, 1, 2, 1),
      [
        'restart: an acceptor forgets its promise',
        'restart: a proposer goes on with its ballot from the first operation',
      ],
    ],
  ];

/** The settings of instances in which a mistake shows: to the specification alone, perhaps in a larger one. */
export function instancesFor(mistake: string): readonly CampaignSettings[] {
  const [part, size] = SHOWN.find(([, , mistakes]) => mistakes.includes(mistake)) ?? [];
  return part === undefined ? [] : [{ part, ...size }, { part }];
}

// Requests are executed in the end. What a replicated service promises if it is treated fairly: every replica that
// can take an action for ever takes it, the network delivers as its kind does, and clients repeat what they ask. Then
// every replica that has not stopped executes all operations of the instance.
//
// Views end here, as everything does in an instance: the leader of the last one leads for ever. That stands for
// the time from which on no replica suspects a leader wrongly.

/** The property, for a model in which steps that change nothing are visited as well. */
export function requestsAreExecuted(
  { stopped = [] }: Part,
  { operations }: Size,
  { fairness }: RslModel,
  network: Network,
): LivenessProperty<RslState, RslMove> {
  const isLive = (place: number): boolean => place >= 0 && !stopped.includes(place);
  return {
    name: 'every replica that has not stopped executes every operation',
    isProgress: () => false,
    isGoal: ({ hosts }) =>
      hosts.every(
        ({ place, value: { executor } }) =>
          !isLive(place) || executor.operationsComplete >= operations,
      ),
    weakFairness: (transition) => {
      const { packet } = transition.move;
      if (packet === undefined) return fairness.weakFairness?.(transition);
      const arrives = network === 'reliable' || packet.value.msg.type === 'request';
      return arrives ? `packet ${packet.id} arrives` : undefined;
    },
    // What is sent to a replica that has stopped need not arrive.
    asksFor: ({ move }) => move.sends.filter(({ destination }) => isLive(destination)),
    grants: ({ move: { packet } }) => (packet === undefined ? [] : [packet]),
  };
}

/** More states than this are too many to keep. */
const MAX_LIVENESS_STATES = 300_000;

const SETTINGS = {
  part: { takes: 'name', about: 'explore only this part' },
  replicas: { takes: 'count', about: 'how many replicas' },
  operations: { takes: 'count', about: 'how many operations are proposed' },
  ballots: { takes: 'count', about: 'in how many ballots' },
  restarts: { takes: 'count', about: 'how often replicas stop and start again' },
  symmetry: {
    takes: 'nothing',
    about: 'explore states once that differ only in names (default)',
    otherwise: 'explore them all',
  },
} as const satisfies SettingDefinitions;

const width = Math.max(...PARTS.map(({ name }) => name.length));

const HELP = `It is explored in parts, each with few replicas, operations and ballots:
${PARTS.map(({ name, about }) => `  ${name.padEnd(width)}  ${about}`).join('\n')}

Examples:
  $ ironfleet explore rsl                       all parts: about a minute
  $ ironfleet explore rsl --part agreement --ballots 3
  $ ironfleet explore rsl --wrong restart-an-acceptor-forgets-its-promise`;

/** A part in a size. */
export interface SizedPart {
  readonly part: Part;
  readonly size: Size;
}

/** The instances that are explored by default. */
export const INSTANCES: readonly SizedPart[] = PARTS.flatMap((part) =>
  part.sizes.map((size) => ({ part, size })),
);

const right: SystemExploration = {
  settings: SETTINGS,
  help: HELP,
  note:
    `Invariants that take long are checked in one state of ${SAMPLE_EVERY}. Votes go to all replicas, unless a part`
    + ' says that only leaders count them.',
  instances(settings) {
    const { symmetry = true }: SettingsOf<typeof SETTINGS> = settings as never;
    return sizedParts(settings).map((sized) => rslInstance(sized, { symmetry }));
  },
};

export const exploration = withMistakes(right, MUTATIONS, instancesFor);

export interface RslInstanceOptions {
  readonly symmetry?: boolean;
  /** By default, the protocol as it is. */
  readonly refinement?: RslRefinement;
}

export function rslInstance(
  { part, size }: SizedPart,
  { symmetry = true, refinement = refinementOf(part, size) }: RslInstanceOptions = {},
): ExploredInstance<RslState, RslMove> {
  const { name, about, before, without, stopped, network } = part;
  const namesAt = (places: readonly number[]): string[] =>
    places.map((place) => replicasOf(size)[place] as string);
  return {
    name: `${name}: ${showSize(size)}`,
    about: [
      about,
      `begins when ${before}`,
      ...(stopped ? [`stopped for good: ${namesAt(stopped).join(', ')}`] : []),
    ],
    without: without.map(({ actions, because, except }) => ({
      actions,
      because,
      exceptAt: namesAt(except?.(size) ?? []),
    })),
    json: { part: name, about, before, size },
    // A protocol with a mistake begins where the right one has come to, and may not be symmetric.
    model: (variant) =>
      rslModel(part, size, {
        symmetry: symmetry && variant?.change === undefined,
        refinement: variantOf(refinement, variant),
        before: refinement,
      }),
    liveness: network && {
      maxStates: MAX_LIVENESS_STATES,
      ask: (variant) => {
        const wanted = variantOf(refinement, variant);
        const options = { refinement: wanted, before: refinement, symmetry: false, separate: true };
        const model = rslModel(part, size, options);
        return [model, requestsAreExecuted(part, size, model, network)];
      },
    },
  };
}

/** Those of a part or of all; if a size was given, one of each part that can have it. */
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
  const asked = Object.fromEntries(Object.entries(size).filter(([, value]) => value !== undefined));
  if (Object.keys(asked).length === 0) {
    return INSTANCES.filter(({ part }) => parts.includes(part));
  }
  const resized = parts.map((part) => ({ part, size: { ...part.sizes[0], ...asked } }));
  for (const { size } of resized) {
    const [objection] = objectionsTo(size);
    if (objection !== undefined) throw new UsageError(`no such service: ${objection}`);
  }
  const fitting = resized.filter(({ part, size }) => misfit(part, size) === undefined);
  if (fitting.length > 0) return fitting;
  const given = Object.entries(asked).map(([option, value]) => `${flagOf(option)} ${value}`);
  const reasons = resized.map(({ part, size }) => misfit(part, size)).join('; ');
  throw new UsageError(`no part supports ${given.join(' ')}: ${reasons}`);
}

/** Why a part cannot be so large or so small. */
export function misfit({ name, least, most }: Part, size: Size): string | undefined {
  for (const what of ['replicas', 'operations', 'ballots', 'restarts'] as const) {
    const low = least?.[what] ?? 0;
    const high = most?.[what] ?? Number.POSITIVE_INFINITY;
    if (size[what] < low) return `${name} needs at least ${bounded(low, what)}`;
    if (size[what] > high) return `${name} has at most ${bounded(high, what)}`;
  }
  return undefined;
}

const bounded = (bound: number, what: string): string =>
  bound === 1 ? `1 ${what.slice(0, -1)}` : `${bound} ${what}`;
