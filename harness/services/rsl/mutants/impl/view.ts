/**
 * # Mutants of which only the clients' view is asked
 *
 * Nobody looks inside of these: neither at steps nor at packets between replicas. What is left is
 * what clients saw (B7), and that alone must refuse them.
 */
import {
  bugsIn,
  by,
  type Patch,
  patch,
  type ServiceMutant,
} from '../../../../testing/mutants/mutant.ts';
import {
  ACCEPTOR,
  CLIENTS,
  CONSTANTS,
  EXECUTOR,
  LEARNER,
  PROPOSER,
  REPLY_CACHE,
  TRANSFER,
} from './terms.ts';

/** The laws of B7. */
const ONE_ORDER = 'the history is linearizable';
const ONE_ANSWER = 'a request has one answer';
const WAS_ASKED = 'every reply answers a request';
const ONE_COUNT = 'no two increments come to the same count';

/** No step is checked, and none from arbitrary states. */
const UNSEEN: readonly Patch[] = [
  patch(
    'harness/simulation/cluster.ts',
    '    this.#checkStep({ host, action, io: io.done, time: this.time }, impl, place);\n',
    '    this.monitor.seen.steps++;\n    this.listener?.passed();\n',
  ),
  patch(
    'harness/search/campaign/behaviour.ts',
    'comparesOnlyChanges = !isTold',
    'comparesOnlyChanges = false',
  ),
  patch('harness/services/rsl/hosts.ts', 'ANY_STATES_EVERY = 12', 'ANY_STATES_EVERY = Infinity'),
];

/**
 * Every client is remembered, no progress is promised, and no replica starts again: what it recovers
 * would be checked.
 */
const OPTIONS = {
  hosts: 3,
  compatible: false,
  settings: { maxInteger: 1_000_000_000, cachedReplies: 255, clients: 6, durable: false },
} as const;
/** Leaders come and go, too. */
const RESTLESS = {
  ...OPTIONS,
  settings: { ...OPTIONS.settings, batch: 1, viewTimeout: 5, heartbeat: 20 },
} as const;

const paxos: readonly ServiceMutant[] = [
  ...bugsIn(CONSTANTS, by([ONE_ANSWER, ONE_ORDER], RESTLESS), {
    'unseen: takes one replica for a quorum': ['Math.floor(replicas.length / 2) + 1', '1'],
  }),
  ...bugsIn(ACCEPTOR, by([ONE_ANSWER, ONE_ORDER], RESTLESS), {
    'unseen: promises without telling of its votes': [
      'const votes = acceptor.votesFrom(logTruncationPoint);',
      'const votes: [] = [];',
    ],
  }),
  ...bugsIn(PROPOSER, by([ONE_ANSWER, ONE_ORDER, ONE_COUNT], RESTLESS), {
    'unseen: proposes something new where there was a vote': [
      '        this.votes.set(operation, vote);\n',
      '',
    ],
  }),
  ...bugsIn(LEARNER, by([ONE_ANSWER, ONE_ORDER, ONE_COUNT], RESTLESS), {
    'unseen: counts votes of different ballots together': ['      this.tallies.clear();\n', ''],
  }),
];

const service: readonly ServiceMutant[] = [
  ...bugsIn(EXECUTOR, by([ONE_ANSWER, ONE_ORDER], OPTIONS), {
    'unseen: executes again what comes again': ['latest.seqno < seqno', 'latest.seqno <= seqno'],
  }),
  ...bugsIn(
    CLIENTS,
    by([ONE_ANSWER, ONE_ORDER], {
      ...OPTIONS,
      settings: { ...OPTIONS.settings, application: 'kv' },
    }),
    {
      'unseen: answers a get at once, without asking anyone': [
        [
          "import { allocate, keepOnly } from '../framework/allocate.ts';",
          "import { allocate, keepOnly } from '../framework/allocate.ts';\nimport { marshalReply } from './messages.ts';",
        ],
        [
          '  keepRequest(r, { client, seqno, request });',
          `  if (request[3] === 1) {
    io.send(client, marshalReply(seqno, r.executor.app.handleRequest(request)));
    return 'answerFromCache';
  }
  keepRequest(r, { client, seqno, request });`,
        ],
      ],
    },
  ),
  ...bugsIn(
    EXECUTOR,
    by([WAS_ASKED, ONE_ANSWER], { ...OPTIONS, settings: { ...OPTIONS.settings, batch: 16 } }),
    {
      'unseen: answers all of a batch to its first client': [
        'continue;\n    io.send(client, latest.message);',
        'continue;\n    io.send(requests[0]?.client ?? client, latest.message);',
      ],
    },
  ),
  ...bugsIn(TRANSFER, by([ONE_ANSWER, ONE_ORDER, ONE_COUNT], RESTLESS), {
    'unseen: takes over how far a state is, and not the state': ['  executor.app = app;\n', ''],
  }),
  ...bugsIn(REPLY_CACHE, by([ONE_ANSWER, ONE_ORDER], OPTIONS), {
    'unseen: remembers only the client that it has served last': [
      'cache.size > maxCachedReplies',
      'cache.size > 1',
    ],
  }),
];

export const view: readonly ServiceMutant[] = [...paxos, ...service].map((mutant) => ({
  ...mutant,
  patches: [...UNSEEN, ...mutant.patches],
}));
