import { expect, test } from 'vitest';
import { parseModule } from './syntax.ts';

const TEXT = `/** # Votes */
import { clause as check, type Verdict } from '../framework/verdict.ts';
import { join } from 'node:path';

/** Votes once. */
export const vote = (state: State, { vote: other }: Other): Verdict =>
  check('it has not voted', state.vote === undefined && other !== join(state.vote));

interface State {
  readonly vote: string;
}

const named = (vote: string) => vote;
const all = { vote, vote2: vote };

const TABLE = {
  /** Each vote counts. */
  R1: () => vote,
  R2: () => named,
};
`;

const module = parseModule('spec/votes/vote.ts', TEXT);

test('parses declarations with their doc comments', () => {
  const [vote, state] = module.declarations;
  expect([vote?.names, vote?.isExported, state?.names, state?.isExported]).toEqual([
    ['vote'],
    true,
    ['State'],
    false,
  ]);
  expect(vote?.doc && TEXT.slice(vote.doc.start, vote.doc.end)).toBe('/** Votes once. */');
  expect(state?.doc).toBeUndefined();
});

test('maps an imported name to its module and exported name', () => {
  expect([...module.imported]).toEqual([
    ['check', ['spec/framework/verdict.ts', 'clause']],
    ['Verdict', ['spec/framework/verdict.ts', 'Verdict']],
  ]);
});

test('distinguishes references from properties and shadowing parameters', () => {
  const lines = (name: string) =>
    module.references
      .filter((reference) => reference.name === name)
      .map(({ start, end }) => {
        expect(TEXT.slice(start, end)).toBe(name);
        return TEXT.slice(0, start).split('\n').length;
      });
  expect(lines('State')).toEqual([6]);
  expect(lines('check')).toEqual([2, 7]);
  // Twice in the object, once in the table.
  expect(lines('vote')).toEqual([14, 14, 18]);
  expect(lines('other')).toEqual([]);
});

test('does not attach the header to the first declaration', () => {
  const { header, declarations } = parseModule(
    'a/b.ts',
    '/** # Ballots */\nexport type Ballot = 1;',
  );
  expect(header).toMatchObject({ start: 0 });
  expect(declarations[0]?.doc).toBeUndefined();
});

test('parses the doc comments of object properties', () => {
  const { entries = [] } = module.declarations.find(({ names }) => names[0] === 'TABLE') ?? {};
  expect(entries.map(({ name, doc }) => [name, doc !== undefined])).toEqual([
    ['R1', true],
    ['R2', false],
  ]);
});

test('reports a syntax error with the path of the file', () => {
  expect(() => parseModule('a/b.ts', 'const const')).toThrow(/^a\/b\.ts: /);
});
