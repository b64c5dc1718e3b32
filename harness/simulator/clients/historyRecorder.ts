/**
 * # History recorders
 *
 * A recorder sees only the packets between hosts and other participants, like a wire tap, and checks that the replies
 * are linearizable (B7). It shares no code with the host checkers.
 */
import {
  CallHistory,
  type CallModel,
  limitsOfVisits,
} from '../../../refinement/framework/linearizability.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { WaiverLog } from '../waivers.ts';
import { ReportedCalls } from './reportedCalls.ts';

export interface HistoryCheckStats {
  /** The number of calls whose replies were checked. */
  readonly calls: number;
  /** The number of inconclusive linearizability checks. */
  readonly undecided: number;
}

const LIMITS = limitsOfVisits(300_000);

export abstract class HistoryRecorder {
  stats: HistoryCheckStats = { calls: 0, undecided: 0 };
  /** Counts the replies that a waiver has left out of the history, and the others. */
  readonly waived = new WaiverLog();
  protected readonly reported: ReportedCalls;

  /** Programs report their calls through `reported`, so their packets are ignored. */
  constructor(reported = new ReportedCalls([])) {
    this.reported = reported;
  }

  /** Records a packet sent to a host by another participant. */
  abstract asked(packet: Packet<Uint8Array>): void;

  /** Records a packet sent by a host to another participant, whether or not it arrives. */
  abstract answered(packet: Packet<Uint8Array>): void;

  /** Checks the history so far. Throws a BoundaryViolation if it is not linearizable. */
  check(): void {
    const history = new CallHistory(this.createModel());
    this.reported.addTo(history);
    this.addTo(history);
    const outcome = history.check({ limits: LIMITS });
    if (outcome.verdict === 'refused') throw outcome.violation;
    const undecided = this.stats.undecided + (outcome.verdict === 'undecided' ? 1 : 0);
    this.stats = { calls: history.calls, undecided };
  }

  protected abstract createModel(): CallModel;

  /** Adds the calls reconstructed from the recorded packets. */
  protected abstract addTo(history: CallHistory): void;
}
