/** # Links from one page to the declarations that its comments and signatures name */
import { posix } from 'node:path';
import { anchorOf } from '../../site/anchors.ts';
import { code } from '../markdown.ts';
import type { Declared, SourceModule } from '../source/modules.ts';
import type { Api, Entry } from './readApi.ts';

export class Links {
  readonly api: Api;
  readonly #page: string;

  /** Pages are named by their path in the reference, without the extension. */
  constructor(api: Api, page: string) {
    this.api = api;
    this.#page = page;
  }

  to(text: string, page: string, heading?: string): string {
    const file = posix.relative(posix.dirname(`/${this.#page}`), `/${page}.md`);
    return `[${text}](${page === this.#page ? '' : file}${heading ? `#${anchorOf(heading)}` : ''})`;
  }

  /** `name` may be that of a member, such as `RslClient.connect`. */
  toEntry(entry: Entry, name = entry.name): string {
    const page = entry.kind === 'error' ? 'errors' : `api/${entry.page}`;
    return this.to(code(name), page, entry.kind === 'value' ? name : entry.name);
  }

  /** A doc comment as markdown. The names of errors are links even without a tag. */
  prose({ doc }: Pick<Declared, 'doc'>): string {
    return doc.prose
      .replace(/^@throws/m, 'Throws a')
      .replace(/`[^`]+`|\{@link\s+([\w.]+)\}|\b([A-Z]\w+Error)\b/g, (text, tagged, error) => {
        const name: string | undefined = tagged ?? error;
        return name === undefined ? text : this.#toName(name);
      });
  }

  /** Links to the documented types in a signature, except `self`. */
  typesIn(module: SourceModule, signature: string, self?: Entry): string {
    const nodes = signature.match(/\b[A-Z]\w+/g)?.map((name) => module.find(name)?.node) ?? [];
    const types = this.api.entries.filter((entry) => entry !== self && nodes.includes(entry.node));
    return types.length === 0 ? '' : `See ${types.map((each) => this.toEntry(each)).join(', ')}.`;
  }

  #toName(name: string): string {
    const [owner = ''] = name.split('.');
    const entry = this.api.entries.find((each) => each.name === owner);
    if (entry) return this.toEntry(entry, name);
    const section = this.api.sections.find(({ types }) => types[0]?.endsWith(`#${name}`));
    return section ? this.to(section.title, section.page, section.title) : code(name);
  }
}
