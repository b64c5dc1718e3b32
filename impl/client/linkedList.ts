/**
 * # A doubly linked list
 *
 * Used instead of a `Set` for requests in flight. A `Set` with high turnover keeps allocating new hash tables, and each
 * old table keeps its contents alive until a full garbage collection. That costs more than all other processing of a
 * request. A node removed from this list is unlinked immediately.
 */

/** A handle to an item, used to delete it. */
export class ListNode<Item> {
  readonly item: Item;
  isListed = true;
  before: ListNode<Item> | undefined;
  after: ListNode<Item> | undefined;

  constructor(item: Item, previous: ListNode<Item> | undefined) {
    this.item = item;
    this.before = previous;
  }
}

export class LinkedList<Item> {
  #first: ListNode<Item> | undefined;
  #last: ListNode<Item> | undefined;
  #length = 0;

  get length(): number {
    return this.#length;
  }

  get first(): ListNode<Item> | undefined {
    return this.#first;
  }

  /** A copy of the items, in insertion order. */
  get items(): readonly Item[] {
    const items: Item[] = [];
    for (let node = this.#first; node !== undefined; node = node.after) items.push(node.item);
    return items;
  }

  /** Appends an item. */
  add(item: Item): ListNode<Item> {
    return this.addAfter(this.#last, item);
  }

  /** Inserts an item after a listed node, or else at the front. */
  addAfter(previous: ListNode<Item> | undefined, item: Item): ListNode<Item> {
    const node = new ListNode(item, previous);
    node.after = previous === undefined ? this.#first : previous.after;
    if (previous === undefined) this.#first = node;
    else previous.after = node;
    if (node.after === undefined) this.#last = node;
    else node.after.before = node;
    this.#length++;
    return node;
  }

  /** Has no effect if the node was already deleted. */
  delete(node: ListNode<Item> | undefined): void {
    if (!node?.isListed) return;
    const { before: previous, after: next } = node;
    if (previous === undefined) this.#first = next;
    else previous.after = next;
    if (next === undefined) this.#last = previous;
    else next.before = previous;
    node.isListed = false;
    node.before = undefined;
    node.after = undefined;
    this.#length--;
  }

  clear(): void {
    while (this.#first !== undefined) this.delete(this.#first);
  }
}
