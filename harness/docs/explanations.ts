/**
 * # What explains what
 *
 * An action is explained by the invariants that refuse its mistakes, an invariant by the mistakes that it
 * refuses, and both by the pages that ask why.
 */
import { toSlug } from '../search/explorer/withMutations.ts';
import { type Invariant, invariantsOf, SERVICES, type ServiceName } from './invariants.ts';
import { type KnownMistake, mistakesOf } from './mistakes.ts';
import { filesIn, modulesIn, PAGES, read, type Sources, titleOf } from './sources.ts';
import type { Declaration, Module } from './syntax.ts';

/** How many mistakes are shown for an invariant. */
const SHOWN = 3;

const RULE = /^<Rule at="([^"#]+)#([^"]+)" \/>$/gm;
const NUMBERS = /^---\ninvariants: (.+)\n---\n/;
const ACTION = /\bname: '(\w+)'/;

export class Explanations {
  readonly invariants: readonly Invariant[];
  readonly #sources: Sources;
  readonly #mistakes: ReadonlyMap<ServiceName, readonly KnownMistake[]>;
  /** Where each action is defined, as `protocol/rsl/acceptor.ts#promise`, by its service and name. */
  readonly #actions: ReadonlyMap<ServiceName, ReadonlyMap<string, string>>;
  /** The pages that ask why a definition or an invariant is needed. */
  readonly #reasons = new Map<string, readonly string[]>();

  constructor(sources: Sources) {
    this.#sources = sources;
    this.invariants = SERVICES.flatMap((service) => invariantsOf(service, sources));
    this.#actions = new Map(SERVICES.map((service) => [service, actionsOf(service, sources)]));
    this.#mistakes = new Map(
      SERVICES.map((service) => {
        const actions = [...(this.#actions.get(service)?.keys() ?? [])];
        return [service, mistakesOf(service, actions)];
      }),
    );
    for (const page of filesIn(PAGES, '.md')) {
      const rules = Array.from(read(page).matchAll(RULE), ([, path = '', names = '']) =>
        names.split(',').map((name) => `${path}#${name}`),
      );
      for (const reason of [
        ...this.explainedOn(page).map(({ number }) => number),
        ...rules.flat(),
      ]) {
        this.#reasons.set(reason, [...(this.#reasons.get(reason) ?? []), page]);
      }
    }
  }

  /** Where an invariant is stated. */
  linkTo(number: string): string | undefined {
    const invariant = this.invariants.find((one) => one.number === number);
    return invariant && this.#sources.linkTo(invariant.path, number);
  }

  /** What stands below a definition: what goes wrong otherwise, and why. */
  belowDefinition(module: Module, name: string): string | undefined {
    const declaration = module.declarations.find(({ names }) => names.includes(name));
    return paragraph([
      declaration && this.#refusing(module, declaration),
      ...this.#questions([`${module.path}#${name}`]),
    ]);
  }

  /** The invariants that refuse mistakes in an action. */
  #refusing({ path, text }: Module, { start, end }: Declaration): string | undefined {
    const action = ACTION.exec(text.slice(start, end))?.[1];
    const service = SERVICES.find((one) => path.startsWith(`protocol/${one}/`));
    if (action === undefined || service === undefined) return undefined;
    const numbers = (this.#mistakes.get(service) ?? [])
      .filter(({ actions }) => actions.length === 1 && actions[0] === action)
      .flatMap(({ refusedBy }) => refusedBy);
    const links = this.invariants
      .filter(({ number }) => numbers.includes(number))
      .map(({ number }) => `[${number}](${this.linkTo(number)})`);
    return links.length === 0 ? undefined : `Mistakes here are refused by ${links.join(', ')}.`;
  }

  /** The mistakes that show what an invariant is for: those that it alone refuses, if there are any. */
  mistakesRefusedBy({ number, service }: Invariant): readonly KnownMistake[] {
    const refused = (this.#mistakes.get(service) ?? []).filter(
      ({ refusedBy, showsSoon }) => showsSoon && refusedBy.includes(number),
    );
    const byItAlone = refused.filter(isRefusedByOne);
    return byItAlone.length > 0 ? byItAlone : refused;
  }

  /** What stands below an invariant: mistakes that it refuses, with the commands that show them, and why. */
  belowInvariant(number: string): string | undefined {
    const invariant = this.invariants.find((one) => one.number === number);
    if (invariant === undefined) return undefined;
    const { service } = invariant;
    const refused = this.mistakesRefusedBy(invariant);
    const byItAlone = refused.filter(isRefusedByOne);
    const mistakes = refused.slice(0, SHOWN);
    const title = `Mistakes that it refuses${byItAlone.length > 0 ? '' : ', if nothing else does first'}:`;
    const rules = byItAlone.flatMap(({ actions }) =>
      actions.length === 1 ? (this.#actions.get(service)?.get(actions[0] ?? '') ?? []) : [],
    );
    return paragraph([
      mistakes.length === 0 ? undefined : `${title}\n\n${commandsFor(service, mistakes)}\n\n`,
      ...this.#questions([number, ...rules]),
    ]);
  }

  /** The invariants that a page explains, as its front matter says. */
  explainedOn(page: string): readonly Invariant[] {
    const numbers = NUMBERS.exec(read(page))?.[1]?.split(', ') ?? [];
    return numbers.map((number) => {
      const found = this.invariants.find((one) => one.number === number);
      if (found === undefined) throw new Error(`${page} names ${number}, which is no invariant`);
      return found;
    });
  }

  /** Links to the pages that ask why these definitions and invariants are needed. */
  #questions(rules: readonly string[]): readonly string[] {
    const pages = new Set(rules.flatMap((rule) => this.#reasons.get(rule) ?? []));
    return [...pages].map((page) => `[${titleOf(page)}](${this.#sources.linkTo(page)})`);
  }
}

const isRefusedByOne = ({ refusedBy }: KnownMistake): boolean => refusedBy.length === 1;

const commandsFor = (service: ServiceName, mistakes: readonly KnownMistake[]): string =>
  [
    '```sh',
    ...mistakes.map(({ name }) => `npx ironfleet explore ${service} --wrong ${toSlug(name)}`),
    '```',
  ].join('\n');

const paragraph = (parts: readonly (string | undefined)[]): string | undefined => {
  const said = parts.filter((part) => part !== undefined);
  return said.length === 0 ? undefined : said.join(' ');
};

const actionsOf = (service: ServiceName, sources: Sources): ReadonlyMap<string, string> =>
  new Map(
    modulesIn(`protocol/${service}`).flatMap((path) => {
      const { text, declarations } = sources.module(path);
      return declarations.flatMap(({ names, start, end }) => {
        const action = ACTION.exec(text.slice(start, end))?.[1];
        return action === undefined ? [] : [[action, `${path}#${names[0]}`] as const];
      });
    }),
  );
