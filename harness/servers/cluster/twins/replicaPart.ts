/**
 * # The durable part of a replica
 *
 * `hostTwin.ts` restores a replica's snapshot into a copy, repeats the replica's next steps on it, and compares the
 * two. The compared state is the acceptor, the executor with its reply cache and members, and the highest ballot
 * started. The other roles are volatile, so the copy is given their decisions: which batch to execute, which requests
 * were forwarded, and where to truncate the log.
 */
import type { ServiceClass } from '../../../../impl/apps/service.ts';
import { NO_STORAGE } from '../../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import { execute } from '../../../../impl/rsl/executor.ts';
import { type Message, marshal, parse } from '../../../../impl/rsl/messages.ts';
import { Replica } from '../../../../impl/rsl/replica.ts';
import { createSnapshot } from '../../../../impl/rsl/snapshot.ts';
import { type DurablePart, type Facts, offlineIo, type Replay } from './hostTwin.ts';

/** The actions that a packet and the durable state determine. */
const DURABLE_ACTIONS = new Set([
  ...['promise', 'repeatPromise', 'vote', 'repeatVotes'],
  ...['answerFromCache', 'adoptState'],
]);

/** The state that is the same on all replicas after the same operation. */
export const replicatedFacts = ({ executor }: Replica): Facts => ({
  'the state of the service': executor.app.serialize(),
  'the reply cache': Array.from(executor.replyCache, ([client, { message }]) => [client, message]),
  'the highest forgotten sequence number': executor.forgotten,
  'the members': executor.configurations,
});

export function replicaPart(
  original: Replica,
  [me, replicas, parameters, service, options]: Readonly<ConstructorParameters<typeof Replica>>,
): DurablePart<Replica> {
  const { acceptor, executor, proposer, membership } = original;
  // The initial state may come from a backup, which a restart does not read again.
  const withoutBackup: ServiceClass = Object.create(service, {
    initialize: { value: () => service.deserialize(new Uint8Array(0)) },
  });
  /** The replicas that the original knew at the point that the copy has reached. It may meet a member only later. */
  let known = [...membership.replicas];
  const meet = () => new Map([...known.entries()].filter(([, id]) => id !== ''));
  return {
    createEmpty: () =>
      new Replica(me, replicas, parameters, withoutBackup, {
        flow: { ...NO_FLOW_CONTROL, meet, laterMemberIndex: (id) => membership.indices.get(id) },
        storage: NO_STORAGE,
        members: options?.members,
        observer: original.observer.requestFailed ? { requestFailed() {} } : {},
      }),
    snapshot() {
      known = [...membership.replicas];
      return createSnapshot(original);
    },
    factsOf,
    parse: (bytes) => parse(bytes, false),
    beginStep() {
      const { decided } = executor;
      const forwarded = decided && [...original.forwarded];
      const { logTruncationPoint: logStart } = acceptor;
      return (action): Replay<Replica> | undefined => {
        const knownAfter = [...membership.replicas];
        if (DURABLE_ACTIONS.has(action))
          return (copy, io) => {
            known = knownAfter;
            return copy.step(io, 'packet');
          };
        if (action === 'execute')
          return (copy, io) => {
            known = knownAfter;
            copy.executor.decided = decided;
            copy.forwarding.forwarded.clear();
            for (const entry of forwarded ?? []) copy.forwarding.forwarded.set(...entry);
            return execute(copy, io);
          };
        const { maxBallotSent1a } = proposer;
        const { logTruncationPoint } = acceptor;
        if (action !== 'startPhase1' && logTruncationPoint === logStart) return undefined;
        return (copy) => {
          copy.proposer.maxBallotSent1a = maxBallotSent1a;
          copy.acceptor.truncateLog(logTruncationPoint);
          return undefined;
        };
      };
    },
  };
}

function factsOf(replica: Replica): Facts {
  const { acceptor, executor, proposer, membership } = replica;
  const [src = ''] = membership.sources.keys();
  const io = offlineIo({ src, bytes: marshal(VOTE_REQUEST) });
  // This request changes nothing. The method of the prototype bypasses the twin.
  Replica.prototype.step.call(replica, io, 'packet');
  return {
    'the promised ballot': acceptor.maxBallot,
    'the highest ballot started': proposer.maxBallotSent1a,
    'the log truncation point': acceptor.logTruncationPoint,
    'the number of operations executed': executor.operationsComplete,
    'the highest ballot executed': executor.maxBallotReflected,
    ...replicatedFacts(replica),
    'the recipients of a broadcast': membership.recipients,
    'the replicas whose messages count': membership.sources,
    'the votes sent to a lagging replica': io.sent.map(([, bytes]) => bytes),
    'the size of the log': acceptor.voteBytes,
  };
}

const VOTE_REQUEST: Message = { type: 'voteRequest', operation: 0 };
