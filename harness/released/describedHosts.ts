/** # Released functions on described hosts, whose signatures have changed */
import { forEveryChoice as boundedChoices } from '../../protocol/framework/described/choices.ts';
import { nextTick, TICK } from '../../protocol/framework/described/discreteTime.ts';
import type { HandlerHostState } from '../../protocol/framework/described/handlerRunner.ts';

/** Whether a host may take this action now. */
export function isItsTurn(
  hosts: readonly HandlerHostState[],
  host: number,
  action: string,
): boolean {
  const { place: nextHost, isUrgent } = nextTick(hosts);
  return action === TICK ? host === nextHost : !isUrgent;
}

/** The results of a function for all combinations of choices, without a limit. */
export const forEveryChoice = <Result>(
  make: (choose: <Option>(options: readonly Option[]) => Option) => Result,
): readonly Result[] => boundedChoices(make, unreachable, Number.POSITIVE_INFINITY);

function unreachable(): never {
  throw new RangeError('there are too many combinations of choices');
}
