/** # Bugs and refactorings of `protocol/rsl`. Several bugs act only where no campaign goes. */
import { patch } from '../mutant.ts';
import { type PlantedChange, plant } from './change.ts';

const FIXED = { service: 'rsl', subject: 'fixed replicas' } as const;
const MEMBERS = { service: 'rsl', subject: 'changing members' } as const;

const agreement = plant(
  { ...FIXED, isBug: true },
  {
    acceptor: {
      'votes below its promise in ballot 1000': [
        '!isBelow(ballot, acceptor.maxBallot))',
        '!isBelow(ballot, acceptor.maxBallot) || ballot.seqno === 1000)',
      ],
      'loses the vote for operation 77,777': [
        'if (operation >= from) retained',
        'if (operation >= from && operation !== 77_777) retained',
      ],
      'a restart forgets the promise': [
        '  ...a,\n  lastCheckpointed: a.',
        '  ...a, maxBallot: NO_BALLOT,\n  lastCheckpointed: a.',
      ],
      'a restart forgets the votes': [
        '  ...a,\n  lastCheckpointed: a.',
        '  ...a, votes: new Map(),\n  lastCheckpointed: a.',
      ],
      'a vote does not raise the promise': [
        '    maxBallot: ballot,\n',
        '    maxBallot: acceptor.maxBallot,\n',
      ],
      'a promise hides the truncation': [
        '  logTruncationPoint,\n  votes,',
        '  logTruncationPoint: 0,\n  votes,',
      ],
      'repeats votes in the promised ballot': [
        "src, { type: '2b', ballot,",
        "src, { type: '2b', ballot: r.acceptor.maxBallot,",
      ],
    },
    ballot: {
      'ballots compare without the proposer': [
        'a.seqno - b.seqno || a.proposer - b.proposer',
        'a.seqno - b.seqno',
      ],
    },
    configuration: {
      'a quorum is at most 50': [
        'Math.floor(replicas / 2) + 1',
        'Math.min(50, Math.floor(replicas / 2) + 1)',
      ],
      'half is a quorum': ['Math.floor(replicas / 2) + 1', 'Math.floor((replicas + 1) / 2)'],
    },
    proposer: {
      'takes the first reported vote for operation 1000': [
        '|| isBelow(highest.ballot, vote.ballot))',
        '|| (nextOperation !== 1000 && isBelow(highest.ballot, vote.ballot)))',
      ],
      'keeps the promises of an old ballot': ['received1bs: new Map(),', ''],
      'accepts a promise for any ballot': ['isSame(ballot, p.maxBallotSent1a)', 'true'],
      'fills a gap that has a vote': [
        "highestVote(r.proposer) === undefined)\n    ?? clause('a later",
        "true)\n    ?? clause('a later",
      ],
    },
    proposerState: {
      'a restart forgets the ballots begun': ['maxBallotSent1a: p.maxBallotSent1a,', ''],
    },
    proposal: {
      'proposes twice for operation 1000': [
        'nextOperation: operation + 1',
        'nextOperation: operation === 1000 ? operation : operation + 1',
      ],
      'the leader votes below its promise': ['hasOthers && mayVote', 'hasOthers'],
      'announces what a higher ballot chose': [
        'isBelow(proposer.maxBallotSent1a, executor.maxBallotReflected) ? 0 : ',
        '',
      ],
    },
    learner: {
      'adds up votes of different ballots': [
        '? new Map<Operation, VoteTally>()',
        '? new Map(tallies)',
      ],
    },
    membership: {
      'counts the votes of strangers': [
        'if (configurations === undefined) return index >= 0;',
        'if (configurations === undefined) return true;',
      ],
    },
    executor: {
      'trusts an announcement for an old vote': [' && isSame(vote.ballot, chosen.ballot)', ''],
      'trusts an announcement one operation too far': [
        'next < chosen.before',
        'next <= chosen.before',
      ],
    },
    retry: {
      'repeats proposals for the next operation': [
        "'2a', ballot, operation,",
        "'2a', ballot, operation: operation + 1,",
      ],
    },
  },
);

