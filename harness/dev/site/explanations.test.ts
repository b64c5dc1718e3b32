import { expect, test } from 'vitest';
import { parseSettings } from './counterexamples.ts';
import { Explanations } from './explanations.ts';
import { rewriteLinks } from './markdown.ts';
import { Sources } from './sources.ts';

const ACCEPTOR = 'protocol/rsl/acceptor.ts';
const sources = new Sources([
  ACCEPTOR,
  'spec/README.md',
  'refinement/rsl/invariants/acceptors.ts',
  'harness/docs/why/promise.md',
]);
const explanations = new Explanations(sources);

test('an action links to the invariants that kill its mutants, and to the page that explains it', () => {
  const footer = explanations.definitionFooter(sources.module(ACCEPTOR), 'promise');
  expect(footer).toContain('[R9](/refinement/rsl/invariants/acceptors#R9)');
  expect(footer).toContain('](/why/promise)');
  expect(explanations.definitionFooter(sources.module(ACCEPTOR), 'initAcceptor')).toBeUndefined();
});

test('an invariant lists commands that run the mutants it kills', () => {
  expect(explanations.invariantFooter('R9')).toContain(
    'npx ironfleet explore rsl --wrong promises-and-does-not-raise-its-promise\n',
  );
  expect(explanations.invariantFooter('R999')).toBeUndefined();
});

test('an invariant and the page that explains it link to each other', () => {
  const explained = explanations.explainedOn('harness/docs/why/promise.md');
  expect(explained.map(({ number }) => number)).toContain('R2');
  expect(explanations.invariantFooter('R2')).toContain('](/why/promise)');
  expect(explanations.explainedOn('harness/docs/trust.md')).toEqual([]);
});

test('parses command-line options into settings', () => {
  expect(
    parseSettings('--wrong lowest-vote --hosts 3 --no-invariants --max-states 9'.split(' ')),
  ).toEqual({ wrong: 'lowest-vote', hosts: 3, invariants: false, maxStates: 9 });
});

test('rewrites file links to page links, except in code blocks', () => {
  const rewrite = (text: string) => rewriteLinks('README.md', text, sources);
  expect(rewrite('[the acceptor](protocol/rsl/acceptor.ts#vote)')).toBe(
    '[the acceptor](/protocol/rsl/acceptor#vote)',
  );
  expect(rewrite('[specifications](spec/), [x](https://x.org)')).toBe(
    '[specifications](/spec/index), [x](https://x.org)',
  );
  expect(rewrite('[the licence](LICENSE)')).toBe('the licence (`LICENSE`)');
  const code = '```md\n[a](LICENSE)\n```\n';
  expect(rewrite(code)).toBe(code);
  expect(() => rewrite('[gone](gone.ts)')).toThrow('README.md links gone.ts');
});
