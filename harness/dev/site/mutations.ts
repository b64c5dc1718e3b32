/** # The hand-written mutations, and the clauses that kill them */
import type { PacketAction, Protocol } from '../../../protocol/framework/action.ts';
import { type Mutation, mutationsNamed } from '../../campaign/generation/mutation.ts';
import { MUTATIONS as lock } from '../../services/lock/mistakes.ts';
import { MUTATIONS as rsl } from '../../services/rsl/mistakes.ts';
import { MUTATIONS as sht } from '../../services/sht/mistakes.ts';
import { type DocumentedService, isInvariantNumber } from './invariants.ts';

export interface MutationSummary {
  readonly name: string;
  /** Invariant numbers and other clauses, one of which the mutant violates. */
  readonly killedBy: readonly string[];
  /** The names of the mutated actions. */
  readonly actions: readonly string[];
  readonly isKilledQuickly: boolean;
}

/** The explorer does not reach a violation for these mutations within a minute. */
const SLOW_TO_KILL = new Set(
  mutationsNamed(rsl, [
    'loses the vote at which its log is truncated',
    'supplies its state under the ballot in which it was asked',
    'counts the promises of an earlier ballot of its own',
    'remembers for ever what it has queued',
    'batch: may have any number of bytes',
    'batch: has the request that is too much',
  ]).map(({ name }) => name),
);

/** A mutation that may violate more clauses than this is not a good example for any of them. */
const MAX_CLAUSES = 5;

/** Returns a service's mutations that violate an invariant, those with the fewest candidate clauses first. */
export function mutationsOf(
  service: DocumentedService,
  actions: readonly string[],
): readonly MutationSummary[] {
  switch (service) {
    case 'lock':
      return summarise(lock, actions);
    case 'rsl':
      return summarise(rsl, actions);
    case 'sht':
      return summarise(sht, actions);
  }
}

const summarise = <State, Message>(
  mutations: readonly Mutation<State, Message>[],
  actions: readonly string[],
): readonly MutationSummary[] =>
  mutations
    .filter(({ clauses }) => clauses.length <= MAX_CLAUSES)
    .map(({ name, clauses, change }) => ({
      name,
      killedBy: [...new Set(clauses.map((clause) => clause.replace(/^([A-Z]\d+): .*/, '$1')))],
      actions: actionsChangedBy(change, actions),
      isKilledQuickly: !SLOW_TO_KILL.has(name),
    }))
    .filter(({ killedBy }) => killedBy.some(isInvariantNumber))
    .sort((a, b) => a.killedBy.length - b.killedBy.length);

/** Finds the actions that a mutation replaces, by applying it to a stub protocol. */
function actionsChangedBy<State, Message>(
  change: Mutation<State, Message>['change'],
  names: readonly string[],
): readonly string[] {
  const actions = names.map(
    (name): PacketAction<State, Message> => ({
      name,
      takes: 'packet',
      readsClock: false,
      guard: () => undefined,
      step: (state) => ({ state, sends: [] }),
    }),
  );
  const init = (): never => {
    throw new Error('the stub protocol cannot be run');
  };
  const describe = String;
  const protocol: Protocol<State, Message> = { name: '', hosts: [], actions, init, describe };
  const changed = change(protocol).actions;
  return names.filter((_, index) => changed[index] !== actions[index]);
}
