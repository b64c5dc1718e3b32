/**
 * # Lag
 *
 * A replica *has caught up* if it reaches, within a timeout, what the most advanced one had executed. Lag is measured
 * in time because operations differ in size: one of them may take longer to fetch than a thousand others. And under
 * load every follower is a few operations behind, which does not count. Readiness and the choice of the next leader
 * depend on lag.
 */
export class Lag {
  /** True until the replica has caught up, and again whenever it misses a goal's timeout. */
  isBehind = true;
  /** The operation to reach: where the most advanced replica was at `#goalSetAt`. */
  #goal: number | undefined;
  #goalSetAt = 0;

  /** Call when nothing is known of the replica's progress, as after a restart or while its link is broken. */
  reset(): void {
    this.isBehind = true;
    this.#goal = undefined;
  }

  /** `reached` is the replica's position, and `latest` the highest position of any. */
  update(reached: number, latest: number, now: number, timeoutMs: number): void {
    if (this.#goal !== undefined) {
      const isLate = now - this.#goalSetAt > timeoutMs;
      if (reached >= this.#goal) this.isBehind = isLate;
      else {
        this.isBehind ||= isLate;
        return;
      }
    }
    const hasCaughtUp = reached >= latest;
    this.isBehind &&= !hasCaughtUp;
    this.#goal = hasCaughtUp ? undefined : latest;
    this.#goalSetAt = now;
  }
}