const execution = plant(
  { ...FIXED, isBug: true },
  {
    executor: {
      'executes a shorter batch as operation 1000': [
        '= executeBatch(r, application, batch)',
        '= executeBatch(r, application, r.executor.operationsComplete === 1000 ? batch.slice(1) : batch)',
      ],
      'limits an application that can be limited': [
        'application.handle(app, request)',
        '(application.limitedTo?.(1) ?? application).handle(app, request)',
      ],
      'executes a repeated request again': [
        '!parameters.compatible && isSettled(',
        'seqno !== 1000 && !parameters.compatible && isSettled(',
      ],
      'replica 1 ignores the new state': [
        'app = handled.state;',
        'app = constants.index === 1 ? app : handled.state;',
      ],
      'replies with the request': [
        'replyOrLength(handled.reply, parameters)',
        'replyOrLength(request, parameters)',
      ],
      'answers an old request with the latest reply': [
        'if (latest?.seqno === seqno) sendReply(client, latest);',
        'if (latest) sendReply(client, { ...latest, seqno });',
      ],
      'a checkpoint lacks the reply cache': [
        '  replyCache: e.replyCache,',
        '  replyCache: new Map(),',
      ],
    },
    replyCache: {
      'sends only the length of every reply': [
        'MAX_REPLY_BYTES && !compatible',
        'MAX_REPLY_BYTES || !compatible',
      ],
      'a request is settled only by a later one': ['latest.seqno >= seqno', 'latest.seqno > seqno'],
      'evicts one client too early': ['cache.size > Math.max', 'cache.size >= Math.max'],
      'keeps nothing of an evicted client': ['highest = Math.max(highest, seqno)', 'highest += 0'],
      'trusts an untracked number of a client that has returned': [
        '!isTracked(replyCache.get(client)?.seqno ?? 0)',
        '!replyCache.has(client)',
      ],
      'does not refresh a client that is served again': ['  cache.delete(client);\n', ''],
    },
    clients: {
      'answers from the cache under the new number': [
        "{ type: 'reply', ...latest }",
        "{ type: 'reply', ...latest, seqno: _.seqno }",
      ],
      'queues a request under another number': [
        'enqueueRequest(r, { client, seqno, request })',
        'enqueueRequest(r, { client, seqno: seqno === 1000 ? 1001 : seqno, request })',
      ],
    },
    stateTransfer: {
      'keeps its decision with a snapshot': ['decided: undefined', 'decided: r.executor.decided'],
      'forgets the ballot of a snapshot': [
        'maxBallotReflected: ballot',
        'maxBallotReflected: r.executor.maxBallotReflected',
      ],
      'keeps its own reply cache with a snapshot': [
        'replyCache: adopted,',
        'replyCache: r.executor.replyCache,',
      ],
    },
  },
);

const reads = plant(
  { ...FIXED, isBug: true },
  {
    reads: {
      'answers reads without confirmations': ['isQuorum(r, next, confirmedBy)', 'true'],
      'answers reads one operation early': ['next >= operation', 'next + 1 >= operation'],
      'counts the confirmation of an earlier round': [
        'msg.round === rounds',
        'msg.round <= rounds',
      ],
      'confirms below its promise': ['!isBelow(ballot, acceptor.maxBallot))', 'true)'],
      'a round does not wait for reported votes': [
        'Math.max(first, operation + 1)',
        'Math.max(first, operation)',
      ],
      'round 1000 has the number of the last one': [
        'const rounds = reads.rounds + 1;',
        'const rounds = reads.rounds === 1000 ? 1000 : reads.rounds + 1;',
      ],
      'answers a write as a read': ['application.reads?.(request) === true', 'true'],
      'giving up read 1000 rewinds the proposer': [
        'state = enqueueRequest(state, read).state;',
        'state = enqueueRequest(state, read).state;\nif (read.seqno === 1000) state = { ...state, proposer: { ...state.proposer, nextOperation: 0 } };',
      ],
    },
  },
);

const members = plant(
  { ...MEMBERS, isBug: true },
  {
    membership: {
      'a change takes effect one operation early': [
        'from: operationsComplete + r.constants.parameters.maxLogLength',
        'from: operationsComplete + r.constants.parameters.maxLogLength - 1',
      ],
      'trusts the voters one operation too far': [
        'operation < operationsComplete + constants',
        'operation <= operationsComplete + constants',
      ],
      'half of the voters is a majority': ['.length > voters.length', '.length >= voters.length'],
      'replica 1 ignores changes': [
        'command.after !== last.number',
        'command.after !== last.number || constants.index === 1',
      ],
      'allows a change before the last one is in force': [
        'executor.operationsComplete < last.from',
        'false',
      ],
      'a founder counts only those before it': ['{ length: founders }', '{ length: index + 1 }'],
    },
    proposer: {
      'proposes with the promises of the old voters': [
        'hasPromiseQuorum(r))\n  ??',
        'hasPromiseQuorum(r, r.executor.operationsComplete))\n  ??',
      ],
    },
    stateTransfer: {
      'keeps its own members with a snapshot': [
        '&& configurations && { configurations })',
        '&& { configurations: r.executor.configurations })',
      ],
    },
  },
);

