/**
 * # Detecting unresponsive servers
 *
 * When a switch dies, a firewall drops packets or a machine is suspended, the connection stays open while TCP
 * retransmits for a quarter of an hour. So each connected server is checked every few seconds. If it has sent nothing,
 * as idle hosts do, it is probed. If it does not answer, it is *silent*, and counts as unreachable until data arrives
 * again.
 *
 * The probe is a chunk of a transfer that was never started, which the peer answers with a cancellation; see
 * `impl/framework/chunkedTransfer.ts`. Servers without hellos cannot be probed, but replicas among them send heartbeats.
 */
import { encodeChunk } from '../../framework/chunkedTransfer.ts';

/** A server is silent after this many checks without data. Probing starts after the first. */
const MAX_QUIET_CHECKS = 3;

/** The limit for a server that cannot be probed. */
const MAX_MISSED_HEARTBEATS = 5;

const PROBE = encodeChunk('chunk', 0n, 1);

/** Servers accept probes and their replies even if the payload limit is smaller. */
export const PROBE_BYTES = PROBE.length;

interface MonitoredConnection {
  /** False while reading is paused. */
  readonly isReading: boolean;
  /** When the kernel last accepted part of a long message. */
  readonly movedAt: number;
  /** Writes a control frame. */
  tell(frame: Uint8Array): void;
}

export interface FailureDetectorTimes {
  /** How long sends may go unanswered before another connection is tried. */
  readonly silenceMs: number;
  /** The time between two checks. */
  readonly checkMs: number;
  /** The heartbeat interval, if any, of servers that cannot be probed. */
  readonly heartbeatMs?: number | undefined;
}

export class FailureDetector {
  readonly #times: FailureDetectorTimes;
  /** Checks since data last arrived. */
  #quietChecks = 0;
  /** Time of the first send since data last arrived or another connection was tried. */
  #unansweredSince = Number.POSITIVE_INFINITY;
  #isSilent = false;

  constructor(times: FailureDetectorTimes) {
    this.#times = times;
  }

  /** True if the server has stopped responding. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /** Records incoming data. Returns true if the server was silent until now. */
  onReceived(): boolean {
    const wasSilent = this.#isSilent;
    this.#isSilent = false;
    this.#quietChecks = 0;
    this.#unansweredSince = Number.POSITIVE_INFINITY;
    return wasSilent;
  }

  /** Records a send. Returns true if the connection appears stalled and another should be tried. */
  onSent({ movedAt }: MonitoredConnection): boolean {
    const now = performance.now();
    this.#unansweredSince = Math.min(this.#unansweredSince, now);
    const { silenceMs } = this.#times;
    if (now - this.#unansweredSince <= silenceMs) return false;
    if (now - movedAt <= silenceMs) return false; // It is busy with a long message.
    this.#unansweredSince = now;
    return true;
  }

  /** Call periodically while connected. Returns true if the server has just become silent. */
  check(connection: MonitoredConnection, canProbe: boolean, now = performance.now()): boolean {
    const { silenceMs, checkMs, heartbeatMs = Number.POSITIVE_INFINITY } = this.#times;
    if (!connection.isReading || now - connection.movedAt <= silenceMs) return false;
    if (this.#quietChecks > 0 && canProbe) connection.tell(PROBE);
    const maxChecks = canProbe
      ? MAX_QUIET_CHECKS
      : Math.max(MAX_QUIET_CHECKS, (MAX_MISSED_HEARTBEATS * heartbeatMs) / checkMs);
    if (this.#quietChecks++ < maxChecks || this.#isSilent) return false;
    this.#isSilent = true;
    return true;
  }
}
