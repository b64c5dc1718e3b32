/**
 * # A small system, for the explorer
 *
 * A system that is described by its refinement alone has one instance for each number of hosts and each combination of
 * its settings.
 */
import { plural } from '../../impl/support/counts.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import type { SettingValue } from '../../protocol/framework/described/handlers.ts';
import type { GlobalState, SystemRefinement } from '../../refinement/framework/systemRefinement.ts';
import type { Fingerprint } from '../../spec/framework/support/fingerprint.ts';
import type { CampaignSettings, SettingDefinitions } from '../campaign/generation/settings.ts';
import { namesOf } from '../simulator/names.ts';
import { combinations, countCombinations, nameWith } from './combinations.ts';
import type { HostsView } from './engine/hostsView.ts';
import { actionOf, type Model } from './engine/model.ts';
import type {
  ExploredInstance,
  InstanceLiveness,
  SmallSystem,
  SystemExploration,
} from './exploration.ts';
import { SystemModel, type SystemModelOptions } from './hosts/systemModel.ts';
import type { FairnessConditions } from './liveness/fairness.ts';
import type { LivenessProperty } from './liveness/liveness.ts';
import { showLabel, showState } from './results/report.ts';
import { type Variant, variantOf } from './variant.ts';

export interface SmallSystemDescription<State, Message, Ghost, Spec, Extra = unknown> {
  readonly name: string;
  /** How many hosts there may be; the first is the default. */
  readonly hosts: readonly number[];
  /** Options that only this system has. */
  readonly settings?: SettingDefinitions;
  /** The values to explore for each setting, the default first. */
  readonly values?: Readonly<Record<string, readonly SettingValue[]>>;
  readonly fixed?: NonNullable<SystemExploration['fixed']>;
  /** Creates the system for the given hosts. */
  small(
    hosts: readonly string[],
    settings: CampaignSettings,
    isSampled: boolean,
  ): SmallSystem<State, Message, Ghost, Spec> & Extra;
  /** The names of a number of hosts; by default a, b, c and so on. */
  namesOf?(hosts: number): readonly string[];
  /** Makes its model; by default a {@link SystemModel}. */
  modelOf?(
    refinement: SystemRefinement<State, Message, Ghost, Spec>,
    options: SystemModelOptions<State, Message, Ghost, Spec> & NoInfer<Extra>,
  ): FairHostsModel<unknown, unknown, GlobalState<State, Ghost>>;
}

/** A model of hosts that supports liveness checks. */
export interface FairHostsModel<S, Label, Global> extends Model<S, Label> {
  readonly fairness: FairnessConditions<Label>;
  readonly hosts: HostsView<S, Label>;
  fingerprint(state: S): Fingerprint;
  wholeOf(state: S): Global;
}

/** How many combinations of settings are explored, at most. */
const MAX_INSTANCES = 100;

/** The liveness check keeps every state in memory. */
const MAX_LIVENESS_STATES = 100_000;

export const explorationOf = <State, Message, Ghost, Spec, Extra>(
  description: SmallSystemDescription<State, Message, Ghost, Spec, Extra>,
): SystemExploration => ({
  settings: {
    ...description.settings,
    ...(description.hosts.length > 1 && {
      hosts: { takes: 'count', about: `how many hosts: ${description.hosts.join(', ')}` },
    }),
  },
  sizes: description.hosts,
  ...(description.fixed && { fixed: description.fixed }),
  leftOut: (fixed) =>
    Math.max(0, countCombinations(unfixedSettings(description, fixed)) - MAX_INSTANCES),
  instances(options, { isSampled = false } = {}) {
    const { hosts = description.hosts[0], ...fixed } = description.fixed?.(options) ?? options;
    if (typeof hosts !== 'number' || !(isSampled || description.hosts.includes(hosts))) {
      throw new UsageError(`${description.name} has ${description.hosts.join(' or ')} hosts`);
    }
    const names = (description.namesOf ?? namesOf)(hosts);
    const about = `${description.name}, ${plural(hosts, 'host')}`;
    return combinations(unfixedSettings(description, fixed), MAX_INSTANCES).map((chosen) => {
      const settings = { ...fixed, ...chosen };
      const system = description.small(names, settings, isSampled);
      return smallInstance(nameWith(about, chosen), description, system, { hosts, ...settings });
    });
  },
});

/** Returns the settings that the user did not fix, all of whose values are explored. */
const unfixedSettings = (
  { values = {} }: Pick<SmallSystemDescription<never, never, never, never>, 'values'>,
  fixed: CampaignSettings,
) => Object.entries(values).filter(([name]) => fixed[name] === undefined);

function smallInstance<State, Message, Ghost, Spec, Extra>(
  name: string,
  { modelOf }: SmallSystemDescription<State, Message, Ghost, Spec, Extra>,
  system: SmallSystem<State, Message, Ghost, Spec> & Extra,
  instance: CampaignSettings,
): ExploredInstance {
  const {
    refinement,
    eventually,
    whyNotLiveness,
    simulated,
    clients,
    about = [],
    notChecked,
    named,
  } = system;
  const base = fullInstance(
    name,
    instance,
    (separate, variant): FairHostsModel<unknown, unknown, GlobalState<State, Ghost>> => {
      const options = {
        ...system,
        name,
        separate,
        checksOrder: variant?.checksOrder ?? true,
        keepsOrder: variant?.keepsOrder ?? false,
        clients: variant?.clients === false ? undefined : clients,
      };
      const checked = variantOf(refinement, variant);
      return modelOf?.(checked, options) ?? (new SystemModel(checked, options) as never);
    },
    eventually && ((model) => recurrenceCheck(model, eventually)),
  );
  // The cast is safe: `simulated` only ever receives states of this system.
  return {
    ...base,
    about,
    notChecked,
    named,
    whyNotLiveness,
    simulated: simulated as ExploredInstance['simulated'],
  };
}

