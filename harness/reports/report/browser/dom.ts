/**
 * # DOM helpers
 *
 * Strings become text nodes and are never parsed as HTML, so a message in a report cannot inject a tag.
 */

type Child = Node | string | number | undefined | false;

/** A function is added as a listener for the event of that name. Undefined and false values are skipped. */
type Attributes = Readonly<
  Record<string, string | number | boolean | undefined | ((event: Event) => void)>
>;

export const element = <Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] => populate(document.createElement(tag), attributes, children);

const SVG_NAMESPACE = 'http://www.w3.org/2000/svg';

export const svgElement = <Tag extends keyof SVGElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): SVGElementTagNameMap[Tag] =>
  populate(document.createElementNS(SVG_NAMESPACE, tag), attributes, children);

function populate<Target extends Element>(
  target: Target,
  attributes: Attributes,
  children: readonly Child[],
): Target {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') target.addEventListener(name, value);
    else if (value !== undefined && value !== false) {
      target.setAttribute(name, value === true ? '' : String(value));
    }
  }
  for (const child of children) {
    if (child !== undefined && child !== false)
      target.append(child instanceof Node ? child : String(child));
  }
  return target;
}

/** Like `getElementById`, but throws an Error if the element is missing. */
export function byId(id: string): HTMLElement {
  const node = document.getElementById(id);
  if (node === null) throw new Error(`the page has no ${id}`);
  return node;
}
