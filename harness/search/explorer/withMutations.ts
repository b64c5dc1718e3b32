/**
 * # Exploring mutants of a protocol
 *
 * Every service lists mutations of its protocol, to show that the checkers kill the mutants. They also show what each
 * rule of a protocol is for: `ironfleet explore sht --wrong still-has-what-it-hands-on`.
 */
import { closest } from '../../../impl/commandLine/spelling.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { AnyProtocolChange } from '../../simulation/mutation/protocolChanges.ts';
import type { Survival } from '../campaign/generation/mutation.ts';
import type { CampaignSettings } from '../campaign/generation/settings.ts';
import type { ExploredInstance, SystemExploration } from './exploration.ts';

/** A mutation with its type parameters erased. */
export interface AnyMutation {
  readonly name: string;
  readonly change: AnyProtocolChange;
  readonly survives?: Survival;
}

/** The value of `--wrong` that lists all mutations. */
export const LIST = 'list';

/**
 * Adds the option `--wrong` to an exploration. `killedIn` returns the settings of instances that are known to kill a
 * mutant; these are explored first.
 */
export const withMutations = (
  exploration: SystemExploration,
  mutations: readonly AnyMutation[],
  killedIn: (name: string) => readonly CampaignSettings[] = () => [],
): SystemExploration => ({
  ...exploration,
  settings: {
    ...exploration.settings,
    wrong: {
      takes: 'name',
      about: `explore the protocol with a deliberate mistake; \`--wrong ${LIST}\` lists them`,
    },
  },
  mistakes: mutations.map(({ name }) => toSlug(name)),
  instances({ wrong, ...settings }) {
    if (wrong === undefined) return exploration.instances(settings);
    const mutation = findMutation(mutations, String(wrong));
    const hasSettings = Object.values(settings).some((value) => value !== undefined);
    const suspects = (hasSettings ? [] : killedIn(mutation.name))
      .flatMap((known) => exploration.instances(known))
      .map((instance) => ({ ...instance, isSuspect: true }));
    const all = [...suspects, ...exploration.instances(settings)];
    const isFirst = ({ name }: ExploredInstance, index: number): boolean =>
      all.findIndex((each) => each.name === name) === index;
    return all.filter(isFirst).map((instance) => mutateInstance(instance, mutation));
  },
});

function mutateInstance(
  { model, liveness, ...instance }: ExploredInstance,
  { name, change, survives }: AnyMutation,
): ExploredInstance {
  return {
    ...instance,
    about: [
      `with a mistake: ${name}`,
      ...(survives ? [`which no check can detect, because ${survives.reason}`] : []),
      ...instance.about,
    ],
    json: { ...instance.json, wrong: toSlug(name) },
    model: (variant) => model({ ...variant, change }),
    liveness: liveness && {
      ...liveness,
      ask: (variant) => liveness.ask({ ...variant, change }),
    },
  };
}

/**
 * Returns a name's command-line form: `startEpoch forgets a client’s reply` becomes
 * `start-epoch-forgets-a-clients-reply`.
 */
export const toSlug = (name: string): string =>
  name
    .replace(/([a-z])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .replace(/['’"]/g, '')
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '');

const MAX_SUGGESTIONS = 5;

/** Throws a UsageError that suggests similar names if there is no match. */
function findMutation(mutations: readonly AnyMutation[], input: string): AnyMutation {
  const slug = toSlug(input);
  const withoutHyphens = (text: string): string => text.replaceAll('-', '');
  const found = mutations.find(({ name }) => withoutHyphens(toSlug(name)) === withoutHyphens(slug));
  if (found !== undefined) return found;
  const names = mutations.map(({ name }) => toSlug(name));
  const parts = slug.split('-').filter((part) => part.length > 2);
  const similar = names
    .map((name) => ({ name, shared: parts.filter((part) => name.includes(part)).length }))
    .filter(({ shared }) => shared > 0)
    .sort((a, b) => b.shared - a.shared)
    .map(({ name }) => name);
  const correction = closest(slug, names);
  const nearest = correction === undefined ? similar.slice(0, MAX_SUGGESTIONS) : [correction];
  const suggested = nearest.length > 0 ? `; the nearest are ${nearest.join(', ')}` : '';
  throw new UsageError(
    `There is no mistake "${input}"${suggested}. \`--wrong ${LIST}\` lists all ${names.length}`,
  );
}
