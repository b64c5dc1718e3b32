/** # The package's API, as its sources declare and document it */
import { join, relative } from 'node:path';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import { ENTRY_POINTS } from '../../testing/packageExports.ts';
import { ROOT } from '../../testing/pages.ts';
import { type Declared, loadModule } from '../source/modules.ts';
import { DESCRIPTIONS, type SectionPlan, TOPICS } from './contents.ts';
import { type Member, membersOf } from './members.ts';

export interface Entry extends Declared {
  readonly name: string;
  readonly kind: 'value' | 'type' | 'error';
  /** The entry points that export it, those with fewer exports first. Empty if only signatures use it. */
  readonly importPaths: readonly string[];
  /** The page of its topic. */
  readonly page: string | undefined;
  readonly members: readonly Member[];
}

export interface Section extends SectionPlan, Declared {
  readonly page: string;
  readonly members: readonly Member[];
}

export interface Api {
  /** In the order of the topics. */
  readonly entries: readonly Entry[];
  readonly sections: readonly Section[];
}

export function readApi(load = loadModule): Api {
  const entryPoints = [...ENTRY_POINTS]
    .map(([path, built]) => {
      const module = load(withSlashes(relative(join(ROOT, 'dist'), built)).replace(/js$/, 'ts'));
      return { path, module, names: module.exportedNames() };
    })
    .sort((a, b) => a.names.length - b.names.length);
  const exporting = (name: string) => entryPoints.filter(({ names }) => names.includes(name));
  const resolve = (reference: string): Declared => {
    const [path = '', name] = reference.split('#');
    if (name !== undefined) return load(path).get(name);
    const [entryPoint] = exporting(reference);
    if (entryPoint === undefined) throw new Error(`No entry point exports ${reference}`);
    return entryPoint.module.get(reference);
  };
  const references = new Set([...TOPICS, ...entryPoints].flatMap(({ names }) => names));
  return {
    entries: [...references].map((reference) => {
      const declared = resolve(reference);
      const kind = kindOf(reference, declared);
      return {
        ...declared,
        name: reference.replace(/.*#/, ''),
        kind,
        importPaths: exporting(reference).map(({ path }) => path),
        page: TOPICS.find(({ names }) => names.includes(reference))?.page,
        members: kind === 'error' ? [] : membersOf(declared),
      };
    }),
    sections: DESCRIPTIONS.flatMap(({ page, sections }) =>
      sections.map((plan) => ({ ...readSection(plan, resolve), page })),
    ),
  };
}

function kindOf(name: string, { node }: Declared): Entry['kind'] {
  if (node.type.startsWith('TS')) return 'type';
  return node.type === 'ClassDeclaration' && name.endsWith('Error') ? 'error' : 'value';
}

function readSection(
  plan: SectionPlan,
  resolve: (reference: string) => Declared,
): Omit<Section, 'page'> {
  const { types, first = [], without } = plan;
  const omitted = without ? membersOf(resolve(without)).map(({ name }) => name) : [];
  const rank = ({ name }: Member) => (first.includes(name) ? first.indexOf(name) : first.length);
  const members = types
    .flatMap((type) => membersOf(resolve(type)))
    .filter(({ name }) => !omitted.includes(name))
    .filter(({ name }, index, all) => all.findIndex((each) => each.name === name) === index)
    .sort((a, b) => rank(a) - rank(b));
  return { ...plan, ...resolve(types[0] ?? ''), members };
}
