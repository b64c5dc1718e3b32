/**
 * # A behaviour in a page of any kind
 *
 * For pages that a bundler makes: it has to know how to import a style as text, as Vite does. The view is that of
 * reports. It has a shadow root, so that the page's styles and its own leave each other alone.
 */
import type { PageBehaviour } from '../pageData.ts';
import { BehaviourView } from './behaviour.ts';
import { element } from './dom.ts';
import details from './style/details.css?raw';
import embedded from './style/embedded.css?raw';
import marks from './style/marks.css?raw';
import page from './style/page.css?raw';
import phone from './style/phone.css?raw';
import steps from './style/steps.css?raw';

/** More steps than this are searched, and left out where they led to nothing. */
const FEW = 20;

/** The style, once for all that the page shows. */
let sheet: CSSStyleSheet | undefined;

/**
 * Draws a behaviour into an element, in the place of the one that it has there, if any. It is as high as it needs to be,
 * and takes keys only while it has the focus. Its colours follow the `color-scheme` of the element.
 */
export function showBehaviour(place: HTMLElement, behaviour: PageBehaviour): void {
  const root = place.shadowRoot ?? place.attachShadow({ mode: 'open' });
  if (sheet === undefined) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync([page, steps, marks, details, phone, embedded].join('\n'));
  }
  root.adoptedStyleSheets = [sheet];
  const app = element('div', { class: 'app', id: 'diagram' });
  root.replaceChildren(app);
  const view = new BehaviourView(behaviour, app, { hasFilters: behaviour.steps.length > FEW });
  app.addEventListener('keydown', (event) => {
    view.press(event);
    // Pages have keys of their own, such as one for their search.
    if (event.defaultPrevented) event.stopPropagation();
  });
  let width = app.clientWidth;
  new ResizeObserver(() => {
    if (app.clientWidth === width) return;
    width = app.clientWidth;
    view.layOut();
  }).observe(app);
}
