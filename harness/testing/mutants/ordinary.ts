/**
 * # Ordinary mistakes
 *
 * What programmers get wrong: `<` for `<=`, a condition too few, a number off by one, a line left out. A program makes
 * them, so that new code has its own. All of a module are compiled at once, each behind a question such as `isMade(7)`,
 * and a run chooses one. (The literature on mutation testing calls this mutant schemata.)
 *
 * A run *reaches* a mistake only where it makes a difference: `<=` for `<` where both sides are equal, a missing part of
 * a conjunction where that part is false.
 */
import { parseAst } from 'vite';
import { fixedBy, isMade } from './chosen.ts';

/** A mistake at a place of a source file. */
export interface OrdinaryMistake {
  readonly id: number;
  readonly file: string;
  readonly line: number;
  /** The function or method that has it. */
  readonly within: string;
  /** A piece of code, and what is written in its place; nothing if it is left out. */
  readonly was: string;
  readonly is: string;
  /** Its number among the mistakes of its function that read the same, from 1. */
  readonly nth: number;
}

interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [key: string]: unknown;
}

/** How a mistake is written into a module. */
interface Edit {
  /** The code that is wrong with it. */
  readonly place: Node;
  /** What stands there then; nothing if it is left out. */
  readonly is: string;
  /** The text before and after that code, for a mistake with this number. */
  readonly around: (id: number) => readonly [before: string, after: string];
}

const OTHER: Readonly<Record<string, string>> = {
  '<': '<=',
  '<=': '<',
  '>': '>=',
  '>=': '>',
  '===': '!==',
  '!==': '===',
  '+': '-',
  '-': '+',
};

/** Code that may have an effect, and must not run twice: a call, an increment, an assignment. */
const HAS_EFFECT = /[\w>)\].]\(|\+\+|--| [^ =!<>]*= |\b(?:await|yield)\b/;

/** What has no effect when the program runs. */
const TYPES = /^(?:TS(?!As|Satisfies|NonNull)|Import|ExportAll)/;
const TYPE_PARTS = /^(?:typeAnnotation|typeArguments|typeParameters|returnType)$/;

/**
 * The module with all its mistakes, which are numbered from `first` on. It calls {@link isMade} and {@link fixedBy},
 * which it does not import. What runs only while the module is loaded has no mistakes: none is chosen yet.
 */
export function withOrdinaryMistakes(
  file: string,
  source: string,
  first: number,
): { readonly source: string; readonly mistakes: readonly OrdinaryMistake[] } {
  const mistakes: OrdinaryMistake[] = [];
  /** What is written at a place. Code is visited before what is in it, and so is written further outside. */
  const opens = new Map<number, string>();
  const closes = new Map<number, string>();
  const textOf = ({ start, end }: Node): string => source.slice(start, end);

  const visit = (node: Node, within: string, isRun: boolean): void => {
    if (TYPES.test(node.type)) return;
    for (const { place, is, around } of isRun ? mistakesAt(node, textOf) : []) {
      const id = first + mistakes.length;
      const line = source.slice(0, place.start).split('\n').length;
      const was = textOf(place);
      const same = mistakes.filter((m) => m.within === within && m.was === was && m.is === is);
      mistakes.push({ id, file, line, within, was, is, nth: same.length + 1 });
      const [before, after] = around(id);
      const { start, end } = place;
      opens.set(start, (opens.get(start) ?? '') + before);
      closes.set(end, after + (closes.get(end) ?? ''));
    }
    const inner = isRun ? within : [within, nameOf(node)].filter(Boolean).join('.');
    for (const [key, part] of Object.entries(node)) {
      if (TYPE_PARTS.test(key) || (key === 'key' && !node['computed'])) continue;
      for (const each of [part].flat())
        if (isNode(each)) visit(each, inner, isRun || runsLater(node));
    }
  };

  visit(parseAst(source, { lang: 'ts' }) as unknown as Node, '', false);
  let changed = '';
  let at = 0;
  for (const place of [...new Set([...opens.keys(), ...closes.keys()])].sort((a, b) => a - b)) {
    changed += source.slice(at, place) + (closes.get(place) ?? '') + (opens.get(place) ?? '');
    at = place;
  }
  return { source: changed + source.slice(at), mistakes };
}

const isNode = (part: unknown): part is Node => typeof Object(part).type === 'string';

const nameOf = ({ id, key }: Node): string | undefined => Object(id ?? key).name;

/** Whether what is in it runs when the module has been loaded. */
const runsLater = ({ type, static: isStatic }: Node): boolean =>
  /Function|MethodDefinition/.test(type) || (type === 'PropertyDefinition' && isStatic !== true);

const leftOut = (place: Node): Edit => ({
  place,
  is: '',
  around: (id) => [`{if(!${isMade.name}(${id})){`, '}}'],
});

/** `matters` is code that says whether the mistake makes a difference. */
const replaced = (place: Node, is: string, matters = 'true'): Edit => ({
  place,
  is,
  around: (id) => [`(${isMade.name}(${id},${matters})?(${is}):(`, '))'],
});

const fixed = (place: Node, value: boolean): Edit => ({
  place,
  is: `${value}`,
  around: (id) => [`${fixedBy.name}(${id},${value},(`, '))'],
});

/** What might be written by mistake in the place of this node, or of a part of it. */
function* mistakesAt(node: Node, textOf: (node: Node) => string): Generator<Edit> {
  const { left, right, argument, test } = node as unknown as Record<string, Node>;
  const { type, operator, value } = node;
  if (type === 'ExpressionStatement') {
    if (!textOf(node).startsWith('super(')) yield leftOut(node);
  } else if (test && /^(?:If|Conditional)/.test(type)) {
    yield fixed(test, false);
  } else if (type === 'LogicalExpression' && left && right) {
    // Often only the compiler asks for the 0 of `counts.get(key) ?? 0`.
    if (operator === '??' && right.type === 'Literal') return;
    // Of `a && b && c`, the first is left out where the second is.
    for (const part of left['operator'] === operator ? [right] : [right, left]) {
      // An object, as in `...(isDurable && { restart })`, is a value and no condition.
      const isValue = operator === '??' || /^(?:Object|New)Expression/.test(part.type);
      const edit = isValue ? replaced(part, 'undefined') : fixed(part, operator === '&&');
      yield { ...edit, is: '' };
    }
  } else if (type === 'BinaryExpression' && left && right) {
    const other = OTHER[operator as string];
    const [a, b] = [textOf(left), textOf(right)];
    const joinsText = operator === '+' && /^['"`]/.test(a + b);
    if (other === undefined || joinsText) return;
    const isBound = /^[<>]/.test(other) && !HAS_EFFECT.test(`${a} ${b}`);
    yield replaced(node, `(${a}) ${other} (${b})`, isBound ? `(${a})==(${b})` : 'true');
  } else if (type === 'UnaryExpression' && argument && operator === '!') {
    yield replaced(node, textOf(argument));
  } else if (type === 'Literal' && typeof value !== 'string') {
    if (typeof value === 'boolean') yield replaced(node, `${!value}`);
    if (typeof value === 'number') yield replaced(node, `${value} + 1`);
    if (typeof value === 'bigint') yield replaced(node, `${value}n + 1n`);
  }
}
