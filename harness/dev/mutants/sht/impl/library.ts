/**
 * # Mutants of the client library of the hash table
 *
 * The servers are correct, so only callers of the library can observe these bugs.
 */

import type { CampaignOptions } from '../../../../campaign/generation/settings.ts';
import { AVAILABLE } from '../../../../services/sht/availability.ts';
import { FREQUENT_MOVES } from '../../../../services/sht/mistakes/builders.ts';
import { ENDS_WHEN_DUE, NO_EARLY_TIMEOUT } from '../../../../simulator/clients/caller.ts';
import { LIBRARY_IDLE, SERVED_AGAIN } from '../../../../simulator/clients/callerAudit.ts';
import { RESPECTS_HELLO, SENDS_PROMPTLY } from '../../../../simulator/clients/connectionRules.ts';
import { IDLE } from '../../../../simulator/idle.ts';
import {
  AT_MOST_ONCE,
  NO_EFFECT_IF_UNEXECUTED,
  ONE_RESULT,
  REQUESTS_COMPLETE,
} from '../../clauses.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../mutant.ts';

const CALL = 'impl/sht/client/call.ts';
const CLIENT = 'impl/sht/client/client.ts';
const SESSION = 'impl/sht/client/hostSession.ts';
const ERRORS = 'impl/client/errors.ts';
const KINDS = 'impl/sht/client/hostKinds.ts';
const PROBER = 'impl/sht/client/prober.ts';
const ROUTER = 'impl/sht/client/router.ts';
const REQUEST_QUEUE = 'impl/sht/client/requestQueue.ts';

/** All clients use one key, so that few anomalies go unobserved. */
const CONTENDED: CampaignOptions = { hosts: 1, settings: { keys: 1, clients: 6 } };

const ORIGINAL: CampaignOptions = { ...CONTENDED, compatible: true };

/** Short behaviours with moves, in which hosts have capacity for all keys and clients. */
const OUTAGES: CampaignOptions = {
  ...FREQUENT_MOVES,
  steps: 300,
  settings: { ...FREQUENT_MOVES.settings, clients: 6, peers: 100, storeBytes: 2 ** 30 },
};

const LINEARIZABLE = ['the history is linearizable', AT_MOST_ONCE, NO_EFFECT_IF_UNEXECUTED];

/** For mutants that match an answer to the wrong request. */
const MATCHING_ANSWER = [...LINEARIZABLE, 'a set is answered with the value set'];

/** A stuck session shows in a pending call, in an abandoned request, or in the next call. */
export const STUCK = [REQUESTS_COMPLETE, LIBRARY_IDLE, SERVED_AGAIN];

const STALLS = { ...killedBy(STUCK, CONTENDED), caughtBy: 'liveness' } as const;

const HOSTS_RESEND = {
  class: 'out of scope',
  reason: 'unlike the original, simulated hosts send an answer again until it is acknowledged',
} as const;

