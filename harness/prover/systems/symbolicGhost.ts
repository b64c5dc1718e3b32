/** # The `ghost` of a description on symbolic values */

import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { and, type Bool, exists, freeIn, not } from '../smt/terms.ts';
import { attempt, inRegion, mode, Unsupported } from '../symbolic/context.ts';
import { branch, split, stored, throws, under, unsupported } from '../symbolic/control.ts';
import { foldExactly } from '../symbolic/exactLoops.ts';
import { interpret } from '../symbolic/heap.ts';
import { equalValues, type Items, isBounded, type Segment, segmentsOf } from '../symbolic/items.ts';
import { merge, type RecordValue, renamed, substitute, type Value } from '../symbolic/values.ts';

type HostChange = Readonly<Record<'before' | 'after', RecordValue>>;

function isUnchanged({ before, after }: HostChange): Bool {
  const stays = ([name, value]: [string, Value]): Bool =>
    value === after.fields[name] || equalValues(value, after.fields[name]);
  return and(...Object.entries(before.fields).map(stays));
}

export class SymbolicGhost {
  readonly #ghost: CompiledSystem['ghost'];
  readonly #configuration: object;

  constructor({ ghost }: CompiledSystem, configuration: object) {
    this.#ghost = ghost;
    this.#configuration = configuration;
  }

  initial(): Value {
    return this.#ghost && this.#call(this.#ghost.initial);
  }

  /** Calls `ghost.changed` if the state of the host has changed, and then `ghost.sent` for each packet. */
  after(before: Value, change: HostChange, sends: Items): Value {
    const { changed, sent } = this.#ghost ?? {};
    const isChanged = changed !== undefined && not(isUnchanged(change));
    let ghost = this.#updateIf(isChanged, changed, before, change);
    for (const segment of segmentsOf(sent ? sends : []))
      ghost = isBounded(segment)
        ? this.#updateIf(segment[0].guard, sent, ghost, segment[0].value)
        : this.#afterMany(ghost, segment);
    return ghost;
  }

  #afterMany(before: Value, packets: Segment): Value {
    const record = (ghost: Value, packet: Value) => this.#call(this.#ghost?.sent, ghost, packet);
    const folded = attempt(() =>
      foldExactly(packets, before, (ghost, { value }) => record(ghost, value)),
    );
    if (!(folded instanceof Unsupported)) return folded;
    if (packets.length > 1 || !mode.hasUnboundedHosts) throw folded;
    // A broadcast is often recorded in a way that ignores the receiver, and that a second packet does not change.
    const { variables, guard, value } = renamed(packets[0]);
    const once = (ghost: Value): Value => {
      const after = inRegion(variables, false, () => under(guard, () => record(ghost, value)));
      return substitute(after, (x) => {
        if (freeIn(x).some((each) => variables.includes(each))) throw folded;
        return x;
      });
    };
    // The comparison below ignores the order of keys, so it must hold for any order.
    const after = stored(once(before), true);
    const isSent = exists(variables, guard);
    unsupported(folded.message, folded.hint, and(isSent, not(equalValues(once(after), after))));
    return merge(isSent, after, before);
  }

  #updateIf(when: Bool, update: unknown, ghost: Value, event: unknown): Value {
    const updated = () => this.#call(update, ghost, event);
    return branch(when, updated, () => ghost);
  }

  #call(update: unknown, ...args: readonly unknown[]): Value {
    return split(stored(interpret(update, ...args, this.#configuration)), (ghost) =>
      ghost === undefined ? throws('returning no ghost state') : ghost,
    );
  }
}
