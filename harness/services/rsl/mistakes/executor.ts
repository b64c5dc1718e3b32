/** # Mutations of the executor: execution, replies and the reply cache */
import { NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Batch, CachedReply, Message, ReplyCache } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  dropsSent,
  editsSent,
  editsState,
  editsStep,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  CAUGHT_UP,
  killedBy,
  mutationGroup,
  type RslChange,
  STUCK,
  WRONG_REPLY,
  withCampaign,
  withParameters,
} from './builders.ts';

const compatible = false;

/** Two replies do not fit. */
const SMALL_CACHE = { compatible, settings: { application: 'counter', cachedBytes: 12 } } as const;

/** Alters the decided batch before it is executed. */
const mutateBatch = (change: (batch: Batch) => Batch): RslChange =>
  misreadsState('execute', ({ executor }) => ({
    executor: {
      ...executor,
      decided: executor.decided && { ...executor.decided, batch: change(executor.decided.batch) },
    },
  }));

/** Evicts matching cached replies of the batch's clients, just before the batch is executed. */
const evictBeforeExecute = (isEvicted: (reply: CachedReply) => boolean): RslChange =>
  misreadsState('execute', ({ executor }) => {
    const batch = executor.decided?.batch ?? [];
    const remaining = [...executor.replyCache].filter(
      ([client, reply]) => !isEvicted(reply) || !batch.some((each) => each.client === client),
    );
    return { executor: { ...executor, replyCache: new Map(remaining) } };
  });

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const execution = [
  ...mutationGroup(
    {
      clauses: [],
      survives: {
        class: 'equivalent',
        reason: 'decisions are made in ballots that never decrease',
      },
    },
    {
      'notes the ballot in which it has executed last, not the highest': editsState(
        'execute',
        ({ executor }, before) => ({
          executor: {
            ...executor,
            maxBallotReflected: before.executor.decided?.ballot ?? NO_BALLOT,
          },
        }),
      ),
    },
  ),
  ...mutationGroup(killedBy('R22 R24 R25', { compatible }), {
    'executes a batch from its end': mutateBatch((batch) => batch.toReversed()),
  }),
  ...mutationGroup(killedBy('R22'), {
    'executes only the first request of a batch': mutateBatch((batch) => batch.slice(0, 1)),
    'executes requests again': evictBeforeExecute(() => true),
    'does not keep what the application has become': skipsUpdate('execute', 'executor', 'app'),
    'counts two operations for one': editsState('execute', ({ executor }) => ({
      executor: { ...executor, operationsComplete: executor.operationsComplete + 1 },
    })),
    'does not note in which ballots it has executed': skipsUpdate(
      'execute',
      'executor',
      'maxBallotReflected',
    ),
  }),
  ...mutationGroup(killedBy('R22 R24'), {
    'keeps a decision when it has executed it': skipsUpdate('execute', 'executor', 'decided'),
  }),
];

/** Alters the reply cache after each execution. */
const mutateCache = (
  change: (
    after: readonly (readonly [string, CachedReply])[],
    before: ReplyCache,
  ) => Iterable<readonly [string, CachedReply]>,
): RslChange =>
  editsState('execute', ({ executor }, before) => ({
    executor: {
      ...executor,
      replyCache: new Map(change([...executor.replyCache], before.executor.replyCache)),
    },
  }));

const mutateCacheLimits = (change: Parameters<typeof withParameters>[1]): RslChange =>
  misreadsState('execute', (r) => withParameters(r, change));

const TWO_CLIENTS = { compatible, settings: { cachedReplies: 2 } };