export const library: readonly ServiceMutant[] = [
  {
    name: 'client library: sends a request again under a new number',
    // B7 or liveness.
    caughtBy: undefined,
    clauses: [...LINEARIZABLE, ...STUCK],
    options: CONTENDED,
    patches: [
      patch(
        SESSION,
        '    this.#kind.onConnected?.();\n',
        '    this.#kind.onConnected?.();\n    this.#queue.addAgain();\n',
      ),
      patch(
        REQUEST_QUEUE,
        '  add(request: QueuedRequest): void {\n',
        `  addAgain() {
    for (const request of this.#inFlight) this.add(request);
  }

  add(request) {\n`,
      ),
    ],
  },
  {
    name: 'client library: matches an old reply to the newest request',
    clauses: MATCHING_ANSWER,
    options: CONTENDED,
    patches: [
      patch(
        SESSION,
        '      this.counters.repeatedAnswers += answers.length;\n',
        `      this.counters.repeatedAnswers += answers.length;
      for (const each of answers) if (each) this.#queue.newestFor(each)?.ended(each);\n`,
      ),
      patch(
        REQUEST_QUEUE,
        '  add(request: QueuedRequest): void {\n',
        `  newestFor(answer) {
    return [...this.#inFlight].findLast(({ content }) => matches(content, answer));
  }

  add(request) {\n`,
      ),
    ],
  },
  ...bugsIn(
    SESSION,
    killedBy(LINEARIZABLE, {
      hosts: 1,
      compatible: false,
      settings: { keys: 1, clients: 6, peers: 2 },
    }),
    {
      'client library: sends again what a host may have accepted before it forgot the client': [
        'Math.max(seqno, this.#queue.sentAgainBelow)',
        '0',
      ],
    },
  ),
  ...bugsIn(REQUEST_QUEUE, killedBy([NO_EFFECT_IF_UNEXECUTED, ONE_RESULT]), {
    'client library: sends a request later that was aborted before it was sent': [
      'void {\n    this.#waiting.delete(request);',
      // A copy stays, since the queue never ends if a request that it still holds is added again.
      `void {
    this.#waiting.delete(request);
    if (request.sentAt === undefined) this.#waiting.add({ content: request.content, ended() {} });`,
    ],
  }),
  ...bugsIn(SESSION, killedBy([SENDS_PROMPTLY, ...STUCK], CONTENDED), {
    'client library: does not use a connection again that was full when it broke': [
      '    this.#isFull = false;\n    this.#backoff.onMessage();',
      '    this.#backoff.onMessage();',
    ],
  }),
  ...bugsIn(SESSION, killedBy(RESPECTS_HELLO, { compatible: true }), {
    'client library: sends batches to a host with compatible=true': [
      'takesAsks ? BatchingHost : OriginalHost',
      'BatchingHost',
    ],
  }),
  ...bugsIn(KINDS, STALLS, {
    'client library: acknowledges an answer that has not arrived in its next batch': [
      'batchMessage(from, acks.take(), ',
      'batchMessage(from, acks.take() + 1, ',
    ],
  }),
  ...bugsIn(CALL, killedBy(LINEARIZABLE), {
    'client library: reports never sent for a request that was sent and timed out': [
      'const sentTo = this.#isInFlight ?',
      'const sentTo = false ?',
    ],
  }),
  ...bugsIn(CLIENT, killedBy(ENDS_WHEN_DUE), {
    'client library: forgets the later timeouts when one expires': [
      '    this.#alarm.set(next);\n',
      '',
    ],
  }),
  ...bugsIn(CLIENT, killedBy(NO_EARLY_TIMEOUT), {
    'client library: lets all calls time out with the first': ['now < call.deadline', 'false'],
  }),
  ...bugsIn(ERRORS, killedBy(LINEARIZABLE), {
    'client library: reports not executed for an abandoned request': [
      "(sent ? 'unknown' : 'never sent')",
      "(sent ? 'not executed' : 'never sent')",
    ],
  }),
  ...bugsIn(SESSION, killedBy(LINEARIZABLE, CONTENDED), {
    'client library: assumes that a server which rejects it never knew it': [
      'reason !== undefined && this.#wasRejected',
      'reason',
    ],
  }),
  ...bugsIn(KINDS, killedBy(MATCHING_ANSWER, ORIGINAL), {
    'client library: expects no answer after the acknowledgement of an original host': [
      'const isDone = ',
      'const isDone = true || ',
    ],
  }),
  ...bugsIn(
    KINDS,
    { ...killedBy([], ORIGINAL), survives: HOSTS_RESEND },
    {
      'client library: reports not executed when an original host has lost the answer': [
        "? 'lost' : 'unanswered'",
        "? 'unanswered' : 'unanswered'",
      ],
    },
  ),
];

export const staleOwners: readonly ServiceMutant[] = [
  ...bugsIn(CLIENT, killedBy([...STUCK, AVAILABLE], FREQUENT_MOVES), {
    'client library: never updates the cached owner of a key': [
      ['    this.#owners.applyRedirect(call.key, owner);\n', ''],
      ['    this.#learner.learn(from, call.key);\n', ''],
      [
        'this.#router.route(call, host,',
        'this.#router.route(call, this.#owners.ownerOf(call.key),',
      ],
    ],
  }),
];

/** Damage that only the audit shows. */
export const lastingDamage: readonly ServiceMutant[] = [
  ...bugsIn(PROBER, killedBy(STUCK), {
    'client library: never probes again after a lost probe': [
      'if (result !== undefined) this.#onResult(result);',
      'if (result === undefined) return;\n      this.#onResult(result);',
    ],
  }),
  ...bugsIn(CLIENT, killedBy(SERVED_AGAIN), {
    'client library: leaks the queue capacity of a call that fails in flight': [
      'this.#openBytes -= ',
      'if (!call.isInFlight) this.#openBytes -= ',
    ],
  }),
  ...bugsIn(ROUTER, killedBy(LIBRARY_IDLE), {
    'client library: keeps checking hosts without calls': ['if (this.#openCalls.length > 0) ', ''],
  }),
  ...bugsIn(SESSION, killedBy(IDLE), {
    'client library: never acknowledges its last answers': [
      'if (now >= this.#acks.due) this.#acknowledge();',
      'if (now >= this.#acks.due && this.hasPending) this.#acknowledge();\n    if (now >= this.#acks.due) this.#acks.defer();',
    ],
  }),
];

export const unavailable: readonly ServiceMutant[] = [
  ...bugsIn(ROUTER, killedBy(AVAILABLE), {
    // Sends every call to the presumed owner, and never probes.
    'table-needs-first-host': ['if (this.#probers.length === 1) {', 'if (true) {'],
  }),
  ...bugsIn(ROUTER, killedBy(AVAILABLE, OUTAGES), {
    'client library: leaves a get with a silent former owner': [
      'call.isQueued && call.isMovable && ',
      'call.isQueued && !call.isInFlight && ',
    ],
    'client library: serves keys in the order of their searches': [
      'if (owner === host) this.#onClaimed(search, host);',
      'if (search !== this.#searches.values().next().value) continue;\n      if (owner === host) this.#onClaimed(search, host);',
    ],
  }),
  ...bugsIn(PROBER, killedBy(AVAILABLE, OUTAGES), {
    'client library: sends a write to a silent former owner': [
      'if (!call.isWrite) return true;',
      'return true;',
    ],
    'client library: notices only hosts that are disconnected': [
      ' || this.#answersAtStall === this.#session.counters.answers',
      '',
    ],
  }),
];
