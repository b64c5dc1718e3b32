/**
 * # The rare states that one client library has reached
 *
 * A call that hangs shows the damage, but not its cause. That is usually one of the rare states that probes mark.
 */

import {
  type Probe,
  type ProbeListener,
  probeListener,
  setProbeListener,
} from '../../../impl/framework/probes.ts';
import { plural, showCount } from '../../../impl/support/counts.ts';

const MAX_SHOWN = 6;

export class ProbeLog {
  readonly #now: () => number;
  readonly #hits = new Map<string, { readonly count: number; readonly lastAt: number }>();
  #outer: ProbeListener | undefined;
  readonly #listener: ProbeListener = {
    valueFor: (knob) => this.#outer?.valueFor(knob) ?? knob.standard,
    onProbe: (probe) => this.#onProbe(probe),
    onTap: (name, args) => this.#outer?.onTap(name, args),
  };

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Logs the probes that `step` hits. The behaviour's own listener still gets them. */
  during(step: () => void): void {
    this.#outer = probeListener();
    setProbeListener(this.#listener);
    try {
      step();
    } finally {
      setProbeListener(this.#outer);
    }
  }

  /** A line for each of the states that were reached least often. */
  format(): readonly string[] {
    return [...this.#hits]
      .sort(([, a], [, b]) => a.count - b.count)
      .slice(0, MAX_SHOWN)
      .map(
        ([goal, { count, lastAt }]) =>
          `    earlier   ${goal}: ${plural(count, 'time')}, last at ${showCount(lastAt)} ms`,
      );
  }

  #onProbe(probe: Probe): void {
    this.#outer?.onProbe(probe);
    if (probe.scope === 'memory') return;
    const count = (this.#hits.get(probe.goal)?.count ?? 0) + 1;
    this.#hits.set(probe.goal, { count, lastAt: this.#now() });
  }
}
