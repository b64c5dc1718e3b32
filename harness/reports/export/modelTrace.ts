/**
 * # Traces of a model
 *
 * Reads a trace of a user's model, written by a TLA+ or Quint tool. Each state after the first must identify the step
 * that led to it: the action, the host, and the received message. Quint records this with `--mbt`; other models need a
 * record variable `step`.
 */

import { UnreadableError } from '../../../impl/framework/json.ts';
import { firstIssue } from '../../../impl/support/firstIssue.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { z } from '../../../impl/zod.ts';
import { ACTION, PICKS } from './itf.ts';
import { fromItfValue } from './itfValue.ts';

export interface ModelStep {
  readonly action: string;
  /** The parameters of the step: `host`, `from`, and fields of the received message. */
  readonly given: ModelFields;
}

/** One state of a model. Variable names have a module prefix only where they would be ambiguous. */
export interface ModelState {
  readonly variables: ModelFields;
  /** The step that led to this state, or `undefined` for the first state. */
  readonly step: ModelStep | undefined;
}

export type ModelFields = Readonly<Record<string, unknown>>;

/** Validates only the fields used here; tools add more. */
const itfTrace = z.looseObject({ states: z.array(z.record(z.string(), z.unknown())).min(1) });

/** True if parsed JSON looks like an ITF trace. */
export function isItf(content: unknown): boolean {
  const { vars, states } = Object(content);
  return vars !== undefined && states !== undefined;
}

/** Returns the failure embedded in an exported trace, or `undefined` for the trace of a model. */
export const reproductionIn = (content: unknown): unknown =>
  Object(Object(content)['#meta'])['ironfleet'];

/** Throws a UsageError if `content` is not a valid trace. */
export function readModelTrace(path: string, content: unknown): readonly ModelState[] {
  const parsed = itfTrace.safeParse(content);
  if (!parsed.success)
    throw new UsageError(`${path} is not an ITF trace: ${firstIssue(parsed.error)}`);
  return parsed.data.states.map((state, index) => {
    try {
      return readState(state, index);
    } catch (error) {
      if (!(error instanceof UnreadableError)) throw error;
      throw new UsageError(`${path} is not an ITF trace: in state ${index}, ${error.message}`);
    }
  });
}

function readState(state: ModelFields, index: number): ModelState {
  const { step: stepVariable, ...variables } = variablesOf(state);
  const picks = fromItfValue(state[PICKS] ?? {});
  const stepFields = isFields(stepVariable) ? stepVariable : {};
  const action = fromItfValue(state[ACTION]) ?? stepFields['action'];
  const parameters = { ...stepFields, ...(isFields(picks) ? picks : {}) };
  // Records are flattened, so that a packet parameter supplies its sender and receiver.
  const nestedRecords = Object.values(parameters).filter(isFields);
  if (index > 0 && typeof action !== 'string') {
    throw new UnreadableError(
      'the action is missing; use `quint run --mbt`, or a variable `step` that is a '
        + 'record with `action` and `host`',
    );
  }
  return {
    variables,
    step:
      index === 0
        ? undefined
        : { action: String(action), given: Object.assign({}, ...nestedRecords, parameters) },
  };
}

/** Returns the variables of a state, without module prefixes unless two names would collide. */
function variablesOf(state: ModelFields): Record<string, unknown> {
  const names = Object.keys(state).filter((name) => !/^(?:#|mbt::)/.test(name));
  const shortNames = names.map(unqualifiedName);
  return Object.fromEntries(
    names.map((name, index) => {
      const isUnique =
        shortNames.indexOf(shortNames[index] as string)
        === shortNames.lastIndexOf(shortNames[index] as string);
      return [isUnique ? (shortNames[index] as string) : name, fromItfValue(state[name])];
    }),
  );
}

/** Strips the module prefix from a variable name. */
export const unqualifiedName = (name: string): string => name.replace(/^.*::/, '');

export const isFields = (value: unknown): value is ModelFields =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
