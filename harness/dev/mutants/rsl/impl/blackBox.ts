/**
 * # Mutants that the clients' history alone must kill
 *
 * The checks of steps and of packets between replicas are disabled, which leaves only B7.
 */
import { AT_MOST_ONCE } from '../../clauses.ts';
import { bugsIn, killedBy, type Patch, patch, type ServiceMutant } from '../../mutant.ts';
import {
  ACCEPTOR,
  CLIENTS,
  CONSTANTS,
  EXECUTOR,
  LEARNER,
  PROPOSER,
  REPLY_CACHE,
  TRANSFER,
} from './sourcePaths.ts';

/** The clauses of B7. */
const LINEARIZABLE = 'the history is linearizable';
const ONE_ANSWER = 'a request has one answer';
const WAS_REQUESTED = 'every reply answers a request';
const ONE_COUNT = 'no two increments come to the same count';
const EACH_COUNT = 'some increment comes to each count before more is counted';

/** Disables the checks of all steps, including those from arbitrary states. */
const DISABLE_STEP_CHECKS: readonly Patch[] = [
  patch(
    'harness/simulator/cluster.ts',
    '    this.#checkStep({ host, action, io: io.operations, time: this.time }, impl, context);\n',
    '    this.monitor.seen.steps++;\n    this.listener?.passed();\n',
  ),
  patch(
    'harness/campaign/behaviour/behaviour.ts',
    'comparesOnlyChanges = !isObserved',
    'comparesOnlyChanges = false',
  ),
  patch(
    'harness/services/rsl/hosts.ts',
    'ARBITRARY_STATES_EVERY = 12',
    'ARBITRARY_STATES_EVERY = Infinity',
  ),
];

/**
 * The reply cache holds every client, and liveness is not checked. No replica restarts, because its recovery would be
 * checked.
 */
const OPTIONS = {
  hosts: 3,
  compatible: false,
  settings: { maxInteger: 1_000_000_000, cachedReplies: 255, clients: 6, durable: false },
} as const;
/** Every request of another client evicts a client library. */
const EVICTING = {
  ...OPTIONS,
  settings: { ...OPTIONS.settings, application: 'counter', cachedReplies: 1, clients: 3 },
} as const;
/** Adds frequent leader changes. */
const UNSTABLE_LEADERS = {
  ...OPTIONS,
  settings: { ...OPTIONS.settings, batch: 1, viewTimeout: 5, heartbeat: 20 },
} as const;

const paxos: readonly ServiceMutant[] = [
  ...bugsIn(CONSTANTS, killedBy([ONE_ANSWER, LINEARIZABLE], UNSTABLE_LEADERS), {
    'unseen: treats one replica as a quorum': ['Math.floor(replicas.length / 2) + 1', '1'],
  }),
  ...bugsIn(ACCEPTOR, killedBy([ONE_ANSWER, ONE_COUNT, LINEARIZABLE], UNSTABLE_LEADERS), {
    'unseen: omits its votes from promises': [
      'const votes = acceptor.votesFrom(logTruncationPoint);',
      'const votes: [] = [];',
    ],
  }),
  ...bugsIn(PROPOSER, killedBy([ONE_ANSWER, LINEARIZABLE, ONE_COUNT], UNSTABLE_LEADERS), {
    'unseen: proposes something new where there was a vote': [
      '        this.votes.set(operation, vote);\n',
      '',
    ],
  }),
  ...bugsIn(LEARNER, killedBy([ONE_ANSWER, LINEARIZABLE, ONE_COUNT], UNSTABLE_LEADERS), {
    'unseen: counts votes of different ballots together': ['      this.tallies.clear();\n', ''],
  }),
];

const service: readonly ServiceMutant[] = [
  ...bugsIn(EXECUTOR, killedBy([ONE_ANSWER, LINEARIZABLE], OPTIONS), {
    'unseen: executes a duplicate request': ['latest.seqno < seqno', 'latest.seqno <= seqno'],
  }),
  ...bugsIn(
    CLIENTS,
    killedBy([ONE_ANSWER, LINEARIZABLE], {
      ...OPTIONS,
      settings: { ...OPTIONS.settings, application: 'kv' },
    }),
    {
      'unseen: answers a get locally, without a quorum': [
        [
          "import { allocate, keepOnly } from '../framework/allocate.ts';",
          "import { allocate, keepOnly } from '../framework/allocate.ts';\nimport { marshalReply } from './messages.ts';",
        ],
        [
          '  enqueueRequest(r, { client, seqno, request });',
          `  if (request[3] === 1) {
    io.send(client, marshalReply(seqno, r.executor.app.handleRequest(request)));
    return 'answerFromCache';
  }
  enqueueRequest(r, { client, seqno, request });`,
        ],
      ],
    },
  ),
  ...bugsIn(
    EXECUTOR,
    killedBy([WAS_REQUESTED, ONE_ANSWER], {
      ...OPTIONS,
      settings: { ...OPTIONS.settings, batch: 16 },
    }),
    {
      'unseen: answers all of a batch to its first client': [
        'continue;\n    io.send(client, latest.message);',
        'continue;\n    io.send(requests[0]?.client ?? client, latest.message);',
      ],
    },
  ),
  ...bugsIn(TRANSFER, killedBy([ONE_ANSWER, LINEARIZABLE, ONE_COUNT], UNSTABLE_LEADERS), {
    'unseen: adopts the operation number of a state, but not the state': [
      '  executor.app = app;\n',
      '',
    ],
  }),
  ...bugsIn(REPLY_CACHE, killedBy([ONE_ANSWER, LINEARIZABLE], OPTIONS), {
    'unseen: remembers only the client that it has served last': [
      'cache.size > Math.max(maxCachedReplies, minCachedReplies)',
      'cache.size > 1',
    ],
  }),
  ...bugsIn(REPLY_CACHE, killedBy([AT_MOST_ONCE, ONE_COUNT, EACH_COUNT], EVICTING), {
    'unseen: executes the retry of an evicted client': [
      'if (!compatible) cache.forget(seqno);',
      '',
    ],
  }),
];

export const blackBox: readonly ServiceMutant[] = [...paxos, ...service].map((mutant) => ({
  ...mutant,
  patches: [...DISABLE_STEP_CHECKS, ...mutant.patches],
}));
