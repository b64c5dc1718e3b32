/** # The history of the calls of programs, and the mistakes that would explain one that is refused */
import { CallHistory, type CallModel } from '../../refinement/framework/linearizability.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';

/** A call of a client, by the steps in which it began and ended. */
export interface Made<Request = unknown> {
  readonly client: string;
  readonly request: Request;
  /** What a story calls it, if not by its request. */
  readonly text?: string | undefined;
  readonly began: number;
  ended?: number;
  reply?: unknown;
}

/** A call as the model of a history reads it. Without a reply it may have taken effect. */
export interface Encoded {
  readonly made: Made;
  readonly request: Bytes;
  readonly reply: Bytes | undefined;
}

export interface Calls {
  /** A model remembers what it has read, so each history has its own. */
  readonly newModel: () => CallModel;
  readonly calls: readonly Encoded[];
}

type TimeOf = (step: number) => number;

export function historyOf({ newModel, calls }: Calls, timeOf: TimeOf): CallHistory {
  const history = new CallHistory(newModel());
  for (const { made, request, reply } of calls) {
    const completed = reply === undefined ? undefined : timeOf(made.ended ?? 0);
    history.add({ client: made.client, invoked: timeOf(made.began), completed, request, reply });
  }
  return history;
}

export interface Explanation {
  readonly made: Made;
  readonly mistake: keyof typeof MISTAKES;
}

/** What a history has in the place of a call, if a service has made this mistake with it. */
const MISTAKES = {
  'had been lost': (): Encoded[] => [],
  'had been executed twice': (call: Encoded): Encoded[] => [call, { ...call, reply: undefined }],
};

/** How many of the latest writes are tried, and how many explanations are given. */
const [TRIED, GIVEN] = [30, 2];

/** The single mistakes with which the calls that began up to a step would be linearizable, the latest first. */
export function explanations(
  { newModel, calls: all }: Calls,
  step: number,
  timeOf: TimeOf,
): readonly Explanation[] {
  const calls = all.filter(({ made }) => made.began <= step);
  const isLinearizable = (changed: readonly Encoded[]): boolean =>
    historyOf({ newModel, calls: changed }, timeOf).check({ isOver: () => true }).verdict
    === 'linearizable';
  // What a later call has shown, no earlier one explains.
  if (isLinearizable(calls)) return [];
  const model = newModel();
  const writes = calls.filter(({ request }) => model.read(request, undefined) !== undefined);
  const found: Explanation[] = [];
  for (const write of writes.slice(-TRIED).reverse()) {
    for (const mistake of Object.keys(MISTAKES) as Explanation['mistake'][]) {
      // Leaving out the refused call would only hide its reply.
      if (mistake === 'had been lost' && write.made.ended === step) continue;
      const changed = calls.flatMap((call) => (call === write ? MISTAKES[mistake](call) : call));
      if (isLinearizable(changed) && found.push({ made: write.made, mistake }) === GIVEN)
        return found;
    }
  }
  return found;
}
