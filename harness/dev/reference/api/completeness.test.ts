import { expect, test } from 'vitest';
import { read } from '../../site/sources.ts';
import { exportedNames } from '../../testing/exportedNames.ts';
import { ENTRY_POINTS } from '../../testing/packageExports.ts';
import { moduleLoader } from '../source/modules.ts';
import type { Member } from './members.ts';
import { type Api, type Entry, readApi } from './readApi.ts';

type Documented = Pick<Member, 'doc' | 'members'>;

const withoutSentence = (name: string, { doc, members }: Documented): readonly string[] => [
  ...(/\S \S.*\./s.test(doc.prose) ? [] : [`${name} has no sentence`]),
  ...members.flatMap((member) => withoutSentence(`${name}.${member.name}`, member)),
];

/** A type may instead refer to the example of another export, or of one of its members. */
function hasExample({ entries }: Api, { kind, doc }: Entry): boolean {
  const [, other, member] = /example\s+of\s+\{@link\s+(\w+)(?:\.(\w+))?\}/.exec(doc.prose) ?? [];
  const entry = entries.find(({ name }) => name === other);
  const lender = member ? entry?.members.find(({ name }) => name === member) : entry;
  const borrowed = kind === 'type' && lender?.doc.example;
  return Boolean(doc.example || borrowed);
}

function gapsIn(api: Api): readonly string[] {
  const { entries, sections } = api;
  const exported = entries.filter((each) => each.kind !== 'error' && each.importPaths.length > 0);
  const parts = sections.flatMap(({ hasExamples, members }) => (hasExamples ? members : []));
  const withoutExample = [
    ...exported.filter((entry) => !hasExample(api, entry)),
    ...parts.filter(({ doc }) => doc.example === ''),
  ];
  return [
    ...entries.flatMap((entry) => withoutSentence(entry.name, entry)),
    ...sections.flatMap((section) => withoutSentence(section.title, section)),
    ...withoutExample.map(({ name }) => `${name} has no @example`),
    ...exported.filter(({ page }) => !page).map(({ name }) => `${name} is not in contents.ts`),
  ];
}

test('every export, public member and part of a description is documented', () => {
  expect(gapsIn(readApi())).toEqual([]);
});

test('the reference has the exports of the built package', () => {
  const { entries } = readApi();
  for (const [path, file] of ENTRY_POINTS) {
    const built = exportedNames(file.replace(/js$/, 'd.ts'));
    const documented = entries.filter(({ importPaths }) => importPaths.includes(path));
    expect(new Set(documented.map(({ name }) => name))).toEqual(new Set(built.keys()));
  }
});

test.each([
  [
    'impl/client.ts',
    /$/,
    'export const extra = 1;',
    ['extra has no sentence', 'extra has no @example', 'extra is not in contents.ts'],
  ],
  [
    'impl/store/client/storeClient.ts',
    /class StoreClient \{/,
    '$& extra(): void {} #hidden(): void {}',
    ['StoreClient.extra has no sentence'],
  ],
  [
    'impl/client/caller.ts',
    /interface ConnectionOptions \{/,
    '$& extra?: number;',
    ['ConnectOptions.extra has no sentence', 'ShtConnectOptions.extra has no sentence'],
  ],
  [
    'impl/store/client/lock.ts',
    /@example(?=\s+\* const store)/,
    '',
    ['WriteOptions', 'StoreLock', 'LockOptions'].map((name) => `${name} has no @example`),
  ],
  [
    'harness/programs/programDescription.ts',
    /interface ProgramDescription \{/,
    '$& /** An option. */ extra?: { nested: number };',
    ['Program options.extra.nested has no sentence', 'extra has no @example'],
  ],
])('a gap in %s is found', (changed, pattern, replacement, gaps) => {
  const readChanged = (path: string) =>
    path === changed ? read(path).replace(pattern, replacement) : read(path);
  expect(gapsIn(readApi(moduleLoader(readChanged)))).toEqual(gaps);
});
