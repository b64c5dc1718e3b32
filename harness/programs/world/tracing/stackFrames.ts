/** # Captures the current stack without the program noticing */
import { isAbsolute, sep } from 'node:path';
import { builtIn } from '../core/seams.ts';
import type { SourcePosition } from '../core/simProgram.ts';

/** Unlike `Error.prepareStackTrace`, programs cannot see it. */
const { overrideStackTrace } = builtIn<{
  overrideStackTrace: WeakMap<object, (error: object, frames: NodeJS.CallSite[]) => unknown>;
}>('internal/errors');
const RealError = Error;
const { captureStackTrace } = Error;

/** Returns the frames, innermost first, followed by the async functions that await the outermost one. */
export function captureFrames(limit: number): readonly NodeJS.CallSite[] {
  const holder: { stack?: unknown } = {};
  const { stackTraceLimit } = RealError;
  overrideStackTrace.set(holder, (_, frames) => frames);
  Reflect.set(RealError, 'stackTraceLimit', limit);
  captureStackTrace(holder, captureFrames);
  Reflect.set(RealError, 'stackTraceLimit', stackTraceLimit);
  const frames = holder.stack;
  return Array.isArray(frames) ? frames : [];
}

export const fileOf = (frame: NodeJS.CallSite): string => frame.getFileName() ?? '';

export const positionOf = (frame: NodeJS.CallSite): SourcePosition => ({
  file: fileOf(frame),
  line: (frame.getLineNumber() ?? 1) - 1,
  column: (frame.getColumnNumber() ?? 1) - 1,
});

export function isInUserFile(frame: NodeJS.CallSite): boolean {
  const file = fileOf(frame);
  return isAbsolute(file) && !file.includes(`${sep}node_modules${sep}`);
}
