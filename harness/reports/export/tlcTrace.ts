/**
 * # Traces of TLC
 *
 * With `-dumpTrace json`, the TLA+ model checker TLC writes a counterexample as numbered states, and the actions
 * between them with their parameters. This module converts it to ITF, which the rest of the harness reads. TLC writes
 * sets as lists.
 */
import { firstIssue } from '../../../impl/support/firstIssue.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { z } from '../../../impl/zod.ts';
import { ACTION, PICKS } from './itf.ts';

const numberedState = z.tuple([z.int(), z.record(z.string(), z.unknown())]);
const counterexample = z.looseObject({
  state: z.array(numberedState).min(1),
  action: z.array(
    z.tuple([
      numberedState,
      z.looseObject({ name: z.string(), context: z.record(z.string(), z.unknown()).optional() }),
      numberedState,
    ]),
  ),
});

/** Converts a TLC trace to ITF. Returns any other content unchanged. */
export function convertTlcTrace(path: string, content: unknown): unknown {
  // Some versions nest the trace under `counterexample`, next to the variable names.
  const trace: unknown = Object(content).counterexample ?? content;
  const { state, action } = Object(trace);
  if (!Array.isArray(state) || !Array.isArray(action)) return content;
  const parsed = counterexample.safeParse(trace);
  if (!parsed.success) {
    throw new UsageError(`${path} is not a TLC trace: ${firstIssue(parsed.error)}`);
  }
  const states = parsed.data.state.map(([number, variables]) => {
    // A step back to an earlier state closes a cycle, and leads to no new one.
    const step = parsed.data.action.find(([[from], , [to]]) => from < to && to === number)?.[1];
    const stepVariable = Object(variables['step']);
    return {
      ...variables,
      ...(step && {
        [ACTION]: stepVariable.action ?? step.name,
        [PICKS]: { ...step.context, ...stepVariable },
      }),
    };
  });
  if (states.length > 1 && !states.some((each) => Object(each[PICKS]).host !== undefined)) {
    throw new UsageError(
      `no step of ${path}, a trace of TLC, names its host: give actions a parameter \`host\`, or the model a variable `
        + '`step`, a record with `action` and `host`',
    );
  }
  return { vars: Object.keys(parsed.data.state[0]?.[1] ?? {}), states };
}
