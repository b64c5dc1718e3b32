import { showCount } from '../../impl/support/counts.ts';

/** Shortens a list for a brief report. A last item counts the omitted ones. */
export const firstItems = (items: readonly string[], max: number): readonly string[] =>
  items.length <= max + 1
    ? items
    : [...items.slice(0, max), `and ${showCount(items.length - max)} more; --verbose lists all`];
