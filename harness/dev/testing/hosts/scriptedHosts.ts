/**
 * # A scripted host
 *
 * For testing the code that runs hosts: a host whose steps and deadlines the test defines, a network backed by an
 * array, and a manual clock. All events are recorded in order in one shared list.
 */

import type { Host } from '../../../../impl/framework/host.ts';
import {
  type HostNetwork,
  type RunOptions,
  type RunSummary,
  runHost,
  type StepRecorder,
} from '../../../../impl/framework/hostRunner.ts';
import type { Io, ReceivedPacket, WakeReason } from '../../../../impl/framework/io.ts';
import type { Scheduling } from '../../../../impl/framework/scheduling.ts';

export class ScriptedHost implements Host {
  deadline = Number.POSITIVE_INFINITY;
  readonly scheduling: Scheduling = {};
  onStep: (io: Io, wake: WakeReason) => void = (io, wake) => {
    if (wake === 'packet') io.receive();
  };

  step(io: Io, wake: WakeReason): string {
    this.onStep(io, wake);
    return wake;
  }

  nextDeadline(): number {
    return this.deadline;
  }

  snapshot(): unknown {
    return {};
  }
}

export class FakeNetwork implements HostNetwork {
  readonly packets: ReceivedPacket[] = [];
  onWaiting = (): void => {};
  /** If true, a flush delivers one incoming packet for each packet sent. */
  echoes = false;
  readonly #events: string[];
  #sent = 0;

  constructor(events: string[]) {
    this.#events = events;
  }

  get waiting(): number {
    return this.packets.length;
  }

  arrive(count = 1): void {
    const wereWaiting = this.packets.length;
    for (let i = 0; i < count; i++) this.packets.push({ src: 'a', bytes: Uint8Array.of(i) });
    if (wereWaiting === 0) this.onWaiting();
  }

  receive(): ReceivedPacket | undefined {
    return this.packets.shift();
  }

  send(): void {
    this.#sent++;
  }

  flush(): void {
    const count = this.#sent;
    this.#sent = 0;
    this.#events.push(`release ${count}`);
    if (this.echoes && count > 0) this.arrive(count);
  }
}

/** A host with its network, clock and event log. */
export class HostLoopFixture {
  /** The wake reason of each step, `record` for a recorder flush, and `release <packets>` for a network flush. */
  readonly events: string[] = [];
  readonly host = new ScriptedHost();
  readonly network = new FakeNetwork(this.events);
  readonly recorder: StepRecorder = {
    watch: (io) => io,
    endStep: (action) => void this.events.push(action),
    flush: () => void this.events.push('record'),
  };
  now = 0;
  readonly #abortController = new AbortController();

  run(options: Partial<RunOptions> = {}, host: Host = this.host): Promise<RunSummary> {
    return runHost(host, this.network, {
      recorder: this.recorder,
      signal: this.#abortController.signal,
      clock: () => this.now,
      ...options,
    });
  }

  stop(): void {
    this.#abortController.abort();
  }

  /** Returns how often `event` occurred. */
  count(event: string): number {
    return this.events.filter((each) => each === event).length;
  }
}

/** Waits for `count` iterations of the event loop. */
export async function eventLoopTurns(count = 5): Promise<void> {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
}