/** With these, replicas still agree, but a power cut or the loss of a minority erases decided operations. */
const survival = plant(
  { ...FIXED, isBug: true },
  {
    acceptor: {
      'truncates at the checkpoint of a minority': ['[quorum - 1] ?? 0', '[quorum - 2] ?? 0'],
      'truncates at the checkpoint of half of the replicas': [
        'b - a)[quorum - 1]',
        'a - b)[quorum - 1]',
      ],
      'truncates one operation too many': [
        'withLogFrom(r.acceptor, latestCheckpoint(r))',
        'withLogFrom(r.acceptor, latestCheckpoint(r) + 1)',
      ],
      'a vote truncates one operation too many': ['maxLogLength + 1;', 'maxLogLength + 2;'],
    },
    backgroundWrites: {
      'truncates one operation too many in the background': [
        'operation: latestCheckpoint(r)',
        'operation: latestCheckpoint(r) + 1',
      ],
    },
    proposer: {
      'proposes beyond the window': [
        'nextOperation < windowEnd(r)',
        'nextOperation <= windowEnd(r)',
      ],
    },
    executor: {
      'reports what it has not saved': [
        'checkpoint?.operationsComplete ?? operationsComplete;',
        'operationsComplete;',
      ],
      'an older pending checkpoint replaces a newer one': [
        '      pendingCheckpoint: undefined,\n',
        '',
      ],
    },
    replica: {
      'reports a pending checkpoint': [
        '= stableCheckpoint(r.executor);',
        '= r.pendingCheckpoint?.operationsComplete ?? stableCheckpoint(r.executor);',
      ],
      'takes the checkpoint of another replica for its own': [
        'recordCheckpoint(r.acceptor, from,',
        'recordCheckpoint(r.acceptor, constants.index,',
      ],
    },
    rsl: {
      'a restart loses the checkpoint': [
        'restart: restartReplica',
        'restart: (r) => ({ ...restartReplica(r), executor: initReplica(r.constants, application).executor })',
      ],
    },
    stateTransfer: {
      'counts an adopted state that it has not saved': [
        'catchUp: initCatchUp(),',
        'catchUp: initCatchUp(), acceptor: { ...r.acceptor, lastCheckpointed: r.acceptor.lastCheckpointed.with(r.constants.index, operation) },',
      ],
      'drops its checkpoint for an adopted state': [
        'checkpoint: r.executor.checkpoint',
        'checkpoint: undefined',
      ],
    },
  },
);

const survivalWithMembers = plant(
  { ...MEMBERS, isBug: true },
  {
    acceptor: {
      'counts the checkpoints of learners': [
        'isQuorum(r, operation, replicasThatReached(operation))',
        'r.executor.configurations.length > 0 && r.executor.configurations.every(({ voters }) => 2 * replicasThatReached(operation).size > voters.length)',
      ],
      'counts the checkpoints of the old voters': [
        'isQuorum(r, operation, replicas',
        'isQuorum(r, r.executor.operationsComplete, replicas',
      ],
    },
  },
);

const refactorings = plant(
  { ...FIXED, isBug: false },
  {
    acceptor: {
      'a filter for a loop': [
        'return retained;',
        'return new Map([...votes].filter(([each]) => each >= from));',
      ],
    },
    proposer: {
      'the last of equal votes, and `every` for a loop': [
        ['isBelow(highest.ballot, vote.ballot)', '!isBelow(vote.ballot, highest.ballot)'],
        [
          'promisesCoverNext(r.proposer))',
          '[...r.proposer.received1bs.values()].every((each) => each.logTruncationPoint <= r.proposer.nextOperation))',
        ],
      ],
    },
    messages: {
      '`reduce` for a loop': [
        '  return bytes;',
        '  return batch.reduce((sum, { request }) => sum + request.length, 0);',
      ],
    },
    retry: {
      'a new field of the state': [
        ['operation: 0, tries: 0 });', 'operation: 0, tries: 0, triedAt: [] });'],
        [
          'tries: r.retry.tries + 1,',
          'tries: r.retry.tries + 1, triedAt: [...r.retry.triedAt, now],',
        ],
        ['operationsComplete, tries: 0 };', 'operationsComplete, tries: 0, triedAt: [] };'],
      ],
    },
    learner: {
      'a renamed action and a renamed function': [
        ["name: 'learn',", "name: 'countVote',"],
        ['const isUndecided =', 'const isOpen ='],
        ['isUndecided(r, operation))', 'isOpen(r, operation))'],
      ],
    },
  },
);

