/**
 * # Cross-references between actions, invariants and pages
 *
 * An action links to the invariants that kill its mutants, and an invariant lists the mutants that it kills. Both link
 * to the hand-written pages that explain them.
 */
import { toSlug } from '../../campaign/generation/mutation.ts';
import { type DocumentedService, type Invariant, invariantsOf, SERVICES } from './invariants.ts';
import { type MutationSummary, mutationsOf } from './mutations.ts';
import { parseInvariants, parseRule } from './notation.ts';
import { filesIn, modulesIn, PAGES, read, type Sources, titleOf } from './sources.ts';
import type { Declaration, ParsedModule } from './syntax.ts';

/** Per invariant. */
const MAX_MUTATIONS_SHOWN = 3;

const ACTION_NAME = /\bname: '(\w+)'/;

export class Explanations {
  readonly invariants: readonly Invariant[];
  readonly #sources: Sources;
  readonly #mutations: ReadonlyMap<DocumentedService, readonly MutationSummary[]>;
  /** Where each action is defined, as `protocol/rsl/acceptor.ts#promise`, by its service and name. */
  readonly #actions: ReadonlyMap<DocumentedService, ReadonlyMap<string, string>>;
  /** Maps a definition or an invariant's number to the pages that explain it. */
  readonly #pagesByTopic = new Map<string, readonly string[]>();

  constructor(sources: Sources) {
    this.#sources = sources;
    this.invariants = SERVICES.flatMap((service) => invariantsOf(service, sources));
    this.#actions = new Map(SERVICES.map((service) => [service, actionsOf(service, sources)]));
    this.#mutations = new Map(
      SERVICES.map((service) => {
        const actions = [...(this.#actions.get(service)?.keys() ?? [])];
        return [service, mutationsOf(service, actions)];
      }),
    );
    for (const page of filesIn(PAGES, '.md')) {
      const rules = read(page)
        .split('\n')
        .flatMap((line) => parseRule(page, line) ?? [])
        .flatMap(({ path, names }) => names.map((name) => `${path}#${name}`));
      for (const topic of [...this.explainedOn(page).map(({ number }) => number), ...rules]) {
        this.#pagesByTopic.set(topic, [...(this.#pagesByTopic.get(topic) ?? []), page]);
      }
    }
  }

  /** Returns the URL of an invariant's definition. */
  linkTo(number: string): string | undefined {
    const invariant = this.invariants.find((each) => each.number === number);
    return invariant && this.#sources.linkTo(invariant.path, number);
  }

  /** Returns the text shown below a definition: links to related invariants and explanatory pages. */
  definitionFooter(module: ParsedModule, name: string): string | undefined {
    const declaration = module.declarations.find(({ names }) => names.includes(name));
    return paragraph([
      declaration && this.#formatGuardingInvariants(module, declaration),
      ...this.#pageLinks([`${module.path}#${name}`]),
    ]);
  }

  /** Returns a sentence that links to the invariants which kill mutants of this action. */
  #formatGuardingInvariants(
    { path, text }: ParsedModule,
    { start, end }: Declaration,
  ): string | undefined {
    const action = ACTION_NAME.exec(text.slice(start, end))?.[1];
    const service = SERVICES.find((each) => path.startsWith(`protocol/${each}/`));
    if (action === undefined || service === undefined) return undefined;
    const numbers = (this.#mutations.get(service) ?? [])
      .filter(({ actions }) => actions.length === 1 && actions[0] === action)
      .flatMap(({ killedBy }) => killedBy);
    const links = this.invariants
      .filter(({ number }) => numbers.includes(number))
      .map(({ number }) => `[${number}](${this.linkTo(number)})`);
    return links.length === 0 ? undefined : `Mutants of this action violate ${links.join(', ')}.`;
  }

  /** Returns the mutations that show why an invariant is needed, preferring those that no other clause kills. */
  mutationsKilledBy({ number, service }: Invariant): readonly MutationSummary[] {
    const killed = (this.#mutations.get(service) ?? []).filter(
      ({ killedBy, isKilledQuickly }) => isKilledQuickly && killedBy.includes(number),
    );
    const killedExclusively = killed.filter(hasSingleKiller);
    return killedExclusively.length > 0 ? killedExclusively : killed;
  }

  /**
   * Returns the text shown below an invariant: commands that reproduce violations of it, and links to explanatory
   * pages.
   */
  invariantFooter(number: string): string | undefined {
    const invariant = this.invariants.find((each) => each.number === number);
    if (invariant === undefined) return undefined;
    const { service } = invariant;
    const killed = this.mutationsKilledBy(invariant);
    const killedExclusively = killed.filter(hasSingleKiller);
    const mutations = killed.slice(0, MAX_MUTATIONS_SHOWN);
    const title = `Mutants that it kills${killedExclusively.length > 0 ? '' : ', unless another check fails first'}:`;
    const rules = killedExclusively.flatMap(({ actions }) =>
      actions.length === 1 ? (this.#actions.get(service)?.get(actions[0] ?? '') ?? []) : [],
    );
    return paragraph([
      mutations.length === 0 ? undefined : `${title}\n\n${commandsFor(service, mutations)}\n\n`,
      ...this.#pageLinks([number, ...rules]),
    ]);
  }

  /** Returns the invariants that a page explains. */
  explainedOn(page: string): readonly Invariant[] {
    const numbers = parseInvariants(read(page)) ?? [];
    return numbers.map((number) => {
      const invariant = this.invariants.find((each) => each.number === number);
      if (invariant === undefined)
        throw new Error(`${page} names ${number}, which is not an invariant`);
      return invariant;
    });
  }

  /** Returns links to the pages that explain these definitions and invariants. */
  #pageLinks(rules: readonly string[]): readonly string[] {
    const pages = new Set(rules.flatMap((rule) => this.#pagesByTopic.get(rule) ?? []));
    return [...pages].map((page) => `[${titleOf(page)}](${this.#sources.linkTo(page)})`);
  }
}

const hasSingleKiller = ({ killedBy }: MutationSummary): boolean => killedBy.length === 1;

const commandsFor = (service: DocumentedService, mutations: readonly MutationSummary[]): string =>
  [
    '```sh',
    ...mutations.map(({ name }) => `npx ironfleet explore ${service} --wrong ${toSlug(name)}`),
    '```',
  ].join('\n');

const paragraph = (parts: readonly (string | undefined)[]): string | undefined => {
  const present = parts.filter((part) => part !== undefined);
  return present.length === 0 ? undefined : present.join(' ');
};

const actionsOf = (service: DocumentedService, sources: Sources): ReadonlyMap<string, string> =>
  new Map(
    modulesIn(`protocol/${service}`).flatMap((path) => {
      const { text, declarations } = sources.module(path);
      return declarations.flatMap(({ names, start, end }) => {
        const action = ACTION_NAME.exec(text.slice(start, end))?.[1];
        return action === undefined ? [] : [[action, `${path}#${names[0]}`] as const];
      });
    }),
  );
