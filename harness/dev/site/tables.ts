/** # Marks the tables that are too wide for a phone, where the stylesheet stacks their cells */
import type { Markdown } from './markdownIt.ts';

const MAX_SHORT_CELL_LENGTH = 40;
const MAX_NARROW_COLUMNS = 4;

export function stackedTables({ renderer: { rules } }: Markdown): void {
  rules['table_open'] = (tokens, start) => {
    const end = tokens.findIndex(({ type }, index) => index > start && type === 'table_close');
    const ofType = (name: string) => tokens.slice(start, end).filter(({ type }) => type === name);
    const texts = ofType('inline').map(({ content }) => content.replace(/\]\(.*?\)|[`[]/g, ''));
    const columns = ofType('th_open').length;
    for (const [index, cell] of ofType('td_open').entries()) {
      if (columns > 2) cell.attrSet('data-label', texts[index % columns] ?? '');
    }
    const isWide =
      columns > MAX_NARROW_COLUMNS || texts.some((text) => text.length > MAX_SHORT_CELL_LENGTH);
    return `<table tabindex="0"${isWide ? ' class="stacked"' : ''}>\n`;
  };
}
