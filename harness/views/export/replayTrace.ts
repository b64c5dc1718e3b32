/**
 * # ITF traces, replayed
 *
 * The trace of a model is followed by a system. A trace that was exported says how to make its
 * behaviour again, and is compared with that.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { difference, showBoth } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { BehaviourRecord } from '../../evidence/record/record.ts';
import type { AnyCampaignService } from '../../search/campaign/services.ts';
import { namesOf } from '../../simulation/names.ts';
import { comparedIn } from './compareModel.ts';
import { ModelFollower, type Parting } from './followModel.ts';
import { toItf } from './itf.ts';
import { type Fields, isFields, type ModelState, ownName, readModelTrace } from './modelTrace.ts';
import type { Snapshot } from './snapshot.ts';

/** What a system has made of a trace. */
interface Followed {
  readonly record: BehaviourRecord;
  readonly refusal: BoundaryViolation | undefined;
  /** Where the system does not do as the trace says, if anywhere. */
  readonly parting: Parting | undefined;
  /** The variables of the trace that were compared, and those that the system does not have. */
  readonly compared: readonly string[];
  readonly others: readonly string[];
}

/** Lets a system follow the trace of a model. Throws a UsageError if there is nothing to compare. */
export function followTrace(service: AnyCampaignService, path: string, content: unknown): Followed {
  const states = readModelTrace(path, content);
  const { variables = {} } = states[0] ?? {};
  const hosts = hostsIn(path, variables);
  const config = configOf(service, hosts);
  let compared: ReadonlySet<string> = new Set();
  let parting: Parting | undefined;
  const outcome = service.behaviours(config).drive?.(
    (world) => {
      const follower = new ModelFollower(world);
      const { snapshot } = follower;
      refuseTwins(path, variables, snapshot);
      compared = comparedIn(variables, snapshot);
      if (compared.size === 0) throw nothingToCompare(path, variables, snapshot);
      parting = follower.follow(states);
    },
    { record: true },
  );
  if (outcome?.record === undefined) {
    throw new UsageError(`${service.name} cannot follow a trace`);
  }
  return {
    record: { ...outcome.record, config },
    refusal: outcome.refusal,
    parting,
    compared: [...compared],
    others: Object.keys(variables).filter((name) => !compared.has(name)),
  };
}

/** Two modules may have a variable of one name, and the system has it, too. */
function refuseTwins(path: string, variables: Fields, snapshot: Snapshot): void {
  for (const [name, value] of Object.entries(variables)) {
    const own = ownName(name);
    // A name without a module is that of the main one.
    if (Object.hasOwn(variables, own) || comparedIn({ [own]: value }, snapshot).size === 0)
      continue;
    const twins = Object.keys(variables).filter((other) => ownName(other) === own);
    throw new UsageError(
      `${path} has the variables ${twins.join(' and ')}, and the system one ${own}; `
        + 'it is not known which is meant, so give the others another name in the model',
    );
  }
}

/** How many hosts there are, by the first variable that maps them to something. */
function hostsIn(path: string, variables: Fields): number {
  for (const value of Object.values(variables)) {
    if (!isFields(value)) continue;
    const names = Object.keys(value).sort();
    if (names.length > 0 && equal(names, namesOf(names.length))) return names.length;
  }
  throw new UsageError(
    `${path} has no variable that is a map from hosts; in the model, call the hosts "a", "b", "c" and `
      + 'so on, as campaigns do',
  );
}

/** The usual configuration, with this number of hosts. */
function configOf({ name, usual }: AnyCampaignService, hosts: number): unknown {
  const count = ['hosts', 'replicas'].find((field) => Object.hasOwn(Object(usual), field));
  if (count !== undefined) return { ...Object(usual), [count]: hosts };
  throw new UsageError(`${name} does not say what its usual configuration is`);
}

function nothingToCompare(path: string, variables: Fields, { hosts }: Snapshot): UsageError {
  const fields = Object.keys(Object(Object.values(hosts)[0]));
  return new UsageError(
    `of the variables of ${path}, ${Object.keys(variables).join(', ')}, none is a map from hosts to `
      + `what the system knows of each: ${fields.join(', ')}`,
  );
}

/** Where an exported trace is not what the behaviour is that it was made of; nothing if it is. */
export function partingFrom(
  path: string,
  content: unknown,
  record: BehaviourRecord,
): Parting | undefined {
  const states = readModelTrace(path, content);
  const own = readModelTrace(path, toItf(record));
  const state = states.findIndex((each, index) => !equal(each, own[index]));
  return state < 0 ? undefined : { state, ...partingAt(states[state], own[state]) };
}

function partingAt(
  trace: ModelState | undefined,
  system: ModelState | undefined,
): Omit<Parting, 'state'> {
  if (system === undefined) return { reason: 'the behaviour ends before it' };
  const found =
    difference(trace?.step, system.step, 'step') ?? difference(trace?.variables, system.variables);
  return { reason: 'they differ', ...(found && { difference: found }) };
}

/** Where the two part, for a reader. */
export function tellParting({ state, reason, difference: found }: Parting): string {
  const parting = `The system does not do as the trace says, in state ${state}: ${reason}`;
  if (found === undefined) return parting;
  const [trace, system] = showBoth(found.expected, found.actual);
  return [
    parting,
    `    at        ${found.path.replace(/^\./, '')}`,
    `    trace     ${trace}`,
    `    system    ${system}`,
  ].join('\n');
}
