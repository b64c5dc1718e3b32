/** # Tests that a page's script, without Node, replays the behaviours that the checkers have found */
import { createContext, runInContext } from 'node:vm';
import { UsageError } from '../../impl/support/usageError.ts';
import { embedJson } from '../reports/report/page.ts';
import { SCRIPT_RESULT } from './bundle.ts';
import type { Demonstration } from './stepper/demonstration.ts';

/** A handler may never return. */
const TIMEOUT_MS = 120_000;

const ADVICE =
  "A model must be deterministic, and must not use Node's modules or globals, files or the environment. Only its "
  + '`implementation` may.';

/**
 * Loads the script, and returns a function that replays a demonstration in its stepper. Both throw a UsageError: if the
 * script fails, and if a step or the verdict differs.
 */
export async function loadScript(
  script: string,
  path: string,
): Promise<(rule: string, demonstration: Demonstration) => void> {
  const globals = { TextEncoder, TextDecoder, URL, atob, btoa, performance };
  const context = createContext({ ...globals, structuredClone });
  const run = (code: string) => runInContext(code, context, { timeout: TIMEOUT_MS });
  try {
    // From here on, the shims of Node's modules throw.
    await run(script);
  } catch (error) {
    throw new UsageError(`${path} does not run in a browser: ${messageOf(error)}\n${ADVICE}`);
  }
  return (rule, { script: steps }) => {
    try {
      if (steps !== undefined) run(`${SCRIPT_RESULT}(...${embedJson([rule, steps]).text})`);
    } catch (error) {
      throw new UsageError(
        `${path} behaves differently in a browser: ${messageOf(error)}\n${ADVICE}`,
      );
    }
  };
}

const messageOf = (error: unknown): unknown => Object(error).message ?? error;
