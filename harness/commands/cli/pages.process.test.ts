/** The commands that the documentation shows exist, with their options. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NAMED_SYSTEMS } from '../../system/registry.ts';
import { ironfleet } from '../../testing/commandLine.ts';
import { PAGES, ROOT } from '../../testing/pages.ts';
import { ironfleet as asProcess } from '../../testing/serverProcess.ts';

const GROUPS = ['data', 'kv', 'rsl-admin', 'sht', 'sht-admin'];

/** All that follows `ironfleet` on a line or in a piece of code; a line may go on after a backslash. */
const shown = [...PAGES].flatMap(([page, text]) =>
  [...text.replace(/\\\n\s*/g, '').matchAll(/(?:^ *|`|npx |\/)ironfleet ([a-z][^`\n#]*)/gm)].map(
    ([, command = '']) => ({ page, words: command.trim().split(/\s+/) }),
  ),
);

/** A system or sub-command, on which the options depend. */
function subject(command: string, word = ''): readonly string[] {
  if (GROUPS.includes(command) || word in NAMED_SYSTEMS) return [word];
  const path = [word, join('harness', 'examples', word)].find((each) =>
    existsSync(join(ROOT, each)),
  );
  if (/\/(?:jobs|bank)\//.test(path ?? '')) return [];
  // As it was built, it is loaded sooner.
  return path?.endsWith('.ts') ? [join('dist', path.replace(/\.ts$/, '.js'))] : [];
}

const helps = new Map<string, string>();

async function help(words: readonly string[]): Promise<string> {
  const known = helps.get(words.join(' '));
  if (known !== undefined) return known;
  // A module is loaded for the first time in a thread, which runs what was built.
  const command = words.some((word) => word.endsWith('.js')) ? asProcess : ironfleet;
  const { stdout } = await command(...words, '--help');
  helps.set(words.join(' '), stdout);
  return stdout;
}

test('each command and option that a page shows exists', async () => {
  expect(shown.length).toBeGreaterThan(50);
  const unknown: string[] = [];
  for (const { page, words } of shown) {
    const [command = '', first, ...others] = words;
    const text = await help([command, ...subject(command, first)]);
    const options = [first ?? '', ...others].flatMap((word) => {
      const [, name] = /^(--[a-z-]+|[a-z]+\d*=)/.exec(word) ?? [];
      return name === undefined ? [] : [name.replace(/\d+=$/, '<n>=')];
    });
    if (!text.startsWith(`Usage: ironfleet ${command}`)) unknown.push(`${page}: ${command}`);
    for (const option of options) {
      // Help may show only the positive form of an option.
      const isKnown = text.includes(option) || text.includes(option.replace('--no-', '--'));
      if (!isKnown) unknown.push(`${page}: ${command} ${option}`);
    }
  }
  expect(unknown).toEqual([]);
});
