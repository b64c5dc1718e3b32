/**
 * # A small system, for the explorer
 *
 * A system that is described by its refinement alone has an instance for each combination of its settings, with as
 * few hosts as it may have.
 */
import { plural } from '../../../impl/commandLine/counts.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { SettingValue } from '../../../protocol/framework/handlers.ts';
import type { Whole } from '../../../refinement/framework/systemRefinement.ts';
import type { Fingerprint } from '../../../spec/framework/fingerprint.ts';
import { namesOf } from '../../simulation/names.ts';
import type { DescribedSettings, Settings } from '../campaign/settings.ts';
import { combinations, countCombinations, nameWith } from './combinations.ts';
import type {
  ExploredInstance,
  LivenessQuestion,
  SmallSystem,
  SystemExploration,
} from './exploration.ts';
import type { LivenessProperty } from './liveness.ts';
import type { Model } from './model.ts';
import { SystemModel } from './systemModel.ts';
import { type SystemState, wholeOf } from './systemState.ts';
import type { Transition } from './transition.ts';
import { type Variant, variantOf } from './variant.ts';

export interface SmallSystemDescription<State, Message, Ghost, Spec> {
  readonly name: string;
  /** How many hosts there may be; the first is the default. */
  readonly hosts: readonly number[];
  /** Options that only this system has. */
  readonly settings?: DescribedSettings;
  /** All values of those that are explored, the default first. */
  readonly values?: Readonly<Record<string, readonly SettingValue[]>>;
  /** The system of these hosts. */
  small(hosts: readonly string[], settings: Settings): SmallSystem<State, Message, Ghost, Spec>;
}

/** How many combinations of settings are explored, at most. */
const MAX_INSTANCES = 100;

/** The check of liveness keeps every state, and more of them than this are too many. */
const MAX_LIVENESS_STATES = 100_000;

export const explorationOf = <State, Message, Ghost, Spec>(
  described: SmallSystemDescription<State, Message, Ghost, Spec>,
): SystemExploration => ({
  settings: {
    ...described.settings,
    ...(described.hosts.length > 1 && {
      hosts: { takes: 'count', about: `how many hosts: ${described.hosts.join(', ')}` },
    }),
  },
  leftOut: (given) => Math.max(0, countCombinations(openIn(described, given)) - MAX_INSTANCES),
  instances({ hosts = described.hosts[0], ...given }) {
    if (typeof hosts !== 'number' || !described.hosts.includes(hosts)) {
      throw new UsageError(`${described.name} has ${described.hosts.join(' or ')} hosts`);
    }
    const names = namesOf(hosts);
    const about = `${described.name}, ${plural(hosts, 'host')}`;
    return combinations(openIn(described, given), MAX_INSTANCES).map((chosen) => {
      const settings = { ...given, ...chosen };
      return smallInstance(nameWith(about, chosen), described.small(names, settings), {
        hosts,
        ...settings,
      });
    });
  },
});

/** The settings whose values are all explored, as none is given. */
const openIn = (
  { values = {} }: Pick<SmallSystemDescription<never, never, never, never>, 'values'>,
  given: Settings,
) => Object.entries(values).filter(([name]) => given[name] === undefined);

function smallInstance<State, Message, Ghost, Spec>(
  name: string,
  system: SmallSystem<State, Message, Ghost, Spec>,
  instance: Settings,
): ExploredInstance {
  const { refinement, eventually, whyNotLiveness, simulated, clients, ...options } = system;
  const whole = wholeInstance(
    name,
    instance,
    (separate, variant) =>
      new SystemModel(variantOf(refinement, variant), {
        name,
        separate,
        checksOrder: variant?.checksOrder ?? true,
        clients: variant?.clients === false ? undefined : clients,
        ...options,
      }),
    eventually && ((model) => happensAgain(model, eventually)),
  );
  // Nothing is asked of it but about states of this system.
  return { ...whole, whyNotLiveness, simulated: simulated as ExploredInstance['simulated'] };
}

/**
 * An instance in which all happens that hosts do. `ask` is given a model in which steps that change
 * nothing are separate, and says what should happen in the end.
 */