/**
 * Creates an instance that omits no actions. `createLivenessCheck` receives a model that visits each stuttering step
 * separately.
 */
export const fullInstance = <M extends Model<unknown, unknown>>(
  name: string,
  instance: object,
  modelOf: (separate: boolean, variant?: Variant) => M,
  createLivenessCheck?: (model: M) => ReturnType<InstanceLiveness<unknown, unknown>['ask']>,
): ExploredInstance => ({
  name,
  about: [],
  without: [],
  json: { instance },
  model: (variant) => modelOf(false, variant),
  liveness: createLivenessCheck && {
    maxStates: MAX_LIVENESS_STATES,
    ask: (variant) => createLivenessCheck(modelOf(true, variant)),
  },
});

// Recurrence properties. Each is a predicate on an earlier and a later state: every reachable state must be followed by
// one that satisfies it.
//
// The model saves its current state once, at a nondeterministic point. From then on it must not run for ever without
// satisfying the predicate. In the worst case this squares the number of states, but predicates are typically satisfied
// soon.

/** The current state, and the saved state since which a property has been pending, if any. */
interface LivenessState<State> {
  readonly now: State;
  readonly since: State | undefined;
  /** The index of the pending property, or -1. */
  readonly question: number;
}

/**
 * Returns the model and the liveness property for these predicates. `system` must visit stuttering steps separately.
 * The model adds steps that save the current state, labelled with the name of the property that becomes pending. Its
 * `unmet` lists the vacuous properties: those that no step has made true while they were pending.
 */
export function recurrenceCheck<State, Label, Global>(
  system: FairHostsModel<State, Label, Global>,
  properties: Readonly<Record<string, (now: Global, then: Global) => boolean>>,
): readonly [
  Model<LivenessState<State>, Label | string>,
  LivenessProperty<LivenessState<State>, Label | string>,
] {
  type S = LivenessState<State>;
  const entries = Object.entries(properties);
  const { fairness } = system;
  const isBeyondConstraint = ({ now }: S): boolean => system.constraint?.(now) === false;
  const isSatisfied = ({ now, since, question: propertyIndex }: S): boolean =>
    since !== undefined
    && entries[propertyIndex]?.[1](system.wholeOf(now), system.wholeOf(since)) === true;
  const vacuous = new Set(Object.keys(properties));
  const model: Model<S, Label | string> = {
    name: system.name,
    get unmet() {
      return [...vacuous];
    },
    initial: () => [...system.initial()].map((now) => ({ now, since: undefined, question: -1 })),
    successors(s, visit) {
      if (isSatisfied(s)) {
        if (s.now !== s.since) vacuous.delete(entries[s.question]?.[0] ?? '');
        return;
      }
      if (isBeyondConstraint(s)) return;
      system.successors(s.now, (label, now) => {
        visit(label, now === s.now ? s : { ...s, now });
      });
      if (s.since !== undefined) return;
      for (const [propertyIndex, [sentence]] of entries.entries()) {
        visit(sentence, { now: s.now, since: s.now, question: propertyIndex });
      }
    },
    fingerprint: ({ now, since, question: propertyIndex }) =>
      since === undefined
        ? system.fingerprint(now)
        : combineFingerprints(system.fingerprint(now), system.fingerprint(since), propertyIndex),
    finish: () => system.finish?.(),
    actionOf: (label) => (typeof label === 'string' ? label : actionOf(system, label)),
    hosts: {
      ...system.hosts,
      refinementFrom: ({ now }) => system.hosts.refinementFrom?.(now) ?? system.hosts.refinement,
      statesOf: ({ now }) => system.hosts.statesOf(now),
      specOf: ({ now }) => system.hosts.specOf(now),
      stepOf: (label) => (typeof label === 'string' ? undefined : system.hosts.stepOf(label)),
    },
    showState: ({ now }, label) =>
      showState(system, now, typeof label === 'string' ? undefined : label),
    showLabel: (label) =>
      typeof label === 'string' ? `(from now on, never: ${label})` : showLabel(system, label),
  };
  return [
    model,
    {
      name: entries.map(([sentence]) => sentence).join('; '),
      isProgress: () => false,
      isGoal: (s) => s.since === undefined || isBeyondConstraint(s) || isSatisfied(s),
      isCut: (s) => s.since !== undefined && isBeyondConstraint(s) && !isSatisfied(s),
      weakFairness: (label) =>
        typeof label === 'string' ? undefined : fairness.weakFairness?.(label),
      asksFor: (label) => (typeof label === 'string' ? [] : (fairness.asksFor?.(label) ?? [])),
      grants: (label) => (typeof label === 'string' ? [] : (fairness.grants?.(label) ?? [])),
      restarts: (label) => (typeof label === 'string' ? [] : (fairness.restarts?.(label) ?? [])),
    },
  ];
}

const combineFingerprints = (
  now: Fingerprint,
  since: Fingerprint,
  propertyIndex: number,
): Fingerprint => ({
  hi: (now.hi + Math.imul(since.hi, 0x9e3779b1) + propertyIndex + 1) | 0,
  lo: (now.lo + Math.imul(since.lo, 0x85ebca77)) | 0,
});
