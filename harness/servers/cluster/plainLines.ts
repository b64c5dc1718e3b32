/**
 * # The lines of a server, whatever its log style
 *
 * Checks and goals match the lines of `log=plain`. This module undoes the other styles of `impl/support/logLine.ts`.
 */
import type { ProgramStep, StepOutput } from '../../programs/worldMessages.ts';

const TEXT_LINE = /^\S+T\S+Z (INFO|WARNING|ERROR) - (.*)$/;
const JSON_LINE = /^\{"time":"[^"]+","level":"(info|warning|error)","message":(".*")\}$/;

const withLevel = (level: string, message: string): string =>
  level === 'INFO' ? message : `${level} - ${message}`;

function plainLine(line: string): string {
  const [, level, message] = TEXT_LINE.exec(line) ?? [];
  if (level && message) return withLevel(level, message);
  const [, lowerLevel, quoted] = JSON_LINE.exec(line) ?? [];
  return lowerLevel && quoted ? withLevel(lowerLevel.toUpperCase(), JSON.parse(quoted)) : line;
}

const isLine = ({ type }: StepOutput): boolean => type === 'line';

export function withPlainLines(step: ProgramStep): ProgramStep {
  if (!step.output.some(isLine)) return step;
  const output = step.output.map((each) =>
    each.type === 'line' ? { ...each, text: plainLine(each.text) } : each,
  );
  return { ...step, output };
}