export const wholeInstance = <State, Message, Ghost, Spec>(
  name: string,
  instance: object,
  modelOf: (separate: boolean, variant?: Variant) => SystemModel<State, Message, Ghost, Spec>,
  ask?: (
    model: SystemModel<State, Message, Ghost, Spec>,
  ) => ReturnType<LivenessQuestion<unknown, unknown>['ask']>,
): ExploredInstance => ({
  name,
  about: [],
  without: [],
  json: { instance },
  model: (variant) => modelOf(false, variant),
  liveness: ask && {
    maxStates: MAX_LIVENESS_STATES,
    ask: (variant) => ask(modelOf(true, variant)),
  },
});

// What happens again and again. As a question about two states: a later one, and any state before it. From each state
// that is reached, a state must follow in which the answer is yes.
//
// The model remembers a state that it was in, any one, once. From then on it must not go on for ever without an
// answer. So it may have as many states as there are pairs; but most answers come soon.

type Question<State, Ghost> = (now: Whole<State, Ghost>, then: Whole<State, Ghost>) => boolean;

/** A state of the system, and what is waited for since which state, if anything is. */
interface Waiting<State, Message, Ghost> {
  readonly now: SystemState<State, Message, Ghost>;
  readonly since: SystemState<State, Message, Ghost> | undefined;
  readonly question: number;
}

/** A step of the system, or the sentence that is waited for from now on. */
type Label<State, Message, Ghost> = Transition<State, Message, Ghost> | string;

/** The model of a system whose idle steps are separate, and what must be true of it. */
export function happensAgain<State, Message, Ghost, Spec>(
  system: SystemModel<State, Message, Ghost, Spec>,
  questions: Readonly<Record<string, Question<State, Ghost>>>,
): readonly [
  Model<Waiting<State, Message, Ghost>, Label<State, Message, Ghost>>,
  LivenessProperty<Waiting<State, Message, Ghost>, Label<State, Message, Ghost>>,
] {
  type S = Waiting<State, Message, Ghost>;
  const asked = Object.entries(questions);
  const { fairness } = system;
  const ends = ({ now }: S): boolean => system.constraint?.(now) === false;
  const isAnswered = ({ now, since, question }: S): boolean =>
    since !== undefined && asked[question]?.[1](wholeOf(now), wholeOf(since)) === true;
  const model: Model<S, Label<State, Message, Ghost>> = {
    name: system.name,
    initial: () => system.initial().map((now) => ({ now, since: undefined, question: -1 })),
    successors(s, visit) {
      if (ends(s) || isAnswered(s)) return;
      system.successors(s.now, (label, now) => {
        visit(label, now === s.now ? s : { ...s, now });
      });
      if (s.since !== undefined) return;
      for (const [question, [sentence]] of asked.entries()) {
        visit(sentence, { now: s.now, since: s.now, question });
      }
    },
    fingerprint: ({ now, since, question }) => (since ? printOf(now, since, question) : now),
    actionOf: (label) => (typeof label === 'string' ? label : system.actionOf(label)),
    hosts: {
      ...system.hosts,
      statesOf: ({ now }) => system.hosts.statesOf(now),
      specOf: ({ now }) => system.hosts.specOf(now),
      stepOf: (label) => (typeof label === 'string' ? undefined : system.hosts.stepOf(label)),
    },
    showState: ({ now }) => system.showState(now),
    showLabel: (label) =>
      typeof label === 'string' ? `(from now on, never: ${label})` : system.showLabel(label),
  };
  return [
    model,
    {
      name: asked.map(([sentence]) => sentence).join('; '),
      isProgress: () => false,
      isGoal: (s) => s.since === undefined || ends(s) || isAnswered(s),
      isCut: (s) => s.since !== undefined && ends(s) && !isAnswered(s),
      weakFairness: (label) =>
        typeof label === 'string' ? undefined : fairness.weakFairness?.(label),
      asksFor: (label) => (typeof label === 'string' ? [] : (fairness.asksFor?.(label) ?? [])),
      grants: (label) => (typeof label === 'string' ? [] : (fairness.grants?.(label) ?? [])),
    },
  ];
}

const printOf = (now: Fingerprint, since: Fingerprint, question: number): Fingerprint => ({
  hi: (now.hi + Math.imul(since.hi, 0x9e3779b1) + question + 1) | 0,
  lo: (now.lo + Math.imul(since.lo, 0x85ebca77)) | 0,
});
