/**
 * # Strongly connected components
 *
 * An infinite behaviour eventually stays within one strongly connected component. This is Tarjan's algorithm, written
 * iteratively because the graphs are deeper than the call stack.
 */

/** A graph on the nodes 0, 1, …: the successors of node n are `targets` from `offsets[n]` to `offsets[n + 1]`. */
export interface Graph {
  readonly offsets: Int32Array;
  readonly targets: Int32Array;
}

/** Returns the components, each as a list of nodes, in reverse topological order. */
export function components({ offsets, targets }: Graph): number[][] {
  const nodes = offsets.length - 1;
  const order = new Int32Array(nodes); // When a node was entered, from 1; 0 if it was not.
  const lowLink = new Int32Array(nodes); // The earliest node on the stack that it leads back to.
  const onStack = new Uint8Array(nodes);
  const cursor = offsets.slice(0, nodes); // Which of its successors to look at next.
  const stack: number[] = [];
  const path: number[] = [];
  const result: number[][] = [];
  let entered = 0;

  const enter = (node: number): void => {
    order[node] = lowLink[node] = ++entered;
    onStack[node] = 1;
    stack.push(node);
    path.push(node);
  };
  const updateLowLink = (node: number, to: number): void => {
    lowLink[node] = Math.min(lowLink[node] as number, to);
  };

  for (let root = 0; root < nodes; root++) {
    if (order[root] !== 0) continue;
    enter(root);
    while (path.length > 0) {
      const node = path.at(-1) as number;
      const edge = cursor[node] as number;
      if (edge < (offsets[node + 1] as number)) {
        cursor[node] = edge + 1;
        const target = targets[edge] as number;
        if (order[target] === 0) enter(target);
        else if (onStack[target] === 1) updateLowLink(node, order[target] as number);
        continue;
      }
      path.pop();
      const parent = path.at(-1);
      if (parent !== undefined) updateLowLink(parent, lowLink[node] as number);
      if (lowLink[node] !== order[node]) continue;
      const component = stack.splice(stack.lastIndexOf(node));
      for (const member of component) onStack[member] = 0;
      result.push(component);
    }
  }
  return result;
}

/** Builds a graph from an unordered list of edges. */
export function graphOf(
  nodes: number,
  edges: readonly { readonly from: number; readonly to: number }[],
): Graph {
  const offsets = new Int32Array(nodes + 1);
  for (const { from } of edges) offsets[from + 1] = (offsets[from + 1] as number) + 1;
  for (let node = 0; node < nodes; node++) {
    offsets[node + 1] = (offsets[node + 1] as number) + (offsets[node] as number);
  }
  const next = offsets.slice();
  const targets = new Int32Array(edges.length);
  for (const { from, to } of edges) {
    const edge = next[from] as number;
    targets[edge] = to;
    next[from] = edge + 1;
  }
  return { offsets, targets };
}