/** A live majority is no longer enough. */
const safeButNotLive = plant(
  { ...FIXED, isBug: false, property: 'safety' },
  {
    configuration: {
      'a larger quorum': ['Math.floor(replicas / 2) + 1', 'Math.floor((2 * replicas) / 3) + 1'],
    },
  },
);

/** These act only for some applications or settings. */
const settings = plant(
  { ...FIXED, isBug: true },
  {
    reads: {
      'takes any request for a read if the application has no `reads`': [
        'application.reads?.(request) === true',
        'application.reads?.(request) !== false',
      ],
    },
    executor: {
      'starts with the serialized initial state': [
        'app: application.initial,',
        'app: application.serialize(application.initial),',
      ],
      'cannot start unless it is durable': [
        '  const initial: ExecutedState = {',
        "if (!durable) throw new RangeError('not durable'); const initial: ExecutedState = {",
      ],
    },
  },
);

const deployment = plant(
  { ...FIXED, isBug: true },
  {
    executor: {
      'keeps the old state if the new one is null': [
        'app = handled.state;',
        'app = handled.state ?? app;',
      ],
      'resets the state if it evicts a client that the batch leaves room for': [
        '    const executor: Executor = {\n      app,',
        'const hasRoom = r.executor.replyCache.size + batch.length <= r.constants.parameters.maxCachedReplies; const executor: Executor = { app: hasRoom && forget.length > 0 ? application.initial : app,',
      ],
      'takes a checkpoint without `persists`': ['  persists: true,\n', ''],
    },
    proposal: {
      'a durable leader votes without `persists`': [
        'if (r.constants.parameters.durable) return { state, sends };',
        '',
      ],
    },
  },
);

const tunable = (
  kind: typeof FIXED | typeof MEMBERS,
  file: string,
  option: string,
): PlantedChange => ({
  ...kind,
  name: `servers may differ in ${option}`,
  isBug: true,
  patches: [patch(file, `name: '${option}',`, `name: '${option}', isTunable: true,`)],
});

/** The change of the manual's page on these proofs, without and with the repair of its proof. */
const ANNOUNCES_AGAIN = patch(
  'protocol/rsl/retry.ts',
  'return { state: afterRetry(r, now), sends };',
  "sends.push(...toMembers(r, { type: 'chosen', ballot, operation: r.proposer.toldChosen })); return { state: afterRetry(r, now), sends };",
);
const REPAIR = patch(
  'refinement/rsl/proof/knowledge.ts',
  'const proposer: Knowledge = {',
  'const proposer: Knowledge = { announced: (h, { proposer: p }) => isAnnounced(h, p.maxBallotSent1a, p.toldChosen),',
);

const manual: readonly PlantedChange[] = [
  {
    ...FIXED,
    name: 'announces again, which the proof does not justify',
    isBug: true,
    patches: [ANNOUNCES_AGAIN],
  },
  {
    ...FIXED,
    name: 'announces again, with a repaired proof',
    isBug: false,
    patches: [ANNOUNCES_AGAIN, REPAIR],
  },
];

export const rsl: readonly PlantedChange[] = [
  ...agreement,
  ...execution,
  ...reads,
  ...members,
  ...survival,
  ...survivalWithMembers,
  ...settings,
  ...deployment,
  tunable(FIXED, 'spec/rsl/parameters.ts', 'cachedReplies'),
  tunable(MEMBERS, 'spec/rsl/parameters.ts', 'window'),
  {
    ...tunable(FIXED, 'impl/rsl/parameters.ts', 'storeBytes'),
    rejectedWith: 'servers that differ in `maxStateBytes`',
  },
  ...refactorings,
  ...safeButNotLive,
  ...manual,
];
