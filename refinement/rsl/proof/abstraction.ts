/**
 * # The state of the specification
 *
 * Maps a history `h` (`history.ts`) to a state of `spec/replication/service.ts`. A request takes effect when the first
 * replica executes it. So the ghost state is the latest state that any replica has reached, with a *row* of the
 * specification's log for each request that has led to it. A leader answers reads in a *round* (`reads.ts`), from a
 * state that was the latest at some time in that round: its next operation was not decided when the round began.
 *
 * Campaigns also check a second refinement mapping, `../service.ts`, in which a request takes effect earlier: when it is
 * chosen. Both points lie between the request and its reply, so clients cannot distinguish them.
 */
import type { Batch, Request } from '../../../protocol/rsl/messages.ts';
import type { AppState } from '../../../spec/apps/application.ts';
import { Log } from '../../../spec/framework/log.ts';
import type { ExecutedRequest } from '../../../spec/replication/service.ts';
import { added, has, identical, implies, keeps } from '../../framework/proof/facts.ts';
import type {
  Abstraction,
  AbstractProtocol,
  Annotations,
} from '../../framework/proof/layeredProof.ts';
import { mayBeCommand, type RslTypes, type Sample } from '../statement.ts';
import type { ReplicatedState } from '../survival.ts';
import type { Execution, History, LogEntry } from './history.ts';
import {
  hasCountedOthers,
  isCacheOfLog,
  repeatsAreSkipped,
  repeatsOnlyDisplaced,
  type Sessions,
  trackedSeqnosRise,
} from './sessions.ts';
import {
  afterBatch,
  afterPrefix,
  effectOf,
  entriesOf,
  isCommand,
  isRepeated,
} from './stateMachine.ts';

/** A row of the specification's log, with the state in which its request took effect. */
interface Row extends ExecutedRequest {
  readonly app: AppState;
  readonly sessions: Sessions;
}

export interface Ghost extends Pick<Sessions, 'lastRows'> {
  readonly state: ReplicatedState;
  readonly executed: Log<Row>;
  readonly commands: readonly ExecutedRequest[];
}

const sessionsIn = ({ state, lastRows }: Ghost): Sessions => ({
  cache: state.replyCache,
  lastRows,
});

function withRequest(h: History, ghost: Ghost, request: Request): Ghost {
  const { state, executed, commands, lastRows } = ghost;
  if (isRepeated(state, request)) return ghost;
  const row = { ...request, reply: effectOf(h.setting, state, request).reply };
  const served = { ...ghost, state: h.execute(state, request) };
  if (isCommand(h.setting, state, request)) return { ...served, commands: [...commands, row] };
  return {
    ...served,
    executed: executed.append({ ...row, app: state.app, sessions: sessionsIn(ghost) }),
    lastRows: new Map(lastRows).set(request.client, executed.length),
  };
}

function withBatch(h: History, before: Ghost, batch: Batch): Ghost {
  let ghost = before;
  for (const request of batch) ghost = withRequest(h, ghost, request);
  return { ...ghost, state: afterBatch(h, before.state, batch) };
}

function advance(ghost: Ghost, h: History, next: History): Ghost {
  const { operation } = ghost.state;
  const isExecuted = next.executions.some(({ state }) => state.operation > operation);
  const decisions = h.decisions.filter((each) => each.operation === operation);
  const decision = decisions[0];
  return isExecuted && decision !== undefined ? withBatch(h, ghost, decision.batch) : ghost;
}

/** The state of the application before the row at this index, or `latest` after the last row. */
function appBefore(executed: Log<Row>, index: number, latest: AppState): AppState {
  const row = executed.at(index);
  return row === undefined ? latest : row.app;
}

/**
 * Each row has the application's reply, and leads to the state of the next row, or to the latest state. The next row is
 * selected by two inequalities: with `at(index + 1)`, the solver would go from row to row for ever.
 */
