/**
 * # The site's custom elements
 *
 * The build emits these elements into pages. Without scripts, the browser shows their fallback content instead.
 */
import type { PageBehaviour } from '../../../reports/report/pageData.ts';

const isInSearchResult = (element: Element): boolean => element.closest('.excerpt') !== null;

/** Draws the behaviour in the JSON file at `src`. */
class BehaviourElement extends HTMLElement {
  async connectedCallback(): Promise<void> {
    if (isInSearchResult(this)) return;
    const details = this.closest('details');
    if (details?.open === false) {
      await new Promise((resolve) => details.addEventListener('toggle', resolve, { once: true }));
    }
    const [{ showBehaviour }, response] = await Promise.all([
      import('../../../reports/report/browser/view.ts'),
      fetch(this.getAttribute('src') ?? ''),
    ]);
    if (!response.ok) return;
    const behaviour: PageBehaviour = await response.json();
    showBehaviour(this, behaviour);
  }
}

/** A small system whose steps the reader chooses. */
class StepElement extends HTMLElement {
  async connectedCallback(): Promise<void> {
    if (isInSearchResult(this)) return;
    const { startStepping } = await import('../step/main.ts');
    await startStepping(this, this.getAttribute('system') === 'lock' ? 'lock' : 'paxos');
  }
}

customElements.define('ironfleet-behaviour', BehaviourElement);
customElements.define('ironfleet-step', StepElement);
