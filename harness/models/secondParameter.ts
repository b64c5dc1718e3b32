/** # The second parameter of a user's function */
import { tokenizer } from 'acorn';

/** Unlike `length`, this also counts a parameter with a default value, and a rest parameter. */
export function hasSecondParameter(fn: (...args: never[]) => unknown): boolean {
  let depth = 0;
  let isAfterComma = false;
  for (const { type } of tokenizer(String(fn), { ecmaVersion: 'latest' })) {
    const { label } = type;
    if (depth === 0 && label === '=>') return false;
    if (depth === 1 && label === ')') return false;
    if (depth === 1 && (isAfterComma || label === '...')) return true;
    isAfterComma = depth === 1 && label === ',';
    if (['(', '[', '{', '${'].includes(label)) depth++;
    if ([')', ']', '}'].includes(label)) depth--;
  }
  return false;
}
