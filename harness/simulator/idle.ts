/**
 * # The last check of an audit
 *
 * An *audit* is the series of checks after faults and writes have stopped. A service without requests must then become
 * idle: for a *window* of `windowMs` its hosts take only idle actions, such as heartbeats, and then its queues are
 * empty. Any other activity restarts the window. This finds leaks, endless retries and busy timers.
 */
import { plural } from '../../impl/support/counts.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { LivenessCheck } from './liveness.ts';

export const IDLE = 'without requests, queues, timers and traffic return to idle in time';

export interface IdleRules {
  /** The names of the hosts that must become idle, by index. Steps of the others do not count. */
  readonly hosts: ReadonlyMap<number, EndPoint>;
  /** The window must begin within this many milliseconds. */
  readonly bound: number;
  readonly windowMs: number;
  /** The actions of an idle host. */
  readonly actions: readonly string[];
  /** How many of them a host may take in one window. */
  readonly maxSteps: number;
  /** An action that it may take any number of times. */
  readonly uncounted?: string;
  /** Describes each queue that is not empty. Called at the end of a window. */
  backlog?(): readonly string[];
  details?(): readonly string[];
}

export function expectIdle(rules: IdleRules): LivenessCheck<never> {
  const { hosts, windowMs, actions, maxSteps } = rules;
  const steps = new Map<number, number>();
  let idleSince: number | undefined;
  let missing = ['an idle window'];
  const restartWindow = (now: number, activity: string): void => {
    idleSince = now;
    steps.clear();
    missing = [`the end of ${activity}`];
  };
  // Idle hosts may take no step at all, so a client that sends nothing serves as the timer for the end of the window.
  const timer = {
    name: 'the timer of the audit',
    wakeAt: 0,
    hear() {},
    act(now: number) {
      idleSince ??= now;
      if (now >= idleSince + windowMs) {
        const backlog = rules.backlog?.() ?? [];
        if (backlog.length === 0) missing = [];
        else restartWindow(now, backlog.join(', '));
      }
      timer.wakeAt = missing.length === 0 ? Number.POSITIVE_INFINITY : idleSince + windowMs;
      return [];
    },
  };
  return {
    property: IDLE,
    bound: rules.bound + 2 * windowMs,
    client: timer,
    observe(host, action, now) {
      const name = hosts.get(host);
      if (name === undefined || action === rules.uncounted) return;
      const count = (steps.get(host) ?? 0) + 1;
      steps.set(host, count);
      if (!actions.includes(action)) restartWindow(now, `${name}'s action ${action}`);
      else if (count > maxSteps)
        restartWindow(now, `${name}'s ${plural(count, 'step')} in ${windowMs} ms (${action})`);
    },
    waitsFor: () => missing,
    details: () => rules.details?.() ?? [],
  };
}
