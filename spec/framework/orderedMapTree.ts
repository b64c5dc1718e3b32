/**
 * # The tree of an ordered map
 *
 * A binary trie over the 64 bits of the keys, highest bit first, that omits nodes with one child (a PATRICIA tree).
 * Each branch tests one bit: it is 0 in the keys on the left, and 1 in the keys on the right. They agree in all higher
 * bits, so the keys on the left are lower.
 *
 * The tree depends only on its keys, not on the order in which they were added, and it is never deeper than 64.
 *
 * Trees are immutable. Each function returns a new tree that shares as much as possible with its arguments, or an
 * argument itself if that is the result. `undefined` is the empty tree.
 */

/** The `bit` of a leaf: one past the last bit, because a leaf has only one key. */
const LEAF = 64;

/** The higher and the lower 32 bits of a key, as signed integers. */
interface Bits {
  readonly hi: number;
  readonly lo: number;
}

/** One entry. */
interface Leaf<V> extends Bits {
  readonly bit: typeof LEAF;
  readonly size: 1;
  readonly key: bigint;
  readonly value: V;
}

interface Branch<V> extends Bits {
  /** The bit in which the keys of the two sides differ, counting from the highest, which is 0. */
  readonly bit: number;
  /** The number of entries. */
  readonly size: number;
  readonly left: Node<V>;
  readonly right: Node<V>;
}

type Node<V> = Leaf<V> | Branch<V>;
export type Tree<V> = Node<V> | undefined;

/** Splits a 64-bit key into its halves. */
export const bitsOf = (key: bigint): Bits => ({
  hi: Number(BigInt.asUintN(32, key >> 32n)) | 0,
  lo: Number(BigInt.asUintN(32, key)) | 0,
});

const isLeaf = <V>(node: Node<V>): node is Leaf<V> => node.bit === LEAF;

export const leaf = <V>(key: bigint, value: V): Leaf<V> => {
  const { hi, lo } = bitsOf(key);
  return { bit: LEAF, size: 1, hi, lo, key, value };
};

/** The first bit in which two keys differ; 64 if there is none. */
function firstDifferingBit(a: Bits, b: Bits): number {
  const hi = a.hi ^ b.hi;
  return hi === 0 ? 32 + Math.clz32(a.lo ^ b.lo) : Math.clz32(hi);
}

const isRight = ({ hi, lo }: Bits, bit: number): boolean =>
  ((bit < 32 ? hi >>> (31 - bit) : lo >>> (63 - bit)) & 1) === 1;

const branch = <V>(bit: number, left: Node<V>, right: Node<V>): Branch<V> => {
  const { hi, lo } = left;
  return { bit, size: left.size + right.size, hi, lo, left, right };
};

/** A branch of two trees whose keys first differ in this bit. */
const fork = <V>(bit: number, a: Node<V>, b: Node<V>): Branch<V> =>
  isRight(b, bit) ? branch(bit, a, b) : branch(bit, b, a);

/** Replaces the children of a branch, and collapses it if one is empty. */
function withChildren<V>(node: Branch<V>, left: Tree<V>, right: Tree<V>): Tree<V> {
  if (left === undefined) return right;
  if (right === undefined) return left;
  return left === node.left && right === node.right ? node : branch(node.bit, left, right);
}

/** The only leaf that may have this key, if there is one. */
export function candidateLeaf<V>(tree: Tree<V>, bits: Bits): Leaf<V> | undefined {
  if (tree === undefined) return undefined;
  let node = tree;
  while (!isLeaf(node)) node = isRight(bits, node.bit) ? node.right : node.left;
  return node;
}

/** The union of two trees. If both have a key, the second wins. */
export function union<V>(a: Tree<V>, b: Tree<V>): Tree<V> {
  if (a === undefined || a === b) return b;
  return b === undefined ? a : unionOf(a, b);
}

function unionOf<V>(a: Node<V>, b: Node<V>): Node<V> {
  if (a === b) return a;
  const splitBit = firstDifferingBit(a, b);
  if (splitBit < a.bit && splitBit < b.bit) return fork(splitBit, a, b);
  if (isLeaf(a)) {
    if (isLeaf(b)) return Object.is(a.value, b.value) ? a : b;
    return unionBelow(b, a, true);
  }
  if (isLeaf(b) || a.bit < b.bit) return unionBelow(a, b, false);
  if (b.bit < a.bit) return unionBelow(b, a, true);
  const left = unionOf(a.left, b.left);
  const right = unionOf(a.right, b.right);
  if (left === a.left && right === a.right) return a;
  return left === b.left && right === b.right ? b : branch(a.bit, left, right);
}

/**
 * The union of a branch with a subtree whose keys are all on one side of it. `isSubtreeFirst` is true if the subtree is
 * the first operand of the union.
 */
