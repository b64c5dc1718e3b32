/** # Coverage goals of the lock */
import type { Host, Message } from '../../../protocol/lock/host.ts';
import { type GoalStep, type StepGoals, watchGoals } from '../../campaign/coverage/goals.ts';
import type { GoalWatcher } from '../../simulator/service.ts';

interface Ring {
  readonly hosts: number;
  readonly compatible: boolean;
}

/** Distinguishes a transfer that replaces lost ones from one that repeats a slow one. */
class Transfers {
  /** By epoch, the transfers that were sent and not lost. */
  readonly #surviving = new Map<number, number>();
  /** The epochs whose transfer was sent again after all earlier ones were lost. */
  readonly replaced = new Set<number>();

  onSend(epoch: number): void {
    const surviving = this.#surviving.get(epoch);
    if (surviving === 0) this.replaced.add(epoch);
    this.#surviving.set(epoch, (surviving ?? 0) + 1);
  }

  onLoss(epoch: number): void {
    this.#surviving.set(epoch, (this.#surviving.get(epoch) ?? 0) - 1);
  }
}

/** The reachable goals, each with a predicate by action name. `recordSend` only observes, so it returns false. */
export function goalsOf(
  { hosts, compatible }: Ring,
  transfers = new Transfers(),
): StepGoals<Host, Message> {
  const recordSend = ({ before }: GoalStep<Host, Message>): boolean => {
    transfers.onSend(before.epoch + 1);
    return false;
  };
  return {
    'the lock went around the whole ring': {
      accept: ({ before: { constants } }) => constants.me === constants.ring[0],
    },
    // Packets that a host sends to itself are never lost.
    'a lost transfer was made good': !compatible
      && hosts > 1 && {
        grant: recordSend,
        offer: recordSend,
        accept: ({ step }) => transfers.replaced.has(step.state.epoch),
      },
  };
}

export function watchLockGoals(config: Ring): GoalWatcher<Host, Message, unknown> {
  const transfers = new Transfers();
  return {
    ...watchGoals(goalsOf(config, transfers)),
    onLoss: (msg) => {
      if (msg.type === 'transfer') transfers.onLoss(msg.epoch);
    },
  };
}
