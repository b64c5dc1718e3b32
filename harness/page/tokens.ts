/** # The tokens of a module in TypeScript or JavaScript */
import { tokenizer, tokTypes } from 'acorn';

export interface Token {
  readonly kind: 'comment' | 'keyword' | 'string' | 'number' | 'name' | 'other';
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

const KINDS = new Map<unknown, Token['kind']>([
  [tokTypes.string, 'string'],
  [tokTypes.template, 'string'],
  [tokTypes.backQuote, 'string'],
  [tokTypes.regexp, 'string'],
  [tokTypes.num, 'number'],
  [tokTypes.name, 'name'],
]);

/** Returns all tokens and comments, in order. Skips what is no token of JavaScript, such as a decorator's `@`. */
export function tokensOf(source: string): readonly Token[] {
  const tokens: Token[] = [];
  // `x! / 2` would start a regular expression.
  const masked = source.replace(/(?<=[\w)\]])!(?=\s*\/)/g, ' ');
  for (let offset = 0; offset < source.length;) {
    const add = (kind: Token['kind'], from: number, to: number): void => {
      const start = offset + from;
      const end = offset + to;
      tokens.push({ kind, text: source.slice(start, end), start, end });
    };
    try {
      for (const { type, start, end } of tokenizer(masked.slice(offset), {
        ecmaVersion: 'latest',
        sourceType: 'module',
        onComment: (_isBlock, _text, from, to) => add('comment', from, to),
      })) {
        add(type.keyword ? 'keyword' : (KINDS.get(type) ?? 'other'), start, end);
      }
      break;
    } catch (error) {
      offset = Math.max(offset + Number(Object(error).pos) + 1, tokens.at(-1)?.end ?? 0);
    }
  }
  return tokens;
}