function unionBelow<V>(node: Branch<V>, subtree: Node<V>, isSubtreeFirst: boolean): Branch<V> {
  const { bit, left, right } = node;
  const join = (child: Node<V>): Node<V> =>
    isSubtreeFirst ? unionOf(subtree, child) : unionOf(child, subtree);
  if (isRight(subtree, bit)) {
    const joined = join(right);
    return joined === right ? node : branch(bit, left, joined);
  }
  const joined = join(left);
  return joined === left ? node : branch(bit, joined, right);
}

/** The tree without a key. */
export function remove<V>(node: Node<V>, bits: Bits): Tree<V> {
  if (isLeaf(node)) return firstDifferingBit(node, bits) === LEAF ? undefined : node;
  return isRight(bits, node.bit)
    ? withChildren(node, node.left, remove(node.right, bits))
    : withChildren(node, remove(node.left, bits), node.right);
}

/** Returns the entries below a key if `lower` is true, and otherwise the rest. */
export function split<V>(tree: Tree<V>, bits: Bits, lower: boolean): Tree<V> {
  if (tree === undefined) return undefined;
  const splitBit = firstDifferingBit(tree, bits);
  // The key is below or above all keys of the tree.
  if (splitBit < tree.bit) return isRight(bits, splitBit) === lower ? tree : undefined;
  if (isLeaf(tree)) return lower ? undefined : tree;
  const { bit, left, right } = tree;
  if (isRight(bits, bit)) {
    const rest = split(right, bits, lower);
    return lower ? withChildren(tree, left, rest) : rest;
  }
  const rest = split(left, bits, lower);
  return lower ? rest : withChildren(tree, rest, right);
}

/** The number of lower keys. */
export function countLower<V>(tree: Tree<V>, bits: Bits): number {
  let count = 0;
  let node = tree;
  while (node !== undefined) {
    const splitBit = firstDifferingBit(node, bits);
    if (splitBit < node.bit) return isRight(bits, splitBit) ? count + node.size : count;
    if (isLeaf(node)) return count;
    const right = isRight(bits, node.bit);
    if (right) count += node.left.size;
    node = right ? node.right : node.left;
  }
  return count;
}

/** Returns the leaf at an index in key order, or `undefined` if it is out of range. */
export function leafAt<V>(tree: Tree<V>, rank: number): Leaf<V> | undefined {
  if (tree === undefined || !(rank >= 0 && rank < tree.size)) return undefined;
  let node = tree;
  let rest = rank;
  while (!isLeaf(node)) {
    const { left, right } = node;
    const inLeft = rest < left.size;
    if (!inLeft) rest -= left.size;
    node = inLeft ? left : right;
  }
  return node;
}

export type ValueEquality<V> = (a: V, b: V) => boolean;

/** Whether two trees have the same entries. Shared parts are skipped. */
export function sameTrees<V>(a: Tree<V>, b: Tree<V>, same: ValueEquality<V>): boolean {
  if (a === b) return true;
  if (a === undefined || b === undefined || a.bit !== b.bit || a.size !== b.size) return false;
  if (isLeaf(a)) return isLeaf(b) && firstDifferingBit(a, b) === LEAF && same(a.value, b.value);
  return !isLeaf(b) && sameTrees(a.left, b.left, same) && sameTrees(a.right, b.right, same);
}

/**
 * Yields the leaves that differ between two trees, in ascending order. For a key with different values, yields the leaf
 * of `a`.
 */
export function* differingLeaves<V>(
  a: Tree<V>,
  b: Tree<V>,
  same: ValueEquality<V>,
): Generator<Leaf<V>, void> {
  if (a === b) return;
  if (a === undefined || b === undefined) return yield* leaves(a ?? b);
  const splitBit = firstDifferingBit(a, b);
  if (splitBit < a.bit && splitBit < b.bit) {
    const [low, high] = isRight(b, splitBit) ? [a, b] : [b, a];
    yield* leaves(low);
    return yield* leaves(high);
  }
  if (isLeaf(a) && isLeaf(b)) {
    if (!same(a.value, b.value)) yield a;
    return;
  }
  const bit = Math.min(a.bit, b.bit);
  const [left, right] = children(a, bit);
  const [otherLeft, otherRight] = children(b, bit);
  yield* differingLeaves(left, otherLeft, same);
  yield* differingLeaves(right, otherRight, same);
}

/** The parts of a tree on both sides of a bit. */
function children<V>(node: Node<V>, bit: number): [Tree<V>, Tree<V>] {
  if (node.bit === bit && !isLeaf(node)) return [node.left, node.right];
  return isRight(node, bit) ? [undefined, node] : [node, undefined];
}

/** All leaves, in ascending order of their keys. */
export function* leaves<V>(tree: Tree<V>): Generator<Leaf<V>, void> {
  const stack: Node<V>[] = tree === undefined ? [] : [tree];
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    while (!isLeaf(node)) {
      stack.push(node.right);
      node = node.left;
    }
    yield node;
  }
}
