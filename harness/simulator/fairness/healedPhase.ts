/**
 * # The healed phase
 *
 * A period of a behaviour without faults. During it, *observers* check that implementation hosts meet the assumptions
 * of the protocol's liveness theorems, such as fairness. `fairnessMonitor.ts` starts and ends the phase.
 */
import type { World } from '../../../refinement/framework/liveness/theorem.ts';
import type { SystemStep } from '../../../refinement/framework/systemRefinement.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { HealedConditions } from '../liveness.ts';
import type { WaiverLog } from '../waivers.ts';

export interface HealedPhase<State> extends HealedConditions {
  /** The hosts' protocol states, by index. The array is updated after each step. */
  readonly states: readonly State[];
  /** The time until every clock that was set back has caught up, and a slow flush has ended. */
  readonly settlingMs: number;
  readonly waived: WaiverLog;
  /** Reports that a host violates an assumption. `sentence` is its name in the theorem. */
  violate(host: number, sentence: string, details: string): void;
}

/** Times are in milliseconds since the phase began. */
export interface PhaseObserver<State, Message> {
  /** Called before the events of that time. */
  advanceTo?(time: number): void;
  step(step: SystemStep<State, Message>, time: number): void;
}

/** Builds the constants of a liveness theorem: the configuration, and which hosts are live. `live` has indices. */
export function worldOf<Setting>(
  setting: Setting,
  hosts: readonly EndPoint[],
  live: readonly number[],
): World<Setting> {
  const liveHosts = hosts.filter((_, index) => live.includes(index));
  return {
    setting,
    hosts,
    isLive: (host) => liveHosts.includes(host),
    isLiveAt: (index) => live.includes(index),
    everyLive: (holds) => liveHosts.every((host) => holds(host)),
    isMajorityLive: 2 * liveHosts.length > hosts.length,
  };
}
