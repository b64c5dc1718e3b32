/**
 * # HTML templates with automatic escaping
 *
 * Names and messages in a report may come from attackers. Every interpolated value is escaped unless it is itself the
 * result of a template, so a message cannot inject a tag or a script.
 */
import { terminalText } from '../../../impl/support/terminalText.ts';

/** Trusted HTML. Only this module can create it. */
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
  new Markup(strings.map((text, index) => text + renderPart(parts[index])).join(''));

/** Wraps the content of a script or style element without escaping. Throws if the text could close the element. */
export function verbatim(text: string): Markup {
  if (/<\/(?:script|style)|<!--/i.test(text)) throw new Error('this text would end its element');
  return new Markup(text);
}

function renderPart(part: Part): string {
  if (part === undefined) return '';
  if (part instanceof Markup) return part.text;
  if (typeof part === 'object') return part.map(({ text }) => text).join('');
  return terminalText(String(part)).replace(
    /[&<>"']/g,
    (character) => `&#${character.charCodeAt(0)};`,
  );
}
