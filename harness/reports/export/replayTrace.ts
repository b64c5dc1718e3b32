/**
 * # Replaying ITF traces
 *
 * The trace of a model drives a system step by step. An exported trace embeds the failure that reproduces its
 * behaviour, and is compared with that rerun.
 */
import { UsageError } from '../../../impl/support/usageError.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { difference, showBoth } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { namesOf } from '../../simulator/names.ts';
import type { Gap } from '../../traces/gaps.ts';
import { comparableVariables } from './compareModel.ts';
import { ModelFollower, type TraceDivergence } from './followModel.ts';
import { toItf } from './itf.ts';
import {
  isFields,
  type ModelFields,
  type ModelState,
  readModelTrace,
  unqualifiedName,
} from './modelTrace.ts';
import type { TraceSnapshot } from './snapshot.ts';

interface FollowResult {
  readonly record: BehaviourRecord;
  readonly violation: BoundaryViolation | undefined;
  /** The first divergence from the trace, if any. */
  readonly parting: TraceDivergence | undefined;
  /** The variables of the trace that were compared, and those that the system does not have. */
  readonly compared: readonly string[];
  readonly others: readonly string[];
  /** One for each of the others that is a map from hosts, since it is probably meant to be a state field. */
  readonly gaps: readonly Gap[];
}

/** Drives a system through the trace of a model. Throws a UsageError if no variable can be compared. */
export function followTrace(
  service: AnyCampaignService,
  path: string,
  content: unknown,
): FollowResult {
  const states = readModelTrace(path, content);
  const { variables = {} } = states[0] ?? {};
  const hosts = countHosts(path, variables);
  const config = configOf(service, hosts);
  let compared: ReadonlySet<string> = new Set();
  let divergence: TraceDivergence | undefined;
  const outcome = service.behaviours(config).drive?.(
    (world) => {
      const follower = new ModelFollower(world);
      const { snapshot } = follower;
      rejectAmbiguousNames(path, variables, snapshot);
      compared = comparableVariables(variables, snapshot);
      if (compared.size === 0) throw nothingToCompareError(path, variables, snapshot);
      divergence = follower.follow(states);
    },
    { record: true },
  );
  if (outcome?.record === undefined) {
    throw new UsageError(`${service.name} cannot follow a trace`);
  }
  const others = Object.keys(variables).filter((name) => !compared.has(name));
  return {
    record: { ...outcome.record, config },
    violation: outcome.violation,
    parting: divergence,
    compared: [...compared],
    others,
    gaps: others
      .filter((name) => states.some((state) => isMapFromHosts(state.variables[name], hosts)))
      .map((name) => ({
        text: `the variable ${name} was not compared, because hosts have no such field`,
        remedy: 'Name it as the description does, or pass --no-strict if only the model has it',
      })),
  };
}

/** Throws a UsageError if variables of two modules match the same field of the system. */
function rejectAmbiguousNames(path: string, variables: ModelFields, snapshot: TraceSnapshot): void {
  for (const [name, value] of Object.entries(variables)) {
    const shortName = unqualifiedName(name);
    // An unqualified name belongs to the main module, and takes precedence.
    if (
      Object.hasOwn(variables, shortName)
      || comparableVariables({ [shortName]: value }, snapshot).size === 0
    )
      continue;
    const candidates = Object.keys(variables).filter(
      (other) => unqualifiedName(other) === shortName,
    );
    throw new UsageError(
      `${path} has the variables ${candidates.join(' and ')}, which all match the field ${shortName}; `
        + 'rename all but one in the model',
    );
  }
}

/** True if the value has some of the hosts as its keys. A host whose value is `None` has no key. */
function isMapFromHosts(value: unknown, hosts: number): boolean {
  const keys = isFields(value) ? Object.keys(value) : [];
  return keys.length > 0 && keys.every((key) => namesOf(hosts).includes(key));
}

/** Infers the number of hosts from the first variable that is keyed by host names. */
function countHosts(path: string, variables: ModelFields): number {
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

/** Returns the default configuration with this number of hosts. */
function configOf({ name, usual: defaults }: AnyCampaignService, hosts: number): unknown {
  const countField = ['hosts', 'replicas'].find((field) => Object.hasOwn(Object(defaults), field));
  if (countField !== undefined) return { ...Object(defaults), [countField]: hosts };
  throw new UsageError(`${name} has no default configuration with a number of hosts`);
}

function nothingToCompareError(
  path: string,
  variables: ModelFields,
  { hosts }: TraceSnapshot,
): UsageError {
  const fields = Object.keys(Object(Object.values(hosts)[0]));
  return new UsageError(
    `of the variables of ${path}, ${Object.keys(variables).join(', ')}, none is a map from hosts to `
      + `one of their state fields: ${fields.join(', ')}`,
  );
}

/** Compares an exported trace with the record of its rerun. Returns `undefined` if they agree. */
export function findDivergence(
  path: string,
  content: unknown,
  record: BehaviourRecord,
): TraceDivergence | undefined {
  const states = readModelTrace(path, content);
  const replayed = readModelTrace(path, toItf(record));
  const state = states.findIndex((each, index) => !equal(each, replayed[index]));
  return state < 0 ? undefined : { state, ...divergenceAt(states[state], replayed[state]) };
}

function divergenceAt(
  trace: ModelState | undefined,
  system: ModelState | undefined,
): Omit<TraceDivergence, 'state'> {
  if (system === undefined) return { reason: 'the behaviour ends before it' };
  const mismatch =
    difference(trace?.step, system.step, 'step') ?? difference(trace?.variables, system.variables);
  return { reason: 'they differ', ...(mismatch && { difference: mismatch }) };
}

export function formatDivergence({ state, reason, difference: mismatch }: TraceDivergence): string {
  const summary = `The system diverges from the trace in state ${state}: ${reason}`;
  if (mismatch === undefined) return summary;
  const [trace, system] = showBoth(mismatch.expected, mismatch.actual);
  return [
    summary,
    `    at        ${mismatch.path.replace(/^\./, '')}`,
    `    trace     ${trace}`,
    `    system    ${system}`,
  ].join('\n');
}
