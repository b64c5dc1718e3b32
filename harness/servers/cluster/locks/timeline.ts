/** # The library calls and faults of a behaviour, in simulated time */
import type { Fault } from '../../../programs/scenario.ts';
import type { ServerScenario } from '../scenario.ts';
import { StoreLog } from '../storeLog.ts';
import { HEARTBEAT_MS, type LibraryCall } from './calls.ts';

export interface ObservedCall extends LibraryCall {
  readonly client: string;
  readonly text: string;
  readonly start: number;
  /** Infinite if the call has not ended. */
  end: number;
  /** The steps in which it started and ended. */
  readonly steps: number[];
  isAnswered: boolean;
  reply?: unknown;
}

/** The time for a few relayed requests in a row, each of which waits for a batch or a tick. */
export const promptMs = ({ latency }: Pick<ServerScenario, 'latency'>): number => 60 + 20 * latency;

export class Timeline {
  readonly scenario: ServerScenario;
  readonly promptMs: number;
  /** In order of their start. */
  readonly calls: ObservedCall[] = [];
  readonly faults: Fault[] = [];
  readonly log = new StoreLog();
  /** When a server became the leader. */
  readonly elections: number[] = [];
  /** How many packets each machine has sent. */
  readonly packets = new Map<string, number>();
  /** True if the servers have long timeouts or other clients, or a small limit may delay requests. */
  readonly isSlowed: boolean;
  now = 0;

  constructor(scenario: ServerScenario, hasDeadlines: boolean) {
    const limits = Object.keys(scenario.setup.limits ?? {});
    this.isSlowed = !hasDeadlines || limits.some((name) => name !== 'changesBytes');
    this.scenario = scenario;
    this.promptMs = promptMs(scenario);
  }

  callsOf(...ops: readonly LibraryCall['op'][]): readonly ObservedCall[] {
    return this.calls.filter(({ op }) => ops.includes(op));
  }

  /** How soon a client learns of a change. With `relay` it may poll a follower, which lags by up to a heartbeat. */
  notificationMs(client: string): number {
    return this.promptMs + (this.scenario.setup.relayed?.includes(client) ? HEARTBEAT_MS : 0);
  }

  /** True if neither the servers nor the client have had a fault by `time`, and no limit slows them. Drift and servers' wall clocks must not matter. */
  isCalm(client: string, time: number): boolean {
    const disturbs = ({ kind, program, at }: Fault): boolean => {
      if (at > time || kind === 'drift') return false;
      if (program.startsWith('server')) return kind !== 'jump';
      // Followers replace a leader that another client cannot reach.
      return (
        program === client
        || this.elections.some((each) => at < each && each < time + this.promptMs)
      );
    };
    return !this.isSlowed && time <= this.now && !this.faults.some(disturbs);
  }
}
