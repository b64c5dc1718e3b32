/**
 * # Protocols with a mistake, explored
 *
 * Every service lists deliberate mistakes of its protocol, to show that the checkers refuse them. The same
 * mistakes show what each rule of a protocol is for: `ironfleet explore sht --wrong still-has-what-it-hands-on`.
 */
import { closest } from '../../../impl/commandLine/spelling.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { AnyProtocolChange } from '../../simulation/protocolChanges.ts';
import type { Survival } from '../campaign/mutation.ts';
import type { CampaignSettings } from '../campaign/settings.ts';
import type { ExploredInstance, SystemExploration } from './exploration.ts';

/** A mistake, whose types are not known. */
export interface AnyMistake {
  readonly name: string;
  readonly change: AnyProtocolChange;
  readonly survives?: Survival;
}

/** The value of `--wrong` that lists all mistakes. */
export const LIST = 'list';

/**
 * The same exploration, with the option `--wrong`. `shownIn` gives the settings of instances in which a
 * mistake shows, if they are known; the others are explored after them.
 */
export const withMistakes = (
  exploration: SystemExploration,
  mistakes: readonly AnyMistake[],
  shownIn: (name: string) => readonly CampaignSettings[] = () => [],
): SystemExploration => ({
  ...exploration,
  settings: {
    ...exploration.settings,
    wrong: {
      takes: 'name',
      about: `explore the protocol with a deliberate mistake; \`--wrong ${LIST}\` lists them`,
    },
  },
  mistakes: mistakes.map(({ name }) => wordOf(name)),
  instances({ wrong, ...settings }) {
    if (wrong === undefined) return exploration.instances(settings);
    const mistake = mistakeCalled(mistakes, String(wrong));
    const isAsked = Object.values(settings).some((value) => value !== undefined);
    const suspects = (isAsked ? [] : shownIn(mistake.name))
      .flatMap((known) => exploration.instances(known))
      .map((instance) => ({ ...instance, isSuspect: true }));
    const all = [...suspects, ...exploration.instances(settings)];
    const isFirst = ({ name }: ExploredInstance, place: number): boolean =>
      all.findIndex((each) => each.name === name) === place;
    return all.filter(isFirst).map((instance) => mistaken(instance, mistake));
  },
});

function mistaken(
  { model, liveness, ...instance }: ExploredInstance,
  { name, change, survives }: AnyMistake,
): ExploredInstance {
  return {
    ...instance,
    about: [
      `with a mistake: ${name}`,
      ...(survives ? [`which nothing can refuse, for ${survives.reason}`] : []),
      ...instance.about,
    ],
    json: { ...instance.json, wrong: wordOf(name) },
    model: (variant) => model({ ...variant, change }),
    liveness: liveness && {
      ...liveness,
      ask: (variant) => liveness.ask({ ...variant, change }),
    },
  };
}

/** How a mistake is typed: `startEpoch forgets a client’s reply` as `start-epoch-forgets-a-clients-reply`. */
export const wordOf = (name: string): string =>
  name
    .replace(/([a-z])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .replace(/['’"]/g, '')
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-|-$/g, '');

/** How many names an error suggests. */
const SUGGESTED = 5;

/** Throws a UsageError that suggests names if there is none like this. */
function mistakeCalled(mistakes: readonly AnyMistake[], asked: string): AnyMistake {
  const word = wordOf(asked);
  const letters = (text: string): string => text.replaceAll('-', '');
  const found = mistakes.find(({ name }) => letters(wordOf(name)) === letters(word));
  if (found !== undefined) return found;
  const names = mistakes.map(({ name }) => wordOf(name));
  const parts = word.split('-').filter((part) => part.length > 2);
  const alike = names
    .map((name) => ({ name, shared: parts.filter((part) => name.includes(part)).length }))
    .filter(({ shared }) => shared > 0)
    .sort((a, b) => b.shared - a.shared)
    .map(({ name }) => name);
  const slip = closest(word, names);
  const nearest = slip === undefined ? alike.slice(0, SUGGESTED) : [slip];
  const suggested = nearest.length > 0 ? `; the nearest are ${nearest.join(', ')}` : '';
  throw new UsageError(
    `There is no mistake "${asked}"${suggested}. \`--wrong ${LIST}\` lists all ${names.length}`,
  );
}
