/**
 * # Generated mutants
 *
 * Mutation operators imitate common bugs: `<` for `<=`, a missing condition, an off-by-one constant, a missing
 * statement. New code therefore gets mutants automatically. All mutants of a module are compiled together, each behind
 * a switch such as `isMutantActive(7)`, and a run activates one. (The literature on mutation testing calls this mutant
 * schemata.)
 *
 * A run *reaches* a mutant only where it makes a difference: `<=` for `<` where both sides are equal, or a missing
 * conjunct where that conjunct is false.
 */
import { parseAst } from 'vite';
import { forceCondition, isMutantActive } from './activeMutant.ts';

/** One mutation at one location in a source file. */
export interface GeneratedMutant {
  readonly id: number;
  readonly file: string;
  readonly line: number;
  /** The enclosing function or method. */
  readonly within: string;
  /** The original code. */
  readonly was: string;
  /** The replacement, or the empty string if the code is deleted. */
  readonly is: string;
  /** Distinguishes identical mutations within one function, counting from 1. */
  readonly nth: number;
}

interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [key: string]: unknown;
}

/** The instrumentation for one mutant. */
interface Edit {
  /** The node to mutate. */
  readonly target: Node;
  /** The replacement, or the empty string if the node is deleted. */
  readonly is: string;
  /** Returns the text to insert before and after the node, for the mutant with this id. */
  readonly wrap: (id: number) => readonly [before: string, after: string];
}

