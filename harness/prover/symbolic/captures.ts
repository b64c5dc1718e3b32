/** # Checks on the user's functions that do not depend on the paths that the interpreter takes */
import type { AnyNode, ObjectExpression, Property } from 'acorn';
import { contentsOf } from '../../simulation/mutation/contents.ts';
import { context, execute, reject, Unsupported } from './context.ts';
import { isModule, lift, reflect, variableIn, wasRead } from './heap.ts';
import { MODELS } from './library.ts';
import type { Closure } from './reflection.ts';
import { childrenOf, findNode } from './syntax.ts';
import { Opaque } from './values.ts';

function capturedValue({ scopes }: Closure, name: string): unknown {
  const scope = scopes.slice(0, -1).find((each) => Object.hasOwn(each, name));
  return scope && variableIn(scope, name)?.value;
}

/** The captured values, and the members of captured modules, whose names occur in a function. */
function mentionedBy(closure: Closure): readonly unknown[] {
  const nodes = [closure.node as AnyNode];
  for (const node of nodes) nodes.push(...childrenOf(node));
  const names = [
    ...new Set(nodes.flatMap((node) => (node.type === 'Identifier' ? node.name : []))),
  ];
  return names.flatMap((name) => {
    const value = capturedValue(closure, name);
    const object = Object(value);
    return isModule(object)
      ? names.filter((member) => Object.hasOwn(object, member)).map((member) => object[member])
      : [value];
  });
}

/** A function that mentions a whole system would lead through all of the framework. */
const MAX_VISITED_FUNCTIONS = 300;

interface VisitedFunctions {
  readonly closures: readonly Closure[];
  /** Describes the functions beyond the limit, if there are any. */
  readonly notChecked: readonly string[];
}

/**
 * Lifts the data that the functions within these values capture, before they first run. Afterwards, the change in
 * `if (!seen.has(me)) seen.add(me)` would have happened, and would look unreachable.
 */
export function liftCaptured(roots: readonly unknown[]): VisitedFunctions {
  const found = new Set(roots);
  const closures: Closure[] = [];
  let isTruncated = false;
  for (const real of found) {
    if (lift(real) instanceof Opaque) continue;
    for (const [, part] of contentsOf(real)?.entries ?? []) found.add(part);
    if (typeof real !== 'function' || MODELS.has(real)) continue;
    isTruncated = closures.length >= MAX_VISITED_FUNCTIONS;
    if (isTruncated) continue;
    try {
      const closure = reflect().closureOf(real);
      if (closure === undefined) continue;
      closures.push(closure);
      for (const value of mentionedBy(closure)) found.add(value);
    } catch (error) {
      // The interpreter rejects this function if it is called.
      if (!(error instanceof Unsupported)) throw error;
    }
  }
  const rest = `duplicate keys and mutations of captured values beyond the first ${MAX_VISITED_FUNCTIONS} functions`;
  return { closures, notChecked: isTruncated ? [rest] : [] };
}

function rejectAt({ source }: Closure, node: AnyNode, what: string, hint: string): void {
  execute(() => {
    context.locate = () => source.locate(node);
    reject(what, hint);
  });
}

const constantKey = (key: AnyNode, isComputed: boolean): string | undefined => {
  if (key.type === 'Literal') return String(key.value);
  return key.type === 'Identifier' && !isComputed ? key.name : undefined;
};

/** For `table.rows[index]`, the captured `table`, its `rows`, and `undefined` for the unknown element. */
function capturedPath(closure: Closure, node: AnyNode): readonly unknown[] {
  if (node.type === 'Identifier') {
    const isCaptured = closure.source.bindings.isCaptured(node, closure.node as AnyNode);
    return isCaptured ? [capturedValue(closure, node.name)] : [];
  }
  if (node.type !== 'MemberExpression') return [];
  const path = capturedPath(closure, node.object);
  const key = constantKey(node.property, node.computed);
  return [...path, key === undefined ? undefined : Object(path.at(-1))[key]];
}

const MUTATING_METHOD =
  /^(?:add|set|delete|clear|push|pop|shift|unshift|splice|sort|reverse|fill|copyWithin)$/;

/** The captured objects that an expression mutates, or whose parts it mutates. */
function mutatedBy(closure: Closure, node: AnyNode): readonly unknown[] {
  const ownersOf = (member: AnyNode) => capturedPath(closure, member).slice(0, -1);
  if (node.type === 'AssignmentExpression') return ownersOf(node.left);
  if (
    node.type === 'UpdateExpression'
    || (node.type === 'UnaryExpression' && node.operator === 'delete')
  )
    return ownersOf(node.argument);
  if (node.type !== 'CallExpression' || node.callee.type !== 'MemberExpression') return [];
  const method = constantKey(node.callee.property, node.callee.computed) ?? '';
  const owners = MUTATING_METHOD.test(method) ? ownersOf(node.callee) : [];
  // An own method, as in `vectors.add(a, b)`, is one of the user's functions.
  return Object.hasOwn(Object(owners.at(-1)), method) ? [] : owners;
}

/**
 * Rejects a mutation of captured data that the interpreter has read. The interpreter itself misses one in `sometimes`,
 * and one that has already happened, as when `defineSystem` calls `initial`. Aliases are not followed.
 */
export function rejectMutations(closures: readonly Closure[]): void {
  const isUsed = (value: unknown): boolean => wasRead(value) && !isModule(Object(value));
  for (const closure of closures) {
    const node = findNode(closure.node as AnyNode, (each) => mutatedBy(closure, each).some(isUsed));
    if (node) rejectAt(closure, node, 'changing a captured value', 'Make it a field of the state.');
  }
}

function duplicateIn({ properties }: ObjectExpression): readonly [string, Property] | undefined {
  const keys = new Set<string | undefined>();
  for (const property of properties) {
    if (property.type !== 'Property' || property.kind !== 'init') continue;
    const key = constantKey(property.key, property.computed);
    if (key !== undefined && keys.has(key)) return [key, property];
    keys.add(key);
  }
  return undefined;
}

/** A second `invariants`, or a second invariant of the same name, silently replaces the first. */
export function rejectDuplicateKeys(closures: readonly Closure[]): void {
  for (const closure of closures) {
    for (const node of closure.source.bindings.ancestorsOf(closure.node as AnyNode)) {
      const [key, property] = (node.type === 'ObjectExpression' && duplicateIn(node)) || [];
      if (property)
        rejectAt(
          closure,
          property,
          `the duplicate key \`${key}\``,
          'It replaces the first one. Merge the two, or rename one.',
        );
    }
  }
}
