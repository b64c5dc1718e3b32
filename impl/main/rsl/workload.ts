/**
 * # How much work a leader accepts
 *
 * A batch is executed in one step, during which a server sends no heartbeat and does not learn that clients have given
 * up. Requests may be slow, above all those of a user's class. So the leader measures the time per request, and stops
 * receiving requests while its queue holds enough work for a batch. They wait in the transport, where clients take
 * turns.
 */
import type { Replica } from '../../rsl/replica.ts';

/** The time that a batch may take, as a share of the view timeout. A round trip is added, to keep distant servers busy. */
const BATCH_TIME_SHARE = 0.1;

/** The next batch can be voted on while one is executed. */
const BATCHES_AHEAD = 2;

/**
 * A batch is *slow* if it takes at least `minMs` and has at most `maxBytes`. Votes for it go to all replicas, not only
 * to the leader, so that they execute it at the same time instead of after the leader.
 */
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
