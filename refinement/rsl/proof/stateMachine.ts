/**
 * # The replicated state machine, without messages
 *
 * A replica executes the batch that was decided for its next operation. The result depends on the state and the batch alone, so
 * all replicas that have executed the same operations have the same state.
 *
 * That state names the voters of the next `maxLogLength` operations, and a change of members never reaches into this window. So
 * all states that name the voters of an operation name the same. Agreement needs that, and equal states need agreement: the two
 * are proved together, by induction over the steps.
 *
 * What the reply cache stores, and which commands are valid, is left to the protocol's own functions. The
 * proof knows of them only what `annotations.ts` proves, and that they do not depend on the replica.
 */
import type { Constants } from '../../../protocol/rsl/configuration.ts';
// biome-ignore lint/style/noRestrictedImports: see the header
import { changeMembers, parseCommand } from '../../../protocol/rsl/membership.ts';
import type {
  Batch,
  MemberConfiguration,
  Operation,
  Request,
} from '../../../protocol/rsl/messages.ts';
// biome-ignore lint/style/noRestrictedImports: see the header
import { cacheReply, forgottenAfter, replyOrLength } from '../../../protocol/rsl/replyCache.ts';
import { type Bytes, u64 } from '../../../spec/framework/bytes.ts';
import { isTracked } from '../../../spec/replication/seqnos.ts';
import { added, foldPrefix, identical, implies, keeps } from '../../framework/proof/facts.ts';
import type { AbstractProtocol } from '../../framework/proof/layeredProof.ts';
import type { Setting } from '../statement.ts';
import type { ReplicatedState } from '../survival.ts';
import { atMost } from '../values.ts';
import {
  type Electorate,
  type Execution,
  type History,
  type LogEntry,
  type Proposal,
  termsOf,
  votersOf,
} from './history.ts';

/** Whether the reply cache has this request or a later one of its client, or may have evicted it. */
export function isRepeated(
  { replyCache, forgotten }: Pick<ReplicatedState, 'replyCache' | 'forgotten'>,
  { client, seqno }: Pick<Request, 'client' | 'seqno'>,
): boolean {
  const latest = replyCache.get(client);
  const isForgotten = isTracked(seqno) && seqno <= forgotten;
  if (latest === undefined) return isForgotten;
  return seqno <= latest.seqno || (isForgotten && !isTracked(latest.seqno));
}

export const isCommand = (setting: Setting, state: ReplicatedState, request: Request): boolean =>
  state.configurations !== undefined
  && parseCommand(setting as Setting & Constants, request) !== undefined;

/** The effect of a request on the application or the members. */
export function effectOf(
  setting: Setting,
  state: ReplicatedState,
  request: Request,
): Pick<ReplicatedState, 'app' | 'configurations'> & { readonly reply: Bytes } {
  const { operation, app, configurations } = state;
  // The contracts of the two functions say that they read no other constants.
  const constants = setting as Setting & Constants;
  const command = configurations && parseCommand(constants, request);
  if (command === undefined) {
    const handled = setting.application.handle(app, request.request);
    return { app: handled.state, configurations, reply: handled.reply };
  }
  const changed = changeMembers(
    { constants, executor: { operationsComplete: operation, configurations } },
    command,
  );
  return { app, configurations: changed.configurations, reply: u64(changed.answer) };
}

/** The state after one more request of a batch. A repeated request is skipped. */
export function afterRequest(
  setting: Setting,
  state: ReplicatedState,
  request: Request,
): ReplicatedState {
  if (isRepeated(state, request)) return state;
  const { application, parameters } = setting;
  const { app, configurations, reply } = effectOf(setting, state, request);
  if (parameters.compatible) return { ...state, app, configurations };
  const latest = {
    seqno: request.seqno,
    reply: isCommand(setting, state, request) ? reply : replyOrLength(reply, parameters),
  };
  const replyCache = new Map(state.replyCache);
  cacheReply(replyCache, request.client, latest, parameters, application.minCachedReplies?.(app));
  const forgotten = forgottenAfter(state.forgotten, state.replyCache, replyCache);
  return { ...state, app, configurations, replyCache, forgotten };
}

/** The state after the first `count` requests of a batch. */
export const afterPrefix = (
  h: History,
  state: ReplicatedState,
  batch: Batch,
  count: number,
): ReplicatedState => foldPrefix(batch, count, state, h.execute);

export const afterBatch = (h: History, state: ReplicatedState, batch: Batch): ReplicatedState => ({
  ...afterPrefix(h, state, batch, batch.length),
  operation: state.operation + 1,
});

/** The requests of a batch that take effect, with their replies. */
export const entriesOf = (h: History, state: ReplicatedState, batch: Batch): readonly LogEntry[] =>
  batch
    .map((request, index) => ({ before: afterPrefix(h, state, batch, index), index, request }))
    .filter(({ before, request }) => !isRepeated(before, request))
    .map((entry) => ({ ...entry, reply: effectOf(h.setting, entry.before, entry.request).reply }));

type Configurations = readonly MemberConfiguration[] | undefined;

