/** # The checks that campaigns of whole servers skip in some behaviours */
import type { StepOutput } from '../../programs/worldMessages.ts';
import type { Waiver, WaiverLog } from '../../simulator/waivers.ts';

export const SERVER_WAIVERS = {
  untraced: {
    check: 'B0 to B6 on traces',
    when: 'servers record no trace',
    reason:
      'Some behaviours run without `trace=`, as do restored services and `coordination`. Histories and states are still checked.',
    options: ['tasks'],
  },
  recovery: {
    check: 'the success of a call',
    when: 'a fault has struck its leader, its majority, or its own server or link',
    reason:
      'A start or stop counts too, until the servers are ready. The call must still end, and its client must be served again after the last fault.',
    minShare: 1 / 3,
  },
  lostReply: {
    check: 'the success of a call',
    when: 'a small reply cache, peer table or outbox may lose its reply',
    reason: 'The call must still end, and take effect at most once.',
  },
  smallTimeout: {
    check: 'the success of a call',
    when: 'the timeout of requests is lowered',
    reason: 'The call must still end, and its error must say whether it was executed.',
  },
  cancelledCall: {
    check: 'the success of a call',
    when: 'its caller may give it up, or its client or session is closed',
    reason: 'The properties of locks and the model of sessions decide whether that is allowed.',
  },
  newRoute: {
    check: 'that a call takes a few round trips and flushes',
    when: 'its client may still be redialling, or looking for the leader',
    reason:
      'That may last for 1.5 s after a disruption, and for 11 s with a leader, or until an idle client’s next call. The call may take 5 s longer.',
  },
  slowData: {
    check: 'that a call takes a few round trips and flushes',
    when: 'its value is long, or a small limit may stall a server',
    reason: 'The call may take 5 s longer.',
  },
  removedUser: {
    check: 'that a call takes a few round trips and flushes',
    when: 'the user of its client library has been removed',
    reason:
      'A new client waits 3 s for the enrolment of its user before it fails. The call may take 5 s longer.',
  },
  forgottenChanges: {
    check: 'the success of a watch or an export',
    when: 'a small store has forgotten changes, or a client has met a reverted server',
    reason: 'The watch starts again, and an export of fewer keys must succeed.',
  },
  lateExpiry: {
    check: 'prompt expiry',
    when: 'a fault, an election or a small limit may delay a tick',
    reason: 'No key may expire early, and a key must still expire after the last fault.',
  },
  lockDeadlines: {
    check: "the deadlines of the locks' clients",
    when: 'faults, small limits, long timeouts or other clients slow the servers',
    reason: 'They apply until the first fault. Every call must still end within 30 s of the last.',
  },
  disconnection: {
    check: 'the reason for closing a Redis connection',
    when: 'a fault or a restart precedes it',
    reason: 'Either may break a connection. A subscriber must still miss nothing before that.',
  },
  foreignKeys: {
    check: '`DBSIZE`, and the reason for a failed `EXEC`',
    when: 'sessions share the store with other clients',
    reason:
      'Their model does not know the other keys. `EXEC` may fail without a conflict only if the store may have forgotten changes.',
  },
  stalledStop: {
    check: 'the exit within 10 s of SIGTERM',
    when: 'the server is paused, or it or its disk is slow',
    reason: 'It is then killed, and must recover as from a crash.',
  },
  firstLookup: {
    check: "a free slot for the application's look-ups",
    when: 'a process looks up a name for the first time while another one hangs',
    reason: 'One dead name would otherwise hide all other servers from a new process.',
  },
  restartedServer: {
    check: "a command's report",
    when: 'a server restarts during the command',
    reason: 'The state that it reported may be gone. The audit still checks the final state.',
  },
  abandonedMove: {
    check: 'the end of all moves after `rebalance`',
    when: 'an earlier attempt has failed',
    reason: 'Hosts continue the moves of that attempt. They must have ended by the audit.',
  },
  unreachableMember: {
    check: 'that a replaced server is no longer needed',
    when: 'it is down, or a fault strikes it or its link to the operator during the command',
    reason:
      '`rsl-admin` does not wait for a server that it cannot reach. The change must still be in force.',
  },
  halfOpen: {
    check: 'that a server closes the connection of a client that has exited',
    when: 'a fault may have hidden the exit',
    reason:
      'TCP keep-alive takes minutes. The audit resets the connection, and the server must then release all that it holds for it.',
  },
  ticking: {
    check: 'that idle servers exchange only heartbeats',
    when: 'a key has a time to live',
    reason:
      'The leader then submits ticks. Elections, state transfers and its own retries must end, and the rates of packets and callbacks are still bounded.',
  },
  slowSnapshot: {
    check: 'the rate of callbacks in idle servers',
    when: 'they write a snapshot a few bytes at a time',
    reason: 'Such a snapshot has no deadline. Packets and actions are still checked.',
  },
  acceptedReplay: {
    check: 'that an acknowledged result stays true',
    when: 'the operator passes `acceptreplay=`',
    reason:
      'That option announces the change. The requests and their order must stay, and so must all later results.',
    options: ['episodes'],
    minShare: 1 / 2,
  },
  laterSnapshot: {
    check: 'that a rollout can be rolled back before it is complete',
    when: 'a server may have stored a snapshot of the higher version',
    reason:
      'That takes a long log, or a fault that hides the servers with the previous code. The way out of the rejection must work.',
    options: ['episodes'],
  },
} as const satisfies Readonly<Record<string, Waiver>>;

export type WaiverName = keyof typeof SERVER_WAIVERS;

/** The name of the observation with which a script reports an occasion of a check that has a waiver. */
export const OCCASION = 'occasion';

export interface Occasion {
  readonly name: WaiverName;
  readonly isWaived: boolean;
}

export function countOccasion(log: WaiverLog, output: StepOutput): void {
  if (output.type !== 'observed' || output.name !== OCCASION) return;
  const { name, isWaived } = output.value as Occasion;
  log.count(SERVER_WAIVERS[name], isWaived);
}
