/**
 * # Changing the members, step by step
 *
 * The servers are asked how things are, and the next step is taken, again and again until nothing is
 * left to do.
 */

import { describeKind } from '../../client/caller.ts';
import { StuckError } from '../../client/errors.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import type { MembershipCommand } from '../configuration.ts';
import { describeWaiting, type Goal, nextStep, type Waiting } from './memberSteps.ts';
import type { MemberSurvey } from './memberSurvey.ts';

/** What an administrator can see and do. */
export interface Overseer {
  survey(): Promise<MemberSurvey>;
  /** Orders these members. Whether they are, the next survey tells. */
  order(
    survey: MemberSurvey,
    next: Pick<MembershipCommand, 'voters' | 'learners'>,
    joining: ServerIdentity | undefined,
  ): Promise<void>;
  /** Has the service execute a request that changes nothing. */
  probe(survey: MemberSurvey): Promise<void>;
  now(): number;
  pause(ms: number): Promise<void>;
}

/** The server that joins, and the one that leaves. */
export interface MemberChange {
  /** A new server, with its place. */
  readonly joining?: ServerIdentity | undefined;
  /** The place of a server that is to be removed. */
  readonly leaving?: number | undefined;
}

/** What is told while members change. */
export interface ChangeProgress {
  readonly waiting: Waiting;
  /** The same in a sentence. */
  readonly words: string;
  readonly survey: MemberSurvey;
}

export interface ChangeOptions {
  readonly progress?: ((progress: ChangeProgress) => void) | undefined;
  /** After how long without progress to give up, in milliseconds: 600,000. */
  readonly patience?: number | undefined;
  /** For how long a majority may be missing before a change is refused, in milliseconds: 10,000. */
  readonly timeout?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

const PATIENCE_MS = 600_000;
const TIMEOUT_MS = 10_000;

const PAUSE_MS = 100;

/**
 * A change counts only once a leader has filled the log up to it, and a dead leader is replaced only while a request
 * waits. So an idle service is sent a request when the change has not moved for this long.
 */
const PROBE_AFTER_MS = 1000;

export async function changeMembers(
  overseer: Overseer,
  { joining, leaving }: MemberChange,
  { progress = () => {}, patience = PATIENCE_MS, timeout = TIMEOUT_MS, signal }: ChangeOptions,
): Promise<MemberSurvey> {
  // A JavaScript program may give a text, and a place that no server has counts as left already.
  if (leaving !== undefined && !Number.isInteger(leaving)) {
    throw new TypeError(`leaving must be the place of a server, not ${describeKind(leaving)}`);
  }
  const goal: Goal = { joining: joining?.number, leaving };
  let before = '';
  let movedAt = overseer.now();
  while (true) {
    signal?.throwIfAborted();
    const survey = await overseer.survey();
    const step = nextStep(survey, goal);
    if (step.type === 'done') return survey;
    if (step.type === 'order') await overseer.order(survey, step, joining);
    const waiting = step.type === 'wait' ? step.what : 'force';
    const words = describeWaiting(waiting, survey, goal, step.voters);
    progress({ waiting, words, survey });
    const state = stateOf(waiting, survey, goal);
    if (state !== before) movedAt = overseer.now();
    before = state;
    const most = waiting === 'majority' ? timeout : patience;
    const stuckMs = overseer.now() - movedAt;
    if (stuckMs >= most) throw new StuckError(most, words);
    if (step.type === 'wait' && waiting === 'force' && stuckMs >= PROBE_AFTER_MS) {
      await overseer.probe(survey);
    }
    await overseer.pause(PAUSE_MS);
  }
}

/** Something that changes when there is progress. */
function stateOf(waiting: Waiting, { members, servers }: MemberSurvey, goal: Goal): string {
  const { operation, members: known } = servers.get(goal.joining ?? -1)?.status ?? {};
  return `${waiting} ${members?.number} ${operation} ${known?.number}`;
}
