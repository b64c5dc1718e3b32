/**
 * # How much work a leader accepts
 *
 * A batch is executed in one step, during which a server sends no heartbeat and does not learn that clients have given
 * up. Requests may take long, above all those of a user's class. So the leader measures that, and receives no further
 * requests while its queue has a short time of work. They wait in the transport, where clients take turns.
 */
import type { Replica } from '../../rsl/replica.ts';

/** The time that a batch may take, as a share of the view timeout. A round trip is added, to keep distant servers busy. */
const BATCH_TIME_SHARE = 0.1;

/** The next batch can be voted on while one is executed. */
const BATCHES_AHEAD = 2;

/** All replicas execute such a batch at the same time. For that, each sends its vote with the batch to all others. */
const SLOW_BATCH = { minMs: 10, maxBytes: 16 * 1024 };

export function limitWorkload({ policy, proposer, constants, links }: Replica): void {
  let startedAt = 0;
  let latestMs = 0;
  /** The lower time of the last two batches, so that a single pause of the process does not count. */
  let msPerRequest = 0;
  policy.beforeExecution = () => {
    startedAt = performance.now();
  };
  policy.afterExecution = ({ requests }) => {
    if (requests.length === 0) return;
    const ms = (performance.now() - startedAt) / requests.length;
    msPerRequest = Math.min(latestMs, ms);
    latestMs = ms;
  };
  policy.isSlow = ({ requests, bytes }) =>
    requests.length * msPerRequest >= SLOW_BATCH.minMs && bytes.length <= SLOW_BATCH.maxBytes;
  policy.isSaturated = () => {
    const batchMs = BATCH_TIME_SHARE * constants.parameters.baselineViewTimeout + links.roundTripMs;
    const queuedMs = proposer.requestQueue.length * msPerRequest;
    const proposedMs = proposer.requestsInFlight * msPerRequest;
    return queuedMs >= batchMs || queuedMs + proposedMs >= BATCHES_AHEAD * batchMs;
  };
}
