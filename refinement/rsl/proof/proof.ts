/**
 * # The proof of the replicated service
 *
 * `ironfleet prove rsl` proves these theorems from the code of `protocol/rsl`, for any replicas, parameters and application.
 * Read the proof in this order:
 *
 * 1. `history.ts`: the facts that the abstract protocol is about
 * 2. `paxos.ts`: why one batch is decided for an operation
 * 3. `stateMachine.ts`: why replicas have the same state and the same voters
 * 4. `reads.ts`: why reads are not stale
 * 5. `record.ts`: which facts a step of a replica adds
 * 6. `knowledge.ts`: what a replica knows, and what its packets say
 * 7. `annotations.ts`: loop invariants and contracts
 *
 * Together the theorems say that the replicas refine `spec/replication`. Its log is `log`, in the order of operations and
 * indices, without the commands. A request takes effect when the first replica executes it.
 */
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { Log } from '../../../spec/framework/log.ts';
import * as service from '../../../spec/replication/service.ts';
import { has, identical } from '../../framework/proof/facts.ts';
import type { LayeredProof } from '../../framework/proof/layeredProof.ts';
import { annotationsFor } from './annotations.ts';
import type { History, LogEntry, Setting } from './history.ts';
import { hostInvariants, isAnswer, isLogged, packetInvariants } from './knowledge.ts';
import { everyPair, haveSameBatch, isChosen, paxos } from './paxos.ts';
import { areReads, reads } from './reads.ts';
import { executionOf, record } from './record.ts';
import { afterRequest, isExecuted, isRepeated, remembers, stateMachine } from './stateMachine.ts';

type RslProof = LayeredProof<History, Replica, Message>;

/** Nothing has happened. The only state is that of the first replica. */
export const initialHistory = (
  setting: Setting,
  { init }: Protocol<Replica, Message>,
): History => ({
  setting,
  execute: (state, request) => afterRequest(setting, state, request),
  requests: [],
  reads: [],
  electorates: [],
  promises: [],
  proposals: [],
  votes: [],
  decisions: [],
  executions: [executionOf(setting, init(setting.replicas[0] as EndPoint).executor)],
  log: [],
  rounds: [],
  precedences: [],
  confirmations: [],
  answers: [],
});

/** The specification allows the step in which this entry takes effect. */
function isStepOfService(h: History, { before, request, reply }: LogEntry): boolean {
  const servers = new Set<EndPoint>();
  const s = { servers, app: before.app, executed: Log.of<service.ExecutedRequest>() };
  const t = {
    servers,
    app: h.execute(before, request).app,
    executed: Log.of({ ...request, reply }),
  };
  return service.next(s, t, h.setting.application) === undefined;
}

/** The cache did not have the request. Afterwards it has it, and forgets no other one too early. */
function isNewAndRemembered(h: History, { before, request }: LogEntry): boolean {
  const after = h.execute(before, request);
  return (
    !isRepeated(before, request)
    && isRepeated(after, request)
    && remembers(
      h.setting.parameters.maxCachedReplies,
      before.replyCache,
      after.replyCache,
      request.client,
    )
    && [...before.replyCache].every(
      ([client, { seqno }]) => (after.replyCache.get(client)?.seqno ?? seqno) >= seqno,
    )
  );
}

const isAdministrator = ({ setting }: History, client: EndPoint): boolean =>
  setting.members?.administrators.includes(client) === true;

const theorems: RslProof['theorems'] = {
  'one batch is chosen for an operation, and replicas decide no other (R2)': (h) =>
    everyPair(h.proposals, (a, b) => !isChosen(h, a) || !isChosen(h, b) || haveSameBatch(a, b))
    && h.decisions.every((decision) =>
      h.proposals.every(
        (chosen) =>
          chosen.operation !== decision.operation
          || !isChosen(h, chosen)
          || haveSameBatch(chosen, decision),
      ),
    ),

  'replicas that have executed the same operations have the same application state and voters': (
    _,
    replicas,
  ) =>
    replicas.every(({ executor: a }) =>
      replicas.every(
        ({ executor: b }) =>
          a.operationsComplete !== b.operationsComplete
          || a.operationsComplete === 0
          || (identical(a.app, b.app) && identical(a.configurations, b.configurations)),
      ),
    ),

  'the application starts in its initial state': (h) =>
    h.executions.every(
      ({ state }) => state.operation > 0 || identical(state.app, h.setting.application.initial),
    ),

  'the log has only requests that clients sent, in the order of the decided batches': (h) =>
    h.log.every((entry) => isExecuted(h, entry) && has(h.requests, entry.request)),

  'each request of the log, unless from an administrator, is a step of spec/replication with its reply':
    (h) =>
      h.log.every((entry) => isAdministrator(h, entry.request.client) || isStepOfService(h, entry)),

  'a request takes effect at most once, until `maxCachedReplies` other clients were served, except in compatible mode':
    (h) => h.setting.parameters.compatible || h.log.every((entry) => isNewAndRemembered(h, entry)),

  'every reply is that of a request in the log, or of a read in a state that a replica has reached, or is its length':
    (h, _, sent) =>
      sent.every(
        ({ dst, msg }) =>
          msg.type !== 'reply'
          || isLogged(h.log, dst, msg)
          || h.answers.some(
            (answer) =>
              isAnswer(h, answer, dst, msg)
              && areReads(h, answer.round.reads)
              && h.executions.some(({ state }) => identical(state, answer.state)),
          ),
      ),

  'the state of a read has every operation that was decided before the read arrived': (h) =>
    h.answers.every(({ round, state }) =>
      h.precedences.every(
        (earlier) => !identical(earlier.round, round) || earlier.operation < state.operation,
      ),
    ),
};

export const rslProof = (hasMembers: boolean): RslProof => ({
  rules: { ...paxos.rules, ...stateMachine.rules, ...reads.rules },
  lemmas: { ...paxos.lemmas, ...stateMachine.lemmas, ...reads.lemmas },
  invariants: { ...stateMachine.invariants, ...paxos.invariants, ...reads.invariants },
  corollaries: { ...stateMachine.corollaries },
  record,
  hostInvariants,
  packetInvariants,
  ...annotationsFor(hasMembers),
  theorems,
});
