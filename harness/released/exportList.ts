/**
 * # The list of released names
 *
 * `exports.txt` lists the exports of all releases. Each line has an import path, its values, a `|`, and its types.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExportKind } from './exportedNames.ts';

/** The names at each import path, such as `ironfleet/client`. */
export type ExportList = ReadonlyMap<string, ReadonlyMap<string, ExportKind>>;

const FILE = 'harness/released/exports.txt';

export function readExportList(root: string): ExportList {
  const lines = readFileSync(join(root, FILE), 'utf8').trim().split('\n');
  return new Map(
    lines.map((line) => {
      const [path = '', ...names] = line.split(' ');
      const bar = names.indexOf('|');
      const kinds = names.map((name, index) => [name, index < bar ? 'value' : 'type'] as const);
      return [path, new Map(kinds.toSpliced(bar, 1))];
    }),
  );
}

export function writeExportList(root: string, list: ExportList): void {
  const lines = [...list].map(([path, names]) => {
    const namesOfKind = (kind: ExportKind) =>
      [...names.keys()].filter((name) => names.get(name) === kind).sort();
    return `${[path, ...namesOfKind('value'), '|', ...namesOfKind('type')].join(' ')}\n`;
  });
  writeFileSync(join(root, FILE), lines.sort().join(''));
}
