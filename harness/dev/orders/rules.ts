/** # Node's documented rules for callback order, written from its manual and independently of the simulated loop */
import type { CallbackKind, CallbackTask } from './program.ts';

const isMicrotask = (kind: CallbackKind | undefined): boolean =>
  kind === 'tick' || kind === 'promise';
const isIo = (kind: CallbackKind | undefined): boolean =>
  kind === 'file' || kind === 'hash' || kind === 'socket';

/** Returns the first rule that this order of the tasks' indexes violates. */
export function violatedRule(
  tasks: readonly CallbackTask[],
  order: readonly number[],
): string | undefined {
  if (new Set(order).size !== tasks.length) return 'each callback runs once';
  const ranAt = (index: number | undefined): number => order.indexOf(index ?? -1);
  const kindOf = (index: number | undefined): CallbackKind | undefined => tasks[index ?? -1]?.kind;
  for (const [a, first] of tasks.entries()) {
    if (ranAt(a) <= ranAt(first.parent)) return 'a callback runs after it was scheduled';
    // Socket writes that are coalesced into one read run their callbacks in a single call.
    const between = order.slice(ranAt(first.parent) + 1, ranAt(a)).map(kindOf);
    const isJoined = (kind?: CallbackKind) =>
      kind === 'socket' && kindOf(first.parent) === 'socket';
    if (isMicrotask(first.kind) && !between.every((kind) => isMicrotask(kind) || isJoined(kind)))
      return 'ticks and promises run before the loop continues';
    for (const [b, second] of tasks.entries()) {
      // If `a` ran after `b`, any rule that requires `a` to run first is violated.
      if (ranAt(a) <= ranAt(b)) continue;
      const areSiblings = first.parent === second.parent;
      const isEarlier = areSiblings ? a < b : ranAt(first.parent) < ranAt(second.parent);
      const origin = areSiblings ? kindOf(first.parent) : undefined;
      const rule = ruleFor(first.kind, second.kind, isEarlier, origin);
      if (rule !== undefined) return rule;
    }
  }
  return undefined;
}

/**
 * Returns the rule, if any, by which a task of the kind `first` must run before one of the kind `second`. `isEarlier`
 * is true if it was scheduled earlier. `origin` is the kind of the task that scheduled both, if any.
 */
function ruleFor(
  first: CallbackKind,
  second: CallbackKind,
  isEarlier: boolean,
  origin: CallbackKind | undefined,
) {
  if (first === second && isEarlier && first !== 'file' && first !== 'hash')
    return `callbacks of the kind ${first} run in the order in which they were scheduled`;
  if (first === 'immediate' && second.startsWith('timer') && isIo(origin))
    return 'after I/O an immediate runs before a timer';
  if (first === 'tick' && second === 'promise' && origin !== undefined && origin !== 'promise')
    return 'a tick runs before a promise';
  return undefined;
}
