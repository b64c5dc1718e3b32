/**
 * # The initial states of a described system
 *
 * Each host may call `choose` in `initial`. Every combination of choices that `initially` allows is an initial state.
 * The explorer starts from all of them; each behaviour of a campaign starts from one.
 */

import { showCount } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { combinationsOf, forEveryChoice } from '../../../protocol/framework/described/choices.ts';
import { requireOptions } from '../../../protocol/framework/described/handlerArguments.ts';
import {
  type ChoiceIndices,
  hostContextOf,
} from '../../../protocol/framework/described/handlerRunner.ts';
import type { Chooser, SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { entryOf } from '../../../protocol/framework/described/names.ts';
import { initialGhost } from '../../../refinement/framework/historyVariable.ts';
import { snapshotOf } from '../../../refinement/framework/viewRefinement.ts';
import { show } from '../../../spec/framework/difference.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { Random } from '../../simulator/random.ts';
import { callUserFunction } from './checkedFunctions.ts';
import type { CompiledSystem } from './compiledSystem.ts';
import type { AnyConfiguration } from './roles.ts';

/** The values that each host chooses, as shown in reports and failure files. Hosts without choices are omitted. */
export type InitialChoices = Readonly<Record<string, readonly SettingValue[]>>;

/** The indices of the options that each host chooses. */
export type InitialChoiceIndices = Readonly<Record<string, ChoiceIndices>>;

/** Limits the explorer's initial states, and a campaign's attempts to sample one. */
const MAX_INITIAL_STATES = 100_000;

/** The deep search starts from this many random initial states, if there are more than the explorer supports. */
const SAMPLED_STATES = 200;

/** A host's initial state, with the indices and the values of the options that led to it. */
interface HostStart {
  readonly name: string;
  readonly state: Readonly<Record<string, unknown>>;
  readonly picks: ChoiceIndices;
  readonly values: readonly SettingValue[];
}

/** Returns the index of the option that the host `name` takes in its choice number `choice`. */
type PickOption = (options: readonly unknown[], name: string, choice: number) => number;

const toSettingValue = (option: unknown): SettingValue =>
  ['string', 'boolean'].includes(typeof option) || Number.isFinite(option)
    ? (option as SettingValue)
    : show(option, Number.POSITIVE_INFINITY);

/** An initial state of the system. */
export interface InitialState {
  readonly indicesByHost: InitialChoiceIndices;
  readonly chosen: InitialChoices;
  /** The choices of each host, by its index. Equal choices of one host are the same array in all initial states. */
  readonly choices: readonly ChoiceIndices[];
}

const NO_OP = (): undefined => undefined;

export class InitialStates {
  readonly #system: CompiledSystem;
  readonly #configuration: AnyConfiguration;

  constructor(system: CompiledSystem, configuration: AnyConfiguration) {
    this.#system = system;
    this.#configuration = configuration;
  }

  /** Enumerates the initial states. Throws a UsageError if there are none, or too many. */
  all(): readonly InitialState[] {
    const all = this.#allowed();
    if (all.length === 0) throw this.#noInitialStateError('none');
    return all.map((starts) => new Combination(starts));
  }

  /** Whether `initially` allows no state. False if the states cannot be enumerated. */
  areRuledOut(): boolean {
    try {
      return this.#allowed().length === 0;
    } catch (error) {
      if (error instanceof UsageError) return false;
      throw error;
    }
  }

  #allowed(): readonly (readonly HostStart[])[] {
    const throwTooMany = (count: number): never => {
      throw new UsageError(
        `${this.#system.name} has ${showCount(count)} initial states, and the explorer supports ${showCount(MAX_INITIAL_STATES)} `
          + 'at most: let `initial` choose from fewer options, or have fewer hosts',
      );
    };
    // Hosts choose independently, so `initial` runs once for each choice of a host, not for each combination.
    const startsByHost = this.#configuration.hosts.map((name) =>
      forEveryChoice(
        (choose) => this.#start(name, (options) => choose([...options.keys()])),
        throwTooMany,
        MAX_INITIAL_STATES,
      ),
    );
    const count = combinationsOf(startsByHost.map(({ length }) => length));
    if (count > MAX_INITIAL_STATES) throwTooMany(count);
    return startsByHost
      .reduce<(readonly HostStart[])[]>(
        (before, options) => before.flatMap((starts) => options.map((last) => [...starts, last])),
        [[]],
      )
      .filter((starts) => this.#isAllowed(starts));
  }

  /** Enumerates the initial states. If there are too many, returns a sample, which is always the same. */
  allOrSome(): readonly InitialState[] {
    try {
      return this.all();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      const random = new Random(0);
      return Array.from({ length: SAMPLED_STATES }, () => this.#randomState(random));
    }
  }

  /** The initial state for a result of {@link indicesOf}. */
  withIndices(indices: InitialChoiceIndices): InitialState {
    return new Combination(
      this.#starts((_, name, choice) => entryOf(indices, name)?.[choice] ?? 0),
    );
  }

  /** Returns random choices, or `undefined` if no host chooses. Throws a UsageError if no allowed state is found. */
  sample(random: Random): InitialChoices | undefined {
    const { chosen } = this.#randomState(random);
    return Object.keys(chosen).length > 0 ? chosen : undefined;
  }

  #randomState(random: Random): InitialState {
    for (let attempts = 0; attempts < MAX_INITIAL_STATES; attempts++) {
      const starts = this.#starts(({ length }) => random.below(length));
      if (this.#isAllowed(starts)) return new Combination(starts);
      if (starts.every(({ picks }) => picks.length === 0)) throw this.#noInitialStateError('none');
    }
    throw this.#noInitialStateError(`none of ${showCount(MAX_INITIAL_STATES)} random ones`);
  }

  /**
   * Converts chosen values to indices, which default to the first option. Throws a RangeError if the result is not an
   * initial state.
   */
  indicesOf(chosen: InitialChoices): InitialChoiceIndices {
    const starts = this.#starts((options, name, choice) =>
      Math.max(
        0,
        options.map(toSettingValue).indexOf(entryOf(chosen, name)?.[choice] as SettingValue),
      ),
    );
    if (this.#isAllowed(starts)) return byHost(starts, 'picks');
    throw new RangeError(`${show(chosen)} is not an initial state of ${this.#system.name}`);
  }

  /**
   * Completes the wanted choices with first options. `indexIn` finds one among the options, or returns -1. Returns
   * `undefined` if that is no initial state.
   */
  matching<Wanted>(
    wanted: Readonly<Record<string, readonly Wanted[]>>,
    indexIn: (options: readonly SettingValue[], choice: Wanted) => number,
  ): InitialChoices | undefined {
    const starts = this.#starts((options, name, choice) => {
      const each = entryOf(wanted, name)?.[choice];
      return each === undefined ? 0 : Math.max(0, indexIn(options.map(toSettingValue), each));
    });
    const chosen = byHost(starts, 'values');
    const isMatch = Object.entries(wanted).every(([name, choices]) =>
      choices.every(
        (each, choice) =>
          indexIn(entryOf(chosen, name)?.slice(choice, choice + 1) ?? [], each) === 0,
      ),
    );
    return isMatch && this.#isAllowed(starts) ? chosen : undefined;
  }

  #starts(pick: PickOption): readonly HostStart[] {
    return this.#configuration.hosts.map((name) => this.#start(name, pick));
  }

  #start(name: string, pick: PickOption): HostStart {
    const picks = [] as number[];
    const values = [] as SettingValue[];
    const choose: Chooser['choose'] = (options) => {
      const index = pick(requireOptions(options), name, picks.length);
      picks.push(index);
      values.push(toSettingValue(options[index]));
      return options[index] as never;
    };
    const start = {
      ...hostContextOf(this.#configuration, name),
      set: NO_OP,
      cancel: NO_OP,
      choose,
    };
    try {
      return { name, state: deepFreeze(this.#system.initial(start)), picks, values };
    } catch (thrown) {
      if (thrown instanceof UsageError) throw thrown;
      // The first check of the behaviour reports what `initial` throws, and where.
      return { name, state: FAILED_STATE, picks, values };
    }
  }

  #isAllowed(starts: readonly HostStart[]): boolean {
    const { initially, name } = this.#system;
    if (initially === undefined || starts.some(({ state }) => state === FAILED_STATE)) return true;
    const hosts = starts.map((start) => ({ name: start.name, state: start.state }));
    const ghost = callUserFunction(name, () =>
      initialGhost(this.#system.ghost, this.#configuration),
    );
    const snapshot = snapshotOf(this.#configuration, hosts, 0, ghost);
    return callUserFunction(`${name}: \`initially\``, () => initially(snapshot)) === true;
  }

  #noInitialStateError(which: string): UsageError {
    const { hosts } = this.#configuration;
    return new UsageError(
      `${this.#system.name} cannot begin with ${hosts.length} hosts: \`initially\` returns true for ${which} of the `
        + 'states that `initial` can choose',
    );
  }
}

/** Few initial states are ever shown or simulated, so their records are built on demand. */
class Combination implements InitialState {
  readonly #starts: readonly HostStart[];

  constructor(starts: readonly HostStart[]) {
    this.#starts = starts;
  }

  get indicesByHost(): InitialChoiceIndices {
    return byHost(this.#starts, 'picks');
  }

  get chosen(): InitialChoices {
    return byHost(this.#starts, 'values');
  }

  get choices(): readonly ChoiceIndices[] {
    return this.#starts.map(({ picks }) => picks);
  }
}

const FAILED_STATE = {};

const byHost = <Part extends 'picks' | 'values'>(
  starts: readonly HostStart[],
  part: Part,
): Readonly<Record<string, HostStart[Part]>> =>
  Object.fromEntries(
    starts.filter(({ picks }) => picks.length > 0).map((start) => [start.name, start[part]]),
  );
