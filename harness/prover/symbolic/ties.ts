/** # What a formula leaves open, such as which of several best elements the code keeps, when it is evaluated on real values */
import {
  type ChoiceIndices,
  NO_CHOICE,
  nextChoices,
} from '../../../protocol/framework/described/handlerRunner.ts';
import { type Constant, cached } from '../smt/terms.ts';

/** The input that holds a `TieBreak`. Without it, the first option is taken. */
export const TIE = 'tie';

/** Returns an index below `count`, always the same for one `site` and its arguments. */
export type TieBreak = (site: object, args: readonly Constant[], count: number) => number;

export function breakTie<Option>(
  inputs: ReadonlyMap<string, unknown>,
  site: object,
  args: readonly Constant[],
  options: readonly Option[],
): Option | undefined {
  const tieBreak = inputs.get(TIE) as TieBreak | undefined;
  return options[tieBreak && options.length > 1 ? tieBreak(site, args, options.length) : 0];
}

/** Yields each way to break the ties that the caller meets before it takes the next. `firstPick` is for sampling. */
export function* everyTieBreak(firstPick = (_count: number) => 0): Generator<TieBreak> {
  for (let chosen: ChoiceIndices | undefined = NO_CHOICE; chosen !== undefined;) {
    const prefix: ChoiceIndices = chosen;
    const picks: number[] = [];
    const counts: number[] = [];
    const known = new Map<object, Map<string, number>>();
    yield (site, args, count) => {
      const ofSite = cached(known, site, () => new Map<string, number>());
      return cached(ofSite, JSON.stringify(args), () => {
        const pick = prefix[picks.length] ?? firstPick(count);
        picks.push(pick);
        counts.push(count);
        return pick;
      });
    };
    chosen = nextChoices(picks, counts);
  }
}
