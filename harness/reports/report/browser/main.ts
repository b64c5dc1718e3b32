/** # The script of a report */
import type { PageBehaviour, PageData } from '../pageData.ts';
import { BehaviourView } from './behaviour.ts';
import { byId, element } from './dom.ts';
import { HistoryView } from './history.ts';
import { onLayoutChange } from './printing.ts';

const TITLES = {
  sessions: 'Statements',
  behaviour: 'Behaviour',
  history: 'Calls of clients',
  campaign: 'Campaign',
};

const data: PageData = JSON.parse(byId('data').textContent);
const rootClasses = document.documentElement.classList;
rootClasses.add('scripted');
try {
  const isLinked = data.behaviour !== undefined && stepInUrl(data.behaviour) !== undefined;
  if (data.behaviour !== undefined) showInPage(data.behaviour);
  if (data.history !== undefined) new HistoryView(data.history);
  addSections(isLinked);
} catch (error) {
  rootClasses.remove('scripted'); // Falls back to the static text and table.
  throw error;
}

/** Shows the behaviour, and connects it to the page's URL fragment and keyboard. */
function showInPage(behaviour: PageBehaviour): void {
  const section = byId('behaviour');
  // If the page opens on the statements, the initial selection must not change the URL.
  let updatesUrl = document.getElementById('sessions') === null;
  const view = new BehaviourView(behaviour, byId('diagram'), {
    chosen: stepInUrl(behaviour),
    onChoose: (step) =>
      updatesUrl && history.replaceState(null, '', `#${behaviour.steps[step]?.anchor}`),
    hasFilters: true,
  });
  updatesUrl = true;
  view.focus();
  onLayoutChange(() => view.layOut());
  addEventListener('keydown', (event) => section.hidden || view.onKeyDown(event));
  addEventListener('hashchange', () => {
    const step = stepInUrl(behaviour);
    if (step !== undefined) view.select(step);
  });
}

/** Returns the step in the URL fragment, as in `report.html#12`. */
function stepInUrl({ steps }: PageBehaviour): number | undefined {
  const step = steps.findIndex(({ anchor }) => `#${anchor}` === location.hash);
  return step < 0 ? undefined : step;
}

/** Adds tabs that show one section at a time. A link to a step opens the diagram. */
function addSections(isLinked: boolean): void {
  const sections = Object.entries(TITLES).flatMap(([id, title]) => {
    const section = document.getElementById(id);
    return section === null
      ? []
      : [{ section, button: element('button', { type: 'button' }, title) }];
  });
  const show = (selected: HTMLElement | undefined): void => {
    for (const { section, button } of sections) {
      section.hidden = section !== selected;
      button.setAttribute('aria-pressed', String(section === selected));
    }
  };
  for (const { section, button } of sections) {
    button.addEventListener('click', () => {
      show(section);
      dispatchEvent(new Event('resize')); // The section had no size while it was hidden.
    });
  }
  const diagram = sections.find(({ section }) => section.id === 'behaviour');
  for (const link of document.querySelectorAll('#sessions a'))
    link.addEventListener('click', () => diagram?.button.click());
  show((isLinked ? diagram : sections[0])?.section);
  if (sections.length > 1) {
    byId('sections').append(
      element('span', { class: 'choice' }, ...sections.map(({ button }) => button)),
    );
  }
}
