/**
 * # Exploring mutants of a protocol
 *
 * Every service lists mutations of its protocol, to show that the checkers kill the mutants. They also show what each
 * rule of a protocol is for: `ironfleet explore sht --wrong still-has-what-it-hands-on`.
 */
import {
  type AnyMutation,
  findMutation,
  labelledChange,
  toSlug,
} from '../campaign/generation/mutation.ts';
import { type CampaignSettings, LIST } from '../campaign/generation/settings.ts';
import type { ExploredInstance, SystemExploration } from './exploration.ts';

/**
 * Adds the option `--wrong` to an exploration. `killedIn` returns the settings of instances that are known to kill a
 * mutant; these are explored first. `system` is the name of a built-in system.
 */
export const withMutations = (
  exploration: SystemExploration,
  mutations: readonly AnyMutation[],
  killedIn: (name: string) => readonly CampaignSettings[] = () => [],
  system?: string,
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
    const mutation = findMutation(mutations, String(wrong), system);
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
  mutation: AnyMutation,
): ExploredInstance {
  const { name, survives } = mutation;
  const change = labelledChange(mutation);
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
