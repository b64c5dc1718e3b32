/**
 * # Detecting that a service was rolled back
 *
 * Servers restored from copies of their data folders reuse revisions for different changes, and nothing in their state
 * shows it. So a store server records a random id in its data at each start, and its hello lists the latest ids. A copy
 * lacks all starts after it was made. If the list lacks the last start that the client saw, the data has been replaced.
 * The hello precedes all replies, so the rollback is detected before any reply from the copy.
 */
export class Rollbacks {
  /** The number of rollbacks detected. */
  count = 0;
  /** The latest start of each server, by its index. */
  readonly #starts = new Map<number, string | undefined>();

  /** `starts` are the ids in the server's hello, oldest first. */
  observe(server: number, starts: readonly string[] | undefined): void {
    if (starts === undefined) return;
    const seen = this.#starts.get(server);
    if (seen !== undefined && !starts.includes(seen)) {
      this.count++;
      // The other servers would report the same rollback again.
      this.#starts.clear();
    }
    this.#starts.set(server, starts.at(-1));
  }
}
