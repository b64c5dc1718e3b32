/**
 * # Log line formats
 *
 * By default, servers print plain lines like the original's. `log=text` prefixes each with a timestamp and a level.
 * `log=json` prints each as an object that includes both.
 */
import type { ValueKind } from './keyValue.ts';
import { terminalLine } from './terminalText.ts';

const STYLES = ['plain', 'text', 'json'] as const;
export type LogStyle = (typeof STYLES)[number];

export const logStyle: ValueKind<LogStyle> = {
  mustBe: `must be one of ${STYLES.join(', ')}`,
  read: (text) => STYLES.find((style) => style === text),
};

/** Extracts the log style from options that have not been validated yet. Ignores unknown styles. */
export const findLogStyle = (options: readonly string[]): LogStyle =>
  options
    .filter((option) => /^log=/i.test(option))
    .flatMap((option) => logStyle.read(option.slice('log='.length)) ?? [])
    .at(-1) ?? 'plain';

/** Matches the prefix of a line that already has a level. */
const LEVEL = /^(ERROR|WARNING) - /;

/** Formats `text` as a single escaped line, without a trailing newline. */
export function formatLogLine(style: LogStyle, text: string, now = () => new Date()): string {
  if (style === 'plain') return terminalLine(text);
  const [prefix = '', level = 'INFO'] = LEVEL.exec(text) ?? [];
  const message = text.slice(prefix.length);
  const time = now().toISOString();
  return terminalLine(
    style === 'text'
      ? `${time} ${level} - ${message}`
      : JSON.stringify({ time, level: level.toLowerCase(), message }),
  );
}
