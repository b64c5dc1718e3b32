/** # Random behaviours of several numbers of hosts */
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { configurationOf, fixedHostCount, flexibleRole } from '../../models/compile/roles.ts';
import { initialViolations, unlessHanging } from '../proof/concrete.ts';
import { type Sample, sampleBehaviours, statesOf } from '../proof/samples.ts';
import { reject } from '../symbolic/context.ts';
import { describedSubject } from '../systems/described.ts';
import type { ConcreteState, Subject } from '../systems/subject.ts';
import type { Settings } from './hosts.ts';

/** The behaviours of one number of hosts. */
export class Run {
  readonly subject: Subject;
  readonly configuration: ReturnType<typeof configurationOf>;
  /** By the index of a host. */
  readonly ids: readonly number[];
  readonly roles: readonly number[];
  readonly behaviours: (readonly Sample[])[] = [];

  constructor(system: CompiledSystem, settings: Settings, size: number) {
    const fixed = fixedHostCount(system);
    const { counts = { '': size } } = system;
    const flexible = flexibleRole(counts);
    let nextId = -fixed;
    const hosts = Object.entries(counts).flatMap(([name, count], role) =>
      name === flexible
        ? Array.from({ length: size - fixed }, (_, id) => ({ id, role }))
        : Array.from({ length: Number(count) }, () => ({ id: nextId++, role })),
    );
    const names = hosts.map(({ id }) => sampleName(id));
    this.ids = hosts.map(({ id }) => id);
    this.roles = hosts.map(({ role }) => role);
    this.configuration = configurationOf(system, names, settings);
    this.subject =
      unlessHanging(() => describedSubject(system, names, settings))
      ?? reject('a loop without a bound in the initial state or its view', 'Give it a bound.');
  }

  get size(): number {
    return this.ids.length;
  }

  get samples(): readonly Sample[] {
    return this.behaviours.flat();
  }

  get states(): readonly ConcreteState[] {
    return statesOf(this.subject, this.samples);
  }

  /** Samples behaviours until there are so many. */
  extend(count: number): this {
    const { length } = this.behaviours;
    this.behaviours.push(...sampleBehaviours(this.subject, count - length, length + 1));
    return this;
  }

  /** The first condition that is false in one of the first steps. */
  findViolation(steps: number): string | undefined {
    const find = (): string | undefined => {
      const [atFirst] = this.subject.concrete.initial.slice(0, steps).flatMap(initialViolations);
      const samples = this.samples.filter(({ step }, index) => step.hasThrown || index < steps);
      const violations = samples.values().flatMap(({ step }) => step.violations());
      return (atFirst ?? violations.next().value)?.condition;
    };
    return unlessHanging(find);
  }
}

/** No description mentions such a name, and the order of these names is not that of the hosts. */
export const sampleName = (id: number): string => `host#${id % 2 === 0 ? 'even' : 'an odd '}${id}`;

/** Returns `undefined` if the system has no initial state of this size, or too many. */
export function runOf(system: CompiledSystem, settings: Settings, size: number): Run | undefined {
  try {
    return new Run(system, settings, size);
  } catch (error) {
    if (error instanceof UsageError || size < Math.min(...system.sizes)) return undefined;
    throw error;
  }
}
