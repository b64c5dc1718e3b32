/**
 * # Fields that the code reads and never finds
 *
 * Node does not check types, so a misspelt field reads as `undefined`. A condition on it is often always true.
 */
import type { AnyNode } from 'acorn';
import { cached } from '../smt/terms.ts';
import type { Source } from './reflection.ts';
import { alternativesOf, RecordValue, type Value } from './values.ts';

/** A place in the source that reads a field. */
export interface FieldRead {
  readonly name: string;
  readonly node: AnyNode;
  readonly source: Source;
  isFound: boolean;
  /** The fields of the records that lacked it. */
  readonly seen: Map<string, readonly string[]>;
}

export const fieldReads: { current: Map<AnyNode, FieldRead> | undefined } = { current: undefined };

export function recordRead(source: Source, node: AnyNode, object: Value, name: Value): void {
  const reads = fieldReads.current;
  if (reads === undefined || typeof name !== 'string' || reads.get(node)?.isFound) return;
  for (const { value } of alternativesOf(object)) {
    if (value === undefined || value === null) continue;
    const read = cached(reads, node, () => ({
      name,
      node,
      source,
      isFound: false,
      seen: new Map(),
    }));
    if (!(value instanceof RecordValue) || name in value.fields) read.isFound = true;
    else read.seen.set(keySetOf(Object.keys(value.fields)), Object.keys(value.fields));
  }
}

export const keySetOf = (names: readonly string[]): string => JSON.stringify(names.toSorted());

/** Whether the code provides for a missing field, as in `?.`, `??`, a default or `=== undefined`. */
export function expectsAbsence({ node, source }: FieldRead): boolean {
  if (node.type === 'Property') return node.value.type === 'AssignmentPattern';
  const parent = [...source.bindings.ancestorsOf(node)].find(
    ({ type }) => type !== 'ChainExpression',
  );
  switch (parent?.type) {
    case 'MemberExpression':
    case 'CallExpression':
      return parent.optional;
    case 'LogicalExpression':
      return parent.operator === '??' && parent.left.start === node.start;
    case 'UnaryExpression':
      return parent.operator === 'typeof';
    case 'BinaryExpression':
      return [parent.left, parent.right].some(
        (side) => Object(side).name === 'undefined' || Object(side).raw === 'null',
      );
    default:
      return false;
  }
}

/** Whether any object literal or assignment in the file has a field of this name. */
export const isWrittenIn = ({ bindings }: Source, name: string): boolean =>
  [...bindings.nodes].some((node) => {
    const keys =
      node.type === 'ObjectExpression'
        ? node.properties.map((property) => Object(property).key)
        : [node.type === 'AssignmentExpression' ? Object(node.left).property : undefined];
    return keys.some((key) => (key?.name ?? key?.value) === name);
  });
