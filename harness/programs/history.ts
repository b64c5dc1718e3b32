/** # The history of client calls, and the anomalies that would explain why it is not linearizable */
import {
  CallHistory,
  type CallModel,
  type HistoryCall,
  type HistoryOptions,
} from '../../refinement/framework/linearizability.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';

/** A client's call, with the steps of its invocation and its response. */
export interface ClientCall<Request = unknown> {
  readonly client: string;
  readonly request: Request;
  /** The call's label in a counterexample. Defaults to the request. */
  readonly text?: string | undefined;
  readonly startStep: number;
  endStep?: number;
  reply?: unknown;
}

/** A call encoded for the `CallModel`. A call without a reply may still have taken effect. */
export interface EncodedCall {
  readonly original: ClientCall;
  readonly request: Bytes;
  readonly reply: Bytes | undefined;
}

export interface EncodedHistory {
  /** Models are stateful, so each history needs a new one. */
  readonly newModel: () => CallModel;
  readonly calls: readonly EncodedCall[];
}

type TimeOf = (step: number) => number;

export function historyOf({ newModel, calls }: EncodedHistory, timeOf: TimeOf): CallHistory {
  const history = new CallHistory(newModel());
  for (const call of calls) history.add(historyCallOf(call, timeOf));
  return history;
}

export const historyCallOf = (
  { original, request, reply }: EncodedCall,
  timeOf: TimeOf,
): HistoryCall => ({
  client: original.client,
  invoked: timeOf(original.startStep),
  completed: reply === undefined ? undefined : timeOf(original.endStep ?? 0),
  request,
  reply,
});

export interface Explanation {
  readonly original: ClientCall;
  readonly anomaly: keyof typeof ANOMALIES;
}

/** For each anomaly, the calls that replace the affected call in the history. */
const ANOMALIES = {
  'had been lost': (): EncodedCall[] => [],
  'had been executed twice': (call: EncodedCall): EncodedCall[] => [
    call,
    { ...call, reply: undefined },
  ],
};

const MAX_WRITES_TRIED = 30;
const MAX_EXPLANATIONS = 2;

/** Finds single anomalies that would make the calls invoked up to `step` linearizable, latest write first. */
export function findExplanations(
  { newModel, calls: all }: EncodedHistory,
  step: number,
  timeOf: TimeOf,
  options: HistoryOptions = {},
): readonly Explanation[] {
  const calls = all.filter(({ original }) => original.startStep <= step);
  const isLinearizable = (changed: readonly EncodedCall[]): boolean => {
    if (options.isOver?.()) return false;
    const history = historyOf({ newModel, calls: changed }, timeOf);
    return history.check({ ...options, isOver: () => true }).verdict === 'linearizable';
  };
  // If the violation depends on a later call, these calls cannot explain it.
  if (isLinearizable(calls)) return [];
  const model = newModel();
  const writes = calls.filter(({ request }) => model.read(request, undefined) !== undefined);
  const found: Explanation[] = [];
  for (const write of writes.slice(-MAX_WRITES_TRIED).reverse()) {
    for (const anomaly of Object.keys(ANOMALIES) as Explanation['anomaly'][]) {
      // Removing the violating call would only hide its reply.
      if (anomaly === 'had been lost' && write.original.endStep === step) continue;
      const changed = calls.flatMap((call) => (call === write ? ANOMALIES[anomaly](call) : call));
      if (
        isLinearizable(changed)
        && found.push({ original: write.original, anomaly }) === MAX_EXPLANATIONS
      )
        return found;
    }
  }
  return found;
}
