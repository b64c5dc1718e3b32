/** # How a host influences its main loop */
import type { Io } from './io.ts';

/** Read by `hostRunner.ts`. By default, due steps run in every turn, and a stop takes no step. */
export interface Scheduling {
  /** True if the due step is slow and may wait for packets and replies. A turn takes only one such step. */
  isLowPriority?: () => boolean;
  /**
   * True if deadline steps should wait for packets that are about to arrive. Called whenever the queue has been
   * drained, and must eventually return false.
   */
  expectsMore?: () => boolean;
  /**
   * Called before a graceful stop. Takes one protocol action, like `Host.step`, which saves the other hosts from having
   * to detect the failure.
   */
  leave?: (io: Io) => string;
  /** Returns the step to take after `leave`, when all packets are sent. No other follows, so it may block on the disk. */
  lastStep?: () => (() => string) | undefined;
}
