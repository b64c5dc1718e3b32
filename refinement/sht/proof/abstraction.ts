/**
 * # The state of the specification
 *
 * Maps a history `h` (`history.ts`) to a state of `spec/sht/service.ts`. The specification's log is a list, with a
 * *row* for each request that took effect. The history has these rows only as a set, each with a logical time. So the
 * ghost state keeps them in order: each step appends its new rows, from the earliest to the latest.
 */
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import type { State } from '../../../spec/sht/service.ts';
import { has, identical, ifDefined, implies } from '../../framework/proof/facts.ts';
import type { Abstraction } from '../../framework/proof/layeredProof.ts';
import { isKey } from '../vocabulary.ts';
import { areOrdered, isSameRow, leadTo } from './execution.ts';
import type { Execution, History } from './history.ts';

export interface Ghost {
  readonly executed: Log<Execution>;
  /** Maps a time to the index of its row. With `some` instead of this lookup, the solver would not terminate. */
  readonly indices: ReadonlyMap<number, number>;
}

function appendRows(before: Ghost, h: History, next: History): Ghost {
  let { executed, indices } = before;
  const times = Array.from({ length: next.clock - h.clock }, (_, offset) => h.clock + offset);
  for (const time of times) {
    // With `find`, the prover would not learn that there is no such row.
    const row = next.executions.filter((each) => each.time === time)[0];
    if (row === undefined) continue;
    indices = new Map(indices).set(time, executed.length);
    executed = executed.append(row);
  }
  return { executed, indices };
}

const rowAt = ({ executed, indices }: Ghost, time: number): Execution | undefined =>
  executed.at(indices.get(time) ?? -1);

/** True if the log has only `rows` from before `end`, one for each such time, in ascending order of time. */
function isSortedUntil(
  { executed, indices }: Ghost,
  rows: readonly Execution[],
  end: number,
): boolean {
  const log = [...executed];
  return (
    log.every((row, index) => has(rows, row) && row.time < end && indices.get(row.time) === index)
    && rows.every(({ time }) =>
      implies(time < end, () => rowAt({ executed, indices }, time)?.time === time),
    )
    && log.every((a, i) => log.every((b, j) => implies(i < j, a.time < b.time)))
  );
}

export const abstraction: Abstraction<History, Ghost, State, unknown> = {
  stateOf: (h, { executed }) => ({
    servers: new Set(h.hosts),
    // The rules say nothing about other bigints.
    map: OrderedMap.from([...h.table].filter(([key]) => isKey(key))),
    executed,
  }),

  ghost: {
    initial: () => ({ executed: Log.of(), indices: new Map() }),
    advance: appendRows,
    invariants: {
      'the log has the executions in the order of their times': (ghost, h) =>
        isSortedUntil(ghost, h.executions, h.clock),

      'the log has every execution': (ghost, h) =>
        h.executions.every((execution) => {
          const row = rowAt(ghost, execution.time);
          return row !== undefined && isSameRow(row, execution);
        }),

      'sequence numbers increase along the log': ({ executed }) =>
        [...executed].every((a, i) =>
          [...executed].every((b, j) => implies(i < j, () => areOrdered(a, b))),
        ),
    },
  },
};

interface Appending extends Ghost {
  readonly before: Ghost;
  readonly h: History;
  readonly next: History;
}

/** The variables of the specification's `requestsAreExecuted`. */
interface Replay {
  readonly executed: Log<Execution>;
  readonly t: { readonly executed: Log<Execution> };
  readonly map: State['map'];
  readonly index: number;
}

export const abstractionLoops = {
  appendRows: ({ before, executed, indices, h, next }: Appending, seen: readonly number[]) =>
    before.executed.isPrefixOf(executed, identical)
    && [...executed].every((row, index) =>
      index < before.executed.length ? row.time < h.clock : row.time >= h.clock,
    )
    && isSortedUntil({ executed, indices }, next.executions, h.clock + seen.length),

  /** The table has the step's sets before the current row. */
  requestsAreExecuted({ executed, t, map, index }: Replay, _: unknown, h: History): boolean {
    const row = t.executed.at(index);
    // With indices for times, the solver needs no order of the times to preserve this.
    const rows = [...t.executed]
      .map((each, time) => ({ ...each, time }))
      .filter(({ time }) => time >= executed.length);
    return (
      index >= executed.length
      && index <= t.executed.length
      && ifDefined(row, (row) => isKey(row.request.key))
      && leadTo(rows, index - 1, h.table, map)
    );
  },

  seqnosIncrease: ({ index, earlier }: { readonly index: number; readonly earlier: number }) =>
    earlier < index,
};
