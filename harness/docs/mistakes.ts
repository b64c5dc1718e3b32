/** # What refuses the mistakes that the project knows */
import type { PacketAction, Protocol } from '../../protocol/framework/action.ts';
import { type Mutation, mutationsNamed } from '../search/campaign/mutation.ts';
import { MUTATIONS as lock } from '../services/lock/mistakes.ts';
import { MUTATIONS as rsl } from '../services/rsl/mistakes.ts';
import { MISTAKES as sht } from '../services/sht/mistakes.ts';
import { isNumber, type ServiceName } from './invariants.ts';

export interface KnownMistake {
  readonly name: string;
  /** One of these does: the numbers of invariants, and other clauses. */
  readonly refusedBy: readonly string[];
  /** The names of the actions that are wrong. */
  readonly actions: readonly string[];
  /** Whether the explorer finds soon what is wrong. */
  readonly showsSoon: boolean;
}

/** They show only in instances that the explorer does not reach within a minute. */
const SHOW_LATE = new Set(
  mutationsNamed(rsl, [
    'loses the vote at which its log is truncated',
    'supplies its state under the ballot in which it was asked',
    'counts the promises of an earlier ballot of its own',
    'remembers for ever what it has queued',
    'batch: may have any number of bytes',
    'batch: has the request that is too much',
  ]).map(({ name }) => name),
);

/** A mistake that one of more clauses may refuse explains none of them. */
const FEW = 5;

/** The mistakes of a service that its invariants refuse; first those for which fewest clauses come into question. */
export function mistakesOf(
  service: ServiceName,
  actions: readonly string[],
): readonly KnownMistake[] {
  switch (service) {
    case 'lock':
      return explained(lock, actions);
    case 'rsl':
      return explained(rsl, actions);
    case 'sht':
      return explained(sht, actions);
  }
}

const explained = <State, Message>(
  mistakes: readonly Mutation<State, Message>[],
  actions: readonly string[],
): readonly KnownMistake[] =>
  mistakes
    .filter(({ clauses }) => clauses.length <= FEW)
    .map(({ name, clauses, change }) => ({
      name,
      refusedBy: [...new Set(clauses.map((clause) => clause.replace(/^([A-Z]\d+): .*/, '$1')))],
      actions: actionsChangedBy(change, actions),
      showsSoon: !SHOW_LATE.has(name),
    }))
    .filter(({ refusedBy }) => refusedBy.some(isNumber))
    .sort((a, b) => a.refusedBy.length - b.refusedBy.length);

/** Which actions a mistake replaces. */
function actionsChangedBy<State, Message>(
  change: Mutation<State, Message>['change'],
  names: readonly string[],
): readonly string[] {
  const actions = names.map(
    (name): PacketAction<State, Message> => ({
      ...{ name, takes: 'packet', readsClock: false },
      guard: () => undefined,
      step: (state) => ({ state, sends: [] }),
    }),
  );
  const init = (): never => {
    throw new Error('this protocol is only looked at');
  };
  const describe = String;
  const protocol: Protocol<State, Message> = { name: '', hosts: [], actions, init, describe };
  const changed = change(protocol).actions;
  return names.filter((_, index) => changed[index] !== actions[index]);
}