const followsApplication = ({ state, executed }: Ghost, h: History): boolean =>
  [...executed].every(({ app, request, reply }, index) => {
    const handled = h.setting.application.handle(app, request);
    return (
      handled.reply === reply
      && implies(index + 1 >= executed.length, () => identical(handled.state, state.app))
      && [...executed].every((row, later) =>
        implies(later > index && later <= index + 1, () => identical(handled.state, row.app)),
      )
    );
  });

const hasOnlyRequests = ({ executed, commands }: Ghost, h: History): boolean =>
  [...executed, ...commands].every(({ client, seqno, request }) =>
    has(h.requests, { client, seqno, request }),
  ) && commands.every((command) => mayBeCommand(h.setting, command));

const hasRow = ({ executed, commands }: Ghost, { request, reply }: LogEntry): boolean =>
  [...executed, ...commands].some(
    (row) => row.client === request.client && row.seqno === request.seqno && row.reply === reply,
  );

const isReceived = (h: History, { client, seqno, request }: Request, asRead: boolean): boolean =>
  h.received.some(
    ({ src, dst, msg }) =>
      src === client
      && h.setting.replicas.includes(dst)
      && msg.seqno === seqno
      && msg.request === request
      && implies(asRead, msg.isRead === true),
  );

/** Ties the requests of the history to the packets that the prover has recorded. */
export const reception: Omit<AbstractProtocol<History>, 'lemmas'> = {
  rules: {
    'a request or a read counts once a replica has received it': (h, next) =>
      keeps(h.received, next.received)
      && added(h.requests, next.requests).every((request) => isReceived(next, request, false))
      && added(h.reads, next.reads).every((read) => isReceived(next, read, true)),
  },
  invariants: {
    'all requests were received': (h) =>
      h.requests.every((request) => isReceived(h, request, false)),
    'all reads were received as such': (h) => h.reads.every((read) => isReceived(h, read, true)),
  },
};

export const abstraction: Abstraction<History, Ghost, RslTypes['state'], Sample> = {
  stateOf: (h, { state, executed, commands }) => ({
    servers: new Set(h.setting.replicas),
    app: state.app,
    executed,
    commands,
  }),

  ghost: {
    initial: (h) => ({
      state: (h.executions[0] as Execution).state,
      executed: Log.of(),
      commands: [],
      lastRows: new Map(),
    }),
    advance,
    invariants: {
      'the ghost has the latest state': (ghost, h) =>
        h.executions.some(({ state }) => identical(state, ghost.state))
        && h.executions.every(({ state }) => state.operation <= ghost.state.operation),
      'the rows follow the application': (ghost, h) => followsApplication(ghost, h),
      'the rows have only requests of clients': (ghost, h) => hasOnlyRequests(ghost, h),
      'a copy of a tracked row would be skipped': (ghost, h) =>
        repeatsAreSkipped(h.setting, ghost.executed, ghost.state),
      'the tracked numbers of a client rise': (ghost, h) =>
        trackedSeqnosRise(h.setting, ghost.executed),
      'a row is remembered or displaced': (ghost, h) =>
        isCacheOfLog(h.setting, ghost.executed, sessionsIn(ghost)),
      'only a displaced row is repeated': (ghost, h) =>
        repeatsOnlyDisplaced(h.setting, ghost.executed),
      'an executed batch has its rows': (ghost, h) =>
        h.executions.every(({ state }) =>
          implies(state.operation < ghost.state.operation, () =>
            h.decisions.every(({ operation, batch }) =>
              implies(operation === state.operation, () =>
                entriesOf(h, state, batch).every((entry) => hasRow(ghost, entry)),
              ),
            ),
          ),
        ),
      'an entry of the log has a row': (ghost, h) => h.log.every((entry) => hasRow(ghost, entry)),
      'a read may see the latest state': ({ state: { app } }, h, samples) =>
        h.reads.every((read) => has(samples, { ...read, app })),
      'a round may see each state whose next operation does not precede it': (_, h, samples) =>
        h.rounds.every((round) =>
          h.executions.every(({ state: { operation, app } }) =>
            implies(!has(h.precedences, { round, operation }), () =>
              round.reads.every((read) => has(samples, { ...read, app })),
            ),
          ),
        ),
    },
  },
};

