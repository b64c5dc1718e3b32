/**
 * # Markup that keeps text apart
 *
 * Names and messages in a report may come from attackers. Whatever is put into a template is text, unless
 * a template made it, so a message cannot become a tag or a script.
 */
import { terminalText } from '../../../impl/commandLine/terminalText.ts';

/** Text that is markup already. Only {@link html} makes it. */
class Markup {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type { Markup };

type Part = string | number | undefined | Markup | readonly Markup[];

/** A tag for template strings: html`<b>${name}</b>`. */
export const html = (strings: TemplateStringsArray, ...parts: readonly Part[]): Markup =>
  new Markup(strings.map((text, index) => text + textOf(parts[index])).join(''));

/** The content of a script or style element, which ends where the text says so: it must not. */
export function verbatim(text: string): Markup {
  if (/<\/(?:script|style)|<!--/i.test(text)) throw new Error('this text would end its element');
  return new Markup(text);
}

function textOf(part: Part): string {
  if (part === undefined) return '';
  if (part instanceof Markup) return part.text;
  if (typeof part === 'object') return part.map(({ text }) => text).join('');
  return terminalText(String(part)).replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
}
