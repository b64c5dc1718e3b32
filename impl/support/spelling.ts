/** The candidate closest to a word, if any is at most two typing errors away. */
export const closest = (word: string, candidates: readonly string[]): string | undefined =>
  candidates
    .map((candidate) => ({
      candidate,
      distance: distance(word.toLowerCase(), candidate.toLowerCase()),
    }))
    .filter((each) => each.distance <= 2)
    .sort((a, b) => a.distance - b.distance)[0]?.candidate;

/** Levenshtein distance: the number of insertions, deletions and substitutions between two words. */
function distance(from: string, to: string): number {
  if (Math.abs(from.length - to.length) > 2) return 3; // Too different to be a typo.
  let row = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (const [index, letter] of [...from].entries()) {
    const next = [index + 1];
    for (const [column, other] of [...to].entries()) {
      const substitution = (row[column] ?? 0) + (letter === other ? 0 : 1);
      next.push(Math.min(substitution, (row[column + 1] ?? 0) + 1, (next[column] ?? 0) + 1));
    }
    row = next;
  }
  return row[to.length] ?? 0;
}
