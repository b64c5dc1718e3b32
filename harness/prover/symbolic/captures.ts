/** # Finds the functions of a user's system, and rejects duplicate keys and changes of the data that they capture */

import type { AnyNode, ObjectExpression, Property } from 'acorn';
import { contentsOf } from '../../simulator/mutation/contents.ts';
import { context, execute, type Locate, reject, scan, Unsupported } from './context.ts';
import { isModule, lift, reflect, variableIn, wasRead } from './heap.ts';
import { MODELS } from './library.ts';
import type { Closure } from './reflection.ts';
import { childrenOf, findNode, namesIn } from './syntax.ts';
import { Opaque } from './values.ts';

function capturedValue({ scopes }: Closure, name: string): unknown {
  const scope = scopes.slice(0, -1).find((each) => Object.hasOwn(each, name));
  return scope && variableIn(scope, name)?.value;
}

function namesUsedBy({ node }: Closure): readonly string[] {
  const nodes = [node as AnyNode];
  for (const each of nodes) nodes.push(...childrenOf(each));
  return [...new Set(nodes.flatMap((each) => (each.type === 'Identifier' ? each.name : [])))];
}

/** The captured values, and the members of captured modules, whose names occur in a function. */
function mentionedBy(closure: Closure): readonly (readonly [name: string, value: unknown])[] {
  const names = namesUsedBy(closure);
  return names.flatMap((name) => {
    const value = capturedValue(closure, name);
    const object = Object(value);
    return isModule(object)
      ? names
          .filter((member) => Object.hasOwn(object, member))
          .map((member) => [member, object[member]] as const)
      : [[name, value] as const];
  });
}

/** A function that mentions a whole system would lead through all of the framework. */
const MAX_VISITED_FUNCTIONS = 300;

interface VisitedFunctions {
  readonly closures: readonly Closure[];
  /** Describes the functions beyond the limit, if there are any. */
  readonly notChecked: readonly string[];
}

/** The functions within these values, and those that they mention. */
export function functionsIn(roots: readonly unknown[]): VisitedFunctions {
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
      for (const [, value] of mentionedBy(closure)) found.add(value);
    } catch (error) {
      // The interpreter rejects this function if it is called.
      if (!(error instanceof Unsupported)) throw error;
    }
  }
  const rest = `duplicate keys and changes of captured values beyond the first ${MAX_VISITED_FUNCTIONS} functions`;
  return { closures, notChecked: isTruncated ? [rest] : [] };
}

/** Only the text of a record needs the order of its keys to be known. */
export const usesJson = (roots: readonly unknown[]): boolean =>
  functionsIn(roots).closures.some((closure) => namesUsedBy(closure).includes('JSON'));

/** Whether the code may loop over numbers that are neither keys nor indices of a collection. */
export const mayCount = (roots: readonly unknown[]): boolean =>
  functionsIn(roots).closures.some(({ node }) =>
    findNode(
      node as AnyNode,
      (each) => each.type === 'ForStatement' || namesIn(each).includes('Array'),
    ),
  );

/** The keys and values of an object, in order. */
const partsOf = (object: unknown): readonly unknown[] => (contentsOf(object)?.entries ?? []).flat();

interface Capture {
  readonly name: string;
  readonly locate: Locate;
  /** The value and each object within it, with the parts that they had. */
  readonly contents: ReadonlyMap<unknown, readonly unknown[]>;
}

/** The data that functions capture, as it is before they run. A proof holds only if what it has read stays like that. */
export class CapturedData {
  readonly #captures = new Map<unknown, Capture>();

  constructor(roots: readonly unknown[]) {
    for (const closure of functionsIn(roots).closures) {
      for (const [name, value] of mentionedBy(closure)) {
        if (typeof value !== 'object' || this.#captures.has(value) || lift(value) instanceof Opaque)
          continue;
        const contents = new Map<unknown, readonly unknown[]>([[value, partsOf(value)]]);
        for (const parts of contents.values()) {
          for (const part of parts) {
            const isData = typeof part === 'object' && !(lift(part) instanceof Opaque);
            if (isData && !contents.has(part)) contents.set(part, partsOf(part));
          }
        }
        const locate = () => closure.source.locate(closure.node);
        this.#captures.set(value, { name, locate, contents });
      }
    }
  }

  /**
   * Rejects a change of the data that the interpreter has read. `interpretOthers` runs the functions that the proof
   * ignores, such as coverage goals. That finds a change on any of their paths; a comparison finds all that have happened.
   */
  requireUnchanged(interpretOthers: () => void): void {
    const read = [...this.#captures].flatMap(([value, capture]) => (wasRead(value) ? capture : []));
    const rejectChange = ({ name }: Capture, locate: Locate): never =>
      execute(() => {
        context.locate = locate;
        return reject(
          `changing the captured value \`${name}\``,
          'Change a copy, or make it a field of the state.',
        );
      }).result;
    for (const { target, location } of read.length > 0 ? scan(interpretOthers) : []) {
      const isTarget = (object: unknown): boolean =>
        target !== undefined && lift(object) === target;
      const changed = read.find(({ contents }) => [...contents.keys()].some(isTarget));
      if (changed) rejectChange(changed, () => location);
    }
    const isSame = (a: readonly unknown[], b: readonly unknown[]): boolean =>
      a.length === b.length && a.every((part, index) => Object.is(part, b[index]));
    for (const capture of read) {
      for (const [object, parts] of capture.contents)
        if (!isSame(parts, partsOf(object))) rejectChange(capture, capture.locate);
    }
  }
}

export function rejectAt(
  { source }: Pick<Closure, 'source'>,
  node: AnyNode,
  what: string,
  hint: string,
): void {
  execute(() => {
    context.locate = () => source.locate(node);
    reject(what, hint);
  });
}

const constantKey = (key: AnyNode, isComputed: boolean): string | undefined => {
  if (key.type === 'Literal') return String(key.value);
  return key.type === 'Identifier' && !isComputed ? key.name : undefined;
};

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
