/**
 * # The modules of a proof only declare it
 *
 * Node runs them before the prover reads the protocol, the statement and the specification. So they could replace any
 * of these. This check of their syntax refuses code that visibly changes an object that it has not created.
 *
 * It is no sandbox. JavaScript can reach any function through a computed name, and any other module of the process has
 * the same power. So the verdict lists `NO_TAMPERING` as an assumption.
 */
import type { AnyNode, MemberExpression } from 'acorn';
import type { Bindings } from '../symbolic/bindings.ts';
import { rejectAt } from '../symbolic/captures.ts';
import { reflect } from '../symbolic/heap.ts';
import { namesIn } from '../symbolic/syntax.ts';

const PROOF_MODULE =
  /\/refinement\/(?!framework\/)\w+\/(?:proof|livenessProof)(?:\/[\w/]+)?\.[jt]s$/;

/** A patched build imports the unchanged modules by their URLs. */
const FILE_IMPORT = /^(?:\.|file:)/;
const DECLARATION = /^(?:Import|ExportNamed|Function|Variable)Declaration$/;
const REFLECTION = /^(?:Reflect|Function|eval|global|globalThis|process|constructor|prototype)$/;
const READ_ONLY_OBJECT_METHOD = /^(?:keys|values|entries|fromEntries|hasOwn)$/;
const MUTATES =
  /^(?:push|pop|shift|unshift|splice|sort|reverse|fill|copyWithin|set|add|delete|clear)$/;
const COPIES = /^(?:map|flatMap|filter|slice|concat)$/;

const memberNameOf = (node: AnyNode | undefined): string =>
  node?.type === 'MemberExpression' && !node.computed ? namesIn(node.property).join() : '';

function createsObject(node: AnyNode | null | undefined): boolean {
  if (node?.type === 'CallExpression') return COPIES.test(memberNameOf(node.callee));
  return /^(?:Array|Object|New)Expression$/.test(node?.type ?? '');
}

/** Whether an expression creates an object, or is a variable that always holds such an object. */
function isOwn(node: AnyNode, bindings: Bindings): boolean {
  if (node.type !== 'Identifier') return createsObject(node);
  return !bindings.isReassigned(node.name, node) && createsObject(bindings.initializerOf(node));
}

function isWritten(node: MemberExpression, bindings: Bindings): boolean {
  const [parent, outer] = [...bindings.ancestorsOf(node)].filter(
    ({ type }) => type !== 'ChainExpression',
  );
  switch (parent?.type) {
    case 'AssignmentExpression':
    case 'AssignmentPattern':
    case 'ForInStatement':
    case 'ForOfStatement':
      return parent.left === node;
    case 'UnaryExpression':
      return parent.operator === 'delete';
    case 'Property':
      return outer?.type === 'ObjectPattern' && parent.value === node;
    case 'CallExpression':
      return parent.callee === node && MUTATES.test(memberNameOf(node));
    case 'UpdateExpression':
    case 'ArrayPattern':
    case 'RestElement':
      return true;
    default:
      return false;
  }
}

function mayTamper(node: AnyNode, bindings: Bindings): boolean {
  const [parent] = bindings.ancestorsOf(node);
  if (node.type === 'ImportDeclaration')
    return node.specifiers.length === 0 || !FILE_IMPORT.test(String(node.source.value));
  if (parent?.type === 'Program') return !DECLARATION.test(node.type);
  if (node.type === 'MemberExpression')
    return isWritten(node, bindings) && !isOwn(node.object, bindings);
  if (node.type !== 'Identifier') return node.type === 'ImportExpression';
  return node.name === 'Object'
    ? !READ_ONLY_OBJECT_METHOD.test(memberNameOf(parent))
    : REFLECTION.test(node.name);
}

export const findTampering = (bindings: Bindings): AnyNode | undefined =>
  [...bindings.nodes].find((node) => mayTamper(node, bindings));

/** Checks all modules of proofs that Node has loaded. */
export function requireDeclarativeProofs(): void {
  for (const source of reflect().modulesAt(PROOF_MODULE)) {
    const node = findTampering(source.bindings);
    if (node)
      rejectAt(
        { source },
        node,
        'a module of a proof that may change other modules',
        'Only declare constants and functions, and change only objects that they have created.',
      );
  }
}
