/** # The result of comparing tools on one description */

export interface CheckerComparison {
  /** The results, such as `holds` or `liveness starves`. */
  readonly outcomes: readonly string[];
  /** How the tools disagree, if they do: the kind, a colon, and details. */
  readonly disagreement?: string;
}

export class Disagreement extends Error {}

/** Runs `compare`, which adds to the outcomes. Any error that it throws is a disagreement. */
export async function comparison(
  compare: (outcomes: string[]) => Promise<void>,
): Promise<CheckerComparison> {
  const outcomes: string[] = [];
  try {
    await compare(outcomes);
    return { outcomes };
  } catch (error) {
    const disagreement =
      error instanceof Disagreement ? error.message : `a checker throws: ${Object(error).stack}`;
    return { outcomes, disagreement };
  }
}
