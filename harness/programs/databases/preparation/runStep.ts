/** # Running one step of `prepare`, and explaining its failure */
import { Child, prepareError, stepTimeoutSeconds, TIMEOUT_VARIABLE, timeout } from './child.ts';
import type { Engine, PrivateServer } from './engine.ts';
import type { ConnectionAttempts, Redirect } from './redirect.ts';
import type { ResolvedStep } from './steps.ts';

const MAX_TARGETS = 3;

/** How a step fails if the filter in `redirect/connect.c` kills it, or a child of its shell. */
const KILLED_BY_FILTER = /SIGSYS$|code 159$/;

const TIMEOUT_HINTS: Readonly<Record<ResolvedStep['type'], string>> = {
  file: 'It may be waiting for a lock.',
  module:
    'A module must close its connections, as with `await pool.end()`, or call process.exit().',
  command: 'A command must close its connections and exit, and cannot prompt for input.',
};

function connectionHints(
  engine: Engine,
  server: PrivateServer,
  step: ResolvedStep,
  { refused, reachedServer }: ConnectionAttempts,
): string[] {
  const { name, port } = server.job;
  const [variable] = Object.keys(engine.variables(server));
  if (refused.length > 0) {
    return [
      `Its connection to ${refused.slice(0, MAX_TARGETS).join(', ')} was refused: \`prepare\` reaches only its own server. `
        + `Connect to process.env.${variable}, ${name}:${port} or localhost:${port}, and install beforehand what it downloads.`,
    ];
  }
  if (reachedServer || step.type !== 'command') return [];
  return [
    'It did not connect to the server. If its output does not show why: statically linked tools, containers, and '
      + 'commands with a cleared environment cannot connect, so name their SQL files in `prepare` instead.',
  ];
}

/** Throws if the step fails. The caller then exits, which kills the step's processes. */
export async function runStep(
  engine: Engine,
  server: PrivateServer,
  redirect: Redirect,
  step: ResolvedStep,
): Promise<void> {
  const errors: string[] = [];
  const onLine = (line: string): void => {
    if (step.type === 'file' && errors.length === 0 && engine.clientError?.test(line))
      errors.push(line);
  };
  redirect.takeConnections();
  const child = new Child({ ...step, env: redirect.stepEnv(step.env), onLine });
  let hasTimedOut = false;
  const limit = timeout(stepTimeoutSeconds()).finally(() => {
    hasTimedOut = true;
  });
  const failure = await Promise.race([child.ended, limit]);
  const connections = redirect.takeConnections();
  const hints = failure?.endsWith('code 127')
    ? ['A command was not found. Install it, or name your SQL files in `prepare` instead.']
    : connectionHints(engine, server, step, connections);
  const explanation = engine.explain?.(child.lines.join('\n'));
  if (explanation !== undefined) hints.push(explanation);
  if (KILLED_BY_FILTER.test(failure ?? ''))
    hints.push(
      '32-bit programs cannot run in `prepare`. If it starts one, install its 64-bit build.',
    );
  if (hasTimedOut)
    hints.push(`${TIMEOUT_HINTS[step.type]} If it needs more time, set ${TIMEOUT_VARIABLE}.`);
  const output = child.lines.map((line) => `| ${line}`);
  if (failure !== undefined) throw prepareError(`${step.title} ${failure}.`, [...output, ...hints]);
  if (errors.length > 0)
    throw prepareError(
      `a command in ${step.title} failed.`,
      errors.map((line) => `| ${line}`),
    );
  // A script that only logs its errors would otherwise leave an empty database.
  if (connections.refused.length > 0 && !connections.reachedServer)
    throw prepareError(`${step.title} ended without reaching the server.`, [...output, ...hints]);
}
