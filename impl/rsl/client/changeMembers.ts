/**
 * # Changing the members, step by step
 *
 * A reconciliation loop: polls the servers' status and takes the next step, until the change is complete.
 */

import { describeKind } from '../../client/caller.ts';
import { StuckError } from '../../client/errors.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import type { MembershipCommand } from '../configuration.ts';
import type { MemberSurvey } from './memberStatus.ts';
import { describeWaiting, type MembershipGoal, nextStep, type WaitReason } from './memberSteps.ts';

/** The administrator operations that the loop needs. */
export interface MemberAdmin {
  /** Polls all servers for their status. */
  survey(): Promise<MemberSurvey>;
  /** Submits a membership command. The next status poll shows whether it took effect. */
  order(
    cluster: MemberSurvey,
    next: Pick<MembershipCommand, 'voters' | 'learners'>,
    joining: ServerIdentity | undefined,
  ): Promise<void>;
  /** Submits a no-op request. */
  probe(cluster: MemberSurvey): Promise<void>;
  now(): number;
  pause(ms: number): Promise<void>;
}

/** The server that joins, and the one that leaves. See the example of {@link RslAdministrator}. */
export interface MemberChange {
  /** The server to add. Its `number` is its index. */
  readonly joining?: ServerIdentity | undefined;
  /** The index of the server to remove, counted from 0. */
  readonly leaving?: number | undefined;
}

/** A progress report during a membership change. */
export interface ChangeProgress {
  readonly waiting: WaitReason;
  /** `waiting` as a human-readable sentence. */
  readonly words: string;
  readonly survey: MemberSurvey;
}

/** The options of {@link RslAdministrator.change}. See the example of {@link RslAdministrator}. */
export interface ChangeOptions {
  /** Called while the change waits, with the reason as a sentence (`words`) and the latest status poll (`survey`). */
  readonly progress?: ((progress: ChangeProgress) => void) | undefined;
  /** How long to wait without progress before giving up, in milliseconds. Default: 600,000. */
  readonly patience?: number | undefined;
  /** How long to wait for an up-to-date majority, in milliseconds. Default: 10,000. */
  readonly timeout?: number | undefined;
  /** Stops waiting. Requesting the same change again resumes it. */
  readonly signal?: AbortSignal | undefined;
}

const STALL_TIMEOUT_MS = 600_000;
const MAJORITY_TIMEOUT_MS = 10_000;

const POLL_INTERVAL_MS = 100;

/**
 * A change takes effect only once a leader has filled the log up to it, and a dead leader is replaced only while a
 * request is pending. So an idle service is sent a no-op when the change has stalled for this long.
 */
const PROBE_AFTER_MS = 1000;

export async function changeMembers(
  admin: MemberAdmin,
  { joining, leaving }: MemberChange,
  {
    progress = () => {},
    patience: stallTimeout = STALL_TIMEOUT_MS,
    timeout = MAJORITY_TIMEOUT_MS,
    signal,
  }: ChangeOptions,
): Promise<MemberSurvey> {
  // An untyped caller may pass a string. It would match no server, and so count as already removed.
  if (leaving !== undefined && !Number.isInteger(leaving)) {
    throw new TypeError(`leaving must be the index of a server, not ${describeKind(leaving)}`);
  }
  const goal: MembershipGoal = { joining: joining?.number, leaving };
  let previousKey = '';
  let progressAt = admin.now();
  while (true) {
    signal?.throwIfAborted();
    const cluster = await admin.survey();
    const step = nextStep(cluster, goal);
    if (step.type === 'done') return cluster;
    if (step.type === 'order') await admin.order(cluster, step, joining);
    const waiting = step.type === 'wait' ? step.what : 'force';
    const words = describeWaiting(waiting, cluster, goal, step.voters);
    progress({ waiting, words, survey: cluster });
    const key = progressKey(waiting, cluster, goal);
    if (key !== previousKey) progressAt = admin.now();
    previousKey = key;
    const limitMs = waiting === 'majority' ? timeout : stallTimeout;
    const stuckMs = admin.now() - progressAt;
    if (stuckMs >= limitMs) throw new StuckError(limitMs, words);
    if (step.type === 'wait' && waiting === 'force' && stuckMs >= PROBE_AFTER_MS) {
      await admin.probe(cluster);
    }
    await admin.pause(POLL_INTERVAL_MS);
  }
}

/** Returns a string that changes whenever there is progress. */
function progressKey(
  waiting: WaitReason,
  { members, servers }: MemberSurvey,
  goal: MembershipGoal,
): string {
  const { operation, members: known } = servers.get(goal.joining ?? -1)?.status ?? {};
  return `${waiting} ${members?.number} ${operation} ${known?.number}`;
}