const isPrefix = <T>(list: readonly T[], longer: readonly T[]): boolean =>
  list.length <= longer.length && list.every((element, index) => identical(element, longer[index]));

/** The variables of the specification's `batchIsExecuted`. */
interface Replay {
  readonly t: { readonly app: AppState; readonly executed: Log<Row> };
  readonly app: AppState;
  readonly index: number;
}

/** Loop invariants, by the name of their function. `seen` has the elements of the finished iterations. */
export const abstractionLoops: Annotations<History>['loops'] = {
  withBatch: (
    { before, ghost, batch }: { before: Ghost; ghost: Ghost; batch: Batch },
    seen: Batch,
    h,
  ) =>
    identical(ghost.state, afterPrefix(h, before.state, batch, seen.length))
    && isPrefix([...before.executed], [...ghost.executed])
    && isPrefix(before.commands, ghost.commands)
    && identical(
      appBefore(ghost.executed, before.executed.length, ghost.state.app),
      before.state.app,
    )
    && followsApplication(ghost, h)
    && hasOnlyRequests(ghost, h)
    && repeatsAreSkipped(h.setting, ghost.executed, ghost.state)
    && trackedSeqnosRise(h.setting, ghost.executed)
    && isCacheOfLog(h.setting, ghost.executed, sessionsIn(ghost))
    && repeatsOnlyDisplaced(h.setting, ghost.executed)
    && entriesOf(h, before.state, batch).every((entry) =>
      implies(entry.index < seen.length, () => hasRow(ghost, entry)),
    ),

  batchIsExecuted: ({ t, app, index }: Replay) =>
    identical(app, appBefore(t.executed, index, t.app)),

  lastTrackedOfSameClient: ({ earlier, index }: { earlier: number; index: number }) =>
    earlier < index,

  lastOfSameClient: (search, _, h) => hasCountedOthers(h.setting, search),
};

/** For each condition, the invariants and corollaries that its proof assumes. All are named by some of their words. */
export const abstractionUses: Annotations<History>['uses'] = {
  'all requests were received': [],
  'all reads were received': [],
  'the ghost state advances': [
    'a decided batch is chosen',
    'rows follow the application',
    'rows have only requests',
    'would be skipped',
    'tracked numbers',
    'remembered or displaced',
    'displaced row is repeated',
  ],
  'has the latest state': ['lead to the same state', 'all decisions'],
  'rows follow the application': [],
  'rows have only requests': [],
  'would be skipped': [],
  'tracked numbers': [],
  'remembered or displaced': [],
  'displaced row is repeated': [],
  'has its rows': [
    'has the latest state',
    'reaches a known state',
    'lead to the same state',
    'reflects decisions',
    'all decisions',
  ],
  'has a row': ['has the latest state', 'has its rows'],
  'may see the latest state': ['all reads were received'],
  'may see each state': [
    'has the latest state',
    'may see the latest state',
    'reaches a known state',
    'reflects decisions',
    'lead to the same state',
    'only reads of clients',
  ],
  '`next`': [
    'rows follow the application',
    'rows have only requests',
    'no request exceeds',
    'tracked numbers',
    'displaced row is repeated',
  ],
  '`correspondence`': [
    'has a row',
    'rows have only requests',
    'all requests were received',
    'all reads were received',
    'does not precede its round',
    'only reads of clients',
  ],
  '`readsAreCurrent`': [
    'has a row',
    'may see each state',
    'does not precede its round',
    'only reads of clients',
  ],
  'replies to commands': ['rows have only requests', 'all requests were received'],
};
