/**
 * # Embedding a behaviour in any page
 *
 * The same view as in reports, for bundled pages. The bundler must be able to import CSS as text, as Vite does. A
 * shadow root isolates the view's styles from the page's.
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

/** Longer behaviours get a search box and the filter by cause. */
const MAX_UNFILTERED_STEPS = 20;

/** Shared by all views on the page. */
let sheet: CSSStyleSheet | undefined;

/**
 * Renders a behaviour into `container`, replacing any previous one. The view grows to fit its content, and handles keys
 * only while it has the focus. Its colours follow the container's `color-scheme`.
 */
export function showBehaviour(container: HTMLElement, behaviour: PageBehaviour): void {
  const root = container.shadowRoot ?? container.attachShadow({ mode: 'open' });
  if (sheet === undefined) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync([page, steps, marks, details, phone, embedded].join('\n'));
  }
  root.adoptedStyleSheets = [sheet];
  const app = element('div', { class: 'app', id: 'diagram' });
  root.replaceChildren(app);
  let isDrawn = false;
  const view = new BehaviourView(behaviour, app, {
    onChoose() {
      if (!isDrawn) return;
      // The details now stay at the bottom of the window, where they must not cover the selected step.
      app.classList.add('inspected');
      app.querySelector('[aria-selected="true"]')?.scrollIntoView({ block: 'nearest' });
    },
    chosen: behaviour.shown?.[0],
    hasFilters: behaviour.shown === undefined && behaviour.steps.length > MAX_UNFILTERED_STEPS,
  });
  isDrawn = true;
  app.addEventListener('keydown', (event) => {
    view.onKeyDown(event);
    // The page may have its own shortcuts, such as one for search.
    if (event.defaultPrevented) event.stopPropagation();
  });
  let width = app.clientWidth;
  new ResizeObserver(() => {
    if (!app.isConnected || app.clientWidth === width) return;
    width = app.clientWidth;
    view.layOut();
  }).observe(app);
}
