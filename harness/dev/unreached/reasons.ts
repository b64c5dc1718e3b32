/** # The list of functions that no campaign enters, in `unreached.txt` */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../testing/pages.ts';
import type { NamedFunction } from './functions.ts';

export const LIST = 'harness/dev/unreached/unreached.txt';

type Entry = Pick<NamedFunction, 'file' | 'name'>;

/** Each paragraph begins with its reason, as a comment. */
export function parseList(text = readFileSync(join(ROOT, LIST), 'utf8')): readonly Entry[] {
  return text
    .trim()
    .split(/\r?\n\r?\n/)
    .flatMap((paragraph) => {
      if (!paragraph.startsWith('# ')) throw new Error(`${LIST} gives no reason for ${paragraph}`);
      return (paragraph.match(/^[^#].*/gm) ?? []).flatMap((line): Entry[] => {
        const [file = '', ...names] = line.trim().split(' ');
        return names.map((name) => ({ file, name }));
      });
    });
}

export const covers = ({ file, name }: Entry, each: NamedFunction): boolean =>
  each.file === file && each.name === name;

/** Of nested functions that were not entered, only the outermost counts. */
export const unreachedAmong = (
  functions: readonly NamedFunction[],
  entered: ReadonlySet<string>,
): readonly NamedFunction[] =>
  functions.filter(({ key, outer }) => !entered.has(key) && (!outer || entered.has(outer.key)));
