/** Checks that every command and option in the documentation exists. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT, WRITTEN_PAGES } from '../dev/testing/pages.ts';
import { ironfleet } from '../dev/testing/servers/commandLine.ts';
import { NAMED_SYSTEMS } from '../registry/registry.ts';
import { skipTrial } from '../registry/trial.ts';

const GROUPS = ['data', 'kv', 'rsl-admin', 'sht', 'sht-admin'];

/** The words after `ironfleet` on a line or in inline code. A backslash continues a line. */
const documented = [...WRITTEN_PAGES].flatMap(([page, text]) =>
  [...text.replace(/\\\n\s*/g, '').matchAll(/(?:^ *|`|npx |\/)ironfleet ([a-z][^`\n#]*)/gm)].map(
    ([, command = '']) => ({ page, words: command.trim().split(/\s+/) }),
  ),
);

/** Returns the system or subcommand that determines which options exist. */
function helpArguments(command: string, word = ''): readonly string[] {
  if (GROUPS.includes(command) || word in NAMED_SYSTEMS) return [word];
  const path = [word, join('harness', 'examples', word)].find((each) =>
    existsSync(join(ROOT, each)),
  );
  if (/\/(?:jobs|bank)\//.test(path ?? '')) return [];
  // The compiled module loads faster.
  return path?.endsWith('.ts') ? [join('dist', path.replace(/\.ts$/, '.js'))] : [];
}

const helpCache = new Map<string, string>();

async function help(words: readonly string[]): Promise<string> {
  const cached = helpCache.get(words.join(' '));
  if (cached !== undefined) return cached;
  for (const word of words) if (word.endsWith('.js')) skipTrial(word);
  const { stdout } = await ironfleet(...words, '--help');
  helpCache.set(words.join(' '), stdout);
  return stdout;
}

test('every command and option in the documentation exists', async () => {
  expect(documented.length).toBeGreaterThan(50);
  const unknown: string[] = [];
  for (const { page, words } of documented) {
    const [command = '', first, ...rest] = words;
    const text = await help([command, ...helpArguments(command, first)]);
    const options = [first ?? '', ...rest].flatMap((word) => {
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