const cache = [
  ...mutationGroup(killedBy('R22 R30', TWO_CLIENTS), {
    'forgets the client that was served last': mutateCache((after, before) => {
      const evicted = [...before].filter(([client]) => !after.some(([other]) => other === client));
      return evicted.length === 0 ? after : [...evicted, ...after.slice(0, -evicted.length)];
    }),
    'remembers one client more than it may': mutateCacheLimits(({ maxCachedReplies }) => ({
      maxCachedReplies: maxCachedReplies + 1,
    })),
  }),
  ...mutationGroup(killedBy('R22', TWO_CLIENTS), {
    'keeps nothing of an evicted client': skipsUpdate('execute', 'executor', 'forgotten'),
    'executes a request that it may have forgotten': misreadsState('execute', ({ executor }) => ({
      executor: { ...executor, forgotten: 0 },
    })),
  }),
  ...mutationGroup(killedBy('R22'), {
    'forgets the client that was served first': mutateCache((after, before) => [
      ...new Map([...[...before].filter(([client]) => new Map(after).has(client)), ...after]),
    ]),
    'remembers a client’s first reply': mutateCache((after, before) =>
      after.map(([client, reply]) => [client, before.get(client) ?? reply]),
    ),
  }),
  ...mutationGroup(killedBy('R22 R30', SMALL_CACHE), {
    'keeps more bytes of replies than it may': mutateCacheLimits(({ maxCachedBytes }) => ({
      maxCachedBytes: maxCachedBytes + 9,
    })),
    'forgets a client when only the length of its reply is kept': mutateCache((after) =>
      after.filter(([, { reply }]) => typeof reply !== 'number'),
    ),
    'executes a request again of whose reply only the length is kept': evictBeforeExecute(
      ({ reply }) => typeof reply === 'number',
    ),
  }),
  ...mutationGroup(killedBy('R22 R30', { compatible, settings: { cachedBytes: 3 } }), {
    'keeps a reply that alone is longer than may be kept': mutateCacheLimits(() => ({
      maxCachedBytes: Number.POSITIVE_INFINITY,
    })),
  }),
  ...mutationGroup(
    killedBy('R22', { compatible, settings: { application: 'kv', cachedBytes: 8 } }),
    {
      'keeps no replies when one is too long alone': mutateCache((after) =>
        after.some(([, { reply }]) => typeof reply === 'number')
          ? after.map(([client, { seqno, reply }]) => [
              client,
              { seqno, reply: typeof reply === 'number' ? reply : reply.length },
            ])
          : after,
      ),
    },
  ),
];

type Reply = Message & { type: 'reply' };

const mutateReply = (
  names: string,
  change: (reply: Reply, before: Replica, request: Message | undefined) => object,
): RslChange =>
  editsSent(names, (msg, before, packet) =>
    msg.type === 'reply' ? { ...msg, ...change(msg, before, packet?.msg) } : msg,
  );

const replies = [
  ...mutationGroup(WRONG_REPLY, {
    'tells the client of the first request of a batch what others are answered': editsStep(
      'execute',
      ({ state, sends: sent }, { executor }) => {
        const [first] = executor.decided?.batch ?? [];
        const copies = sent.map((packet) => ({ ...packet, dst: first?.client ?? packet.dst }));
        return { state, sends: [...sent, ...copies] };
      },
    ),
    'answers under the next number': mutateReply('execute', ({ seqno }) => ({ seqno: seqno + 1 })),
    'answers with one byte too many': mutateReply('execute', ({ reply }) => ({
      reply: `${reply}!`,
    })),
    'answers an older request with the reply to a newer one': mutateReply(
      'answerFromCache',
      (_, __, request) => (request?.type === 'request' ? { seqno: request.seqno } : {}),
    ),
    'answers with the reply that it has kept longest': mutateReply(
      'answerFromCache',
      (_, { executor }) => [...executor.replyCache.values()][0] ?? {},
    ),
    'answers before anything is executed': editsStep(
      'receiveRequest',
      ({ state }, before, packet) => ({
        state,
        sends:
          packet?.msg.type === 'request'
            ? [
                {
                  src: before.constants.me,
                  dst: packet.src,
                  msg: { type: 'reply', seqno: packet.msg.seqno, reply: '' },
                },
              ]
            : [],
      }),
    ),
  }),
  ...mutationGroup(withCampaign(WRONG_REPLY, SMALL_CACHE), {
    'tells a wrong length of a reply that it does not keep': mutateReply(
      'answerFromCache',
      ({ reply }) => ({ reply: typeof reply === 'number' ? 0 : reply }),
    ),
  }),
  ...mutationGroup(
    { ...STUCK, clauses: [CAUGHT_UP], options: { compatible } },
    {
      'does not answer repeated requests': dropsSent('answerFromCache'),
    },
  ),
  ...mutationGroup(killedBy('R32'), {
    'answers for the proposals of others': misreadsState('execute', ({ constants, executor }) => ({
      constants: { ...constants, index: executor.decided?.ballot.proposer ?? constants.index },
    })),
    'leaves all answers to others': dropsSent('execute'),
    'answers the first request of a batch only': editsStep('execute', ({ state, sends: sent }) => ({
      state,
      sends: sent.slice(0, 1),
    })),
  }),
  ...mutationGroup(killedBy('R32', { hosts: 3, compatible: true }), {
    'answers for its own proposals only, in the original as well': editsStep(
      'execute',
      ({ state, sends: sent }, { constants, executor }) => ({
        state,
        sends: executor.decided?.ballot.proposer === constants.index ? sent : [],
      }),
    ),
  }),
];

export const executor = [...execution, ...cache, ...replies];
