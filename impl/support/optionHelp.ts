/**
 * # Server options and their help text
 *
 * An option is a row in a table, with a parser for its value and its help text. The same table applies to the command
 * line, the environment and the `config=` file.
 */
import type { ValueKind } from './keyValue.ts';

export interface ServerOption<T = unknown> extends ValueKind<T> {
  /** The placeholder for the value, such as FILE. */
  readonly value: string;
  /** The description. Line breaks are preserved in the help text. */
  readonly about: string;
  /** The default value, as shown in the help text. */
  readonly usual?: string;
}

export const option = <T>(
  kind: ValueKind<T>,
  value: string,
  about: string,
  usual?: string,
): ServerOption<T> => ({ ...kind, value, about, ...(usual !== undefined && { usual }) });

export type ServerOptionTable = Readonly<Record<string, ServerOption>>;

export interface Layout {
  /** The column where descriptions start. */
  readonly column: number;
  /** The line width. */
  readonly width?: number;
  /** The column where default values start. Those that do not fit are right-aligned. */
  readonly usualColumn?: number;
}

/** A layout for short descriptions, which keeps the defaults close to them. */
export const NARROW: Layout = { column: 20, width: 95, usualColumn: 76 };

/** Formats the help text for these options. */
export const optionHelp = (
  options: ServerOptionTable,
  { column, width = 94, usualColumn = width }: Layout,
): string =>
  Object.entries(options)
    .map(([key, { value, about, usual }]) => {
      const lineBreak = `\n${' '.repeat(column)}`;
      const name = `  ${key}=${value}`;
      const start = name.length < column ? name.padEnd(column) : name + lineBreak;
      const text = start + about.replaceAll('\n', lineBreak);
      if (usual === undefined) return text;
      const end = text.length - text.lastIndexOf('\n') - 1;
      const startColumn = Math.min(usualColumn, width - usual.length - 2);
      return `${text}${' '.repeat(Math.max(startColumn - end, 1))}(${usual})`;
    })
    .join('\n');
