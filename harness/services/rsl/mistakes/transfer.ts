/** # Mistakes of state transfer, restarts and checkpoints, and of changes of members. */
import { NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import { keeps, leaves, never, restarts, sends } from '../../../simulation/protocolChanges.ts';
import { by, type RslChange, STUCK, within, wrong } from './terms.ts';

/** What refuses a restart that keeps more than actions declare. */
const DECLARED = 'an action that changes what a restart keeps declares it';

const supplies = (
  change: (state: Message & { type: 'appStateSupply' }, asked: Message | undefined) => object,
): RslChange =>
  sends('supplyState', (msg, _, packet) =>
    msg.type === 'appStateSupply' ? { ...msg, ...change(msg, packet?.msg) } : msg,
  );

const transfers = [
  ...wrong(by('R22 R24'), {
    'adopts a state and keeps its own decision': keeps('adoptState', 'executor', 'decided'),
    'adopts a state and keeps its own replies': keeps('adoptState', 'executor', 'replyCache'),
    'adopts a state and keeps its own ballot': keeps(
      'adoptState',
      'executor',
      'maxBallotReflected',
    ),
    'adopts a state as if it were one operation further': leaves('adoptState', ({ executor }) => ({
      executor: { ...executor, operationsComplete: executor.operationsComplete + 1 },
    })),
    'supplies its state as if it were one operation further': supplies(({ operation }) => ({
      operation: operation + 1,
    })),
    'supplies its state without its replies': supplies(() => ({ replyCache: [] })),
  }),
  ...wrong(by('R20'), {
    'supplies its state under the ballot in which it was asked': supplies((_, asked) =>
      asked?.type === 'appStateRequest' ? { ballot: asked.ballot } : {},
    ),
  }),
];

const acceptorKeeps = (change: Partial<Replica['acceptor']>): RslChange =>
  restarts(({ acceptor }) => ({ acceptor: { ...acceptor, ...change } }));

const executorKeeps = (change: (executor: Replica['executor']) => object): RslChange =>
  restarts(({ executor }, before) => ({ executor: { ...executor, ...change(before.executor) } }));

const DURABLE = { settings: { durable: true } };

const restarting = [
  ...wrong(by('R8 R9 R13 R14', DURABLE), {
    'restart: an acceptor forgets its promise': acceptorKeeps({ maxBallot: NO_BALLOT }),
    'restart: an acceptor forgets its votes': acceptorKeeps({ votes: new Map() }),
    'restart: an acceptor forgets where its log was truncated': acceptorKeeps({
      logTruncationPoint: 0,
    }),
  }),
  ...wrong(by(['R4', 'R18', 'R19', 'R20', DECLARED], DURABLE), {
    'restart: a proposer forgets which ballots it has led': restarts(({ proposer, constants }) => ({
      proposer: { ...proposer, maxBallotSent1a: { seqno: 0, proposer: constants.index } },
    })),
    'restart: a proposer goes on with its ballot from the first operation': restarts(
      ({ proposer }, { proposer: { phase, received1bs } }) => ({
        proposer: { ...proposer, phase, received1bs },
      }),
    ),
  }),
  ...wrong(by(['R15', 'R17', 'R22', 'R24', DECLARED], { hosts: 3, ...DURABLE }), {
    'restart: an executor executes the last operation of its checkpoint again': executorKeeps(
      ({ checkpoint }) => ({
        operationsComplete: Math.max(0, (checkpoint?.operationsComplete ?? 0) - 1),
      }),
    ),
    'restart: an executor forgets what it executed last, but not that it did': executorKeeps(
      ({ operationsComplete }) => ({ operationsComplete }),
    ),
    'restart: an executor goes on with the decision that it had': executorKeeps(({ decided }) => ({
      decided,
    })),
  }),
];

const reports = (checkpoint: (executor: Replica['executor']) => number): RslChange =>
  sends('sendHeartbeat', (msg, { executor }) => ({ ...msg, checkpoint: checkpoint(executor) }));

const checkpoints = [
  ...wrong(by('R17', DURABLE), {
    'says how far it is before a crash cannot undo it': reports(
      ({ operationsComplete }) => operationsComplete,
    ),
    'says that it is one operation further': reports(
      ({ operationsComplete, checkpoint }) =>
        (checkpoint?.operationsComplete ?? operationsComplete) + 1,
    ),
  }),
  ...wrong(by('R22', DURABLE), {
    'writes down its state with the replies of the checkpoint before': leaves(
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
  ...wrong(within(STUCK, DURABLE), { 'never takes a checkpoint': never('takeCheckpoint') }),
];

export const transfer = [...transfers, ...restarting, ...checkpoints];
