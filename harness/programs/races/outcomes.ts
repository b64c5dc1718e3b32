/** # The outcome of a run: its replies, its stored data and its calls */
import { patternOf } from '../databases/wire/contents.ts';
import type { Effects } from './effects.ts';
import type { OutcomePart } from './features.ts';
import type { NamedReply } from './requests.ts';
import type { SetupState } from './setupState.ts';

export interface Outcome {
  /** The replies to the requests in serial order, followed by those to `after`. */
  readonly replies: readonly NamedReply[];
  /** Undefined if the run ended early. */
  readonly effects: Effects | undefined;
  readonly setup: SetupState;
  /** The time from the first concurrent request until the databases were read, and the clocks' time at the end. */
  readonly spanMs: number;
  readonly endTime: number;
  /** True if work has continued after a response. */
  readonly hasLateWork?: boolean;
  /** For each request of a serial run: its status, and its number of writes and calls. */
  readonly requestWork?: readonly string[];
  /** The clause that a program violated, if that ended the run. */
  readonly violatedClause?: string | undefined;
}

/** The same table, or the replies to the same request, in two outcomes. */
export type PartPair = readonly [OutcomePart, OutcomePart];

/** Such as `GET /users/*`. */
export function routeOf(request: string): string {
  const [method, target = ''] = request.split(' ');
  return `${method} ${patternOf(target.split('?')[0] ?? '')}`;
}
