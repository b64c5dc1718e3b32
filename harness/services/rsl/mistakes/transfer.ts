/** # Mutations of state transfer, restarts and checkpoints */
import { NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import {
  disables,
  editsRestart,
  editsSent,
  editsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  DECLARED,
  killedBy,
  mutationGroup,
  type RslChange,
  STUCK,
  withCampaign,
} from './builders.ts';

const mutateSupply = (
  change: (state: Message & { type: 'appStateSupply' }, request: Message | undefined) => object,
): RslChange =>
  editsSent('supplyState', (msg, _, packet) =>
    msg.type === 'appStateSupply' ? { ...msg, ...change(msg, packet?.msg) } : msg,
  );

const transfers = [
  ...mutationGroup(killedBy('R22 R24'), {
    'adopts a state and keeps its own decision': skipsUpdate('adoptState', 'executor', 'decided'),
    'adopts a state and keeps its own replies': skipsUpdate('adoptState', 'executor', 'replyCache'),
    'adopts a state and keeps its own ballot': skipsUpdate(
      'adoptState',
      'executor',
      'maxBallotReflected',
    ),
    'adopts a state as if it were one operation further': editsState(
      'adoptState',
      ({ executor }) => ({
        executor: { ...executor, operationsComplete: executor.operationsComplete + 1 },
      }),
    ),
    'supplies its state as if it were one operation further': mutateSupply(({ operation }) => ({
      operation: operation + 1,
    })),
    'supplies its state without its replies': mutateSupply(() => ({ replyCache: [] })),
  }),
  ...mutationGroup(killedBy('R20'), {
    'supplies its state under the ballot in which it was asked': mutateSupply((_, request) =>
      request?.type === 'appStateRequest' ? { ballot: request.ballot } : {},
    ),
  }),
];

const acceptorAfterRestart = (change: Partial<Replica['acceptor']>): RslChange =>
  editsRestart(({ acceptor }) => ({ acceptor: { ...acceptor, ...change } }));

const executorAfterRestart = (change: (executor: Replica['executor']) => object): RslChange =>
  editsRestart(({ executor }, before) => ({
    executor: { ...executor, ...change(before.executor) },
  }));

const DURABLE = { settings: { durable: true } };

const restartMutations = [
  ...mutationGroup(killedBy('R8 R9 R13 R14', DURABLE), {
    'restart: an acceptor forgets its promise': acceptorAfterRestart({ maxBallot: NO_BALLOT }),
    'restart: an acceptor forgets its votes': acceptorAfterRestart({ votes: new Map() }),
    'restart: an acceptor forgets where its log was truncated': acceptorAfterRestart({
      logTruncationPoint: 0,
    }),
  }),
  ...mutationGroup(killedBy(['R4', 'R18', 'R19', 'R20', DECLARED], DURABLE), {
    'restart: a proposer forgets which ballots it has led': editsRestart(
      ({ proposer, constants }) => ({
        proposer: { ...proposer, maxBallotSent1a: { seqno: 0, proposer: constants.index } },
      }),
    ),
    'restart: a proposer goes on with its ballot from the first operation': editsRestart(
      ({ proposer }, { proposer: { phase, received1bs } }) => ({
        proposer: { ...proposer, phase, received1bs },
      }),
    ),
  }),
  ...mutationGroup(
    killedBy(['R15', 'R17', 'R22', 'R24', DECLARED, ...STUCK.clauses], { hosts: 3, ...DURABLE }),
    {
      'restart: an executor executes the last operation of its checkpoint again':
        executorAfterRestart(({ checkpoint }) => ({
          operationsComplete: Math.max(0, (checkpoint?.operationsComplete ?? 0) - 1),
        })),
      'restart: an executor forgets what it executed last, but not that it did':
        executorAfterRestart(({ operationsComplete }) => ({ operationsComplete })),
      'restart: an executor goes on with the decision that it had': executorAfterRestart(
        ({ decided }) => ({
          decided,
        }),
      ),
    },
  ),
];

const reportsCheckpoint = (checkpoint: (executor: Replica['executor']) => number): RslChange =>
  editsSent('sendHeartbeat', (msg, { executor }) => ({ ...msg, checkpoint: checkpoint(executor) }));

const checkpoints = [
  ...mutationGroup(killedBy('R17', DURABLE), {
    'says how far it is before a crash cannot undo it': reportsCheckpoint(
      ({ operationsComplete }) => operationsComplete,
    ),
    'says that it is one operation further': reportsCheckpoint(
      ({ operationsComplete, checkpoint }) =>
        (checkpoint?.operationsComplete ?? operationsComplete) + 1,
    ),
  }),
  ...mutationGroup(killedBy('R22', DURABLE), {
    'writes down its state with the replies of the checkpoint before': editsState(
      'takeCheckpoint',
      ({ executor }, before) => ({
        executor: {
          ...executor,
          checkpoint: executor.checkpoint && {
            ...executor.checkpoint,
            replyCache: (before.executor.checkpoint ?? before.executor).replyCache,
          },
        },
      }),
    ),
  }),
  ...mutationGroup(withCampaign(STUCK, DURABLE), {
    'never takes a checkpoint': disables('takeCheckpoint'),
  }),
];

export const transfer = [...transfers, ...restartMutations, ...checkpoints];
