/** # Finds migration files in the layouts of common migration tools */
import { readdirSync, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import { withSlashes } from '../../../../impl/support/slashes.ts';

/** Numbers of this length are dates, with or without a time, and compare as text. */
const DATE_DIGITS = 8;

/** The down marker of dbmate, goose, sql-migrate and node-pg-migrate. */
const DOWN_SECTION = /^--\s*(?:migrate:down|\+(?:goose|migrate) down|down migration)\b/im;

function isDown(path: string, all: readonly string[]): boolean {
  if (/(?:^|[./])down\.\w+$|\.undo\.|(?:^|\/)U[\d._]+__/.test(path)) return true;
  // The name of a migration may itself end in "down".
  const up = path.replace(/(?<=[_-])down(?=\.\w+$)/, 'up');
  return up !== path && all.includes(up);
}

const sortKey = (path: string): string =>
  path.replace(/\d+/g, (digits) => digits.padStart(DATE_DIGITS, '0'));

/** Returns the up migrations in natural order of their paths (2 before 10). */
export function migrationsIn(folder: string, extensions: readonly string[]): string[] {
  const all = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map(withSlashes).sort();
  return all
    .filter((path) => extensions.includes(extname(path)) && !isDown(path, all))
    .sort((a, b) => Number(sortKey(a) > sortKey(b)) - Number(sortKey(a) < sortKey(b)))
    .map((path) => join(folder, path))
    .filter((path) => statSync(path).isFile());
}

/** Returns the contents before the down section, or `undefined` if there is no such section. */
export function upSection(contents: Buffer): Buffer | undefined {
  const index = contents.toString('latin1').search(DOWN_SECTION);
  return index < 0 ? undefined : contents.subarray(0, index);
}
