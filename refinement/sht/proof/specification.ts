/**
 * # The history is a behaviour of the specification
 *
 * `spec/sht/service.ts` lets any number of requests take effect in one step. So a state is reachable there exactly if it
 * is initial, or one step leads to it from the initial state. This module proves that of the history, by reading the
 * specification's own `init` and `next`.
 */
import type { Value } from '../../../protocol/sht/keys.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import {
  correspondence,
  type DoneMessage,
  init,
  next,
  type ReplyMessage,
  type State,
} from '../../../spec/sht/service.ts';
import { has } from '../../framework/proof/facts.ts';
import { singlesIn } from '../sentMessages.ts';
import { replyIn } from './contents.ts';
import { leadTo } from './execution.ts';
import type { Execution, History } from './history.ts';
import { isKey } from './keys.ts';

/** The prover knows only that the result satisfies `isSortedCopy`. */
export const sortedByTime = (rows: readonly Execution[]): readonly Execution[] =>
  rows
    .toSorted((a, b) => a.time - b.time)
    .filter((row, index, all) => row.time !== all[index - 1]?.time);

/** To the prover it is an unknown function. Unlike `some`, it yields one index for one time, so instantiation ends. */
const indexOfTime = (times: readonly number[], time: number): number => times.indexOf(time);

/** Whether a list has one of the rows for each of their times, in ascending order. */
export function isSortedCopy(sorted: readonly Execution[], rows: readonly Execution[]): boolean {
  const times = sorted.map(({ time }) => time);
  return (
    sorted.every((row) => has(rows, row))
    && rows.every(({ time }) => times[indexOfTime(times, time)] === time)
    && times.every((time, index) => indexOfTime(times, time) === index)
    && times.every((a, i) => times.every((b, j) => i >= j || a < b))
  );
}

export const stateOf = (h: History): State => ({
  servers: new Set(h.hosts),
  map: h.table,
  executed: Log.from(sortedByTime(h.executions)),
});

export function isReachable(h: History): boolean {
  const state = stateOf(h);
  const { servers } = state;
  const initial: State = { servers, map: OrderedMap.empty(), executed: Log.of() };
  return (
    init(initial, servers) === undefined
    && (state.executed.length === 0
      ? state.map.equals(initial.map)
      : next(initial, state) === undefined)
  );
}

/** The replies in a packet, as messages of the specification. */
const repliesIn = (packet: Packet<Message>): readonly Packet<ReplyMessage | DoneMessage>[] =>
  singlesIn(packet).flatMap(({ seqno, content }) => {
    const reply = replyIn(content);
    return reply === undefined
      ? []
      : [{ src: packet.src, dst: packet.dst, msg: { ...reply, seqno } }];
  });

/** The specification's `correspondence`, for the requests that hosts have received and the replies that they have sent. */
export const corresponds = (h: History, sent: readonly Packet<Message>[]): boolean =>
  correspondence([...h.requests, ...sent.flatMap(repliesIn)], stateOf(h)) === undefined;

interface Replay {
  readonly t: { readonly executed: Log<Execution> };
  readonly map: OrderedMap<Value>;
  readonly index: number;
}

export const specificationLoops = {
  /** The table has the sets before the current row. */
  requestsAreExecuted({ t, map, index }: Replay, _: unknown, h: History): boolean {
    const row = t.executed.at(index);
    const time = row?.time ?? h.clock;
    return (
      index >= 0
      && (row === undefined || isKey(row.request.key))
      && leadTo([...t.executed], time - 1, OrderedMap.empty(), map)
    );
  },

  seqnosIncrease: ({ index, earlier }: { readonly index: number; readonly earlier: number }) =>
    earlier < index,
};
