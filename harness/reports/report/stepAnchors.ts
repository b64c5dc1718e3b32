/** # The URL fragments of a behaviour's steps */
import type { BehaviourRecord } from '../../record/record.ts';

/** A step's fragment is the number that the report shows. A step without a number of its own is `event-INDEX`. */
export function stepAnchors({ steps }: Pick<BehaviourRecord, 'steps'>): readonly string[] {
  const used = new Set<string>();
  return steps.map(({ number, label }, index) => {
    const shown = String(number ?? label ?? '');
    const anchor = shown === '' || used.has(shown) ? `event-${index}` : shown;
    used.add(anchor);
    return anchor;
  });
}
