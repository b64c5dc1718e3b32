/** # Replays a behaviour of programs in the user's debugger */

import { UsageError } from '../../impl/support/usageError.ts';
import type { Inspection } from '../campaign/services.ts';
import type { ProgramsRun } from './programSystem.ts';
import { retrace, type StepWithSource, stepLimitOf, traceRun } from './trace.ts';
import type { ProgramStep } from './worldMessages.ts';
import { callWorld, runBlocking, stopWorld } from './worldThread.ts';

/**
 * The default step to stop at: the violating step or, for liveness, the first step after a fault that helps to explain
 * the violation.
 */
function defaultIndex(
  { violation, checker }: ProgramsRun,
  traced: readonly StepWithSource[],
): number {
  if (violation === undefined)
    throw new UsageError(
      'the behaviour no longer has a violation; name the step to stop at: --inspect=12',
    );
  if (violation.boundary !== 'liveness') {
    const { step } = violation.place;
    return traced.findLastIndex(
      ({ number, isSilent, source }) => source && number <= step - Number(isSilent),
    );
  }
  const fault = checker.steps.findIndex((step) => step.fault);
  const isFault = (index: number): boolean =>
    traced[index]?.isSilent === false && checker.steps[traced[index].number]?.fault !== undefined;
  const index = traced.findIndex(
    ({ number, isSilent, source, causes }) =>
      source
      && (isSilent ? causes.some(isFault) : number > fault && checker.causes.includes(number)),
  );
  return index >= 0 ? index : traced.findLastIndex(({ source }) => source);
}

function targetOf(run: ProgramsRun, label: string | undefined) {
  const traced = runBlocking(traceRun(run, undefined));
  if (!traced.some(({ source }) => source))
    throw new UsageError('no step of this behaviour resumes code outside of node_modules');
  const index =
    label === undefined
      ? defaultIndex(run, traced)
      : traced.findIndex((step) => step.label === label);
  const step = traced[index];
  if (step === undefined)
    throw new UsageError(`--inspect: there is no such step; the last is ${traced.at(-1)?.label}`);
  if (step.source !== undefined) return { ...step, source: step.source };
  const closest = [
    traced.slice(0, index).findLast(({ source }) => source),
    traced.slice(index).find(({ source }) => source),
  ].flatMap((each) => each?.label ?? []);
  throw new UsageError(
    `--inspect: step ${label} (${step.program} ${step.action}) resumes none of your code; try ${closest.join(' or ')}`,
  );
}

/** Reruns the behaviour to its end. Waits for a debugger without a timeout. */
export function inspect(run: ProgramsRun, { step: wanted, port, log }: Inspection): void {
  const { label, program, action, source } = targetOf(run, wanted);
  const announce = (step: ProgramStep): boolean => {
    if (step.action !== 'inspect') return true;
    const [url] = step.output.flatMap((each) => (each.type === 'line' ? each.text : []));
    if (url === undefined) {
      throw new UsageError(
        `the inspector cannot listen on 127.0.0.1:${port}; choose another port with --inspect-port, or 0 for any`,
      );
    }
    const { host } = new URL(url);
    log(
      [
        `Waiting for a debugger at ${url}`,
        `It will stop in step ${label}, ${program} ${action}, where ${source.text} resumes. Attach with one of:`,
        `  Chrome    open chrome://inspect, with ${host} among its targets`,
        `  VS Code   a launch configuration with "type": "node", "request": "attach", "port": ${new URL(url).port}`,
        `  terminal  node inspect ${host}`,
      ].join('\n'),
    );
    return true;
  };
  // The thread's modules were compiled without source maps for a debugger.
  stopWorld();
  try {
    // A step that hangs is run too, so that the user can pause in it.
    const steps = Math.max(stepLimitOf(run), run.checker.steps.length);
    runBlocking(retrace(run, { steps, inspect: { port, stop: source.stop } }, undefined, announce));
    // Starting another behaviour terminates this one, which closes the inspector.
    runBlocking(callWorld({ begin: run.worldConfig }, run.worldConfig, undefined));
  } finally {
    stopWorld();
  }
}
