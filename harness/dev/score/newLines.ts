/**
 * # The lines that are new since a commit, apart from moves and renames
 *
 * Code is compared as tokens, without names, comments and layout. A token is old if it lies in a run of tokens that
 * some file of the commit has, too. So a change that only replaces one name or string with another does not count.
 */
import { execFileSync } from 'node:child_process';
import { ROOT } from '../testing/pages.ts';

/** About three lines. Shorter runs occur by chance. */
const RUN_LENGTH = 30;

const TOKEN = /\/\/.*|\/\*[\s\S]*?\*\/|'(?:\\.|[^'\\\n])*'|[\w$#]+|\S/g;
const KEYWORD = /^(?:\d.*|if|else|return|throw|await|for|while|new|this|true|false|undefined)$/;

interface Token {
  readonly text: string;
  readonly line: number;
}

function tokensOf(source: string): readonly Token[] {
  const tokens: Token[] = [];
  let line = 1;
  let offset = 0;
  for (const { 0: text, index } of source.matchAll(TOKEN)) {
    line += source.slice(offset, index).split('\n').length - 1;
    offset = index;
    // The formatter adds and removes commas and braces when a line grows.
    if (/^(?:\/[/*]|[,{}]$)/.test(text)) continue;
    const isName = /^[\w$#']/.test(text) && !KEYWORD.test(text);
    tokens.push({ text: isName ? '_' : text, line });
  }
  return tokens;
}

const textOf = (tokens: readonly Token[]): string => tokens.map(({ text }) => text).join('');

/** The run that starts at each token. */
const runsOf = (tokens: readonly Token[]): readonly string[] =>
  tokens.slice(RUN_LENGTH - 1).map((_, first) => textOf(tokens.slice(first, first + RUN_LENGTH)));

/** Returns a function that finds the lines of a source file which are not in `oldCode`. */
export function newLinesSince(oldCode: string): (source: string) => ReadonlySet<number> {
  const oldTokens = tokensOf(oldCode);
  const oldRuns = new Set(runsOf(oldTokens));
  return (source) => {
    const tokens = tokensOf(source);
    if (tokens.length < RUN_LENGTH && textOf(oldTokens).includes(textOf(tokens))) return new Set();
    const isOld = tokens.map(() => false);
    for (const [first, run] of runsOf(tokens).entries())
      if (oldRuns.has(run)) isOld.fill(true, first, first + RUN_LENGTH);
    return new Set(tokens.filter((_, index) => !isOld[index]).map(({ line }) => line));
  };
}

/** The source of the protocols and implementations at a commit, as one text. */
export function codeAt(commit: string): string {
  const paths = ['impl/*.ts', 'protocol/*.ts', ':!*.test.ts'];
  const args = ['grep', '-h', '-e', '', `${commit}^{commit}`, '--', ...paths];
  try {
    return execFileSync('git', args, {
      cwd: ROOT,
      encoding: 'utf8',
      maxBuffer: 2 ** 28,
      stdio: 'pipe',
    });
  } catch {
    throw new RangeError(`"${commit}" is not a commit of this clone`);
  }
}
