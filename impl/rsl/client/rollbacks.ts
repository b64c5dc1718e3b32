/**
 * # Detecting that a service was rolled back
 *
 * Servers that are put back from copies of their data folders repeat revisions with other changes, and nothing in their
 * state shows it. But the server of a store records a random id in its data at each start, and its handshake lists the latest
 * ones. A copy lacks all starts after it was made. So if that list lacks the start that the client saw last, the data has
 * been replaced. The list precedes all replies, so the rollback is detected before any reply from the copy.
 */
export class Rollbacks {
  /** How many have been detected. */
  count = 0;
  /** The latest start of each server, by its index. */
  readonly #starts = new Map<number, string | undefined>();

  /** `starts` are those that a server has sent, oldest first. */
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
