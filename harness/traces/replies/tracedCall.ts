/** # A call of a client, as the traces of servers show it */
import type { SequentialSpec } from '../../../refinement/framework/clientCalls.ts';
import { Timeline } from '../../../refinement/framework/linearizing/timeline.ts';
import type { StepLocation } from '../../../refinement/framework/violation.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';

export interface TraceLine {
  readonly path: string;
  readonly line: number;
}

/** Its times count the events of the merged traces. */
export interface TracedCall {
  readonly client: string;
  readonly request: AnyMessage;
  /** When a host first received the request. */
  readonly invoked: number;
  /** When the request changed a host's state. It lies between `invoked` and `completed`. */
  handled?: number;
  /** When a host first sent the reply, or infinity. */
  completed: number;
  reply?: AnyMessage;
  /** A later reply that differs from the first. Only a read-only call may have one. */
  otherReply?: AnyMessage;
  /** Where the latest of these replies was sent. */
  sentAt?: readonly [StepLocation, TraceLine];
}

/** Returns the machine's state after the call, or `undefined` if the call cannot take effect in this state. */
export function execute(
  machine: SequentialSpec,
  state: unknown,
  { request, reply, otherReply }: TracedCall,
): { readonly state: unknown } | undefined {
  const next = machine.handle(state, request);
  if (reply !== undefined && !equal(next.reply, reply)) return undefined;
  return otherReply === undefined || equal(next.state, state) ? next : undefined;
}

/** The operation of each call is its index. `endOf` returns the time by which a call has taken effect. */
export const timelineOf = (
  calls: readonly TracedCall[],
  endOf = (call: TracedCall): number => call.completed,
): Timeline =>
  new Timeline({
    client: [],
    invoked: calls.map(({ invoked }) => invoked),
    completed: calls.map(endOf),
    op: [...calls.keys()],
  });
