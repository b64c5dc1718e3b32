/** # Markdown that GitHub and the site render alike */

/** Escapes plain text. Spans in backticks stay code. */
export const escapeText = (text: string): string =>
  text
    .split(/(`[^`]+`)/)
    .map((part, index) =>
      index % 2 === 1 ? part : part.replace(/[\\*[\]{}~]|\b_|_\b/g, '\\$&').replaceAll('<', '&lt;'),
    )
    .join('');

export const code = (text: string): string =>
  text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``;

export const fence = (language: string, text: string): string =>
  `\`\`\`${language}\n${text}\n\`\`\``;

export const oneLine = (text: string): string => text.trim().replace(/\s*\n\s*/g, ' ');

/** Joins headings, paragraphs and other blocks. Empty ones are left out. */
export const blocks = (...parts: readonly string[]): string =>
  parts.filter((part) => part !== '').join('\n\n');

/** A heading with its blocks, or nothing if they are all empty. */
export const section = (heading: string, ...parts: readonly string[]): string =>
  blocks(...parts) === '' ? '' : blocks(heading, ...parts);

export const list = (items: readonly string[]): string =>
  items.map((item) => `- ${oneLine(item)}`).join('\n');

/** A table whose cells are markdown. Empty columns are left out, and so is a table without rows. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const columns = [...header.keys()].filter((column) => rows.some((row) => row[column]));
  return [header, header.map(() => '---'), ...rows]
    .map((row) => columns.map((column) => oneLine(row[column] ?? '').replaceAll('|', '\\|')))
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}