/** Executing `operation` keeps the configurations, or adds one that takes effect a window later. */
export function keepsWindow(
  { parameters }: Pick<Setting, 'parameters'>,
  operation: Operation,
  before: Configurations,
  after: Configurations,
): boolean {
  if (identical(before, after)) return true;
  const last = before?.at(-1);
  return (
    last !== undefined
    && last.from <= operation
    && after?.length === 2
    && identical(after[0], last)
    && after[1]?.from === operation + parameters.maxLogLength
  );
}

/** Whether some replica has reached a state and some replica has decided its next operation, such that this holds. */
const someStep = (h: History, holds: (from: Execution, decision: Proposal) => boolean): boolean =>
  h.executions.some((from) =>
    h.decisions.some(
      (decision) => decision.operation === from.state.operation && holds(from, decision),
    ),
  );

/** The state is the result of a decided batch. */
const isSuccessor = (h: History, { state, reflected }: Execution): boolean =>
  someStep(
    h,
    (from, { ballot, batch }) =>
      identical(state, afterBatch(h, from.state, batch))
      && atMost(from.reflected, reflected)
      && atMost(ballot, reflected)
      && keepsWindow(
        h.setting,
        from.state.operation,
        from.state.configurations,
        state.configurations,
      ),
  );

/** The entry is a request of a batch that is now executed, with the reply that it gets after all requests before it. */
const isExecuted = (
  h: History,
  next: History,
  { before, index, request, reply }: LogEntry,
): boolean =>
  someStep(
    h,
    ({ state }, { batch }) =>
      identical(request, batch[index])
      && identical(before, afterPrefix(h, state, batch, index))
      && next.executions.some((later) => later.state.operation > state.operation),
  )
  && !isRepeated(before, request)
  && reply === effectOf(h.setting, before, request).reply;

const isNamed = (h: History, { operation, voters }: Electorate): boolean =>
  h.executions.some(({ state }) => identical(votersOf(h.setting, state, operation), voters));

/** Whether a relation holds between any two executions. */
export const everyTwo = (h: History, holds: (a: Execution, b: Execution) => boolean): boolean =>
  h.executions.every((a) => h.executions.every((b) => holds(a, b)));

export const stateMachine: AbstractProtocol<History> = {
  rules: {
    'no execution is undone': (h, next) =>
      keeps(h.executions, next.executions)
      && keeps(h.log, next.log)
      && keeps(h.electorates, next.electorates),
    'a replica takes the voters from its state (R35)': (h, next) =>
      added(h.electorates, next.electorates).every((electorate) => isNamed(h, electorate)),
    'a replica executes the decided batch, as every other replica would (R22)': (h, next) =>
      added(h.executions, next.executions).every((execution) => isSuccessor(h, execution)),
    'a step executes one batch': (h, next) => {
      const executions = added(h.executions, next.executions);
      return executions.every((a) => executions.every((b) => identical(a, b)));
    },
    'only a request of a decided batch takes effect': (h, next) =>
      added(h.log, next.log).every((entry) => isExecuted(h, next, entry)),
  },

  lemmas: {},

  corollaries: {
    'a step reaches a known state, or goes one operation beyond all of them': (h, next) =>
      added(h.executions, next.executions).every(
        ({ state }) =>
          h.executions.some((known) => identical(known.state, state))
          || h.executions.every((known) => known.state.operation < state.operation),
      ),
  },

  invariants: {
    'a state is the initial one, or the result of a decided batch': (h) =>
      h.executions.every((execution) => {
        const { operation, app } = execution.state;
        return operation === 0
          ? identical(app, h.setting.application.initial)
          : operation > 0 && isSuccessor(h, execution);
      }),
    'the operations are executed without gaps': (h) =>
      everyTwo(h, (a, b) =>
        implies(a.state.operation < b.state.operation, () =>
          h.executions.some(({ state }) => state.operation === a.state.operation + 1),
        ),
      ),
    'a state reflects decisions for all operations before it': (h) =>
      everyTwo(h, (a, b) =>
        implies(a.state.operation < b.state.operation, () =>
          h.decisions.some(
            ({ ballot, operation }) =>
              operation === a.state.operation && atMost(ballot, b.reflected),
          ),
        ),
      ),
    'a decision is for the next operation of a state': (h) =>
      h.decisions.every(({ operation }) =>
        h.executions.some(({ state }) => state.operation === operation),
      ),
    'the same operations lead to the same state': (h) =>
      everyTwo(h, (a, b) =>
        implies(a.state.operation === b.state.operation, () => identical(a.state, b.state)),
      ),
    'all states name the same voters for an operation': (h) =>
      everyTwo(h, (a, b) =>
        termsOf(h.setting, a.state).every((x) =>
          termsOf(h.setting, b.state).every((y) =>
            implies(Math.min(x.until, y.until) > Math.max(x.from, y.from), () =>
              identical(x.voters, y.voters),
            ),
          ),
        ),
      ),
    'the voters of an operation are named by a state': (h) =>
      h.electorates.every((electorate) => isNamed(h, electorate)),
    'an operation has one set of voters': (h) =>
      h.electorates.every((a) =>
        h.electorates.every((b) =>
          implies(a.operation === b.operation, () => identical(a.voters, b.voters)),
        ),
      ),
  },
};
