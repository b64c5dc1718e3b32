/** # Tests that a page's script behaves like the description does in Node */

import { createContext, runInContext } from 'node:vm';
import { UsageError } from '../../impl/support/usageError.ts';
import type { CompiledSystem } from '../models/compile/compiledSystem.ts';
import { SCRIPT_RESULT } from './bundle.ts';
import { describedSystem } from './stepper/describedSystem.ts';
import { sampleSteps } from './stepper/sampleSteps.ts';

/** A handler may never return. */
const TIMEOUT_MS = 120_000;

const ADVICE =
  "A model must be deterministic, and must not use Node's modules or globals, files or the environment. Only its "
  + '`implementation` may.';

/** Throws a UsageError if the script fails without Node, or if a sample of its steps differs from the description's. */
export async function testScript(
  script: string,
  system: CompiledSystem,
  path: string,
): Promise<void> {
  const actual = await sampleOf(script).catch((error: unknown) => {
    const { message = error } = Object(error);
    throw new UsageError(`${path} does not run in a browser: ${message}\n${ADVICE}`);
  });
  const expected = sampleSteps(describedSystem(system, []));
  const index = expected.findIndex((line, each) => line !== actual[each]);
  if (index < 0) return;
  throw new UsageError(
    `${path} behaves differently in a browser.\nThere ${actual[index]}\nHere ${expected[index]}\n${ADVICE}`,
  );
}

async function sampleOf(script: string): Promise<readonly string[]> {
  const globals = { TextEncoder, TextDecoder, URL, atob, btoa, performance };
  const context = createContext({ ...globals, structuredClone });
  const options = { timeout: TIMEOUT_MS };
  // From here on, the shims of Node's modules throw.
  await runInContext(script, context, options);
  return runInContext(`${SCRIPT_RESULT}()`, context, options);
}
