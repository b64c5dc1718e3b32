/** # The source files that the replica's mutants patch */

export const ACCEPTOR = 'impl/rsl/acceptor.ts';
export const BALLOT = 'impl/rsl/ballot.ts';
export const CLIENTS = 'impl/rsl/clientRequests.ts';
export const CONFIGURATION = 'impl/rsl/configuration.ts';
export const CONSTANTS = 'impl/rsl/constants.ts';
export const ELECTION = 'impl/rsl/election.ts';
export const END_POINTS = 'impl/framework/endPoints.ts';
export const EXECUTOR = 'impl/rsl/executor.ts';
export const HEARTBEAT = 'impl/rsl/heartbeat.ts';
export const JOURNAL = 'impl/rsl/journal.ts';
export const LEARNER = 'impl/rsl/learner.ts';
export const MEMBERSHIP = 'impl/rsl/membership.ts';
export const BATCH = 'impl/rsl/batch.ts';
export const MESSAGES = 'impl/rsl/messages.ts';
export const PROPOSER = 'impl/rsl/proposer.ts';
export const READS = 'impl/rsl/reads.ts';
export const RECEIVING = 'impl/rsl/receiving.ts';
export const RECOVERY = 'impl/rsl/recovery.ts';
export const REPLICA = 'impl/rsl/replica.ts';
export const REPLY_CACHE = 'impl/rsl/replyCache.ts';
export const RETRY = 'impl/rsl/retry.ts';
export const TRANSFER = 'impl/rsl/stateTransfer.ts';
export const IN_FLIGHT = 'impl/rsl/requestQueue.ts';
export const SNAPSHOT = 'impl/rsl/snapshot.ts';