const OPERATOR_SWAPS: Readonly<Record<string, string>> = {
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

/** Nodes that have no effect at run time. */
const TYPE_ONLY_NODES = /^(?:TS(?!As|Satisfies|NonNull)|Import|ExportAll)/;
const TYPE_PARTS = /^(?:typeAnnotation|typeArguments|typeParameters|returnType)$/;

/**
 * Instruments a module with all its mutants, numbered from `firstId`. The result calls {@link isMutantActive} and
 * {@link forceCondition} but does not define them. Code outside of functions is not mutated. With `isIncluded`, the
 * source contains only some of the mutants.
 */
export function instrument(
  file: string,
  source: string,
  firstId: number,
  isIncluded = (_id: number): boolean => true,
): { readonly source: string; readonly mutants: readonly GeneratedMutant[] } {
  const mutants: GeneratedMutant[] = [];
  /** The text to insert at each offset. Parents are visited before children, so their text goes outermost. */
  const opens = new Map<number, string>();
  const closes = new Map<number, string>();
  const textOf = ({ start, end }: Node): string => source.slice(start, end);

  const visit = (node: Node, within: string, isInFunction: boolean): void => {
    if (TYPE_ONLY_NODES.test(node.type)) return;
    for (const { target, is, wrap } of isInFunction ? mutationsAt(node, textOf) : []) {
      const id = firstId + mutants.length;
      const line = source.slice(0, target.start).split('\n').length;
      const was = textOf(target);
      const identical = mutants.filter((m) => m.within === within && m.was === was && m.is === is);
      mutants.push({ id, file, line, within, was, is, nth: identical.length + 1 });
      if (!isIncluded(id)) continue;
      const [before, after] = wrap(id);
      const { start, end } = target;
      opens.set(start, (opens.get(start) ?? '') + before);
      closes.set(end, after + (closes.get(end) ?? ''));
    }
    const inner = isInFunction ? within : [within, nameOf(node)].filter(Boolean).join('.');
    for (const [key, part] of Object.entries(node)) {
      if (TYPE_PARTS.test(key) || (key === 'key' && !node['computed'])) continue;
      for (const each of [part].flat())
        if (isNode(each)) visit(each, inner, isInFunction || runsLater(node));
    }
  };

  visit(parseAst(source, { lang: 'ts' }) as unknown as Node, '', false);
  let output = '';
  let copiedUpTo = 0;
  for (const offset of [...new Set([...opens.keys(), ...closes.keys()])].sort((a, b) => a - b)) {
    output +=
      source.slice(copiedUpTo, offset) + (closes.get(offset) ?? '') + (opens.get(offset) ?? '');
    copiedUpTo = offset;
  }
  return { source: output + source.slice(copiedUpTo), mutants };
}

/**
 * Returns code to append to an instrumented module, which makes these mutants active for good. If `onReached` is given,
 * it is the callee that gets the id of an active mutant each time that it makes a difference.
 */
export const switchesFor = (ids: readonly number[], onReached?: string): string => `
  function ${isMutantActive.name}(id, matters = true) {
    const active = ${ids.map((id) => `id === ${id}`).join(' || ') || 'false'};
    ${onReached === undefined ? '' : `if (active && matters) ${onReached}(id);`}
    return active;
  }
  function ${forceCondition.name}(id, forced, value, isResult) {
    const matters = ${onReached === undefined ? 'true' : '(isResult ? value : !!value) !== forced'};
    return ${isMutantActive.name}(id, matters) ? forced : value;
  }`;

const onOneLine = (code: string): string => code.replace(/\s+/g, ' ');

/** Formats the location and the mutation. */
export function formatMutant({ file, line, within, was, is }: GeneratedMutant): string {
  const change = is === '' ? `without ${was}` : `${was} → ${is}`;
  return `${file}:${line} ${within}: ${onOneLine(change)}`;
}

const isNode = (part: unknown): part is Node => typeof Object(part).type === 'string';

const nameOf = ({ id, key }: Node): string | undefined => Object(id ?? key).name;

/** True if the node's body runs after the module has loaded. */
const runsLater = ({ type, static: isStatic }: Node): boolean =>
  /Function|MethodDefinition/.test(type) || (type === 'PropertyDefinition' && isStatic !== true);

const deleteStatement = (target: Node): Edit => ({
  target,
  is: '',
  wrap: (id) => [`{if(!${isMutantActive.name}(${id})){`, '}}'],
});

/** `matters` is an expression that is true if the mutation makes a difference. */
const replaceExpression = (target: Node, is: string, matters = 'true'): Edit => ({
  target,
  is,
  wrap: (id) => [`(${isMutantActive.name}(${id},${matters})?(${is}):(`, '))'],
});

const forceTo = (target: Node, value: boolean, isResult = false): Edit => ({
  target,
  is: `${value}`,
  wrap: (id) => [`${forceCondition.name}(${id},${value},(`, `),${isResult})`],
});

/** Yields the mutations of a node or its operands. */
function* mutationsAt(node: Node, textOf: (node: Node) => string): Generator<Edit> {
  const { left, right, argument, test } = node as unknown as Record<string, Node>;
  const { type, operator, value } = node;
  if (type === 'ExpressionStatement') {
    if (!textOf(node).startsWith('super(')) yield deleteStatement(node);
  } else if (test && /^(?:If|Conditional)/.test(type)) {
    yield forceTo(test, false);
  } else if (type === 'LogicalExpression' && left && right) {
    // The 0 in `counts.get(key) ?? 0` often exists only to satisfy the compiler.
    if (operator === '??' && right.type === 'Literal') return;
    // In `a && b && c`, the inner node handles both `a` and `b`.
    for (const part of left['operator'] === operator ? [right] : [right, left]) {
      // An object, as in `...(isDurable && { restart })`, is a value rather than a condition.
      const isValue = operator === '??' || /^(?:Object|New)Expression/.test(part.type);
      const edit = isValue
        ? replaceExpression(part, 'undefined')
        : forceTo(part, operator === '&&', part === right);
      yield { ...edit, is: '' };
    }
  } else if (type === 'BinaryExpression' && left && right) {
    const other = OPERATOR_SWAPS[operator as string];
    const a = textOf(left);
    const b = textOf(right);
    const joinsText = operator === '+' && /^['"`]/.test(a + b);
    if (other === undefined || joinsText) return;
    const isBound = /^[<>]/.test(other) && !HAS_EFFECT.test(`${a} ${b}`);
    const is = `(${a}) ${other} (${b})`;
    yield replaceExpression(node, is, isBound ? `(${is})!==(${textOf(node)})` : 'true');
  } else if (type === 'UnaryExpression' && argument && operator === '!') {
    yield replaceExpression(node, textOf(argument));
  } else if (type === 'Literal' && typeof value !== 'string') {
    if (typeof value === 'boolean') yield replaceExpression(node, `${!value}`);
    if (typeof value === 'number') yield replaceExpression(node, `${value} + 1`);
    if (typeof value === 'bigint') yield replaceExpression(node, `${value}n + 1n`);
  }
}
