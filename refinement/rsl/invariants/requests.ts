/**
 * # Requests
 *
 * Every request that replicas hold or pass on was sent by its client, and has a bounded length (R27). Once a request
 * is executed, it no longer counts as queued or waiting (R33), so no leader is suspected because of it. Votes and
 * decisions are not mentioned, because they hold only what was proposed (R12, R24).
 *
 * ## Departures from IronFleet
 *
 * R27 follows `Protocol/RSL/CommonProof/Requests.i.dfy`. R33 is new, and does not hold with `compatible`: a replica
 * that adopts a state keeps its waiting requests, and a proposer remembers all clients of its view.
 */
import type { Request } from '../../../protocol/rsl/messages.ts';
import { MAX_REQUEST_BYTES } from '../../../spec/apps/application.ts';
import { clause, forAll, type Verdict } from '../../../spec/framework/verdict.ts';
import type { RslGhost } from '../ghost.ts';
import { everyMessage, everyReplica, everyValue, type RslInvariants } from './terms.ts';

const wereSent = (requests: readonly Request[], ghost: RslGhost): Verdict =>
  forAll(
    requests,
    (request) =>
      clause('a request was sent by its client', ghost.requestFor(request) !== undefined)
      ?? clause('a request is at most 128 MiB long', request.request.length <= MAX_REQUEST_BYTES),
  );

export const requests: RslInvariants = {
  /**
   * Every request that replicas hold or send was sent by its client. IronFleet:
   * `RequestIn{ThisEpoch,PrevEpochs,RequestQueue,1b,2a}`.
   */
  R27: [
    everyValue('election', ({ receivedThisEpoch }) => receivedThisEpoch, wereSent),
    everyValue('election', ({ receivedEarlier }) => receivedEarlier, wereSent),
    everyValue('proposer', ({ requestQueue }) => requestQueue, wereSent),
    everyValue('reads', ({ waiting }) => waiting, wereSent),
    everyMessage('2a', ({ batch }, ghost) => wereSent(batch, ghost)),
    everyMessage('passedRequest', ({ request }, ghost) => wereSent([request], ghost)),
    everyMessage('1b', ({ votes }, ghost) =>
      forAll(votes.values(), ({ batch }) => wereSent(batch, ghost)),
    ),
  ],

  /** Executed requests no longer count as queued or waiting. */
  R33: everyReplica(['proposer', 'election', 'executor'], (replica, { setting }) => {
    if (setting.parameters.compatible) return undefined;
    const { proposer, election, executor } = replica;
    const isPending = ({ client, seqno }: Omit<Request, 'request'>): boolean =>
      (executor.replyCache.get(client)?.seqno ?? -1) < seqno;
    return (
      forAll(proposer.highestRequested, ([client, seqno]) =>
        clause('no request remembered as queued is already executed', isPending({ client, seqno })),
      )
      ?? clause(
        'no waiting request is already executed',
        election.receivedEarlier.every(isPending) && election.receivedThisEpoch.every(isPending),
      )
    );
  }),
};
