/**
 * # Shrinking a counterexample to induction
 *
 * Random counterexamples are cluttered. Shrinking removes packets and moves hosts towards their initial states, one
 * field at a time, as long as the hypothesis holds and the same step still violates the same invariant.
 */

import { type InductionEvent, isHostStep, replayEvent } from './event.ts';
import type { Induction, InductionCounterexample } from './induction.ts';
import type { InductionModel } from './model.ts';
import { shrinkTowards } from './stateMutator.ts';
import { type InductionState, withHost, withPackets } from './systemState.ts';

interface Candidate<State, Message> {
  readonly state: InductionState<State, Message>;
  readonly event: InductionEvent<State, Message>;
}

const MAX_CANDIDATES = 20_000;

/** The invariants in `preserved` must continue to hold, in addition to the hypothesis. */
export function shrink<State, Message extends object, Ghost, Spec>(
  induction: Induction<State, Message, Ghost, Spec>,
  counterexample: InductionCounterexample<State, Message>,
  preserved: readonly string[] = [],
): InductionCounterexample<State, Message> {
  const { model } = induction;
  const { protocol } = model.refinement;
  let best = counterexample;
  let budget = MAX_CANDIDATES;
  const tryCandidate = ({ state, event: last }: Candidate<State, Message>): boolean => {
    budget--;
    const event = replayEvent(protocol, state, last);
    if (event === undefined || induction.distance(state, 0) > 0) return false;
    const view = induction.view(state);
    if (induction.invariants.countViolated(preserved, view, 0) > 0) return false;
    const violation = induction.violationAfter(view, event);
    if (violation?.invariant !== counterexample.invariant) return false;
    best = { ...violation, state, event };
    return true;
  };
  const improve = (strategy: typeof fewerPackets<State, Message, Ghost, Spec>): boolean => {
    for (const candidate of strategy(best, model)) {
      if (budget <= 0) return false;
      if (tryCandidate(candidate)) return true;
    }
    return false;
  };
  for (let improved = true; improved;) {
    improved = false;
    for (const strategy of [fewerPackets, simplerHosts, simplerPackets] as const) {
      while (improve(strategy)) improved = true;
    }
  }
  return best;
}

/** Removes runs of packets, halving their length down to one. */
function* fewerPackets<State, Message, Ghost, Spec>(
  { state, event }: Candidate<State, Message>,
  _: InductionModel<State, Message, Ghost, Spec>,
): Iterable<Candidate<State, Message>> {
  const needed = isHostStep(event) ? event.packet : undefined;
  for (let size = state.sent.length; size >= 1; size >>= 1) {
    for (let from = 0; from < state.sent.length; from += size) {
      const sent = state.sent.filter(
        (packet, index) => index < from || index >= from + size || packet === needed,
      );
      if (sent.length < state.sent.length) yield { state: { ...state, sent }, event };
    }
  }
}

function* simplerHosts<State, Message, Ghost, Spec>(
  { state, event }: Candidate<State, Message>,
  { refinement: { protocol } }: InductionModel<State, Message, Ghost, Spec>,
): Iterable<Candidate<State, Message>> {
  for (const [host, me] of protocol.hosts.entries()) {
    for (const simpler of shrinkTowards(state.hosts[host] as State, protocol.init(me))) {
      yield { state: withHost(state, host, simpler), event };
    }
  }
}

/** Shrinks each packet, including the one that the step receives. */
function* simplerPackets<State, Message extends object>({
  state,
  event,
}: Candidate<State, Message>): Iterable<Candidate<State, Message>> {
  for (const packet of state.sent) {
    const rest = { ...state, sent: state.sent.filter((other) => other !== packet) };
    for (const simpler of shrinkTowards(packet)) {
      const isReceived = isHostStep(event) && packet === event.packet;
      yield {
        state: withPackets(rest, [simpler]),
        event: isReceived ? { ...event, packet: simpler } : event,
      };
    }
  }
}
