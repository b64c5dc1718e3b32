/** # The frames of the current stack, taken without the program noticing */
import { isAbsolute, sep } from 'node:path';
import { builtIn } from './seams.ts';

/** Unlike `Error.prepareStackTrace`, programs cannot see it. */
const { overrideStackTrace } = builtIn<{
  overrideStackTrace: WeakMap<object, (error: object, frames: NodeJS.CallSite[]) => unknown>;
}>('internal/errors');
const [RealError, { captureStackTrace }] = [Error, Error];

/** The innermost first. The async functions that await the outermost one follow it. */
export function stack(limit: number): readonly NodeJS.CallSite[] {
  const holder: { stack?: unknown } = {};
  const { stackTraceLimit } = RealError;
  overrideStackTrace.set(holder, (_, frames) => frames);
  Reflect.set(RealError, 'stackTraceLimit', limit);
  captureStackTrace(holder, stack);
  Reflect.set(RealError, 'stackTraceLimit', stackTraceLimit);
  const frames = holder.stack;
  return Array.isArray(frames) ? frames : [];
}

export const fileOf = (frame: NodeJS.CallSite): string => frame.getFileName() ?? '';

export function isInUsersFile(frame: NodeJS.CallSite): boolean {
  const file = fileOf(frame);
  return isAbsolute(file) && !file.includes(`${sep}node_modules${sep}`);
}
