import { expect, test } from 'vitest';
import { Outline, withoutImplementation } from './outline.ts';
import { proseOf } from './prose.ts';
import { sectionsOf } from './sections.ts';

const SOURCE = `/** The header. */
import { openSync } from 'node:fs';

const LIMIT = 3
const log = openSync('log', 'w');
/** A host. */
export class Host { @tracked size = log + LIMIT; }
interface State { readonly seen: Map<string, number> }
const messages = { ping: {} };

export default defineSystem({
  name: 'x',
  messages,
  roles: (role) => ({
    // The server.
    server: role({
      initial: (): State => ({ seen: new Map<string, number>() }),
      on: {
        // Answers.
        ping({ state }) { return state.size! / 2 + \`\${'}'}\` + /[/}]/.source; }, // Trailing.
        pong() {},
      },
    }),
  }),
  on: LIMIT > 2 ? { a() {} } : { b() {} },
  invariants: { 'it\\'s small': () => LIMIT < 4, other: () => true },
  implementation: { create: () => new Host() },
});
`;

test('a description is split into sections, roles and handlers, with their comments', () => {
  const outline = new Outline(withoutImplementation(SOURCE, false));
  const sections = sectionsOf(outline);
  const names = sections.map(({ title, entries }) => [
    title,
    entries.filter(({ hasCode }) => hasCode).map(({ item }) => item.name),
  ]);
  expect(names).toEqual([
    ['Invariants', ["it's small", 'other']],
    ['Messages', ['messages']],
    ['Message handlers', ['on']],
    ['Role: server', ['State', 'initial', 'ping', 'pong']],
    ['Definitions', ['LIMIT']],
  ]);
  expect(outline.header.map(({ text }) => text)).toEqual(['/** The header. */']);
  const { item } = sections[3].entries.find((entry) => entry.item.name === 'ping');
  expect(item.comments.map(({ text }) => text)).toEqual(['// Answers.']);
  expect(outline.text.slice(item.start, item.end)).toMatch(/^ping.*Trailing\.$/);
});

test('an implementation is removed with what only it needs, and lines keep their numbers', () => {
  const model = withoutImplementation(SOURCE, false);
  expect(model).not.toMatch(/Host|A host|const log|implementation/);
  expect(model.indexOf('invariants')).toBe(SOURCE.indexOf('invariants'));
  expect(withoutImplementation(SOURCE, true)).toMatch(/const log.*class Host/s);
});

test.each([
  [
    '// A *term* and `a<b`,\n// 2 * 3 * 4.',
    '<p>A <em>term</em> and <code>a&#60;b</code>,\n2 * 3 * 4.</p>',
  ],
  ['// Because:\n//   - one\n//   - two', '<p>Because:</p><ul><li>one\n</li><li>two</li></ul>'],
  [
    '/**\n * A:\n *\n *     a -> b\n */',
    '<p>A:</p><pre class="figure" tabindex="0">a -&#62; b</pre>',
  ],
  [
    '// [a](https://example.invalid/"x)',
    '<p><a href="https://example.invalid/&#34;x" rel="noreferrer">a</a></p>',
  ],
  ['// [a](javascript:alert(1))', '<p>[a](javascript:alert(1))</p>'],
  ['// **<img onerror=a>**', '<p><strong>&#60;img onerror=a&#62;</strong></p>'],
  ['// می\u200cشود 🚀 👩\u200d🚀 𠮷田 *été*', '<p>می\u200cشود 🚀 👩\u200d🚀 𠮷田 <em>été</em></p>'],
  [
    '// (a)*b*c, x[0]*y*(z), π*r*r, 2 ** 3 ** 4, a**b**c',
    '<p>(a)*b*c, x[0]*y*(z), π*r*r, 2 ** 3 ** 4, a**b**c</p>',
  ],
  ['// biome-ignore lint: why', ''],
])('the comment %j becomes prose', (source, expected) => {
  const blocks = proseOf(source, new Outline(source).tokens);
  expect(blocks.map(({ text }) => text).join('')).toBe(expected);
});
